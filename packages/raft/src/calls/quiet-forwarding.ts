/**
 * Forwards proposals for which only their sender waits, with two messages less.
 *
 * A follower usually learns of a commit from an empty append, which it acknowledges. Here the response to its call names the
 * committed entry instead, and the leader holds that append back for a few milliseconds, so that the next batch replaces it.
 */
import { isRaftError } from '@pact-journal/raft-core';
import type { EntryId, NodeId, RaftNode } from '@pact-journal/raft-core';
import { call, encodeFailure, forwardProposals } from '../member-calls.ts';
import { packFrames, unpackFrames } from '../network/frames.ts';

type Node = Pick<RaftNode<unknown>, 'id' | 'proposeInOrder' | 'learnCommit'>;

/** The other letters are in member-calls.ts. */
export const PROPOSE_QUIETLY: number = 'q'.charCodeAt(0);

export async function answerQuietly(
  node: Node,
  request: Uint8Array,
  admit: (entry: Uint8Array) => Uint8Array,
): Promise<Uint8Array> {
  try {
    const committed = await node.proposeInOrder(unpackFrames(request.subarray(1)).map(admit), node.id);
    return Buffer.from(JSON.stringify(committed));
  } catch (error) {
    return encodeFailure(error);
  }
}

/** Sends to one leader. Create a new one when the leader changes. */
export function quietForwarder(
  node: Node,
  caller: Parameters<typeof call>[0],
  leader: NodeId,
): (batch: readonly Uint8Array[]) => Promise<void> {
  let isKnown = true;
  return async (batch) => {
    if (!isKnown) return await forwardProposals(caller, leader, batch);
    try {
      const response = await call(caller, leader, PROPOSE_QUIETLY, packFrames(batch));
      node.learnCommit(JSON.parse(response) as EntryId & { groupId: string });
    } catch (error) {
      if (!isRaftError(error, 'invalidArgument')) throw error;
      await forwardProposals(caller, leader, batch);
      // The proposals were valid, so the leader is too old for this call.
      isKnown = false;
    }
  };
}
