/** An operator's change of the members, on a Raft group in memory. */
import { MemoryGroup } from '@pact-journal/fleet/internal/testing';
import { RaftError, toNodeId } from '@pact-journal/raft-core';
import { expect, onTestFinished, test } from 'vitest';
import { clusterService } from '../../../src/server/members/cluster-service.ts';
import { MembershipChanges } from '../../../src/server/raft/membership-changes.ts';

const refuse = (): Promise<void> =>
  Promise.reject(new RaftError('membershipInvalid', 'the last copy of a key'));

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
  // The handlers run without the checks and the forwarding of a call.
  const rpc = {
    unary: () => undefined,
    write: () => undefined,
    writeOnce: (_method: unknown, handler: unknown) => handler,
  };
  const member = { ...host, rpc, group: { changes } };
  const service = clusterService(member as never, {} as never, { prepare: refuse } as never);
  /** Calls the ClusterService of the leader, whose handover always refuses. */
  const call = (method: keyof typeof service, request: object) =>
    cluster.run((service[method] as unknown as (request: object) => Promise<unknown>)(request));
  return { cluster, host, call, changes, leaderId, followerId: (leaderId % 3) + 1, ids };
}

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
  const { call, followerId, ids } = await threeMembers();
  await expect(call('removeMember', { id: followerId })).rejects.toThrow('the last copy');
  await call('removeMember', { id: followerId, acceptLoss: true });
  expect(ids()).not.toContain(followerId);
});

test('a learner gets no vote and replaces no member without the handover', async () => {
  const { cluster, host, call, followerId, ids } = await threeMembers();
  const { node } = host.group;
  const learnerId = (followerId % 3) + 1;
  await cluster.run(node.changeMembership([{ type: 'demote', id: toNodeId(learnerId) }]));
  await cluster.timers.advance(1_000);
  const replacement = { oldId: followerId, newId: learnerId };
  await expect(call('promoteMember', { id: learnerId })).rejects.toThrow('the last copy');
  await expect(call('replaceMember', replacement)).rejects.toThrow('the last copy');
  expect(ids()).toEqual([1, 2, 3]);
  await call('replaceMember', { ...replacement, acceptLoss: true });
  expect(ids()).not.toContain(followerId);
});
