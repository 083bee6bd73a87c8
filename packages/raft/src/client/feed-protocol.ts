/** The calls of a client: a letter, then frames. The first frame is JSON. */
import { toNodeId } from '@pact-journal/raft-core';
import { packFrames, unpackFrames } from '../network/frames.ts';
import type { MemberAddress } from './known-members.ts';

/** All clients use this id in their handshakes. It is the highest one that a node can have. */
export const CLIENT_ID = toNodeId(Number.MAX_SAFE_INTEGER - 2);
export const FEED = 'f'.charCodeAt(0);

/** The last entry that a state contains. */
export interface FeedPosition {
  readonly groupId: string;
  readonly index: number;
  readonly term: number;
}

export type FeedRequest = {
  readonly client: string;
  /** The highest level that the client can apply. A read needs none. */
  readonly level?: number;
} & (
  | { readonly type: 'entries'; readonly after: FeedPosition; readonly waitMs: number }
  /** Asks for the first page of the state, or for the next one. */
  | { readonly type: 'state' | 'more' }
  /** Asks for the index of a linearizable read. */
  | { readonly type: 'read' }
);

export type FeedAnswer =
  /** The further frames are the data of the entries. */
  | {
      readonly type: 'entries';
      readonly position: FeedPosition;
      readonly leaderId: number;
      readonly indexes: readonly number[];
      readonly members: readonly MemberAddress[];
      /** True if the further frames of a request for entries can be proposals. */
      readonly takesProposals: boolean;
      /** True if those are committed. Otherwise the client repeats them in a separate call, and gets the error there. */
      readonly isDelivered: boolean;
    }
  /** The further frames are pairs: the key of a section, and a record. */
  | { readonly type: 'records'; readonly position: FeedPosition; readonly isLast: boolean }
  | { readonly type: 'confirmed'; readonly index: number }
  /** The client must fetch the state again. */
  | { readonly type: 'gap' };

export function encodeMessage<Head>(head: Head, frames: readonly Uint8Array[] = []): Uint8Array {
  return Buffer.concat([Uint8Array.of(FEED), packFrames([Buffer.from(JSON.stringify(head)), ...frames])]);
}

export function decodeMessage<Head>(message: Uint8Array): { head: Head; frames: readonly Uint8Array[] } {
  if (message[0] !== FEED) throw new Error('it serves no clients: it must run startCoordination');
  const frames = unpackFrames(message.subarray(1));
  return { head: JSON.parse(new TextDecoder().decode(frames[0])) as Head, frames: frames.slice(1) };
}
