import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createStateMachine } from '../../src/index.ts';
import type { Entry, StateMachine } from '../../src/index.ts';
import { LedgerStateMachine, simulateStateMachine } from '../../src/testing/index.ts';
import { bytes, Cluster } from './cluster.ts';

type Sections = Parameters<StateMachine<number>['restore']>[0];

const counter = () =>
  createStateMachine({ state: { total: 0 }, apply: (state, command) => (state.total += Number(command)) });
const holding = <State extends object>(state: State) => createStateMachine({ state, apply: () => 0 });
const linesOf = (machine: StateMachine<unknown>): string[] =>
  machine
    .snapshot()
    .sections.flatMap((each) => Array.from(each.records(), (line) => String(Buffer.from(line))));

async function* stored(key: string, lines: readonly string[]): Sections {
  async function* records() {
    for (const line of lines) yield await Promise.resolve(bytes(line));
  }
  yield await Promise.resolve({ key, records: records() });
}

it('writes and reads the stored format', async () => {
  const shared = new Set([1n]);
  const names = Object.assign(Object.create(null) as object, { at: new Date(5) });
  const state = { list: [undefined, NaN, -0, null, 'a\n'], map: new Map([[shared, shared]]), names };
  const lines = [
    '["Object","list",[1],"map",[2],"names",[3]]',
    '["Array",[],["number","NaN"],["number","-0"],null,"a\\n"]',
    '["Map",[4],[4]]',
    '["Dictionary","at",[5]]',
    '["Set",["bigint","1"]]',
    '["Date",5]',
  ];
  expect(linesOf(holding(state))).toEqual(lines);
  const restored = holding({ map: new Map<object, object>() });
  await restored.restore(stored('plain-value/1', lines));
  expect(restored.state).toStrictEqual(state);
  for (const [key, value] of restored.state.map) expect(key).toBe(value);
});

it('keeps the holes and the named properties of an array', () => {
  const byId = Object.assign([], { 4_000_000_000: 'a' });
  const named = Object.assign(new Array<string>(2), { 0: 'b', name: 'c' });
  const machine = holding([byId, named]);
  expect(linesOf(machine).slice(1)).toEqual([
    '["Sparse","length",4000000001,"4000000000","a"]',
    '["Sparse","length",2,"0","b","name","c"]',
  ]);
  expect(machine.state.map((array) => Array.isArray(array))).toEqual([true, true]);
});

it('restores any plain value, also a deep or circular one', () => {
  const kinds = { withBigInt: true, withDate: true, withMap: true, withSet: true, withNullPrototype: true };
  const key = fc.oneof(fc.constantFrom('__proto__', '1', '0'), fc.string({ unit: 'binary' }));
  fc.assert(
    fc.property(fc.anything({ ...kinds, key }), (value) => {
      expect(holding({ value }).state).toStrictEqual({ value });
    }),
  );
  const deep = JSON.parse('['.repeat(20_000) + ']'.repeat(20_000)) as unknown[];
  deep.push(deep);
  const copy = holding(deep);
  expect([linesOf(copy).length, copy.state[1] === copy.state]).toEqual([20_000, true]);
});

it.each([
  [undefined, 'apply is a function'],
  [{ state: {}, apply: async (): Promise<void> => await Promise.resolve() }, 'apply must not be async'],
  [{ state: 0, apply: Number }, 'state must be an object'],
  [{ state: { url: new URL('http://a') }, apply: Number }, 'cannot store the URL'],
  [{ state: {}, apply: Number, machineVerison: 1 }, 'did you mean machineVersion'],
])('refuses wrong options: %#', (options, expected) => {
  expect(() => createStateMachine(options as never)).toThrow(expected);
});

it('refuses the snapshot of another machine, and keeps its state', async () => {
  const machine = counter();
  await expect(machine.restore(stored('totals', ['5']))).rejects.toThrow('section "totals" of another');
  await expect(machine.restore([])).rejects.toThrow('another state machine');
  expect(machine.state).toEqual({ total: 0 });
});

it('becomes a full machine with the data of its snapshot and its log', async () => {
  class Full implements StateMachine<number> {
    total = 0;
    apply = (entries: readonly Entry[]) =>
      entries.map(({ data }) => (this.total += Number(Buffer.from(data))));
    snapshot() {
      const records = [bytes(String(this.total))];
      return {
        sections: [{ key: 'total', sealed: false, records: () => records }],
        release: () => undefined,
      };
    }
    async restore(sections: Sections): Promise<void> {
      for await (const section of sections) {
        if (section.key === 'plain-value/1') {
          const small = counter();
          await small.restore([section]);
          this.total = small.state.total;
        } else for await (const record of section.records) this.total = Number(Buffer.from(record));
      }
    }
  }
  let create: () => StateMachine<number> = counter;
  const cluster = await Cluster.start({ stateMachine: () => create() });
  const add = async (amount: number) =>
    (await cluster.clock.resolve((await cluster.leader()).propose(bytes(String(amount))))).result;
  for (const total of [11, 22]) {
    await add(10);
    await cluster.converge();
    await cluster.clock.resolve(Promise.all(cluster.nodes.map((node) => node.snapshot())));
    expect(await add(1)).toBe(total);
    await cluster.stopAll();
    create = () => new Full();
    for (const { id } of cluster.nodes) await cluster.startNode(id);
  }
  expect(await add(0)).toBe(22);
});

it('passes the simulator, with rising versions', async () => {
  const versions = new Set<number>();
  const apply = (names: Map<string, number>, name: string, { index }: Entry, version: number) =>
    versions.add(version) && (names.delete(name) || names.set(name, index * version).size);
  const create = () => createStateMachine({ state: new Map<string, number>(), apply, machineVersion: 1 });
  await simulateStateMachine({ create, command: (random) => `n${random(8)}`, seeds: 2 });
  expect([...versions]).toEqual([0, 1]);
});

const withSection = (section: unknown) => ({
  snapshot: () => ({ sections: [section], release: () => undefined }),
});

it.each([
  [{ restore: undefined }, 'the method restore'],
  [{ blockingMs: 5 }, 'blockingMs must be a method'],
  [{ snapshot: () => ({ total: 0 }) }, 'the method snapshot must return { sections'],
  [{ snapshot: () => Promise.resolve() }, 'the method snapshot must return { sections'],
  [{ snapshot: () => ({ sections: [] }) }, 'release() {} }'],
  [withSection({ key: 'a', records: [] }), 'the method snapshot must return sections of the form'],
  [withSection({ key: 'a', records: () => 5 }), 'records() is iterable'],
  [withSection({ key: 'a', records: () => ['text'] }), 'records of the type Uint8Array'],
])('a node and the simulator refuse a wrong shape at the start: %#', async (fields, expected) => {
  const create = () => Object.assign(new LedgerStateMachine(), fields) as LedgerStateMachine;
  await expect(Cluster.start({ voters: 1, stateMachine: create })).rejects.toMatchObject({
    code: 'invalidArgument',
    message: expect.stringContaining(expected) as string,
  });
  await expect(simulateStateMachine({ create, command: () => 'a' })).rejects.toThrow(expected);
});
