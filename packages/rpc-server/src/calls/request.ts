import { constants } from 'node:http2';
import { CODES, isRpcError, RpcError } from '../status.ts';
import { breakOff } from './break-off.ts';
import type { CallStream } from './call-stream.ts';
import { decompress, tooLarge } from './compression.ts';
import { Deadlines } from './deadlines.ts';
import { FRAME_PREFIX_BYTES } from './frames.ts';
import type { IncomingCall } from './incoming-call.ts';
import { Pieces } from './pieces.ts';
import { noRoom } from './request-memory.ts';
import type { CallMemory } from './request-memory.ts';

/**
 * How long a request message may take, in ms. The time starts with the call, or in a stream of messages with the first
 * byte.
 */
export const MESSAGE_TIMEOUT_MS = 30_000;

/** How late the timeout may end a request, in ms. */
const LATENESS_MS = 500;

/** Ends requests whose message takes too long. More data does not extend the time. */
export class IncompleteRequests {
  readonly #timeoutMs: number;
  readonly #deadlines = new Deadlines<(why: RpcError) => void>((end) => end(this.#tooSlow()), LATENESS_MS);

  constructor(timeoutMs: number = MESSAGE_TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
  }

  /** Calls `end` after the timeout, unless `end` is deleted before. */
  add(end: (why: RpcError) => void): void {
    this.#deadlines.set(end, performance.now() + this.#timeoutMs);
  }

  delete(end: (why: RpcError) => void): void {
    this.#deadlines.delete(end);
  }

  #tooSlow(): RpcError {
    const message = `the request message was not complete after ${this.#timeoutMs / 1_000} s`;
    return new RpcError(CODES.deadlineExceeded, message);
  }
}

export interface RequestLimits {
  readonly maxMessageBytes: number;
  /** Counts the received bytes. Undefined if they need not be counted. */
  readonly memory: CallMemory | undefined;
  readonly incomplete: IncompleteRequests;
}

/**
 * Reads a request that is not a stream. `onRequest` gets all of its bytes after the client has half-closed: pass them
 * to {@link onlyMessage}. `onError` gets the reason why the request is refused. If the stream closes early, neither is
 * called.
 */
export function readRequest(
  stream: CallStream,
  { maxMessageBytes, memory, incomplete }: RequestLimits,
  onRequest: (request: Buffer) => void,
  onError: (error: RpcError) => void,
): void {
  const pieces = new Pieces();
  const onData = (piece: Buffer): void => {
    pieces.push(piece);
    if (pieces.sizeBytes > FRAME_PREFIX_BYTES + maxMessageBytes) fail(tooLarge(maxMessageBytes));
    else if (memory?.hold(pieces.sizeBytes) === false) fail(noRoom());
  };
  const onEnd = (): void => {
    stop();
    // A client that has reset the stream gets no response.
    if (!stream.closed) onRequest(pieces.take());
  };
  // Keeps nothing of the request, because a stream can be open for a long time.
  const stop = (): void => {
    incomplete.delete(fail);
    stream.removeListener('data', onData);
    stream.removeListener('end', onEnd);
    stream.removeListener('close', stop);
  };
  const fail = (error: RpcError): void => {
    stop();
    pieces.take();
    memory?.hold(0);
    stream.resume();
    onError(error);
    // Resets the stream after the response, because a client that still sends would keep it open.
    setImmediate(() => breakOff(stream, constants.NGHTTP2_NO_ERROR));
  };
  stream.on('data', onData);
  stream.on('end', onEnd);
  stream.on('close', stop);
  incomplete.add(fail);
  // An empty request can have ended while its call waited.
  if (stream.readableEnded) onEnd();
}

/**
 * Returns the message of a request. Throws an RpcError if the request has no message, several messages or a damaged
 * one.
 */
export function onlyMessage(request: Buffer, call: IncomingCall, maxMessageBytes: number): Buffer {
  if (request.length === 0)
    throw new RpcError(CODES.unimplemented, 'the call has no request message: send exactly one');
  if (request.length < FRAME_PREFIX_BYTES) throw cutOff();
  const end = FRAME_PREFIX_BYTES + request.readUInt32BE(1);
  if (end > FRAME_PREFIX_BYTES + maxMessageBytes) throw tooLarge(maxMessageBytes);
  if (request.length < end) throw cutOff();
  if (request.length > end)
    throw new RpcError(CODES.unimplemented, 'the call has more than one request message: send exactly one');
  const message = request.subarray(FRAME_PREFIX_BYTES, end);
  return request[0] === 0 ? message : decompress(message, call.header('grpc-encoding'), maxMessageBytes);
}

export function cutOff(): RpcError {
  return new RpcError(CODES.invalidArgument, 'the request message is cut off');
}

/** The part of a method definition that decodes requests. ts-proto and grpc-js generate it. */
export interface MessageDecoder<Request> {
  readonly path: string;
  readonly requestDeserialize: (message: Buffer) => Request;
}

/** Decodes a request. Throws an RpcError if it is not a valid message of the method. */
export function decodeMessage<Request>(method: MessageDecoder<Request>, message: Buffer): Request {
  try {
    return method.requestDeserialize(message);
  } catch (error) {
    if (isRpcError(error)) throw error;
    const why = error instanceof Error ? error.message : 'unreadable';
    const what = `the request is not a valid message of ${method.path}`;
    throw new RpcError(CODES.invalidArgument, `${what}: ${why}`);
  }
}
