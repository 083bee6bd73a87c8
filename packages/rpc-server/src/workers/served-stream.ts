/** In a worker: carries out what the server does with its `RelayedStream`. */
import { constants } from 'node:http2';
import type { OutgoingHttpHeaders } from 'node:http2';
import { inspect } from 'node:util';
import { breakOff } from '../calls/break-off.ts';
import type { CallStream } from '../calls/call-stream.ts';
import type { BuiltResponse, Ending } from '../calls/task.ts';
import type { Channel } from './channel.ts';
import { REQUEST_WINDOW_BYTES, type Notice, type Order, type StreamOrder } from './messages.ts';

/** TLS copies each write, so this limits the memory of a slow client. */
const WRITE_BYTES_MAX = 256 * 1024;

export class ServedStream {
  readonly #id: number;
  readonly #stream: CallStream;
  readonly #channel: Channel<Notice, Order>;
  /** The pieces that wait for the present write. */
  readonly #unwritten: Uint8Array[] = [];
  #isWriting = false;
  #owesSent = false;
  #mustEnd = false;
  #trailers: OutgoingHttpHeaders = {};
  #wantsTrailers = false;
  #isComplete = false;
  #resetsAtEnd = false;

  constructor(id: number, stream: CallStream, channel: Channel<Notice, Order>) {
    this.#id = id;
    this.#stream = stream;
    this.#channel = channel;
    let unreadBytes = 0;
    stream.on('data', (data: Buffer) => {
      unreadBytes += data.length;
      const wantsRead = unreadBytes >= REQUEST_WINDOW_BYTES;
      channel.send({ type: 'data', stream: id, wantsRead }, [data]);
      if (!wantsRead) return;
      unreadBytes = 0;
      stream.pause();
    });
    stream.on('end', () => {
      // A client that has reset the stream gets no response.
      if (!stream.closed) channel.send({ type: 'ended', stream: id });
    });
    // A stream with unread data closes only after it is read.
    stream.on('aborted', () => stream.removeAllListeners('data').resume());
    stream.on('close', () => channel.sendLater({ type: 'closed', stream: id }));
  }

  /** `pieces`: those that a `write` names. */
  obey(order: StreamOrder, pieces: readonly Uint8Array[]): void {
    const stream = this.#stream;
    if (order.type === 'read') return void stream.resume();
    if (stream.closed || stream.destroyed) return;
    switch (order.type) {
      case 'respond':
        this.#wantsTrailers = order.options.waitForTrailers === true;
        if (this.#wantsTrailers) stream.once('wantTrailers', () => this.#sendTrailers());
        return stream.respond(order.headers, order.options);
      case 'write':
        this.#unwritten.push(...pieces);
        this.#owesSent ||= order.wantsSent;
        return;
      case 'end':
        this.#trailers = order.trailers ?? {};
        this.#mustEnd = true;
        return;
      case 'reset':
        if (order.code !== constants.NGHTTP2_NO_ERROR || this.#isComplete) breakOff(stream, order.code);
        else this.#resetsAtEnd = true;
    }
  }

  /** True if the client has left, or the server has ended the call. */
  get isOver(): boolean {
    return this.#mustEnd || this.#stream.closed || this.#stream.destroyed;
  }

  /** Sends the result of a task, and ends the call. */
  answer({ status, headers, pieces }: BuiltResponse, { omitsBody, trailers = {} }: Ending): void {
    if (this.isOver) return;
    const body = omitsBody === true ? [] : pieces;
    if (status !== undefined)
      this.#stream.respond({ ':status': status, ...headers }, { endStream: body.length === 0 });
    this.#channel.sendLater({ type: 'built', stream: this.#id, status, tag: headers?.['etag'] });
    for (const piece of body) this.#unwritten.push(piece);
    this.#trailers = trailers;
    this.#mustEnd = true;
    this.flush();
  }

  fail(error: unknown): void {
    this.#channel.send({ type: 'failed', stream: this.#id, reason: inspect(error) });
  }

  /** Writes what has arrived. Call it after a batch of orders, so that a short response is one write. */
  flush(): void {
    const stream = this.#stream;
    if (this.#isWriting || stream.closed || stream.destroyed) return;
    const pieces = this.#nextWrite();
    const last = pieces.pop();
    const ends = this.#mustEnd && this.#unwritten.length === 0;
    this.#isWriting = ends || last !== undefined;
    if (!this.#isWriting && this.#owesSent) this.#channel.send({ type: 'sent', stream: this.#id });
    this.#owesSent &&= this.#isWriting;
    stream.cork();
    for (const piece of pieces) stream.write(piece);
    // A callback of `end` would cost an error object if the stream closes first, which is usual.
    if (ends) return void stream.once('finish', () => this.#wantsTrailers || this.#completed()).end(last);
    if (last !== undefined)
      stream.write(last, () => {
        this.#isWriting = false;
        this.flush();
      });
    stream.uncork();
  }

  #nextWrite(): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    for (let room = WRITE_BYTES_MAX; room > 0;) {
      const piece = this.#unwritten.shift();
      if (piece === undefined) break;
      pieces.push(piece.subarray(0, room));
      if (piece.length > room) this.#unwritten.unshift(piece.subarray(room));
      room -= piece.length;
    }
    return pieces;
  }

  #sendTrailers(): void {
    this.#stream.sendTrailers(this.#trailers);
    this.#completed();
  }

  /** node:http2 sends the end of the response in the next turn, and an earlier reset would discard it. */
  #completed(): void {
    setImmediate(() => {
      this.#isComplete = true;
      if (this.#resetsAtEnd) breakOff(this.#stream, constants.NGHTTP2_NO_ERROR);
    });
  }
}
