import { constants } from 'node:http2';
import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { CODES, trailersOf } from '../status.ts';
import type { CallStatus } from '../status.ts';
import { breakOff } from './break-off.ts';
import type { CallConnection, CallStream } from './call-stream.ts';
import { ACCEPTED_ENCODINGS } from './compression.ts';
import type { Frame } from './frames.ts';
import { noRoom } from './request-memory.ts';
import type { CallMemory } from './request-memory.ts';
import type { Task, TaskListener } from './task.ts';

const RESPONSE_HEADERS: OutgoingHttpHeaders = {
  ':status': 200,
  'content-type': 'application/grpc+proto',
  'grpc-accept-encoding': ACCEPTED_ENCODINGS,
};

const OK_TRAILERS: OutgoingHttpHeaders = { 'grpc-status': '0' };

/** The response to a call: headers, messages and a status. It writes directly to the HTTP/2 stream. */
export class ResponseStream {
  /** Called when the queue has room again, and when a call with a full queue ends. */
  onDrain: (() => void) | undefined;
  /** If calls must wait, calls with different shares take turns. */
  readonly share: unknown;
  /** When the call began, in milliseconds of performance.now. */
  readonly startedMs = performance.now();
  /** The gRPC status code. Undefined before the end, and if the client disconnected first. */
  statusCode: number | undefined;
  /** See {@link CallStatus}. */
  defect: unknown;
  /** @internal Returns more metadata, when the headers are sent and when the call ends. */
  metadata: (() => Readonly<Record<string, string>>) | undefined;
  readonly #stream: CallStream;
  #trailers: OutgoingHttpHeaders = OK_TRAILERS;
  #memory: CallMemory | undefined;
  #headersSent = false;
  #listensToDrain = false;

  constructor(stream: ServerHttp2Stream | CallStream, share: unknown = stream.session) {
    this.#stream = stream;
    this.share = share;
  }

  get closed(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  /** The address of the client. Undefined after its connection is closed. */
  get address(): string | undefined {
    return this.#stream.session?.socket.remoteAddress;
  }

  /** @internal The connection of the call. Undefined after it is closed. */
  get connection(): CallConnection | undefined {
    return this.#stream.session;
  }

  /** Calls back once when the call has ended for any reason. */
  onceClosed(listener: () => void): void {
    this.#stream.on('close', listener);
  }

  /** Starts to count unsent messages as memory of the caller. */
  countIn(memory: CallMemory): void {
    this.#memory = memory;
  }

  /** Sends the response headers, and `more`. Does nothing if they are already sent. */
  sendHeaders(more: Readonly<Record<string, string>> = {}): void {
    if (this.#headersSent || this.closed) return;
    this.#headersSent = true;
    this.#stream.respond({ ...RESPONSE_HEADERS, ...this.metadata?.(), ...more }, { waitForTrailers: true });
    this.#stream.once('wantTrailers', () => this.#stream.sendTrailers(this.#trailers));
  }

  /**
   * Queues one message. Returns false if enough is queued: wait for `onDrain`, or for {@link drained}. Does nothing on
   * a closed call.
   */
  write(frame: Frame): boolean {
    if (this.closed || this.statusCode !== undefined) return true;
    this.sendHeaders();
    let hasRoom = true;
    this.#stream.cork();
    for (const piece of frame) hasRoom = this.#stream.write(piece);
    this.#stream.uncork();
    if (!hasRoom && !this.#listensToDrain) {
      this.#listensToDrain = true;
      const drained = (): void => {
        this.#count();
        this.onDrain?.();
      };
      this.#stream.on('drain', drained).once('close', drained);
    }
    // The client does not read, so it cannot receive a status.
    if (!this.#count()) this.expire(noRoom());
    return hasRoom;
  }

  /**
   * Resolves when the queue has room again, or the call has ended. Call it right after {@link write} has returned
   * false.
   */
  drained(): Promise<void> {
    return new Promise((resolve) => {
      this.onDrain = resolve;
    });
  }

  /** Sends the status and closes the call. `closing`: the last messages, as frames. */
  end(status: CallStatus, closing: readonly Uint8Array[] = []): void {
    if (this.closed || this.statusCode !== undefined) return;
    this.statusCode = status.code;
    this.defect = status.defect;
    if (status.code !== CODES.ok) this.#trailers = trailersOf(status);
    if (this.metadata !== undefined) this.#trailers = { ...this.#trailers, ...this.metadata() };
    // Headers that are sent together with the trailers need no copy.
    this.metadata = undefined;
    if (!this.#headersSent && closing.length === 0) {
      this.#headersSent = true;
      this.#stream.respond({ ...RESPONSE_HEADERS, ...this.#trailers }, { endStream: true });
      this.#stream.resume(); // an unread rest of the request would keep the stream open
      return;
    }
    this.sendHeaders();
    this.#stream.cork(); // until `end`, so that everything is one write
    for (let index = 0; index < closing.length - 1; index += 1) this.#stream.write(closing[index]);
    this.#stream.end(closing.at(-1));
  }

  /** Lets a worker build the remaining messages, and end the call. Returns false if no worker has the connection. @internal */
  delegate(task: Task, onError: TaskListener['onError']): boolean {
    if (this.#stream.delegate === undefined || this.statusCode !== undefined) return false;
    this.sendHeaders();
    const onBuilt = (): void => void (this.statusCode ??= CODES.ok);
    return this.#stream.delegate(
      task,
      { trailers: { ...OK_TRAILERS, ...this.metadata?.() } },
      { onBuilt, onError },
    );
  }

  /** Resets the stream of a client that does not read. */
  abort(): void {
    breakOff(this.#stream, constants.NGHTTP2_CANCEL);
  }

  /** Ends the call with the status if the client can still receive it. Otherwise resets the stream. */
  expire(status: CallStatus): void {
    if (this.#stream.writableLength > 0 || this.statusCode !== undefined) this.abort();
    else this.end(status);
  }

  #count(): boolean {
    return this.#memory?.hold(this.#stream.writableLength) !== false;
  }
}
