import type { RecordDigest } from '../table-digest.ts';

const EMPTY = -1;
/** Must be a power of two. */
const FIRST_SIZE = 64;

/**
 * Finds request IDs by their digests: an open hash table with linear probing that contains only numbers. A `Map` would
 * hash every ID again, and would be rebuilt after many deletions.
 *
 * The result does not depend on the positions, because IDs with the same digest are compared. If an attacker creates
 * such IDs, a search reads all stored IDs at worst. That takes less time than a large entry.
 */
export class RequestIndex {
  /** Maps positions to slots. At most half of the positions are used, so a search soon finds an empty one. */
  #slots = new Int32Array(2 * FIRST_SIZE).fill(EMPTY);
  #mask = 2 * FIRST_SIZE - 1;
  /** Maps slots to the digests of their IDs. */
  #high = new Int32Array(FIRST_SIZE);
  #low = new Int32Array(FIRST_SIZE);

  /** Returns the slot with this digest that `isWanted` accepts, or undefined. */
  find(digest: RecordDigest, isWanted: (slot: number) => boolean): number | undefined {
    for (let position = digest.low & this.#mask; ; position = (position + 1) & this.#mask) {
      const slot = this.#slots[position] ?? EMPTY;
      if (slot === EMPTY) return undefined;
      if (this.#high[slot] === digest.high && this.#low[slot] === digest.low && isWanted(slot)) return slot;
    }
  }

  /** Adds the ID in `slot`. It must not be in the table yet. */
  add(slot: number, digest: RecordDigest): void {
    while (slot >= this.#low.length) this.#grow();
    this.#high[slot] = digest.high;
    this.#low[slot] = digest.low;
    this.#place(slot);
  }

  #grow(): void {
    const size = 2 * this.#low.length;
    const found = this.#slots.filter((slot) => slot !== EMPTY);
    this.#high = grown(this.#high, size);
    this.#low = grown(this.#low, size);
    this.#slots = new Int32Array(2 * size).fill(EMPTY);
    this.#mask = 2 * size - 1;
    for (const slot of found) this.#place(slot);
  }

  #place(slot: number): void {
    let position = (this.#low[slot] ?? 0) & this.#mask;
    while ((this.#slots[position] ?? EMPTY) !== EMPTY) position = (position + 1) & this.#mask;
    this.#slots[position] = slot;
  }

  /** Returns the digest of the ID in `slot`. */
  digestOf(slot: number): RecordDigest {
    return { high: this.#high[slot] ?? 0, low: this.#low[slot] ?? 0 };
  }

  /** Removes the ID in `slot`. Later IDs move into the gap if that brings them closer to their own position. */
  remove(slot: number): void {
    let hole = (this.#low[slot] ?? 0) & this.#mask;
    while (this.#slots[hole] !== slot) hole = (hole + 1) & this.#mask;
    for (let position = (hole + 1) & this.#mask; ; position = (position + 1) & this.#mask) {
      const next = this.#slots[position] ?? EMPTY;
      if (next === EMPTY) break;
      const home = (this.#low[next] ?? 0) & this.#mask;
      // Compares the distance that the ID would have with its present distance.
      if (((position - home) & this.#mask) < ((position - hole) & this.#mask)) continue;
      this.#slots[hole] = next;
      hole = position;
    }
    this.#slots[hole] = EMPTY;
  }
}

function grown(numbers: Int32Array, size: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(size);
  larger.set(numbers);
  return larger;
}
