import type { Channel } from './channel.ts';
import type { Notice, Order } from './messages.ts';

/** Smaller pieces are cheaper to send each time. */
const STORED_BYTES_MIN = 8 * 1024;
/** The memory for stored pieces in one worker. */
const TOTAL_BYTES_MAX = 128 * 1024 * 1024;

/**
 * Knows which pieces of responses a worker has. A piece is stored when the server writes the same memory a second time.
 * So an overlay reaches each worker twice, and not once per boot. The server still names the pieces of each response, so
 * a worker cannot send outdated ones.
 */
export class StoredPieces {
  readonly #channel: Channel<Order, Notice>;
  /** The numbers of the pieces that were written, by their place in memory. 0 after the first time. */
  readonly #seen = new WeakMap<ArrayBufferLike, Map<string, number>>();
  /** The sizes of the stored pieces, by their numbers. The least recently used one comes first. */
  readonly #stored = new Map<number, number>();
  readonly #unused = new FinalizationRegistry<number>((number) => this.#forget(number));
  #totalBytes = 0;
  #lastNumber = 0;

  constructor(channel: Channel<Order, Notice>) {
    this.#channel = channel;
  }

  /** Returns the number of the piece in the worker, or 0 if it must be attached. The piece must never change. */
  numberOf(piece: Uint8Array): number {
    const { buffer, byteOffset, byteLength } = piece;
    if (byteLength < STORED_BYTES_MIN) return 0;
    const place = `${String(byteOffset)}+${String(byteLength)}`;
    const places = this.#seen.get(buffer) ?? new Map<string, number>();
    this.#seen.set(buffer, places);
    const known = places.get(place);
    const number = known === undefined ? 0 : this.#stored.delete(known) ? known : this.#store(piece);
    places.set(place, number);
    if (number !== 0) this.#stored.set(number, byteLength);
    return number;
  }

  /** Frees memory in the worker. Call it after the message that refers to the pieces. */
  trim(): void {
    for (const number of this.#stored.keys()) {
      if (this.#totalBytes <= TOTAL_BYTES_MAX) return;
      this.#forget(number);
    }
  }

  #store(piece: Uint8Array): number {
    this.#lastNumber += 1;
    this.#totalBytes += piece.byteLength;
    this.#unused.register(piece.buffer, this.#lastNumber);
    this.#channel.send({ type: 'store', piece: this.#lastNumber }, [piece]);
    return this.#lastNumber;
  }

  #forget(number: number): void {
    this.#totalBytes -= this.#stored.get(number) ?? 0;
    if (this.#stored.delete(number)) this.#channel.send({ type: 'forget', piece: number });
  }
}
