import { expect, it } from 'vitest';
import { answerQuietly, quietForwarder } from '../src/calls/quiet-forwarding.ts';
import { answerCall } from '../src/member-calls.ts';
import { ReplicaSet } from './scaling/replica-set.ts';

async function startGroup() {
  const set = new ReplicaSet(1);
  for (const id of [1, 2, 3]) await set.start(id);
  const withRole = (role: string) =>
    [...set.running.values()].find(({ node }) => node.status().role === role);
  await set.clock.until(() => withRole('leader') !== undefined, 60_000, 250);
  const [leader = expect.unreachable(), follower = expect.unreachable()] = ['leader', 'follower'].map(
    withRole,
  );
  return { set, leader: leader.node, follower };
}

it.each(['present', 'older'])(
  'a follower applies its proposals without a timer, with a leader of the %s version',
  async (version) => {
    const { set, leader, follower } = await startGroup();
    const call = (_: unknown, request: Uint8Array) =>
      version === 'older'
        ? answerCall(leader, follower.node.id, request)
        : answerQuietly(leader, request, (entry) => entry);
    const forward = quietForwarder(follower.node, { call }, leader.id);
    for (const text of ['a', 'b']) await Promise.all([forward([Buffer.from(text)]), set.clock.settle()]);
    expect(follower.ledger.texts).toEqual(['a', 'b']);
  },
);

it('a follower commits nothing for another term, another group, or an entry that it lacks', async () => {
  const { set, leader, follower } = await startGroup();
  set.network.setFilter(
    ({ type, entries }) => type !== 'MsgHeartbeat' && (type !== 'MsgApp' || entries.length > 0),
  );
  const committed = await set.clock.resolve(leader.proposeInOrder([Buffer.from('a')]));
  for (const other of [{ term: committed.term + 1 }, { groupId: 'other' }, { index: committed.index + 1 }])
    follower.node.learnCommit({ ...committed, ...other } as never);
  await set.clock.settle();
  expect(follower.ledger.texts).toEqual([]);
  follower.node.learnCommit(committed);
  await set.clock.settle();
  expect(follower.ledger.texts).toEqual(['a']);
});
