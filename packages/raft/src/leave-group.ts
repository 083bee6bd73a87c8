import { isRaftError, RaftError } from '@pact-journal/raft-core';
import type { Clock, Member, NodeId, RaftNode, RaftStatus } from '@pact-journal/raft-core';
import { describeFailure } from './calls/waiting.ts';

export interface LeavingHost {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'transferLeadership'>;
  readonly configured: readonly Member[];
  readonly askToLeave: (member: NodeId) => Promise<void>;
  readonly explain: () => string;
  readonly clock: Clock;
}

const RETRY_MS = 100;
/** With the ten seconds for locks and jobs, this fits into the 30 seconds that Kubernetes gives a pod to stop. */
const AT_STOP_MS = 15_000;

/**
 * Removes a replica that is no founder when it stops. It cannot tell a restart from being scaled away, and the group may need
 * its vote for the removal: four of seven replicas can stop together. A replica without a vote makes only one attempt.
 */
export async function leaveAtStop(host: LeavingHost, signal?: AbortSignal): Promise<void> {
  const status = host.node.status();
  const isKnown = status.leaderId !== 0 || status.participation.waiting === 'dataLost';
  const mayVote = isKnown || (status.members.length > 0 && !seemsRemoved(status));
  await leaveGroup(host, mayVote ? AT_STOP_MS : 0, signal).catch((error: unknown) => {
    if (mayVote) throw error;
  });
}

/** Only the leader is certain: this member can have joined again with entries that it has not received yet. */
function seemsRemoved({ id, members, appliedIndex, commitIndex }: RaftStatus): boolean {
  return appliedIndex >= commitIndex && members.length > 0 && members.every((member) => member.id !== id);
}

/** Removes this member from its group. A leader first transfers its leadership, so that no election is needed. */
export async function leaveGroup(
  { node, configured, askToLeave, explain, clock }: LeavingHost,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = clock.now() + timeoutMs;
  while (signal?.aborted !== true) {
    const { leaderId, confState, members, lifecycle } = node.status();
    if (lifecycle !== 'running')
      throw new RaftError('stopped', `leaving the group: this node is ${lifecycle}`);
    // Further replicas rejoin at each start, and many can leave together, so they always ask.
    if (seemsRemoved(node.status()) && configured.some(({ id }) => id === node.id)) return;
    if (leaderId === node.id && confState.voters.length === 1)
      throw new RaftError('membershipInvalid', 'leaving the group: the last voting member cannot leave');
    try {
      // A removed member may not hear from the leader again, so it asks all members.
      const known = members.length > 0 ? members : configured;
      const asked =
        leaderId === 0 || !confState.voters.includes(node.id)
          ? known.map(({ id }) => id).filter((id) => id !== node.id)
          : [leaderId];
      if (leaderId !== node.id) return await Promise.any(asked.map(askToLeave));
      // The members that are not configured may be leaving too.
      const [successor] = members
        .filter(({ id, role, recentActive }) => id !== node.id && role === 'voter' && recentActive === true)
        .filter(({ id, state }) => state === 'replicate' && configured.some((each) => each.id === id))
        .toSorted((one, other) => (one.lagEntries ?? 0) - (other.lagEntries ?? 0));
      await node.transferLeadership(successor?.id);
    } catch (error) {
      const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
      if (isRaftError(cause, 'invalidArgument') && leaderId !== node.id)
        throw new RaftError('invalidArgument', `leaving the group: ${cause.message}; upgrade that member`);
      if (clock.now() >= deadline) {
        const why = leaderId === 0 ? explain() : describeFailure(cause);
        throw new RaftError('outcomeUnknown', `leaving the group: no result after ${timeoutMs} ms; ${why}`);
      }
      await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
    }
  }
}
