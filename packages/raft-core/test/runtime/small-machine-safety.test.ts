import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { createStateMachine } from '../../src/index.ts';
import type { Entry, StateMachine } from '../../src/index.ts';
import { simulateStateMachine } from '../../src/testing/index.ts';
import { bytes, Cluster } from './cluster.ts';

const entries = (...commands: string[]) => commands.map((text) => ({ data: bytes(text) }) as Entry);

/** Returns a machine whose command has stored the value. */
function storing<Value>(value: Value) {
  const machine = createStateMachine({
    state: {} as { value: Value },
    apply: (state) => void (state.value = value),
  });
  machine.apply(entries('store'));
  return machine;
}

async function transfer(
  from: StateMachine<unknown>,
  to: Pick<ReturnType<typeof storing>, 'restore'>,
): Promise<void> {
  async function* streamed(records: Iterable<Uint8Array>) {
    for (const record of records) yield await Promise.resolve(record);
  }
  await to.restore(
    from.snapshot().sections.map((each) => ({ key: each.key, records: streamed(each.records()) })),
  );
}

async function restored<Value>(value: Value): Promise<Value> {
  const machine = storing(value);
  await transfer(machine, machine);
  return machine.state.value;
}

describe('a result', () => {
  type Ticket = { number: number };
  class Reply {
    readonly ticket: Ticket;
    readonly is_private = false;
    constructor(ticket: Ticket) {
      this.ticket = ticket;
    }
  }

  it.each<[string, (ticket: Ticket) => unknown]>([
    ['itself', (ticket) => ticket],
    ['in collections', (ticket) => [new Map([[ticket, new Set([ticket])]])]],
    ['in a frozen object', (ticket) => Object.freeze({ ticket })],
    ['in an instance', (ticket) => new Reply(ticket)],
    ['in an error', (ticket) => new RangeError('refused', { cause: ticket })],
  ])('has the value after its own command, with a part of the state %s', (_, wrap) => {
    const machine = createStateMachine({
      state: { number: 0 },
      apply: (ticket) => ((ticket.number += 1), wrap(ticket)),
    });
    expect(machine.apply(entries('a', 'b'))).toStrictEqual([wrap({ number: 1 }), wrap({ number: 2 })]);
  });

  it('keeps an inherited getter', () => {
    const defaults = {
      number: 0,
      get double() {
        return 2 * this.number;
      },
    };
    const apply = () => Object.assign(Object.create(defaults) as typeof defaults, { number: 2 });
    expect(createStateMachine({ state: {}, apply }).apply(entries('a'))[0]?.double).toBe(4);
  });

  it('cannot change the state', () => {
    const machine = createStateMachine({ state: { key: Buffer.of(1) }, apply: (state) => state });
    machine.apply(entries('a'))[0]?.key.fill(9);
    expect(machine.state.key).toEqual(Buffer.of(1));
  });

  it.each([Object.freeze({ refused: true }), new URL('http://a'), Number])(
    'is passed on if it is %s',
    (result) => {
      expect(createStateMachine({ state: {}, apply: () => result }).apply(entries('a'))[0]).toBe(result);
    },
  );
});

describe('a snapshot', () => {
  const observe = (value: object) => ({
    text: inspect(value, { maxArrayLength: null }),
    isArray: Array.isArray(value),
    isExtensible: Object.isExtensible(value),
    properties: Object.getOwnPropertyDescriptors(value),
    prototype: inspect(Object.getPrototypeOf(value)),
  });

  it.each<[string, object]>([
    ['a Buffer', Buffer.from('pooled')],
    ['long bytes', Uint8Array.from({ length: 7_000 }, (_, at) => at)],
    ['other binary values', [Buffer.alloc(0), Float64Array.of(1, -0).subarray(1), new ArrayBuffer(3)]],
    ['inherited defaults', Object.create({ limit: 2 }) as object],
    ['an array under the key __proto__', { __proto__: ['a'], b: ['c'] }],
    ['a hidden property', Object.defineProperty({}, 'hidden', { value: Object.freeze([1]) })],
    ['a registered symbol', { [Symbol.for('tag')]: 1 }],
    ['a frozen array', Object.freeze([1, 2])],
    ['a property of a map', Object.assign(new Map([[1, 2]]), { name: 'a' })],
  ])('brings back %s', async (_, value) => {
    expect(observe(await restored(value))).toEqual(observe(value));
  });

  const memory = new Uint8Array(4);
  it.each<[string, unknown]>([
    [
      'getter or setter at state.value.full',
      Object.defineProperty({}, 'full', { get: () => 1, enumerable: true }),
    ],
    ['symbol key at state.value[0][Symbol(tag)]', [{ [Symbol('tag')]: 1 }]],
    ['function at state.value.__proto__.run', Object.create({ run: Number })],
    ['URL at state.value.get("a")["b c"]', new Map([['a', { 'b c': new URL('http://a') }]])],
    [
      'Set at state.value',
      new (class Set {
        size = 1;
      })(),
    ],
    ['Proxy at state.value', new Proxy({}, {})],
    ['second view of the bytes of state.value[0] at state.value[1]', [memory, memory.subarray(2)]],
  ])('refuses the %s', (expected, value) => {
    expect(() => storing(value).snapshot()).toThrow(`cannot store the ${expected};`);
  });

  it('splits a large map and its long strings into small records', async () => {
    const text = `${'x'.repeat(2 ** 20 - 1)}😀`;
    const map = new Map(Array.from({ length: 81 }, (_, at) => [at, text]));
    const [, second] = storing(map).snapshot().sections[0]?.records() ?? [];
    expect(second?.length).toBeLessThan(2 ** 21);
    expect(
      [...(await restored(map))].filter(([key, value], at) => key === at && value === text),
    ).toHaveLength(81);
  });
});

describe('a node', () => {
  function warningsOf(cluster: Cluster): string[] {
    const warnings: string[] = [];
    cluster.node(1).on('stateWarning', ({ message }) => warnings.push(message));
    for (const node of cluster.nodes) node.on('stateDiffers', () => warnings.push('differs'));
    return warnings;
  }

  it('reports a value that cannot be stored at once, and keeps running until a command removes it', async () => {
    const apply = (urls: URL[], command: string) =>
      command === 'add' ? urls.push(new URL('http://a')) : (urls.length = 0);
    const cluster = await Cluster.start({
      voters: 1,
      stateMachine: () => createStateMachine({ state: [], apply }),
    });
    const [warnings, node] = [warningsOf(cluster), await cluster.leader()];
    await cluster.clock.resolve(node.propose(bytes('add')));
    await cluster.clock.advance(500);
    expect(warnings).toEqual([expect.stringContaining('the URL at state[0]')]);
    expect(await cluster.failure(node.snapshot())).toMatchObject({ code: 'invalidArgument' });
    await cluster.clock.resolve(node.propose(bytes('clear')));
    expect(await cluster.failure(node.snapshot())).toBeUndefined();
  });

  it('reports the first snapshot of any machine that fails in a comparison', async () => {
    const cluster = await Cluster.start();
    const warnings = warningsOf(cluster);
    await cluster.clock.until(() => cluster.node(1).status().groupId !== '');
    const machine = cluster.site(1).stateMachine;
    machine.snapshot = () => {
      throw new Error('too many connections');
    };
    await cluster.clock.advance(20_000);
    expect(warnings).toEqual([expect.stringContaining('too many connections')]);
  });

  it('founds no group with a getter in the initial state, but starts an existing one', async () => {
    const withGetter = Object.defineProperty({}, 'full', { get: () => false, enumerable: true });
    let state: object = { full: false };
    const stateMachine = () => createStateMachine({ state, apply: () => 0 });
    const cluster = await Cluster.start({ voters: 1, stateMachine });
    const { id } = await cluster.leader();
    await cluster.stopAll();
    state = withGetter;
    await cluster.startNode(id);
    const warnings = warningsOf(cluster);
    await cluster.clock.advance(500);
    expect(warnings).toEqual([expect.stringContaining('state.full')]);
    await expect(Cluster.start({ voters: 1, stateMachine })).rejects.toThrow('state.full');
  });

  it('does not take a key that a command has deleted for a missing field', async () => {
    const create = () =>
      createStateMachine({ state: { guest: 1 }, apply: (state, key) => Reflect.deleteProperty(state, key) });
    const [before, after] = [create(), create()];
    before.apply(entries('guest'));
    await transfer(before, after);
    expect([after.state, after.smallMachineHooks?.takeWarnings()]).toEqual([{}, []]);
  });
});

describe('a simulated upgrade', () => {
  type State = { total: number; nextId: number };
  const previous = () => createStateMachine({ state: { total: 0 }, apply: (state) => ++state.total });
  const apply = (state: State, _: string, __: Entry, version: number) =>
    version >= 1 ? state.nextId++ : ++state.total;
  const simulate = (options: Partial<Parameters<typeof createStateMachine<State, number>>[0]>) =>
    simulateStateMachine({
      previous,
      create: () =>
        createStateMachine({ machineVersion: 1, state: { total: 0, nextId: 1 }, apply, ...options }),
      command: () => '+',
      invariants: { hasId: ({ state }) => state.nextId > 0 },
      seeds: 2,
      steps: 20,
    });

  it('passes with a migration', async () => {
    const counts = await simulate({ migrate: (state) => ({ ...state, nextId: state.total + 1 }) });
    expect(counts['upgrades']).toBeGreaterThanOrEqual(6);
  });

  it.each([
    ['state.nextId is missing', {}],
    ['state.nextId is missing', { migrate: (): void => undefined }],
    [
      'another result than the previous one',
      { apply: (): number => 0, migrate: (state: State): number => (state.nextId = 1) },
    ],
    ['returns another result', { migrate: (state: State): number => (state.nextId = Date.now()) }],
  ])('fails with: %s', async (expected, options) => {
    await expect(simulate(options)).rejects.toThrow(expected);
  });
});
