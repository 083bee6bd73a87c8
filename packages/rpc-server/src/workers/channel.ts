import type { Duplex } from 'node:stream';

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

  /** `onMessage` must take all attachments of its message. */
  constructor(socket: Duplex, onMessage: (message: Received, take: Take) => void) {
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
      this.#flush();
    });
  }

  /** Sends a message with the next batch, or after a few milliseconds. */
  sendLater(message: Sent): void {
    this.#messages.push(message);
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
    if (this.#receivedBytes < this.#neededBytes) return;
    let rest = this.#received.length === 1 ? data : Buffer.concat(this.#received);
    for (;;) {
      const hasPrefix = rest.length >= PREFIX_BYTES;
      this.#neededBytes = PREFIX_BYTES + (hasPrefix ? rest.readUInt32BE(0) + rest.readUInt32BE(4) : 0);
      if (rest.length < this.#neededBytes) break;
      this.#deliver(rest);
      rest = rest.subarray(this.#neededBytes);
    }
    this.#received = rest.length === 0 ? [] : [rest];
    this.#receivedBytes = rest.length;
  }

  #deliver(batch: Buffer): void {
    let at = PREFIX_BYTES + batch.readUInt32BE(0);
    const [messages, sizes] = JSON.parse(batch.toString('utf8', PREFIX_BYTES, at)) as Batch<Received>;
    const unread = sizes.values();
    const take = (): Buffer => batch.subarray(at, (at += unread.next().value ?? 0));
    for (const message of messages) this.#onMessage(message, take);
  }
}
