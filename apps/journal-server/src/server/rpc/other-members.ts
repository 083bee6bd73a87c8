/** Asks all other members for what only they know about compute nodes. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { ClusterFacts, LeaderClient } from '@pact-journal/journal/internal/member';

/** How long another member may take to answer, in milliseconds. */
const ASK_TIMEOUT_MS = 2_000;

export interface OtherMembersOptions {
  readonly facts: () => Pick<ClusterFacts, 'members' | 'nodeId'>;
  readonly leaderClient: Pick<LeaderClient, 'ask'>;
}

/** Calls one member. Resolves with undefined if it does not answer. */
type AskMember = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Request,
) => Promise<Response | undefined>;

export function otherMembers({ facts, leaderClient }: OtherMembersOptions): readonly AskMember[] {
  const { members, nodeId } = facts();
  return members
    .filter(({ grpc, id }) => id !== nodeId && grpc !== '')
    .map(
      (member): AskMember =>
        (method, request) =>
          leaderClient.ask(member, method, request, ASK_TIMEOUT_MS).catch(() => undefined),
    );
}
