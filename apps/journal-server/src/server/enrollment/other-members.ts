/** Asks all other members for what only they know about compute nodes. */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { ClusterFacts } from '../facts.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';

/** How long another member may take to answer, in milliseconds. */
const ASK_TIMEOUT_MS = 2_000;

export interface OtherMembersOptions {
  readonly facts: () => Pick<ClusterFacts, 'members' | 'nodeId'>;
  readonly leaderClient: Pick<LeaderClient, 'ask'>;
}

/** Returns one promise per member. It resolves with undefined if the member does not answer. */
export function otherMembers<Request, Response>(
  { facts, leaderClient }: OtherMembersOptions,
  method: MethodDefinition<Request, Response>,
  request: Request,
): readonly Promise<Response | undefined>[] {
  const { members, nodeId } = facts();
  return members
    .filter(({ grpc, id }) => id !== nodeId && grpc !== '')
    .map((member) => leaderClient.ask(member, method, request, ASK_TIMEOUT_MS).catch(() => undefined));
}
