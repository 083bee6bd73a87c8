/**
 * Decodes `raft.v1.SendRequest` by hand. The limits apply while it reads, so a small frame cannot become millions of
 * objects. The data of entries is not copied.
 */
import type { Entry, LogIndex, Message, NodeId, Snapshot, Term } from '@pact-journal/raft-core';
import { Hello, Snapshot as WireSnapshot } from '../gen/raft/v1/raft.ts';
import { isMembership, snapshotFromWire } from './snapshot.ts';
import { entryTypes, forwardedTypes, localTypes, messageTypes } from './types.ts';
import { FrameReader, LENGTH_DELIMITED, MalformedFrame, VARINT } from './wire.ts';

/** Why a message of a peer was not delivered. */
export type RefusalReason =
  /** Invalid protobuf, a number of 2^53 or more, or an invalid snapshot reference. */
  | 'malformed'
  /** A message or entry type that this version does not support. */
  | 'unknownType'
  /** A message type that nodes only send to themselves. */
  | 'localType'
  /** The message is for another node. */
  | 'wrongReceiver'
  /** The message claims to be from another node than the caller. */
  | 'wrongSender'
  /**
   * The message contradicts itself or its type. Examples are an append with gaps, a missing or unexpected term, a
   * proposal without entries, and a snapshot with an impossible membership.
   */
  | 'inconsistent'
  /** The frame has more entries than the limit. */
  | 'tooManyEntries'
  /** The context of the message is larger than the limit. */
  | 'tooLarge';

/** Limits of a received frame. Messages above them are refused and counted. */
export interface DecodeLimits {
  /** Messages per frame. */
  readonly maxMessages: number;
  /** Entries per frame, in all messages together. */
  readonly maxEntries: number;
  /** Size of a message's context. */
  readonly maxContextBytes: number;
  /** @deprecated Use `maxEntryBytes` of `TransportLimits`. */
  readonly maxEntryBytes?: number;
}

/** The content of a frame. */
export interface DecodedFrame {
  readonly hello: Hello | undefined;
  readonly messages: readonly Message[];
  /** The reason for each refused message. */
  readonly refused: readonly RefusalReason[];
}

/** Refuses one message. The others of its frame are still delivered. */
class Refused extends Error {
  readonly reason: RefusalReason;
  constructor(reason: RefusalReason) {
    super(reason);
    this.reason = reason;
  }
}

const NO_BYTES = new Uint8Array(0);
const NO_ENTRIES: readonly Entry[] = Object.freeze([]);
const NO_RESPONSES: readonly Message[] = Object.freeze([]);

/**
 * Throws {@link MalformedFrame} if the whole frame cannot be read. Call {@link findRefusal} for each message
 * afterwards.
 */
export function decodeFrame(bytes: Uint8Array, limits: DecodeLimits): DecodedFrame {
  const reader = new FrameReader(bytes);
  const messages: Message[] = [];
  const refused: RefusalReason[] = [];
  let entries = 0;
  let hello: Hello | undefined;
  while (!reader.atEnd) {
    const tag = reader.varint();
    if (tag === ((1 << 3) | LENGTH_DELIMITED)) {
      hello = decodeHello(reader.bytes());
    } else if (tag === ((2 << 3) | LENGTH_DELIMITED)) {
      if (messages.length + refused.length >= limits.maxMessages) {
        throw new MalformedFrame(`a frame has more than ${limits.maxMessages} messages`);
      }
      const outer = reader.enter();
      const end = reader.end;
      try {
        const message = decodeMessage(reader, limits, limits.maxEntries - entries);
        entries += message.entries.length;
        messages.push(message);
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        refused.push(error.reason);
      }
      reader.leave(end, outer);
    } else {
      reader.skip(tag & 7);
    }
  }
  return { hello, messages, refused };
}

function decodeHello(bytes: Uint8Array): Hello {
  try {
    return Hello.decode(bytes);
  } catch (error) {
    throw new MalformedFrame('a handshake cannot be read', { cause: error });
  }
}

function decodeSnapshot(bytes: Uint8Array): Snapshot {
  try {
    return snapshotFromWire(WireSnapshot.decode(bytes));
  } catch (error) {
    throw new MalformedFrame('a snapshot reference cannot be read', { cause: error });
  }
}

function decodeMessage(reader: FrameReader, limits: DecodeLimits, maxEntries: number): Message {
  /** Each number is at the position of its field number in raft.proto. */
  const numbers = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
  let entries: Entry[] | undefined;
  let snapshot: Snapshot | undefined;
  let context: Uint8Array = NO_BYTES;
  while (!reader.atEnd) {
    const tag = reader.varint();
    const wireType = tag & 7;
    if (wireType === VARINT) {
      const value = reader.varint();
      if (tag >>> 3 < numbers.length) numbers[tag >>> 3] = value;
    } else if (tag === ((7 << 3) | LENGTH_DELIMITED)) {
      entries ??= [];
      if (entries.length >= maxEntries) throw new Refused('tooManyEntries');
      const outer = reader.enter();
      entries.push(decodeEntry(reader));
      reader.leave(reader.end, outer);
    } else if (tag === ((10 << 3) | LENGTH_DELIMITED)) {
      snapshot = decodeSnapshot(reader.bytes());
    } else if (tag === ((13 << 3) | LENGTH_DELIMITED)) {
      context = reader.bytes();
      if (context.length > limits.maxContextBytes) throw new Refused('tooLarge');
    } else {
      reader.skip(wireType);
    }
  }
  const [, typeNumber = 0, to, from, term, logTerm, index, , commit, vote, , reject, rejectHint] = numbers;
  const type = messageTypes.get(typeNumber);
  if (type === undefined) throw new Refused('unknownType');
  if (localTypes.has(type)) throw new Refused('localType');
  return {
    type,
    to: to as NodeId,
    from: from as NodeId,
    term: term as Term,
    logTerm: logTerm as Term,
    index: index as LogIndex,
    entries: entries ?? NO_ENTRIES,
    commit: commit as LogIndex,
    vote: vote as NodeId,
    snapshot,
    reject: reject !== 0,
    rejectHint: rejectHint as LogIndex,
    context,
    responses: NO_RESPONSES,
  };
}

function decodeEntry(reader: FrameReader): Entry {
  let term = 0;
  let index = 0;
  let typeNumber = 0;
  let data: Uint8Array = NO_BYTES;
  while (!reader.atEnd) {
    const tag = reader.varint();
    switch (tag) {
      case (1 << 3) | VARINT:
        term = reader.varint();
        break;
      case (2 << 3) | VARINT:
        index = reader.varint();
        break;
      case (3 << 3) | VARINT:
        typeNumber = reader.varint();
        break;
      case (4 << 3) | LENGTH_DELIMITED:
        data = reader.bytes();
        break;
      default:
        reader.skip(tag & 7);
    }
  }
  const type = entryTypes.get(typeNumber);
  if (type === undefined) throw new Refused('unknownType');
  return { term: term as Term, index: index as LogIndex, type, data };
}

/** Returns why `self` must refuse this message of `peer`, or undefined if it is valid. */
export function findRefusal(message: Message, self: NodeId, peer: NodeId): RefusalReason | undefined {
  if (message.to !== self) return 'wrongReceiver';
  if (message.from !== peer && !forwardedTypes.has(message.type)) return 'wrongSender';
  if ((message.type === 'MsgSnap') !== (message.snapshot !== undefined)) return 'inconsistent';
  return fitsType(message) ? undefined : 'inconsistent';
}

/** Checks what the core requires of each message type. */
function fitsType(message: Message): boolean {
  const { type, term, entries } = message;
  switch (type) {
    case 'MsgProp':
      return term === 0 && entries.length > 0;
    case 'MsgReadIndex':
      return term === 0 && entries.length === 1;
    case 'MsgReadIndexResp':
      return term !== 0 && entries.length === 1;
    case 'MsgApp':
      return term !== 0 && isContiguous(message);
    case 'MsgSnap': {
      const metadata = message.snapshot?.metadata;
      return metadata !== undefined && metadata.term <= term && isMembership(metadata.confState);
    }
    case 'MsgHello':
    case 'MsgHelloResp':
      return term === 0 && entries.length === 0;
    default:
      return term !== 0;
  }
}

/**
 * Returns true if the entries follow `index` without a gap, and their terms do not decrease or exceed the sender's
 * term.
 */
function isContiguous({ index, logTerm, term, entries }: Message): boolean {
  let at: number = index;
  let before: number = logTerm;
  for (const entry of entries) {
    at += 1;
    if (entry.index !== at || entry.term < before) return false;
    before = entry.term;
  }
  return before <= term;
}
