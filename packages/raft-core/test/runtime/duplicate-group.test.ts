import { afterEach, expect, it } from 'vitest';
import { toNodeId } from '../../src/index.ts';
import { bytes, Cluster, member } from './cluster.ts';

let cluster: Cluster;
afterEach(() => cluster.stopAll());

const ONE = toNodeId(1);
const listOf = (...ids: number[]) => ({ members: ids.map((id) => member(toNodeId(id))) });
const waiting = (id: number) => cluster.node(id).status().participation.waiting;
const start = (id: number, bootstrap = listOf(id)) =>
  cluster.startNode(toNodeId(id), { bootstrap, initialPeers: [] });
const commitOn = (id: number, text: string) => cluster.failure(cluster.node(id).propose(bytes(text)));

/** Separates these members from the others, including those that start later. */
function cutOff(...ids: number[]): void {
  const all = [1, 2, 3, 4, 5].map(toNodeId);
  for (const from of all)
    for (const to of all) if (ids.includes(from) !== ids.includes(to)) cluster.network.block(from, to);
}

async function empty(id: number): Promise<void> {
  await cluster.crash(toNodeId(id));
  await cluster.clock.advance(1_000);
  cluster.sites.delete(toNodeId(id));
}

async function startOlderGroup(voters: number): Promise<void> {
  cluster = await Cluster.start({ voters });
  await commitOn((await cluster.leader()).id, 'older');
  await cluster.converge();
}

/** Member 1 founds a group by itself while it is cut off. */
async function foundSecondGroup(): Promise<void> {
  cutOff(1);
  await start(1);
  await cluster.clock.advance(10_000);
  expect(await commitOn(1, 'second')).toBeUndefined();
}

async function heal(): Promise<void> {
  cluster.network.heal();
  await cluster.clock.advance(10_000);
}

it.each([2, 3, 5])(
  'an emptied founder stops when its group of %i reaches it, also after a restart',
  async (voters) => {
    await startOlderGroup(voters);
    await empty(1);
    await foundSecondGroup();
    await heal();
    expect(waiting(1)).toBe('duplicate');
    for (const node of cluster.nodes.filter(({ id }) => id !== ONE))
      expect(node.status().participation).toMatchObject({
        waiting: undefined,
        otherGroup: [1],
        recovering: [],
      });
    for (const restarts of [false, true]) {
      if (restarts) {
        await cluster.crash(ONE);
        cutOff(1);
        await start(1);
      }
      expect(await cluster.failure(cluster.node(1).linearizableRead())).toMatchObject({
        code: 'readTimeout',
      });
      expect(await commitOn(1, 'refused')).toMatchObject({ code: 'notLeader' });
      expect(cluster.site(1).stateMachine.texts).toEqual(['second']);
    }
    await empty(1);
    await start(1, listOf(1, 2));
    await heal();
    await cluster.converge();
    expect(cluster.site(1).stateMachine.texts).toEqual(['older']);
  },
);

it('a single stale member stops nothing, but its quorum does', async () => {
  await startOlderGroup(3);
  await cluster.crash(toNodeId(3));
  await empty(1);
  await foundSecondGroup();
  await cluster.crash(ONE);
  await start(1);
  await heal();
  expect(await commitOn(1, 'still serving')).toBeUndefined();
  await start(3);
  await heal();
  expect(waiting(1)).toBe('duplicate');
});

it('all members of the second group stop', async () => {
  await startOlderGroup(3);
  await empty(1);
  const second = [1, 4, 5];
  cutOff(...second);
  for (const id of second) await start(id, listOf(...second));
  await cluster.clock.until(() => cluster.node(4).status().leaderId !== 0);
  await heal();
  expect([1, 2, 3, 4, 5].map(waiting)).toEqual(['duplicate', undefined, undefined, 'duplicate', 'duplicate']);
  expect(second.map((id) => cluster.node(id).status().leaderId)).toEqual([0, 0, 0]);
});

it('a younger group does not stop the older one whose member it claims', async () => {
  await startOlderGroup(1);
  cutOff(1);
  for (const id of [2, 3])
    await cluster.startNode(toNodeId(id), { bootstrap: { ...listOf(1, 2, 3), allowIncomplete: true } });
  await cluster.clock.until(() => cluster.node(2).status().leaderId !== 0);
  await heal();
  expect(cluster.node(1).status().participation.otherGroup).toHaveLength(2);
  expect(await commitOn(1, 'still serving')).toBeUndefined();
});

it('the leftovers of a group do not stop its restored copy', async () => {
  await startOlderGroup(3);
  const { meta } = await cluster.clock.resolve(cluster.node(1).snapshot());
  const content = cluster.site(1).stateMachine.snapshot();
  await empty(1);
  const confState = { ...meta.confState, voters: [ONE] };
  await cluster.site(1).snapshotStore.save({ ...meta, ...listOf(1), confState, groupId: '' }, content);
  await foundSecondGroup();
  await heal();
  expect(cluster.node(1).status().participation.otherGroup).not.toEqual([]);
  expect(await commitOn(1, 'still serving')).toBeUndefined();
});
