import type { Message } from '../../core/types.ts';
import { messageSizeBytes } from './message-size.ts';

/** Limit per turn for messages with entries. A heartbeat that arrives later waits for at most this much work. */
const TURN_MAX_BYTES = 4 * 1024 * 1024;
/** The share of the byte limit for messages without entries, so that entries cannot use all of it. */
const URGENT_SHARE = 1 / 4;
/** Far more than a group sends between two turns. Bounds the memory that many small messages can use. */
const URGENT_MAX_MESSAGES = 65_536;

/**
 * Queues received messages in two queues, because heartbeats and votes must not wait behind megabytes of entries. Each
 * queue has its share of the limit; only a single larger message may exceed it. Messages over the limit are dropped,
 * which Raft treats like a loss in the network.
 */
export class Inbox {
  readonly #urgentMaxBytes: number;
  readonly #bulkMaxBytes: number;
  #urgent: Message[] = [];
  #bulk: Message[] = [];
  #urgentBytes = 0;
  #bulkBytes = 0;
  #dropped = 0;

  constructor(maxBytes: number) {
    this.#urgentMaxBytes = maxBytes * URGENT_SHARE;
    this.#bulkMaxBytes = maxBytes - this.#urgentMaxBytes;
  }

  get queuedBytes(): number {
    return this.#urgentBytes + this.#bulkBytes;
  }

  /** Messages dropped since the start. */
  get dropped(): number {
    return this.#dropped;
  }

  get isEmpty(): boolean {
    return this.#urgent.length === 0 && this.#bulk.length === 0;
  }

  push(message: Message): void {
    const bytes = messageSizeBytes(message);
    // An empty append that overtook entries would be rejected, and the leader would send its whole window again.
    const followsEntries = message.type === 'MsgApp' && this.#bulk.length > 0;
    if (message.entries.length === 0 && !followsEntries) {
      const full =
        this.#urgent.length >= URGENT_MAX_MESSAGES || this.#urgentBytes + bytes > this.#urgentMaxBytes;
      if (full && this.#urgent.length > 0) {
        this.#dropped++;
        return;
      }
      this.#urgent.push(message);
      this.#urgentBytes += bytes;
      return;
    }
    if (this.#bulkBytes + bytes > this.#bulkMaxBytes && this.#bulk.length > 0) {
      this.#dropped++;
      return;
    }
    this.#bulk.push(message);
    this.#bulkBytes += bytes;
  }

  /** Returns the messages to step in this turn, the urgent ones first. Appends keep their order. */
  take(): readonly Message[] {
    const taken = this.#urgent;
    this.#urgent = [];
    this.#urgentBytes = 0;
    if (this.#bulk.length === 0) return taken;
    let count = 0;
    let bytes = 0;
    for (const message of this.#bulk) {
      if (bytes >= TURN_MAX_BYTES) break;
      bytes += messageSizeBytes(message);
      taken.push(message);
      count++;
    }
    if (count === this.#bulk.length) this.#bulk = [];
    else this.#bulk.splice(0, count);
    this.#bulkBytes -= bytes;
    return taken;
  }
}
