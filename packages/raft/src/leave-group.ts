import { setTimeout as sleep } from 'node:timers/promises';
import { isRaftError, RaftError } from '@pact-journal/raft-core';
import type { Member, NodeId, RaftNode } from '@pact-journal/raft-core';
import { describeFailure, TIMEOUT_MS } from './calls/waiting.ts';

const RETRY_MS = 100;

/** Removes this member from its group. A leader first transfers its leadership, so that no election is needed. */
export async function leaveGroup(
  node: Pick<RaftNode<unknown>, 'id' | 'status' | 'transferLeadership'>,
  configured: readonly Member[],
  askToLeave: (member: NodeId) => Promise<void>,
  explain: () => string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (signal?.aborted !== true) {
    const { leaderId, confState, members, lifecycle } = node.status();
    if (lifecycle !== 'running')
      throw new RaftError('stopped', `leaving the group: this node is ${lifecycle}`);
    if (members.length > 0 && members.every(({ id }) => id !== node.id)) return;
    if (leaderId === node.id && confState.voters.length === 1)
      throw new RaftError('membershipInvalid', 'leaving the group: the last voting member cannot leave');
    try {
      // A removed member may not hear from the leader again, so it asks all members.
      const known = members.length > 0 ? members : configured;
      const asked = leaderId === 0 ? known.map(({ id }) => id).filter((id) => id !== node.id) : [leaderId];
      if (leaderId !== node.id) return await Promise.any(asked.map(askToLeave));
      await node.transferLeadership();
    } catch (error) {
      const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
      if (isRaftError(cause, 'invalidArgument'))
        throw new RaftError('invalidArgument', `leaving the group: ${cause.message}; upgrade that member`);
      if (performance.now() >= deadline) {
        const why = leaderId === 0 ? explain() : describeFailure(cause);
        throw new RaftError('outcomeUnknown', `leaving the group: no result after ${TIMEOUT_MS} ms; ${why}`);
      }
      await sleep(RETRY_MS);
    }
  }
}
