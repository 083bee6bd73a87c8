import type { CallStream } from './call-stream.ts';
import type { CallHost } from './host.ts';
import type { IncomingCall } from './incoming-call.ts';
import { onlyMessage, readRequest } from './request.ts';
import type { ResponseStream } from './response-stream.ts';

/** How a stream ended. */
export interface StreamEnd {
  /** A gRPC status code. 1 (`CANCELLED`) means that the client disconnected. */
  readonly statusCode: number;
  readonly durationMs: number;
  /** The error behind a call that failed although its request was valid. Undefined for all other calls. */
  readonly defect: unknown;
}

/** A method with one request and any number of responses. */
export interface ServerStreamMethod<Identity = unknown> {
  readonly type: 'serverStream';
  /** Larger requests end with `RESOURCE_EXHAUSTED`. */
  readonly maxMessageBytes: number;
  /** How long a call may take, in ms. The client can set an earlier deadline. Default: no limit. */
  readonly maxDurationMs?: number;
  /** Set this if calls send the same messages. They then do not count as memory of the caller. */
  readonly sharesMessages?: boolean;
  /** Answers the call, now or later. An error ends the call with a status. */
  open(message: Buffer, call: IncomingCall<Identity>, response: ResponseStream): void | Promise<void>;
  /** Called once when a call has ended. Must not throw. */
  onEnd?(end: StreamEnd): void;
}

export function serveStream<Identity>(
  stream: CallStream,
  method: ServerStreamMethod<Identity>,
  call: IncomingCall<Identity>,
  response: ResponseStream,
  { deadlines, memory: requests, incomplete, statusOf }: CallHost,
): void {
  const { maxMessageBytes, maxDurationMs = Infinity } = method;
  const memory = method.sharesMessages === true ? undefined : requests.open(stream, call.share);
  if (memory === undefined) stream.sharePieces?.();
  else response.countIn(memory);
  deadlines.setUntilClosed(response, response, Math.min(call.deadlineMs, response.startedMs + maxDurationMs));
  const { path } = call;
  const fail = (error: unknown): void => response.end(statusOf(error, path));
  const open = (request: Buffer): void => {
    try {
      const end = method.open(onlyMessage(request, call, maxMessageBytes), call, response);
      if (end !== undefined) end.catch(fail);
    } catch (error) {
      fail(error);
    }
  };
  readRequest(stream, { maxMessageBytes, memory, incomplete }, open, (error) => response.end(error));
}

/** This is a separate function, so that the closure does not keep the headers of the request in memory. */
export function reportEnd(response: ResponseStream, onEnd: (end: StreamEnd) => void): void {
  response.onceClosed(() => {
    const { statusCode = 1, startedMs, defect } = response;
    onEnd({ statusCode, durationMs: performance.now() - startedMs, defect });
  });
}
