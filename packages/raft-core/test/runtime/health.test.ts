import { expect, it } from 'vitest';
import { createStateMachine, toNodeId } from '../../src/index.ts';
import { Cluster, member, type ClusterOptions } from './cluster.ts';

async function start(options: ClusterOptions = {}) {
  const cluster = await Cluster.start(options);
  const warnings = new Map<number, string[]>();
  for (const node of cluster.nodes) {
    warnings.set(node.id, []);
    node.on('warning', ({ message }) => warnings.get(node.id)?.push(message));
  }
  const leader = await cluster.leader();
  await cluster.clock.advance(2_000);
  const health = (id: number) => cluster.clock.resolve(cluster.node(id).health());
  return { cluster, clock: cluster.clock, leader, follower: cluster.follower(leader), warnings, health };
}

/** Each started member takes the next step for its counter. */
const counters = (steps: number[]) => () => {
  const step = steps.shift() ?? 1;
  return createStateMachine({ state: { n: 0 }, apply: (state) => (state.n += step) });
};
const naming = (text: string): unknown => expect.stringContaining(text);

it('a sound group has no problems and no warnings, even after a handover and a pause', async () => {
  const { clock, leader, follower, warnings, health } = await start();
  await clock.resolve(leader.transferLeadership(follower.id));
  await clock.advance(70_000);
  expect(await health(follower.id)).toEqual({ isReady: true, toleratedFailures: 1, problems: [] });
  expect(await health(leader.id)).toEqual({ isReady: true, toleratedFailures: undefined, problems: [] });
  await clock.leap(60_000);
  await clock.advance(20_000);
  expect([...warnings.values()].flat()).toEqual([]);
  await clock.resolve(leader.stop());
  expect(await health(leader.id)).toMatchObject({ isReady: false, problems: ['stopping'] });
});

it.each(['repaired', 'removed'])('names a different state until its member is %s', async (end) => {
  const { cluster, clock, leader, warnings, health } = await start({ stateMachine: counters([1, 1, 2]) });
  await clock.resolve(leader.propose('+'));
  await clock.advance(130_000);
  expect(warnings.get(1)).toEqual([naming('the state of member 3 differs from member 1')]);
  for (const id of [1, 2, 3]) {
    const { isReady, problems } = await health(id);
    expect([isReady, problems.toSorted()]).toEqual([id !== 3, warnings.get(id)?.toSorted()]);
  }
  await clock.resolve(cluster.node(3).stop());
  cluster.sites.delete(toNodeId(3));
  if (end === 'removed') await clock.resolve((await cluster.leader()).remove(3));
  else await clock.resolve((await cluster.startNode(toNodeId(3))).health());
  await clock.advance(10_000);
  for (const { id } of cluster.nodes) expect(await health(id)).toMatchObject({ isReady: true, problems: [] });
});

it('keeps all members ready if no majority agrees on a state', async () => {
  const { clock, leader, health } = await start({ stateMachine: counters([1, 2, 3]) });
  await clock.resolve(leader.propose('+'));
  await clock.advance(70_000);
  for (const id of [1, 2, 3])
    expect(await health(id)).toMatchObject({
      isReady: true,
      problems: [naming('differs'), naming('differs')],
    });
});

it('calls, health and a late listener name the member that a new group waits for', async () => {
  const cluster = await Cluster.start({ voters: 0 });
  const members = [1, 2, 3].map((id) => member(toNodeId(id)));
  for (const { id } of members.slice(0, 2)) await cluster.startNode(id, { bootstrap: { members } });
  await cluster.clock.advance(10_000);
  const [node, warnings] = [cluster.node(1), [] as string[]];
  node.on('warning', ({ message }) => warnings.push(message));
  const cause =
    'there is no leader; a new group starts when all members run; start member 3, or check the address, the cluster id and the credentials';
  for (const call of [() => node.propose('x'), () => node.remove(2), () => node.linearizableRead()])
    expect(await cluster.failure(call())).toMatchObject({ message: naming(cause) });
  await cluster.clock.advance(10_000);
  expect(await node.health()).toMatchObject({ isReady: false, problems: [cause] });
  expect(warnings).toEqual([cause]);
});

it('a proposal that times out names the lost majority', async () => {
  const { cluster, leader } = await start();
  cluster.network.isolate(leader.id);
  expect(await cluster.failure(leader.propose('x'))).toMatchObject({
    code: 'outcomeUnknown',
    message: naming('2 of 3 voters are unreachable'),
  });
});

it('warns once per outage of a silent member', async () => {
  const { cluster, clock, leader, follower, warnings, health } = await start();
  for (const outages of [1, 2]) {
    cluster.network.isolate(follower.id);
    await clock.advance(3_000);
    expect((await health(leader.id)).problems).toEqual([
      naming(`no response from member ${follower.id}`),
      naming('no redundancy'),
    ]);
    expect(warnings.get(leader.id)).toHaveLength(outages - 1);
    await clock.advance(40_000);
    expect(warnings.get(leader.id)).toHaveLength(outages);
    cluster.network.heal();
    await clock.advance(3_000);
    expect((await health(leader.id)).problems).toEqual([]);
  }
});

it('names a state that cannot be saved until a command repairs it', async () => {
  const stateMachine = () =>
    createStateMachine({
      state: new Map<string, unknown>(),
      apply: (state, command) => state.set('page', command === 'break' ? new URL('http://a') : '').size,
    });
  const { clock, leader, warnings, health } = await start({ voters: 2, stateMachine });
  for (const problems of [[naming('the state cannot be saved')], []]) {
    await clock.resolve(leader.propose(problems.length > 0 ? 'break' : 'repair'));
    await clock.advance(3_000);
    expect((await health(leader.id)).problems).toEqual(problems);
  }
  expect(warnings.get(leader.id)).toHaveLength(1);
});

it.each([
  ['stateMachine', 'apply', 'its apply or snapshot hangs'],
  ['logStore', 'append', 'a write has taken over 5 seconds'],
] as const)('names a %s that hangs in %s', async (part, method, cause) => {
  const { cluster, clock, leader, follower, warnings, health } = await start();
  Object.assign(cluster.site(follower.id)[part], { [method]: () => new Promise(() => undefined) });
  await clock.resolve(leader.propose('x'));
  await clock.advance(20_000);
  expect(warnings.get(follower.id)).toEqual([naming(cause)]);
  expect((await health(follower.id)).problems).toContainEqual(naming(cause));
});

it('names a full disk until a snapshot succeeds', async () => {
  const { cluster, clock, leader, health } = await start();
  const { logStore, snapshotStore } = cluster.site(leader.id);
  const save = snapshotStore.save.bind(snapshotStore);
  snapshotStore.save = () => Promise.reject(Object.assign(new Error('no space left'), { temporary: true }));
  Object.assign(logStore, { shortage: 'diskFull' });
  await cluster.failure(leader.snapshot());
  expect((await health(leader.id)).problems).toEqual([
    naming('its disk is full'),
    naming('cannot save a snapshot'),
  ]);
  snapshotStore.save = save;
  Object.assign(logStore, { shortage: undefined });
  await clock.advance(11_000);
  expect((await health(leader.id)).problems).toEqual([]);
});

it('an outvoted member runs no job, and gives its leadership away', async () => {
  const { cluster, clock, leader, warnings } = await start({ stateMachine: counters([1, 1, 2]) });
  if (leader.id !== 3) await clock.resolve(leader.transferLeadership(3));
  await clock.advance(2_000);
  await clock.resolve(cluster.node(3).propose('+'));
  const isOutvoted = () => warnings.get(3)?.some((text) => text.includes('a majority agrees')) === true;
  await clock.until(isOutvoted, 130_000);
  const runs: number[] = [];
  cluster.node(3).whileLeading(({ term }) => runs.push(term));
  expect(cluster.node(3).status().role).toBe('leader');
  await clock.advance(5_000);
  expect([runs, (await cluster.leader()).id === 3]).toEqual([[], false]);
});

it.each(['leader', 'follower'] as const)('a removed %s says so', async (role) => {
  const group = await start();
  const { id } = group[role];
  await group.clock.resolve(group.leader.remove(id));
  await group.clock.advance(10_000);
  expect(group.warnings.get(id)).toEqual([naming('was removed')]);
  expect(await group.health(id)).toMatchObject({ isReady: false, problems: [naming('was removed')] });
});
