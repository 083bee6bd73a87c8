/** An operator's change of the members, on a Raft group in memory. */
import { MemoryGroup } from '@pact-journal/fleet/internal/testing';
import { journal } from '@pact-journal/journal-proto';
import { RaftError } from '@pact-journal/raft-core';
import { expect, onTestFinished, test } from 'vitest';
import { clusterService } from '../../../src/server/members/cluster-service.ts';
import { MembershipChanges } from '../../../src/server/raft/membership-changes.ts';

async function threeMembers() {
  const cluster = await MemoryGroup.start({ size: 3 });
  onTestFinished(() => cluster.stop());
  const { host } = cluster.leader;
  const { group } = host;
  const changes = new MembershipChanges(group.node, {
    whoLeads: () => group.whoLeads(),
    isSoleVoter: () => false,
    members: () => group.facts().members,
    transferLeadership: () => group.node.transferLeadership(),
  });
  const leaderId = group.node.id;
  const ids = () => group.facts().members.map(({ id }) => id);
  return { cluster, host, changes, leaderId, followerId: (leaderId % 3) + 1, ids };
}

const refuse = (): Promise<void> =>
  Promise.reject(new RaftError('membershipInvalid', 'the last copy of a key'));

test('a removal that the handover refuses changes neither the members nor the leader', async () => {
  const { cluster, changes, leaderId, followerId, ids } = await threeMembers();
  for (const leaving of [followerId, leaderId])
    await expect(cluster.run(changes.move({ leaving }, refuse))).rejects.toThrow('the last copy');
  expect([ids(), cluster.leader.host.group.node.id]).toEqual([[1, 2, 3], leaderId]);
});

test('a leader leaves its own removal to its successor', async () => {
  const { cluster, changes, leaderId, ids } = await threeMembers();
  await expect(cluster.run(changes.move({ leaving: leaderId }))).rejects.toMatchObject({ code: 'notLeader' });
  expect(ids()).toEqual([1, 2, 3]);
});

test('a new member cannot take the address of one that responds', async () => {
  const { cluster, changes, followerId, ids } = await threeMembers();
  const newcomer = { id: 4, raft: String(followerId), grpc: 'member-4.invalid:0', metrics: '' };
  await expect(cluster.run(changes.addLearner(newcomer, false))).rejects.toMatchObject({
    code: 'membershipInvalid',
  });
  expect(ids()).toEqual([1, 2, 3]);
});

test('only a request that accepts the loss skips the handover', async () => {
  const { cluster, host, changes, followerId, ids } = await threeMembers();
  // The handlers run without the checks and the forwarding of a call.
  const rpc = { unary: () => undefined, writeOnce: (_method: unknown, handler: unknown) => handler };
  const member = { ...host, rpc, group: { changes } };
  const service = clusterService(member as never, {} as never, { prepare: refuse } as never);
  const removeMember = service.removeMember as unknown as (
    request: journal.RemoveMemberRequest,
  ) => Promise<unknown>;
  const remove = (fields: object) =>
    cluster.run(removeMember(journal.RemoveMemberRequest.fromPartial({ id: followerId, ...fields })));
  await expect(remove({})).rejects.toThrow('the last copy');
  await remove({ acceptLoss: true });
  expect(ids()).not.toContain(followerId);
});
