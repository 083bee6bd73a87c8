import { expect, it } from 'vitest';
import { ReplicaSet } from '../scaling/replica-set.ts';
import { simulate } from '../scaling/run.ts';
import { loadWithBug } from '../sim/build.ts';

const SEEDS_MAX = 100;

it('replicas stay one group while they are scaled, restarted and emptied, and DNS is wrong', async () => {
  // In the last seed, the leader removes a learner that does not notice it.
  for (const seed of [1, 2, 3, 5429]) expect(await simulate(seed), `seed ${seed}`).toBeUndefined();
}, 300_000);

it.each([
  {
    bug: 'founders take a silent replica for a missing one',
    file: '../replicas/founding-guard.ts',
    find: 'if (exists === false) return undefined;',
    replace: 'return undefined;',
    seed: 1,
    violation: 'is in a second group',
  },
  {
    bug: 'a replica stops without leaving',
    file: '../leave-group.ts',
    find: 'while (signal?.aborted !== true)',
    replace: 'while (false)',
    seed: 1,
    violation: 'no write is acknowledged',
  },
])(
  'the simulator finds this bug: $bug',
  async (mutant) => {
    const run = await loadWithBug(mutant, '../scaling/run.ts');
    let violation: string | undefined;
    for (let at = 0; at < SEEDS_MAX && violation === undefined; at += 1)
      violation = await run(mutant.seed + at);
    expect(violation).toContain(mutant.violation);
  },
  300_000,
);

it('an emptied replica gives no majority to replicas that return with an outdated membership', async () => {
  const set = new ReplicaSet(1);
  const statusOf = (id: number) => set.running.get(id)?.node.status();
  const untilVoters = (count: number) =>
    set.clock.until(
      () => [...set.running.keys()].every((id) => statusOf(id)?.confState.voters.length === count),
      60_000,
      250,
    );
  for (const id of [1, 2, 3, 4, 5, 6, 7]) await set.start(id);
  await untilVoters(7);
  await set.clock.advance(1_000);
  for (const id of [4, 5, 6]) set.kill(id);
  await untilVoters(4);
  await set.clock.resolve(set.stop(7));
  set.loseVolume(7);

  set.network.setFilter(({ from, to, type }) => to !== 7 || from > 3 || type.startsWith('MsgHello'));
  await set.start(7);
  await set.clock.advance(3_000);
  for (const id of [4, 5, 6]) {
    for (const founder of [1, 2, 3]) set.misresolve(id, founder, 'missing', 20_000);
    for (const founder of [1, 2, 3]) set.misresolve(founder, id, 'missing', 20_000);
    await set.start(id);
  }
  await set.clock.advance(15_000);
  expect([4, 5, 6].map((id) => statusOf(id)?.leaderId)).toEqual([0, 0, 0]);
  set.network.setFilter(undefined);
  await untilVoters(7);
});

it('an emptied founder does not recover from two members that have missed the commit of a removal', async () => {
  const set = new ReplicaSet(1);
  const nodeOf = (id: number) => set.running.get(id)?.node ?? expect.unreachable();
  for (const id of [1, 2, 3, 4]) await set.start(id);
  await set.clock.until(() => nodeOf(4).status().confState.voters.length === 4, 60_000, 250);
  const leader = nodeOf(nodeOf(4).status().leaderId);
  const [emptied = 0, behind = 0] = [1, 2, 3].filter((id) => id !== leader.id);
  const { lastIndex } = leader.status();
  set.network.setFilter(({ to, commit }) => ![behind, 4].includes(to) || commit <= lastIndex);
  await set.clock.resolve(leader.remove(4));
  await set.clock.resolve(leader.propose(Buffer.from('acknowledged')));

  for (const id of [leader.id, emptied]) set.kill(id);
  set.network.setFilter(undefined);
  set.loseVolume(emptied);
  await set.start(emptied);
  await set.clock.advance(15_000);
  expect(nodeOf(emptied).status().participation.waiting).toBe('dataLost');
  await set.start(leader.id);
  await set.clock.until(
    () => [...set.running.values()].every(({ ledger }) => ledger.texts.includes('acknowledged')),
    60_000,
    250,
  );
});

it('replicas leave although they have not applied that they have joined again', async () => {
  const [set, further] = [new ReplicaSet(1), [4, 5, 6, 7]];
  const nodes = () => [...set.running.values()].map(({ node }) => node);
  const untilVoters = (count: number) =>
    set.clock.until(() => nodes()[0]?.status().confState.voters.length === count, 60_000, 250);
  const scaleDown = () => set.clock.resolve(Promise.all(further.map((id) => set.stop(id))), 60_000, 250);
  for (const id of [1, 2, 3, ...further]) await set.start(id);
  await untilVoters(7);
  await scaleDown();
  await set.clock.resolve(Promise.any(nodes().map((node) => node.propose(Buffer.from('x')))));
  for (const id of further) {
    await set.start(id);
    Object.assign(set.running.get(id)?.ledger ?? {}, { apply: () => new Promise(() => undefined) });
  }
  await untilVoters(7);
  expect(nodes()[6]?.status().confState.voters).toEqual([1, 2, 3]);
  await scaleDown();
  await untilVoters(3);
});
