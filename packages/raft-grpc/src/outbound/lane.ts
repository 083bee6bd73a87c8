import { status } from '@grpc/grpc-js';
import type { Client, ClientDuplexStream, ServiceError, StatusObject } from '@grpc/grpc-js';
import type { Message, NodeId } from '@pact-journal/raft-core';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { encodeFrame, sizeMessage } from '../codec/encode.ts';
import type { LaneName } from '../events.ts';
import { RaftTransportServiceDefinition, SendRequest } from '../gen/raft/v1/raft.ts';
import type { Hello, SendResponse } from '../gen/raft/v1/raft.ts';
import type { TransportLimits, TransportTimings } from '../options.ts';
import { MessageQueue } from './queue.ts';
import { findTlsProblem } from './tls-problem.ts';

/** What the lanes to a peer need from the transport. */
export interface LaneHost {
  readonly limits: TransportLimits;
  readonly timings: TransportTimings;
  /** Opens a separate connection to the peer. */
  open(): Client;
  hello(lane: LaneName): Hello;
  /** Returns why the peer's handshake is not compatible, or undefined if it is. */
  check(answer: Hello): string | undefined;
  /** `socket` is the remote end of the connection. */
  connected(lane: LaneName, answer: SendResponse, socket: string): void;
  /** `refused` is true if the nodes reached each other, and one of them rejected the other. */
  disconnected(lane: LaneName, reason: string, retryInMs: number, refused: boolean): void;
  /** Reports lost messages. */
  lost(): void;
}

/**
 * - `waiting`: the next attempt follows later; messages are dropped
 * - `connecting`: the handshake is not answered yet; messages are queued
 * - `ready`: messages are sent
 * - `closed`: the lane is closed and stays closed
 */
export type LaneState = 'waiting' | 'connecting' | 'ready' | 'closed';

type MessageStream = ClientDuplexStream<Buffer, SendResponse>;

/** Copies of a smaller append do not delay the lane for long. */
const LARGE_APPEND_BYTES = 8 * 1024;

/** One kind of traffic to one peer: a connection, a stream, and a queue of messages. */
export class Lane {
  readonly name: LaneName;
  readonly peer: NodeId;
  readonly address: string;
  readonly #host: LaneHost;
  readonly #queue: MessageQueue;
  #state: LaneState = 'waiting';
  #client: Client | undefined;
  #stream: MessageStream | undefined;
  #timer: NodeJS.Timeout | undefined;
  #attempts = 0;
  #unsentBytes = 0;
  /** True after `write` returned false, until the stream drains. */
  #blocked = false;
  #flushScheduled = false;
  /** The newest large append, until the network has accepted it. */
  #unsentAppend: Message | undefined;

  sentMessages = 0;
  sentBytes = 0;
  droppedMessages = 0;
  connections = 0;
  lastError: string | undefined;

  constructor(name: LaneName, peer: NodeId, address: string, host: LaneHost) {
    this.name = name;
    this.peer = peer;
    this.address = address;
    this.#host = host;
    this.#queue =
      name === 'bulk'
        ? new MessageQueue(host.limits.maxQueuedBulkBytes, 'refuseNew')
        : new MessageQueue(host.limits.maxQueuedControlBytes, 'dropOldest');
  }

  get state(): LaneState {
    return this.#state;
  }

  /** Bytes that the network has not accepted yet. */
  get queuedBytes(): number {
    return this.#queue.bytes + this.#unsentBytes;
  }

  send(messages: readonly Message[]): void {
    if (this.#state === 'waiting' || this.#state === 'closed') {
      this.droppedMessages += messages.length;
      this.#host.lost();
      return;
    }
    let dropped = 0;
    for (const message of messages) {
      if (repeatsAppend(message, this.#unsentAppend)) continue;
      const sized = sizeMessage(message);
      dropped += sized.sizeBytes > this.#host.limits.maxFrameBytes - 16 ? 1 : this.#queue.push(sized);
      if (dropped === 0 && message.type === 'MsgApp' && sized.sizeBytes >= LARGE_APPEND_BYTES)
        this.#unsentAppend = message;
    }
    if (dropped > 0) {
      this.droppedMessages += dropped;
      this.#host.lost();
    }
    this.#scheduleFlush();
  }

  /** Connects at once, unless the lane is connected or an attempt is in progress. */
  connect(): void {
    if (this.#state !== 'waiting') return;
    clearTimeout(this.#timer);
    this.#state = 'connecting';
    const client = this.#host.open();
    const { send } = RaftTransportServiceDefinition;
    const stream: MessageStream = client.makeBidiStreamRequest(
      send.path,
      (frame: Buffer) => frame,
      (bytes: Buffer) => send.responseDeserialize(bytes),
    );
    this.#client = client;
    this.#stream = stream;
    this.#timer = setTimeout(() => {
      this.#fail(stream, `no response within ${this.#host.timings.connectTimeoutMs} ms`);
    }, this.#host.timings.connectTimeoutMs);
    stream.on('data', (answer: SendResponse) => this.#answered(stream, answer));
    stream.on('drain', () => {
      this.#blocked = false;
      this.#flush();
    });
    stream.on('error', (error: ServiceError) => this.#ended(stream, error));
    // This also follows an error, which is then handled already.
    stream.on('status', (end: StatusObject) => this.#ended(stream, end));
    stream.write(encodeHello(this.#host.hello(this.name)));
  }

  /** Repeats the handshake on the open stream, because it contains the time of day. */
  repeatHello(): void {
    if (this.#state !== 'ready' || this.#blocked) return;
    this.#stream?.write(encodeHello(this.#host.hello(this.name)));
  }

  /** Closes an open connection to a peer that is no longer compatible. The next handshake decides again. */
  refuse(reason: string): void {
    if (this.#state === 'ready' && this.#stream !== undefined) this.#fail(this.#stream, reason, true);
  }

  /** Sends queued messages for at most `drainMs`, then closes the connection. */
  async close(): Promise<void> {
    const stream = this.#stream;
    const wasReady = this.#state === 'ready';
    if (wasReady) this.#flush();
    this.#state = 'closed';
    clearTimeout(this.#timer);
    if (stream !== undefined && wasReady) await this.#drain(stream);
    this.droppedMessages += this.#queue.clear();
    stream?.cancel();
    this.#client?.close();
    this.#stream = undefined;
    this.#client = undefined;
  }

  #drain(stream: MessageStream): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, this.#host.timings.drainMs);
      const done = (): void => {
        clearTimeout(timer);
        resolve();
      };
      stream.on('status', done);
      const { maxFrameBytes, maxMessages, maxEntries } = this.#host.limits;
      const last = this.#queue.take(maxFrameBytes - 16, maxMessages, maxEntries);
      if (last.length > 0) stream.write(encodeFrame(last));
      stream.end();
    });
  }

  #answered(stream: MessageStream, answer: SendResponse): void {
    if (stream !== this.#stream || this.#state !== 'connecting') return;
    const mismatch = answer.hello && this.#host.check(answer.hello);
    if (mismatch === undefined) this.#ready(answer);
    else this.#fail(stream, mismatch, true);
  }

  #ended(stream: MessageStream, end: Pick<StatusObject, 'code' | 'details'>): void {
    const { FAILED_PRECONDITION, PERMISSION_DENIED } = status;
    const problem = findTlsProblem(end.details);
    if (problem !== undefined) return this.#fail(stream, problem, true);
    this.#fail(stream, describe(end), end.code === FAILED_PRECONDITION || end.code === PERMISSION_DENIED);
  }

  #ready(answer: SendResponse): void {
    clearTimeout(this.#timer);
    this.#state = 'ready';
    this.#attempts = 0;
    this.connections += 1;
    this.lastError = undefined;
    this.#host.connected(this.name, answer, this.#stream?.getPeer() ?? '');
    this.#flush();
  }

  #fail(stream: MessageStream, reason: string, refused = false): void {
    if (stream !== this.#stream || this.#state === 'closed') return;
    clearTimeout(this.#timer);
    this.#stream = undefined;
    stream.cancel();
    this.#client?.close();
    this.#client = undefined;
    this.#unsentBytes = 0;
    this.#unsentAppend = undefined;
    this.#blocked = false;
    this.droppedMessages += this.#queue.clear();
    this.#state = 'waiting';
    this.lastError = reason;
    const { backoffMinMs, backoffMaxMs } = this.#host.timings;
    const delayMs = Math.round(backoffMs(this.#attempts + 1, backoffMinMs, backoffMaxMs));
    this.#attempts += 1;
    this.#timer = setTimeout(() => this.connect(), delayMs);
    this.#timer.unref();
    this.#host.disconnected(this.name, reason, delayMs, refused);
  }

  /** Combines all messages of one turn of the event loop. */
  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#state !== 'ready') return;
    this.#flushScheduled = true;
    queueMicrotask(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    const { batchBytes, maxUnsentBytes, maxMessages, maxEntries } = this.#host.limits;
    while (
      this.#stream !== undefined &&
      this.#state === 'ready' &&
      !this.#blocked &&
      this.#queue.length > 0 &&
      this.#unsentBytes < maxUnsentBytes
    ) {
      const stream = this.#stream;
      const batch = this.#queue.take(batchBytes, maxMessages, maxEntries);
      const frame = encodeFrame(batch);
      this.#unsentBytes += frame.length;
      this.sentMessages += batch.length;
      this.sentBytes += frame.length;
      const more = stream.write(frame, () => {
        if (stream !== this.#stream) return;
        this.#unsentBytes -= frame.length;
        if (batch.some(({ message }) => message === this.#unsentAppend)) this.#unsentAppend = undefined;
        this.#flush();
      });
      if (!more) this.#blocked = true;
    }
  }
}

/**
 * Returns true if both appends start at the same entry. A leader repeats its first append on a new connection after each
 * heartbeat, until the follower responds. On a slow link, those copies would fill the queue.
 */
function repeatsAppend(message: Message, previous: Message | undefined): boolean {
  return message.type === 'MsgApp' && message.term === previous?.term && message.index === previous.index;
}

function encodeHello(hello: Hello): Buffer {
  return Buffer.from(SendRequest.encode({ hello, messages: [] }).finish());
}

function describe(error: Pick<StatusObject, 'code' | 'details'>): string {
  if (error.code === status.OK) return 'the peer ended the stream';
  return `${status[error.code] ?? error.code}: ${error.details}`;
}
