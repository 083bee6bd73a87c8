/** Encodes `raft.v1.SendRequest`. Each message is encoded when it is queued, because the queues limit bytes. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Message } from '@pact-journal/raft-core';
import { Message as WireMessage } from '../gen/raft/v1/raft.ts';
import { snapshotToWire } from './snapshot.ts';
import { entryTypeNumbers, FIELDS, messageTypeNumbers } from './types.ts';

/** A message and its encoded size. */
export interface SizedMessage {
  readonly message: Message;
  readonly encoded: Uint8Array;
  /** The size of the encoded message without tag and length. */
  readonly sizeBytes: number;
}

export function sizeMessage(message: Message): SizedMessage {
  const encoded = WireMessage.encode({
    ...message,
    type: messageTypeNumbers[message.type],
    entries: message.entries.map((entry) => ({ ...entry, type: entryTypeNumbers[entry.type] })),
    snapshot: message.snapshot === undefined ? undefined : snapshotToWire(message.snapshot),
  }).finish();
  return { message, encoded, sizeBytes: encoded.length };
}

/** Encodes the messages as one SendRequest. */
export function encodeFrame(messages: readonly SizedMessage[]): Buffer {
  return Buffer.concat(
    messages.flatMap(({ encoded }) => [
      new BinaryWriter().tag(FIELDS.messages, WireType.LengthDelimited).uint32(encoded.length).finish(),
      encoded,
    ]),
  );
}
