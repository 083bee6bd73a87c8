export interface Sized {
  /** The memory that the value uses now. It can grow. */
  readonly sizeBytes: number;
}

const ENTRIES_MAX = 8_192;
/** About the memory of the objects around the bytes of a value. */
const ENTRY_BYTES = 8 * 1024;

/** Forgets the least recently used values. It measures them again before each build: lru-cache would not see them grow. */
export class Cache {
  readonly #bytesMax: number;
  /** The least recently used one comes first. */
  readonly #values = new Map<string, Sized>();
  builds = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The key must determine the type of the value. */
  get<Value extends Sized>(key: string, build: () => Value): Value {
    let value = this.#values.get(key) as Value | undefined;
    if (value === undefined) {
      this.#forgetOldest();
      value = build();
      this.builds += 1;
    }
    this.#values.delete(key);
    this.#values.set(key, value);
    return value;
  }

  find(key: string): Sized | undefined {
    return this.#values.get(key);
  }

  clear(): void {
    this.#values.clear();
  }

  get sizeBytes(): number {
    let sizeBytes = 0;
    for (const value of this.#values.values()) sizeBytes += value.sizeBytes;
    return sizeBytes;
  }

  #forgetOldest(): void {
    let sizeBytes = this.sizeBytes + this.#values.size * ENTRY_BYTES;
    for (const [key, value] of this.#values) {
      if (sizeBytes <= this.#bytesMax && this.#values.size < ENTRIES_MAX) return;
      sizeBytes -= value.sizeBytes + ENTRY_BYTES;
      this.#values.delete(key);
    }
  }
}
