import type { AsyncStateMachine } from '@pact-journal/raft-core';
import type { StartRaftOptions } from './options.ts';
import type { RaftMember } from './raft-member.ts';
import type { WithReplicas } from './replicas/replica-options.ts';
import { startMember } from './start-member.ts';

/**
 * Starts a member of a Raft group, with its data on disk and gRPC between the members. Resolves before there is a
 * leader. For a group that scales, pass `replicas` ({@link ReplicaOptions}) instead of `id` and `members`.
 *
 * A member that lost its directory gets the data back from the others. A member with a new address tells the others. A
 * fatal error stops the member, and is thrown as an uncaught exception if `node` has no listener for `fatal`.
 */
export async function startRaft<Result>(
  options:
    | StartRaftOptions<Result, AsyncStateMachine<Result>>
    | WithReplicas<StartRaftOptions<Result, AsyncStateMachine<Result>>>,
): Promise<RaftMember<Result>> {
  return (await startMember(options)).member;
}
