/** Asks all other members for what only they know about compute nodes. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { ClusterFacts } from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';

/** How long another member may take to answer, in milliseconds. */
const ASK_TIMEOUT_MS = 2_000;

export interface OtherMembersOptions extends Pick<FleetHost, 'askMember'> {
  readonly facts: () => Pick<ClusterFacts, 'members' | 'nodeId'>;
}

/** Calls one member. Resolves with undefined if it does not answer. */
type AskMember = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: Request,
) => Promise<Response | undefined>;

export function otherMembers({ askMember, facts }: OtherMembersOptions): readonly AskMember[] {
  const { members, nodeId } = facts();
  return members
    .filter(({ grpc, id }) => id !== nodeId && grpc !== '')
    .map(
      (member): AskMember =>
        (method, request) =>
          askMember(member, method, request, ASK_TIMEOUT_MS).catch(() => undefined),
    );
}
