/** The call with which members ask each other about the group. Its response is JSON. */
import type { NodeId, RaftStatus } from '@pact-journal/raft-core';
import type { Redundancy } from '@pact-journal/raft-core/internal/health';
import type { GrpcTransport } from '@pact-journal/raft-grpc';

export interface GroupReport {
  /** True if the member belongs to a group, or has heard from one. */
  readonly knowsGroup: boolean;
  /** Only a leader reports it. */
  readonly redundancy?: Redundancy | undefined;
}

/** The other letters are in member-calls.ts. */
export const REPORT: number = 'h'.charCodeAt(0);

export function encodeReport(
  { groupId, participation: { waiting } }: RaftStatus,
  isFounder: boolean,
  redundancy?: Redundancy,
): Uint8Array {
  const knowsGroup = groupId !== '' || waiting !== (isFounder ? 'bootstrapping' : 'starting');
  return Buffer.from(JSON.stringify({ knowsGroup, redundancy } satisfies GroupReport));
}

export async function askForReport(
  caller: Pick<GrpcTransport, 'call'>,
  member: NodeId,
  timeoutMs: number,
): Promise<GroupReport> {
  const response = Buffer.from(await caller.call(member, Uint8Array.of(REPORT), timeoutMs)).toString();
  // A member that responds with an error may well have a group.
  return response.startsWith('{') ? (JSON.parse(response) as GroupReport) : { knowsGroup: true };
}
