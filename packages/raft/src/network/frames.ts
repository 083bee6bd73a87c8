/** Several byte arrays in one: each has its length in four bytes before it. */
import { RaftError } from '@pact-journal/raft-core';

const LENGTH_BYTES = 4;

export function packFrames(frames: readonly Uint8Array[]): Uint8Array {
  const packed = Buffer.allocUnsafe(frames.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0));
  let at = 0;
  for (const frame of frames) {
    at = packed.writeUInt32BE(frame.length, at);
    packed.set(frame, at);
    at += frame.length;
  }
  return packed;
}

/** The results share the memory of `packed`. Throws `invalidArgument` if it is cut short. */
export function unpackFrames(packed: Uint8Array): Uint8Array[] {
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
  const frames: Uint8Array[] = [];
  for (let at = 0; at < packed.length;) {
    const start = at + LENGTH_BYTES;
    at = start > packed.length ? Infinity : start + view.getUint32(at);
    if (at > packed.length) throw new RaftError('invalidArgument', 'the message is cut short');
    frames.push(packed.subarray(start, at));
  }
  return frames;
}
