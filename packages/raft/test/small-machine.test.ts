import { expect, it, onTestFinished } from 'vitest';
import { createStateMachine, startRaft } from '../src/index.ts';
import type { RaftMember, StateMachine } from '../src/index.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

const PATIENT = { timeout: 30_000 };

/** `start` replaces a member that runs. */
async function groupOf(count: number) {
  const [group, members] = [new LocalGroup(), await freeAddresses(count)];
  const running = new Map<number, RaftMember<unknown>>();
  onTestFinished(async () => {
    await Promise.all([...running.values()].map((member) => member.stop()));
    await group.end();
  });
  const start = async (id: number, stateMachine: StateMachine<unknown>, disk = id) => {
    await running.get(id)?.stop();
    const member = await startRaft({
      ...{ id, members, stateMachine, directory: group.directoryOf(disk) },
      onWarning: (text) => void group.warnings.push(text),
      nodeOptions: { tickIntervalMs: 30 },
    });
    running.set(id, member);
    await member.catchUp();
    return member;
  };
  return { start, warnings: () => group.warnings.join('\n') };
}

const counter = () =>
  createStateMachine({ state: { total: 0 }, apply: (state) => ((state.total += 1), state) });
const migrating = (machineVersion: number) =>
  createStateMachine<{ total: number; steps?: string }, number>({
    machineVersion,
    state: { total: 0, steps: '' },
    apply: (state) => ++state.total,
    migrate: (state, version) => (state.steps = `${state.steps ?? ''}${version} at ${state.total};`),
  });

it('callers on each member get their own results, and a rolling upgrade migrates each member once', async () => {
  const { start, warnings } = await groupOf(3);
  for (const [at, member] of (await Promise.all([1, 2, 3].map((id) => start(id, counter())))).entries()) {
    const answers = await Promise.all([member.propose('+'), member.propose('+')]);
    expect(answers.map(({ result }) => result)).toEqual([{ total: 2 * at + 1 }, { total: 2 * at + 2 }]);
  }
  const machines = [1, 2, 3].map(() => migrating(2));
  for (const [at, machine] of machines.entries()) await start(at + 1, machine);
  const expected = { total: 6, steps: '1 at 6;2 at 6;' };
  await expect
    .poll(() => machines.map(({ state }) => state), PATIENT)
    .toEqual([expected, expected, expected]);
  // The first restart replays the log, and the second one begins with the snapshot.
  for (const machine of [migrating(2), migrating(2)]) {
    await (await start(1, machine)).node.snapshot();
    expect(machine.state).toEqual(expected);
  }
  expect(warnings()).not.toMatch(/differs|missing/u);
});

it('a new group skips the migrations up to its first version', async () => {
  const { start } = await groupOf(1);
  await (await start(1, migrating(2))).propose('+');
  const machine = migrating(3);
  await start(1, machine);
  await expect.poll(() => machine.state.steps, PATIENT).toBe('3 at 1;');
});

it('the start names a missing field, and a later migration adds it at its own entry', async () => {
  const { start, warnings } = await groupOf(1);
  await start(1, counter());
  const forgetful = createStateMachine({
    machineVersion: 1,
    state: { total: 0, steps: '' },
    apply: (state) => ++state.total,
  });
  await (await start(1, forgetful)).propose('+');
  expect(warnings()).toContain('state.steps is missing');
  const machine = migrating(2);
  await start(1, machine);
  await expect.poll(() => machine.state.steps, PATIENT).toBe('2 at 1;');
});

it('a hidden tag in the initial state is reported, and the group starts', async () => {
  const { start, warnings } = await groupOf(1);
  const state = Object.defineProperty({}, Symbol('tag'), { value: 1 });
  await start(1, createStateMachine({ state, apply: () => 0 }));
  expect(warnings()).toContain('state[Symbol(tag)]');
});

it('an emptied member with a getter in its initial state rejoins its group', async () => {
  const { start, warnings } = await groupOf(3);
  await Promise.all([1, 2, 3].map((id) => start(id, counter())));
  const state = Object.defineProperty({ total: 0 }, 'full', { get: () => false, enumerable: true });
  const member = await start(3, createStateMachine({ state, apply: (own) => ++own.total }), 4);
  expect(await member.propose('+')).toMatchObject({ result: 1 });
  expect(warnings()).toContain('state.full');
});

it('a shared map refuses a value that JSON would lose, with its path', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  const map = (await group.start(1, { members: await freeAddresses(1) })).map('m');
  const lossy: Record<string, unknown> = {
    'Map at value': new Map([[1, 2]]),
    'Set at value.tags': { tags: new Set() },
    'NaN at value[0].n': [{ n: NaN }],
    'undefined at value[1]': [1, undefined],
    'inherited property at value.limit': Object.create({ limit: 2 }),
  };
  for (const [expected, value] of Object.entries(lossy)) {
    await expect(map.set('k', value as never)).rejects.toThrow(expected);
    await expect(map.transact([{ key: 'k', value: value as never }])).rejects.toThrow(expected);
  }
  await map.set('k', { at: new Date(0), absent: undefined } as never);
  expect(await map.get('k')).toStrictEqual({ at: '1970-01-01T00:00:00.000Z' });
});
