import { gunzipSync, inflateSync } from 'node:zlib';
import { CODES, RpcError } from '../status.ts';

/** The header `grpc-accept-encoding`. Responses are never compressed. */
export const ACCEPTED_ENCODINGS = 'identity,deflate,gzip';

const DECOMPRESSORS = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
]);

/**
 * Decompresses a message of at most `maxBytes`. Throws an RpcError if the message is damaged, too large, or has an
 * unknown encoding.
 */
export function decompress(message: Buffer, encoding: string | undefined, maxBytes: number): Buffer {
  const decompressor = DECOMPRESSORS.get(encoding ?? '');
  if (decompressor === undefined) {
    const why = `a message is compressed with ${encoding ?? 'an unnamed encoding'}`;
    throw new RpcError(CODES.unimplemented, `${why}: send ${ACCEPTED_ENCODINGS.replaceAll(',', ', ')}`);
  }
  try {
    return decompressor(message, { maxOutputLength: Math.max(1, maxBytes) });
  } catch (error) {
    if (error instanceof RangeError) throw tooLarge(maxBytes);
    throw new RpcError(CODES.invalidArgument, `a message is not valid ${encoding ?? ''}`);
  }
}

/** Marks a status. gRPC has one code for this and for a busy server, but a client with HTTP must not try again. */
export const TOO_LARGE = Symbol('too large');

export function tooLarge(maxBytes: number): RpcError {
  const error = new RpcError(CODES.resourceExhausted, `the request message has more than ${maxBytes} bytes`);
  return Object.assign(error, { [TOO_LARGE]: true });
}
