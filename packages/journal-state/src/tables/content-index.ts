/** Finds contents by their hashes. A content needs about 56 bytes, and none for the garbage collector. */
import { isContentHash } from '../canonical.ts';
import { assert } from '../errors.ts';

export interface ContentRow {
  /** The position of the record with the data. */
  readonly position: number;
  /** The size of the file, in bytes. */
  readonly sizeBytes: number;
  /** The number of the principal who has stored it. */
  readonly author: number;
  /** `PUBLIC`, `ERASED`, `PLAIN_SECRET`, or `FIRST_KEY` plus the number of the key that has encrypted it. */
  readonly form: number;
}

export const [PUBLIC, ERASED, PLAIN_SECRET, FIRST_KEY] = [0, 1, 2, 3];

const PAGE_ROWS = 1024;
const HASH_WORDS = 8;
const [POSITION, SIZE, AUTHOR, FORM, ROW_WORDS] = [8, 9, 10, 11, 12];
const ROW_BYTES = ROW_WORDS * 4;
const PREFIX = 'sha256:';

const wordOf = (hash: string, at: number): number =>
  Number.parseInt(hash.slice(PREFIX.length + 8 * at, PREFIX.length + 8 * at + 8), 16);

interface Page {
  view: DataView;
  /** True if a snapshot can still read `view`. */
  isShared: boolean;
}

export class ContentIndex {
  readonly #pages: Page[] = [];
  /** A hash table with linear probing. A slot contains the number of a row plus one, or zero. */
  #slots = new Uint32Array(64);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Returns the number of the row, or undefined. */
  find(hash: string): number | undefined {
    if (!isContentHash(hash)) return undefined;
    const mask = this.#slots.length - 1;
    for (let slot = wordOf(hash, 0) & mask; ; slot = (slot + 1) & mask) {
      const row = (this.#slots[slot] ?? 0) - 1;
      if (row < 0) return undefined;
      let at = 0;
      while (at < HASH_WORDS && this.#word(row, at) === wordOf(hash, at)) at += 1;
      if (at === HASH_WORDS) return row;
    }
  }

  hashOf(row: number): string {
    let hash = PREFIX;
    for (let at = 0; at < HASH_WORDS; at += 1) hash += this.#word(row, at).toString(16).padStart(8, '0');
    return hash;
  }

  formOf(row: number): number {
    return this.#word(row, FORM);
  }

  at(row: number): ContentRow {
    return {
      position: this.#word(row, POSITION),
      sizeBytes: this.#word(row, SIZE),
      author: this.#word(row, AUTHOR),
      form: this.#word(row, FORM),
    };
  }

  /** Adds or replaces the row of a content. */
  set(hash: string, { position, sizeBytes, author, form }: ContentRow): void {
    assert(isContentHash(hash), 'a content has a hash');
    const row = this.find(hash) ?? this.#length;
    const page = (this.#pages[Math.floor(row / PAGE_ROWS)] ??= newPage(new Uint8Array(0)));
    if (page.isShared) Object.assign(page, newPage(new Uint8Array(page.view.buffer)));
    const words = Array.from({ length: HASH_WORDS }, (_, at) => wordOf(hash, at));
    for (const [at, word] of [...words, position, sizeBytes, author, form].entries())
      page.view.setUint32((row % PAGE_ROWS) * ROW_BYTES + 4 * at, word);
    if (row === this.#length) this.#enterNext();
  }

  /** Returns the pages. Later changes do not affect the result. */
  capture(): readonly Uint8Array[] {
    return this.#pages.map((page, number) => {
      page.isShared = true;
      const rows = Math.min(PAGE_ROWS, this.#length - number * PAGE_ROWS);
      return new Uint8Array(page.view.buffer, 0, rows * ROW_BYTES);
    });
  }

  /** Adds the next page of `capture`. Returns false if it cannot be that page. */
  restore(bytes: Uint8Array): boolean {
    const rows = bytes.length / ROW_BYTES;
    if (!Number.isInteger(rows) || rows > PAGE_ROWS || this.#length !== this.#pages.length * PAGE_ROWS)
      return false;
    this.#pages.push(newPage(bytes));
    for (let row = 0; row < rows; row += 1) this.#enterNext();
    return true;
  }

  #word(row: number, at: number): number {
    const page = this.#pages[Math.floor(row / PAGE_ROWS)];
    assert(page !== undefined, 'the row exists');
    return page.view.getUint32((row % PAGE_ROWS) * ROW_BYTES + 4 * at);
  }

  #enterNext(): void {
    if (2 * this.#length >= this.#slots.length) {
      this.#slots = new Uint32Array(2 * this.#slots.length);
      for (let row = 0; row < this.#length; row += 1) this.#enter(row);
    }
    this.#enter(this.#length);
    this.#length += 1;
  }

  #enter(row: number): void {
    const mask = this.#slots.length - 1;
    let slot = this.#word(row, 0) & mask;
    while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
    this.#slots[slot] = row + 1;
  }
}

function newPage(start: Uint8Array): Page {
  const bytes = new Uint8Array(PAGE_ROWS * ROW_BYTES);
  bytes.set(start);
  return { view: new DataView(bytes.buffer), isShared: false };
}
