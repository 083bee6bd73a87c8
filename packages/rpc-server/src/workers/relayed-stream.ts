/** Stands in the server for a stream and a connection that a worker has. */
import type { OutgoingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { CallConnection, CallStream, RespondOptions } from '../calls/call-stream.ts';
import type { Ending, Task, TaskListener } from '../calls/task.ts';
import type { TlsPeer } from '../connections/tls-peer.ts';
import type { Channel, Take } from './channel.ts';
import { attachmentsOf } from './cloning.ts';
import type { Notice, Order, StreamNotice } from './messages.ts';
import type { StoredValues } from './stored-values.ts';

/** How much a stream writes before it waits for the client. Stored pieces need no memory, and have the larger limit. */
const UNSENT_BYTES_MAX = { attached: 16 * 1024, all: 1024 * 1024 };

const ignore = (): void => undefined;

export class RelayedConnection implements CallConnection {
  readonly socket: Socket;
  readonly streams = new Set<RelayedStream>();
  isHttp1 = false;
  peer: TlsPeer | undefined;
  binding: string | undefined;
  readonly #id: number;
  readonly #channel: Channel<Order, Notice>;

  constructor(id: number, socket: Socket, channel: Channel<Order, Notice>) {
    this.#id = id;
    this.socket = socket;
    this.#channel = channel;
  }

  get destroyed(): boolean {
    return this.socket.destroyed;
  }

  widen(sizeBytes: number): void {
    this.#channel.send({ type: 'widen', connection: this.#id, sizeBytes });
  }
}

export interface WorkerLink {
  readonly channel: Channel<Order, Notice>;
  readonly stored: StoredValues;
  /** The open streams, by their numbers. */
  readonly streams: Map<number, RelayedStream>;
  readonly hasProgram: boolean;
}

export class RelayedStream extends Duplex implements CallStream {
  readonly isRelayed = true;
  headersSent = false;
  readonly #id: number;
  readonly #connection: RelayedConnection;
  readonly #channel: Channel<Order, Notice>;
  readonly #stored: StoredValues;
  readonly #link: WorkerLink;
  #task: TaskListener | undefined;
  #wantsTrailers = false;
  #trailers: OutgoingHttpHeaders | undefined;
  #unsent = { attached: 0, all: 0 };
  #onSent: (() => void) | undefined;
  #owesRead = false;
  #sharesPieces = false;

  constructor(id: number, connection: RelayedConnection, link: WorkerLink) {
    super({ autoDestroy: false, highWaterMark: UNSENT_BYTES_MAX.attached });
    this.#id = id;
    this.#connection = connection;
    this.#channel = link.channel;
    this.#stored = link.stored;
    this.#link = link;
    link.streams.set(id, this);
    connection.streams.add(this);
    this.on('error', ignore); // A write after the end has no effect.
  }

  get session(): CallConnection | undefined {
    return this.destroyed ? undefined : this.#connection;
  }

  receive(notice: StreamNotice, take: Take): void {
    if (notice.type === 'data') {
      this.#owesRead = notice.wantsRead;
      if (this.push(take())) this._read();
    } else if (notice.type === 'ended') this.push(null);
    else if (notice.type === 'sent') this.#onSent?.();
    else if (notice.type === 'built') this.#task?.onBuilt(notice.status, notice.tag);
    else if (notice.type === 'failed') this.#task?.onError(new Error(`in a worker: ${notice.reason}`));
    else this.destroy();
  }

  delegate({ name, plan }: Task, ending: Ending, listener: TaskListener): boolean {
    if (!this.#link.hasProgram) return false;
    if (this.destroyed) return true;
    const numberOf = (value: object): number => this.#stored.numberOfShared(value);
    const shared = Object.entries(plan.shared).map(([key, values]) => [key, values.map(numberOf)] as const);
    this.#channel.send({ type: 'task', stream: this.#id, name, shared, ...ending }, attachmentsOf(plan.own));
    this.#stored.trim();
    this.#task = listener;
    this.resume(); // an unread body of the request would keep the stream open
    return true;
  }

  sharePieces(): void {
    this.#sharesPieces = true;
  }

  respond(headers: OutgoingHttpHeaders, options: RespondOptions = {}): void {
    this.headersSent = true;
    this.#wantsTrailers = options.waitForTrailers === true;
    this.#channel.send({ type: 'respond', stream: this.#id, headers, options });
    if (options.endStream === true) this.end();
  }

  sendTrailers(trailers: OutgoingHttpHeaders): void {
    this.#trailers = trailers;
  }

  close(code: number): void {
    if (this.destroyed) return;
    this.#channel.send({ type: 'reset', stream: this.#id, code });
    // With the code 0, the worker first sends the rest of the response.
    if (code !== 0) this.destroy();
  }

  override _read(): void {
    if (this.#owesRead) this.#channel.send({ type: 'read', stream: this.#id });
    this.#owesRead = false;
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    const attachments: Buffer[] = [];
    const unsent = this.#unsent;
    const pieces = chunks.map(({ chunk }) => {
      const number = this.#sharesPieces ? this.#stored.numberOf(chunk) : 0;
      unsent.all += chunk.length;
      if (number !== 0) return number;
      unsent.attached += chunk.length;
      attachments.push(chunk);
      return 0;
    });
    const wantsSent = unsent.attached >= UNSENT_BYTES_MAX.attached || unsent.all >= UNSENT_BYTES_MAX.all;
    this.#channel.send({ type: 'write', stream: this.#id, pieces, wantsSent }, attachments);
    this.#stored.trim();
    if (!wantsSent) return done();
    this.#unsent = { attached: 0, all: 0 };
    this.#onSent = done;
  }

  override _final(done: () => void): void {
    if (this.#wantsTrailers) this.emit('wantTrailers');
    this.#channel.send({ type: 'end', stream: this.#id, trailers: this.#trailers });
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#connection.streams.delete(this);
    this.#link.streams.delete(this.#id);
    done(error);
  }
}
