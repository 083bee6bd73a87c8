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
  /** Each boot uses many values, and a number is cheaper to change than their order. */
  readonly #values = new Map<string, { readonly value: Sized; lastUse: number }>();
  #uses = 0;
  builds = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The key must determine the type of the value. */
  get<Value extends Sized>(key: string, build: () => Value): Value {
    let entry = this.#values.get(key);
    if (entry === undefined) {
      this.#forgetOldest();
      this.#values.set(key, (entry = { value: build(), lastUse: 0 }));
      this.builds += 1;
    }
    entry.lastUse = this.#uses += 1;
    return entry.value as Value;
  }

  find(key: string): Sized | undefined {
    return this.#values.get(key)?.value;
  }

  clear(): void {
    this.#values.clear();
  }

  get sizeBytes(): number {
    let sizeBytes = 0;
    for (const { value } of this.#values.values()) sizeBytes += value.sizeBytes;
    return sizeBytes;
  }

  #forgetOldest(): void {
    let sizeBytes = this.sizeBytes + this.#values.size * ENTRY_BYTES;
    const hasRoom = (): boolean => sizeBytes <= this.#bytesMax && this.#values.size < ENTRIES_MAX;
    if (hasRoom()) return;
    for (const [key, { value }] of [...this.#values].sort((a, b) => a[1].lastUse - b[1].lastUse)) {
      if (hasRoom()) return;
      sizeBytes -= value.sizeBytes + ENTRY_BYTES;
      this.#values.delete(key);
    }
  }
}
