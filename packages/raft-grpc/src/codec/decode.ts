/**
 * Decodes `raft.v1.SendRequest`. It counts messages and entries before it decodes them, so a small frame cannot become
 * millions of objects. The data of entries is not copied.
 */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import type { Entry, LogIndex, Message, NodeId, Term } from '@pact-journal/raft-core';
import { Hello, Message as WireMessage } from '../gen/raft/v1/raft.ts';
import { isMembership, plain, snapshotFromWire } from './snapshot.ts';
import { entryTypes, FIELDS, forwardedTypes, localTypes, MalformedFrame, messageTypes } from './types.ts';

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
}

/** The content of a frame. */
export interface DecodedFrame {
  readonly hello: Hello | undefined;
  readonly messages: readonly Message[];
  /** The reason for each refused message. */
  readonly refused: readonly RefusalReason[];
}

const NO_RESPONSES: readonly Message[] = Object.freeze([]);

/**
 * Throws {@link MalformedFrame} if the whole frame cannot be read. Call {@link findRefusal} for each message
 * afterwards.
 */
export function decodeFrame(bytes: Uint8Array, limits: DecodeLimits): DecodedFrame {
  const messages: Message[] = [];
  const refused: RefusalReason[] = [];
  let entries = 0;
  let hello: Hello | undefined;
  try {
    forEachField(plain(bytes), (field, value) => {
      if (field === FIELDS.hello) hello = Hello.decode(value);
      if (field !== FIELDS.messages) return;
      if (messages.length + refused.length >= limits.maxMessages) {
        throw new MalformedFrame(`a frame has more than ${limits.maxMessages} messages`);
      }
      const decoded = decodeMessage(value, limits, limits.maxEntries - entries);
      if (typeof decoded === 'string') refused.push(decoded);
      else {
        entries += decoded.entries.length;
        messages.push(decoded);
      }
    });
  } catch (cause) {
    if (cause instanceof MalformedFrame) throw cause;
    throw new MalformedFrame(`a frame cannot be read: ${String(cause)}`, { cause });
  }
  return { hello, messages, refused };
}

/** Calls `visit` with the number and the content of each length-delimited field, and skips the other fields. */
function forEachField(bytes: Uint8Array, visit: (field: number, value: Uint8Array) => void): void {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag();
    if (wireType === WireType.LengthDelimited) visit(field, reader.bytes());
    else reader.skip(wireType, field);
  }
}

function decodeMessage(bytes: Uint8Array, limits: DecodeLimits, maxEntries: number): Message | RefusalReason {
  let count = 0;
  forEachField(bytes, (field) => {
    if (field === FIELDS.entries) count += 1;
  });
  if (count > maxEntries) return 'tooManyEntries';
  const wire = WireMessage.decode(bytes);
  if (wire.context.length > limits.maxContextBytes) return 'tooLarge';
  const entries: Entry[] = [];
  for (const { term, index, type: typeNumber, data } of wire.entries) {
    const type = entryTypes.get(typeNumber);
    if (type === undefined) return 'unknownType';
    entries.push({ term: term as Term, index: index as LogIndex, type, data });
  }
  const type = messageTypes.get(wire.type);
  if (type === undefined) return 'unknownType';
  if (localTypes.has(type)) return 'localType';
  return {
    type,
    to: wire.to as NodeId,
    from: wire.from as NodeId,
    term: wire.term as Term,
    logTerm: wire.logTerm as Term,
    index: wire.index as LogIndex,
    entries,
    commit: wire.commit as LogIndex,
    vote: wire.vote as NodeId,
    snapshot: wire.snapshot === undefined ? undefined : snapshotFromWire(wire.snapshot),
    reject: wire.reject,
    rejectHint: wire.rejectHint as LogIndex,
    context: wire.context,
    responses: NO_RESPONSES,
  };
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
