import { OK } from '../status.ts';
import type { CallStream } from './call-stream.ts';
import { framed } from './frames.ts';
import type { CallHost } from './host.ts';
import type { IncomingCall } from './incoming-call.ts';
import { noRoom } from './request-memory.ts';
import { onlyMessage, readRequest } from './request.ts';
import type { ResponseStream } from './response-stream.ts';

/** A method with one request and one response. */
export interface UnaryMethod<Identity = unknown> {
  readonly type: 'unary';
  /** Larger requests end with `RESOURCE_EXHAUSTED`. */
  readonly maxMessageBytes: number;
  /** Returns the encoded response to an encoded request. An error ends the call with a status. */
  handle(message: Buffer, call: IncomingCall<Identity>): Uint8Array | Promise<Uint8Array>;
}

export function serveUnary<Identity>(
  stream: CallStream,
  method: UnaryMethod<Identity>,
  call: IncomingCall<Identity>,
  response: ResponseStream,
  { deadlines, queue, memory: requests, incomplete, statusOf }: CallHost,
): void {
  const { maxMessageBytes } = method;
  const memory = requests.open(stream, call.share);
  deadlines.setUntilClosed(response, response, call.deadlineMs);
  const answer = async (request: Buffer): Promise<void> => {
    // The client may have disconnected while its request waited.
    if (response.closed || response.statusCode !== undefined) return;
    try {
      const message = await method.handle(onlyMessage(request, call, maxMessageBytes), call);
      // From now on, the response counts instead of the request.
      if (memory.hold(message.byteLength)) response.end(OK, [framed(message)]);
      else response.end(noRoom());
    } catch (error) {
      response.end(statusOf(error, call.path));
    }
  };
  readRequest(
    stream,
    { maxMessageBytes, memory, incomplete },
    (request) => queue.run(call.share, () => answer(request)),
    (error) => response.end(error),
  );
}
