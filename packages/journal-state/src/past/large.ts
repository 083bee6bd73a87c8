/**
 * Collections for everything that grows with the history. In V8, a `Map` or `Set` throws at 2^24 keys, and an array
 * ends the process at about 2^27 elements. These collections continue in another part long before that.
 */

/** Deleted keys count toward the limit of a `Map` for a while, and growing a large one blocks the event loop. */
const MAP_PART_SIZE = 2 ** 22;
export const LIST_PART_SIZE = 2 ** 16;

/** A map without a limit. Up to four million keys, it is a single `Map`. */
export class LargeMap<Key, Value extends object | string | number | boolean> {
  readonly #partSize: number;
  /** Parts that get no new keys, the oldest first. */
  #closed: readonly Map<Key, Value>[] = [];
  #open = new Map<Key, Value>();

  constructor(partSize: number = MAP_PART_SIZE) {
    this.#partSize = partSize;
  }

  get size(): number {
    return this.#closed.reduce((size, part) => size + part.size, this.#open.size);
  }

  get(key: Key): Value | undefined {
    return this.#open.get(key) ?? this.#closedWith(key)?.get(key);
  }

  has(key: Key): boolean {
    return this.get(key) !== undefined;
  }

  set(key: Key, value: Value): void {
    if (this.#open.size >= this.#partSize) {
      this.#closed = [...this.#closed.filter((part) => part.size > 0), this.#open];
      this.#open = new Map();
    }
    (this.#closedWith(key) ?? this.#open).set(key, value);
  }

  *values(): Generator<Value, void, undefined> {
    for (const part of [...this.#closed, this.#open]) yield* part.values();
  }

  delete(key: Key): void {
    if (!this.#open.delete(key)) this.#closedWith(key)?.delete(key);
  }

  clear(): void {
    this.#closed = [];
    this.#open.clear();
  }

  #closedWith(key: Key): Map<Key, Value> | undefined {
    for (const part of this.#closed) if (part.has(key)) return part;
    return undefined;
  }
}

/** An append-only list without a limit. */
export class LargeList<Item> {
  #open: Item[] = [];
  readonly #parts: Item[][] = [this.#open];

  constructor(items: Iterable<Item> = []) {
    for (const item of items) this.push(item);
  }

  get length(): number {
    return (this.#parts.length - 1) * LIST_PART_SIZE + this.#open.length;
  }

  push(item: Item): void {
    if (this.#open.length === LIST_PART_SIZE) this.#parts.push((this.#open = []));
    this.#open.push(item);
  }

  /** Returns undefined if `index` is negative or too large. */
  at(index: number): Item | undefined {
    return this.#parts[Math.floor(index / LIST_PART_SIZE)]?.[index % LIST_PART_SIZE];
  }

  /** Returns the items from `start` on. */
  *from(start: number): Generator<Item, void, undefined> {
    for (let at = Math.max(0, start); at < this.length; at += 1) yield this.at(at) as Item;
  }

  /** Returns the items, the last one first. */
  *reversed(): Generator<Item, void, undefined> {
    for (let at = this.length - 1; at >= 0; at -= 1) yield this.at(at) as Item;
  }
}
