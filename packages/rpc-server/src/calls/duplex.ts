import { constants } from 'node:http2';
import { CODES } from '../status.ts';
import type { CallStatus, RpcError } from '../status.ts';
import { widen, type CallStream } from './call-stream.ts';
import type { Expiring } from './deadlines.ts';
import { framed } from './frames.ts';
import type { CallHost } from './host.ts';
import type { IncomingCall } from './incoming-call.ts';
import { MessageReader } from './message-reader.ts';
import type { IncompleteRequests } from './request.ts';
import { noRoom } from './request-memory.ts';
import type { CallMemory } from './request-memory.ts';
import type { ResponseStream } from './response-stream.ts';

/** The server's end of a call with streams in both directions. */
export interface DuplexStream {
  /**
   * Sends an encoded message. Returns false if enough is queued: wait for `onDrain`. Does nothing after the end of the
   * call.
   */
  write(message: Uint8Array): boolean;
  /** Ends the call. The listener gets no more events. */
  end(status: CallStatus): void;
  /** Stops reading until {@link resume}, so the client must wait. */
  pause(): void;
  resume(): void;
}

/** Gets the events of one call. Only `onMessage` may throw. */
export interface DuplexListener {
  /**
   * Gets an encoded message of the client. Its memory is shared with other received messages. An error ends the call
   * with a status.
   */
  onMessage(message: Buffer): void;
  /** The client sends no more messages. */
  onEnd(): void;
  /** The queue has room again. */
  onDrain(): void;
  /**
   * Called once if the call ends without {@link DuplexStream.end}. `statusCode` is 1 (`CANCELLED`) if the client
   * disconnected.
   */
  onOver(statusCode: number): void;
}

/** A method with streams in both directions. */
export interface DuplexMethod<Identity = unknown> {
  readonly type: 'duplex';
  /** Larger messages end the call with `RESOURCE_EXHAUSTED`. */
  readonly maxMessageBytes: number;
  /**
   * How many bytes a client may send on one connection before the server confirms them. Default: 64 KiB, the default of
   * HTTP/2.
   */
  readonly windowBytes?: number;
  /** Called when a call begins. An error ends the call with a status. */
  open(call: IncomingCall<Identity>, stream: DuplexStream): DuplexListener;
}

/** Serves the call. Returns an object that can end it early. */
export function serveDuplex<Identity>(
  stream: CallStream,
  method: DuplexMethod<Identity>,
  call: IncomingCall<Identity>,
  response: ResponseStream,
  { deadlines, memory, incomplete, statusOf }: CallHost,
): Expiring {
  const reader = new MessageReader(method.maxMessageBytes, call.header('grpc-encoding'));
  const limits = { memory: memory.open(stream, call.share), incomplete };
  const toStatus = (error: unknown): CallStatus => statusOf(error, call.path);
  const served = new ServedDuplex(stream, response, reader, limits, toStatus);
  deadlines.setUntilClosed(response, served, call.deadlineMs);
  widen(stream.session, method.windowBytes);
  try {
    served.listen(method.open(call, served));
  } catch (error) {
    served.end(toStatus(error));
  }
  return served;
}

interface DuplexLimits {
  readonly memory: CallMemory;
  readonly incomplete: IncompleteRequests;
}

class ServedDuplex implements DuplexStream, Expiring {
  readonly #stream: CallStream;
  readonly #response: ResponseStream;
  readonly #reader: MessageReader;
  readonly #memory: CallMemory;
  readonly #incomplete: IncompleteRequests;
  readonly #toStatus: (error: unknown) => CallStatus;
  #listener: DuplexListener | undefined;
  /** True while a message is incomplete. A timeout runs meanwhile. */
  #awaitsRest = false;
  #paused = false;
  #delivering = false;
  #halfClosed = false;
  #endTold = false;
  #over = false;

  constructor(
    stream: CallStream,
    response: ResponseStream,
    reader: MessageReader,
    { memory, incomplete }: DuplexLimits,
    toStatus: (error: unknown) => CallStatus,
  ) {
    this.#toStatus = toStatus;
    this.#stream = stream;
    this.#response = response;
    this.#reader = reader;
    this.#memory = memory;
    this.#incomplete = incomplete;
  }

  listen(listener: DuplexListener): void {
    const stream = this.#stream;
    this.#listener = listener;
    this.#response.onDrain = () => {
      this.#count();
      if (!this.#over) listener.onDrain();
    };
    stream.on('data', (piece: Buffer) => {
      if (this.#over) return;
      this.#reader.push(piece);
      this.#deliver();
    });
    stream.on('end', () => {
      this.#halfClosed = true;
      this.#deliver();
    });
    // A stream with unread data closes only after it is read, but `aborted` is emitted at once.
    const gone = (): void => this.#overWith(CODES.cancelled);
    stream.once('aborted', gone);
    stream.once('close', gone);
  }

  write(message: Uint8Array): boolean {
    if (this.#over) return true;
    const hasRoom = this.#response.write([framed(message)]);
    // The client does not read, so it cannot receive a status.
    if (!this.#count()) this.expire(noRoom());
    return hasRoom;
  }

  end(status: CallStatus): void {
    if (this.#over) return;
    this.#over = true;
    this.#finish(() => this.#response.end(status));
  }

  pause(): void {
    if (this.#over) return; // the rest of the request is discarded anyway
    this.#paused = true;
    this.#stream.pause();
  }

  resume(): void {
    this.#paused = false;
    this.#deliver();
    if (!this.#paused) this.#stream.resume();
  }

  expire(status: CallStatus): void {
    const isOver = this.#over;
    this.#over = true;
    this.#finish(() => this.#response.expire(status));
    if (!isOver) this.#listener?.onOver(status.code);
  }

  /** Delivers complete messages until the method pauses. */
  #deliver(): void {
    if (this.#delivering) return;
    this.#delivering = true;
    while (!this.#paused && !this.#over) {
      const message = this.#next();
      if (message === undefined) break;
      this.#setAwaitsRest(false);
      try {
        this.#listener?.onMessage(message);
      } catch (error) {
        this.#fail(error);
      }
    }
    this.#delivering = false;
    this.#setAwaitsRest(!this.#over && !this.#paused && this.#reader.sizeBytes > 0);
    if (this.#over) return;
    if (!this.#count()) return this.#fail(noRoom());
    if (this.#paused || !this.#halfClosed || this.#endTold) return;
    this.#endTold = true;
    this.#listener?.onEnd();
  }

  #next(): Buffer | undefined {
    try {
      const message = this.#reader.next();
      if (message === undefined && this.#halfClosed) this.#reader.end();
      return message;
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
  }

  /** Starts or stops the timeout of an incomplete message. More data does not extend it. */
  #setAwaitsRest(awaitsRest: boolean): void {
    if (awaitsRest === this.#awaitsRest) return;
    this.#awaitsRest = awaitsRest;
    if (awaitsRest) this.#incomplete.add(this.#late);
    else this.#incomplete.delete(this.#late);
  }

  readonly #late = (why: RpcError): void => {
    if (!this.#over) this.#fail(why);
  };

  /** Counts the memory of incomplete messages and unsent responses. Returns false if it exceeds a limit. */
  #count(): boolean {
    return this.#memory.hold(this.#reader.sizeBytes + this.#stream.writableLength);
  }

  #fail(error: unknown): void {
    const known = this.#toStatus(error);
    this.end(known);
    this.#listener?.onOver(known.code);
  }

  #overWith(statusCode: number): void {
    this.#setAwaitsRest(false);
    this.#stream.resume(); // an unread rest of the request would keep the stream open
    if (this.#over) return;
    this.#over = true;
    this.#listener?.onOver(statusCode);
  }

  /** Ends the response, then the request, so that the client stops sending. */
  #finish(endAnswer: () => void): void {
    const stream = this.#stream;
    const over = (): void =>
      void setImmediate(() => {
        if (!stream.readableEnded) stream.close(constants.NGHTTP2_NO_ERROR);
      });
    const hasHeaders = stream.headersSent;
    if (hasHeaders) stream.once('wantTrailers', over);
    endAnswer();
    stream.resume();
    if (!hasHeaders) over();
  }
}
