import { LRUCache } from 'lru-cache';
import type { Channel } from './channel.ts';
import { attachmentsOf } from './cloning.ts';
import type { Notice, Order } from './messages.ts';

/** Smaller pieces are cheaper to send each time. */
const STORED_BYTES_MIN = 8 * 1024;
/** The memory for stored values in one worker. */
const TOTAL_BYTES_MAX = 128 * 1024 * 1024;
/** About the memory of the objects around the bytes of a value. */
const VALUE_BYTES = 2 * 1024;

/**
 * Knows which shared values of plans, and which pieces of responses, a worker has. The server names them in each
 * response, so a worker cannot send outdated ones.
 */
export class StoredValues {
  readonly #channel: Channel<Order, Notice>;
  /** The numbers of the pieces that were written, by their place in memory. 0 after the first time. */
  readonly #seen = new WeakMap<ArrayBufferLike, Map<string, number>>();
  readonly #stored = new LRUCache<number, true>({
    maxSize: TOTAL_BYTES_MAX,
    dispose: (_, number) => this.#dropped.push(number),
  });
  /** The worker keeps these values until the next `trim`, because a message can still name them. */
  readonly #dropped: number[] = [];
  readonly #shared = new WeakMap<object, number>();
  readonly #unused = new FinalizationRegistry<number>((number) => {
    this.#stored.delete(number);
    this.trim();
  });
  #lastNumber = 0;

  constructor(channel: Channel<Order, Notice>) {
    this.#channel = channel;
  }

  /** Returns the number of the piece in the worker, or 0 if it must be attached. Its second write stores it. */
  numberOf(piece: Uint8Array): number {
    const { buffer, byteOffset, byteLength } = piece;
    if (byteLength < STORED_BYTES_MIN) return 0;
    const place = `${String(byteOffset)}+${String(byteLength)}`;
    const places = this.#seen.get(buffer) ?? new Map<string, number>();
    this.#seen.set(buffer, places);
    const known = places.get(place);
    const number = known === undefined ? 0 : (this.#use(known) ?? this.#store(piece, buffer));
    places.set(place, number);
    return number;
  }

  /** Returns the number of a value in the worker, and sends it there if needed. The value must never change. */
  numberOfShared(value: object): number {
    const number = this.#use(this.#shared.get(value) ?? 0) ?? this.#store(value, value);
    this.#shared.set(value, number);
    return number;
  }

  /** Frees memory in the worker. Call it after the message that refers to the values. */
  trim(): void {
    for (const value of this.#dropped.splice(0)) this.#channel.send({ type: 'forget', value });
  }

  #use(number: number): number | undefined {
    return this.#stored.get(number) && number;
  }

  /** The worker forgets the value when this process no longer has `owner`. */
  #store(value: object, owner: object): number {
    const attachments = attachmentsOf(value);
    const sizeBytes = attachments.reduce((sum, { byteLength }) => sum + byteLength, VALUE_BYTES);
    const number = (this.#lastNumber += 1);
    this.#stored.set(number, true, { size: Math.min(sizeBytes, TOTAL_BYTES_MAX) });
    this.#unused.register(owner, number);
    this.#channel.send({ type: 'store', value: number }, attachments);
    return number;
  }
}
