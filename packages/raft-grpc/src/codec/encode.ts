/** Encodes `raft.v1.SendRequest`. Each message is encoded when it is queued, because the queues limit bytes. */
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import type { Message } from '@pact-journal/raft-core';
import { asBuffer } from '../gen/codec.ts';
import { SendRequest } from '../gen/raft/v1/raft.ts';
import { snapshotToWire } from './snapshot.ts';
import { entryTypeNumbers, messageTypeNumbers } from './types.ts';

/** A message and its encoded size. */
export interface SizedMessage {
  readonly message: Message;
  /** A SendRequest with only this message. */
  readonly encoded: Buffer;
  /** The size of the encoded message without tag and length. */
  readonly sizeBytes: number;
}

/** One writer for all messages, because each new one must grow its memory again. `finish` returns a copy. */
let writer = new BinaryWriter();

export function sizeMessage(message: Message): SizedMessage {
  const wire = {
    ...message,
    type: messageTypeNumbers[message.type],
    entries: message.entries.map(({ term, index, type, data }) => ({
      term,
      index,
      type: entryTypeNumbers[type],
      data,
    })),
    snapshot: message.snapshot === undefined ? undefined : snapshotToWire(message.snapshot),
  };
  try {
    const encoded = asBuffer(SendRequest.encode({ hello: undefined, messages: [wire] }, writer).finish());
    return { message, encoded, sizeBytes: new BinaryReader(encoded.subarray(1)).uint32() };
  } catch (error) {
    writer = new BinaryWriter();
    throw error;
  }
}

/** Returns one SendRequest with the messages. Protobuf merges requests that follow each other. */
export function encodeFrame(messages: readonly SizedMessage[]): Buffer {
  const [first, second] = messages;
  if (first !== undefined && second === undefined) return first.encoded;
  return Buffer.concat(messages.map(({ encoded }) => encoded));
}
