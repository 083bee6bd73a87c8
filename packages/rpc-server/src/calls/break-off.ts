import type { CallStream } from './call-stream.ts';

const brokenOff = new WeakSet<CallStream>();

/** Resets a stream for the server. It does not count as a reset by the client. */
export function breakOff(stream: CallStream, code: number): void {
  if (!stream.closed) brokenOff.add(stream);
  stream.close(code);
}

/** Whether the server has reset the stream. The code of a reset does not show that, because clients can send any. */
export function isBrokenOff(stream: CallStream): boolean {
  return brokenOff.has(stream);
}
