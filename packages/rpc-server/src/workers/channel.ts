import type { Duplex } from 'node:stream';
import { endsWithin } from '@pact-journal/utilities/internal/timing';

/** A batch begins with the size of its JSON and the size of its attachments. */
const PREFIX_BYTES = 8;
/** How long a message that is not urgent waits for others, in ms. */
const LATER_MS = 5;

type Batch<Message> = readonly [messages: readonly Message[], sizes: readonly number[]];

/** Returns the next attachment of a message. It shares its memory with the whole batch. */
export type Take = () => Buffer;

/**
 * Sends messages between two processes, as JSON with binary attachments. The messages of one turn of the event loop are
 * one batch, because waking the other process costs more than a message.
 */
export class Channel<Sent, Received> {
  readonly #socket: Duplex;
  readonly #onMessage: (message: Received, take: Take) => void;
  #messages: Sent[] = [];
  #attachments: Uint8Array[] = [];
  #isDue = false;
  #later: NodeJS.Timeout | undefined;
  #received: Buffer[] = [];
  #receivedBytes = 0;
  #neededBytes = PREFIX_BYTES;
  readonly #sliceMs: number;
  /** True while received messages wait for a later turn. */
  #isBehind = false;

  /** `onMessage` must take all attachments of its message. After `sliceMs`, further messages wait for the next turn. */
  constructor(socket: Duplex, onMessage: (message: Received, take: Take) => void, sliceMs = Infinity) {
    this.#sliceMs = sliceMs;
    this.#socket = socket;
    this.#onMessage = onMessage;
    socket.on('data', (data: Buffer) => this.#receive(data));
    socket.on('error', () => undefined); // The other process has ended, and that is handled.
  }

  send(message: Sent, attachments: readonly Uint8Array[] = []): void {
    this.#messages.push(message);
    for (const attachment of attachments) this.#attachments.push(attachment);
    if (this.#isDue) return;
    this.#isDue = true;
    setImmediate(() => {
      this.#isDue = false;
      if (this.#isBehind) this.#flushLater();
      else this.#flush();
    });
  }

  /** Sends a message with the next batch, or after a few milliseconds. */
  sendLater(message: Sent): void {
    this.#messages.push(message);
    this.#flushLater();
  }

  #flushLater(): void {
    this.#later ??= setTimeout(() => this.#flush(), LATER_MS);
  }

  #flush(): void {
    clearTimeout(this.#later);
    this.#later = undefined;
    const [messages, attachments] = [this.#messages, this.#attachments];
    this.#messages = [];
    this.#attachments = [];
    if (messages.length === 0 || this.#socket.destroyed) return;
    const sizes = attachments.map(({ byteLength }) => byteLength);
    const json = JSON.stringify([messages, sizes] satisfies Batch<Sent>);
    const head = Buffer.allocUnsafe(PREFIX_BYTES + Buffer.byteLength(json));
    head.writeUInt32BE(head.write(json, PREFIX_BYTES), 0);
    head.writeUInt32BE(
      sizes.reduce((sum, size) => sum + size, 0),
      4,
    );
    this.#socket.cork();
    this.#socket.write(head);
    for (const attachment of attachments) this.#socket.write(attachment);
    this.#socket.uncork();
  }

  #receive(data: Buffer): void {
    this.#received.push(data);
    this.#receivedBytes += data.length;
    // Data can arrive during a pause, because Node resumes the pipes of a child that has ended.
    if (!this.#isBehind) this.#continue(this.#deliverAll());
  }

  #continue(steps: Generator<void>): void {
    this.#isBehind = !endsWithin(steps, this.#sliceMs);
    if (!this.#isBehind) return void this.#socket.resume();
    this.#socket.pause();
    setImmediate(() => this.#continue(steps));
  }

  *#deliverAll(): Generator<void> {
    while (this.#receivedBytes >= this.#neededBytes) {
      const [first] = this.#received;
      const bytes = first?.length === this.#receivedBytes ? first : Buffer.concat(this.#received);
      const batchBytes = PREFIX_BYTES + bytes.readUInt32BE(0) + bytes.readUInt32BE(4);
      const isComplete = bytes.length >= batchBytes;
      const rest = isComplete ? bytes.subarray(batchBytes) : bytes;
      this.#received = rest.length === 0 ? [] : [rest];
      this.#receivedBytes = rest.length;
      this.#neededBytes = isComplete ? PREFIX_BYTES : batchBytes;
      if (isComplete) yield* this.#deliver(bytes);
    }
  }

  *#deliver(batch: Buffer): Generator<void> {
    let at = PREFIX_BYTES + batch.readUInt32BE(0);
    const [messages, sizes] = JSON.parse(batch.toString('utf8', PREFIX_BYTES, at)) as Batch<Received>;
    const unread = sizes.values();
    const take = (): Buffer => batch.subarray(at, (at += unread.next().value ?? 0));
    for (const message of messages) {
      this.#onMessage(message, take);
      yield;
    }
  }
}
