import { assert } from '../errors.ts';
import type { Indexed } from './sorted.ts';
import type { Column } from './column.ts';
import { BLOCK_NUMBERS } from './layout.ts';
import type { Changing, Moments } from './moments.ts';

/** The newest numbers of a list, then the newest places of its blocks, and so on. */
export type ListState = readonly (readonly number[])[];

/** More than any list has. A damaged snapshot cannot make `restore` recurse further. */
const LEVELS_MAX = 32;

/** What all lists of a journal share. */
export interface ListStorage {
  readonly blocks: Column;
  readonly moments: Moments;
}

/**
 * An append-only list of unsigned numbers of 32 bits, of which a journal can have very many. It keeps its newest numbers,
 * and moves each full block to a common column. The places of the blocks are such a list too. So the memory grows with
 * the logarithm of the length, and `push` reads nothing.
 */
export class StoredList implements Indexed, Changing<ListState> {
  readonly #storage: ListStorage;
  #newest: number[] = [];
  #blocks: StoredList | undefined = undefined;
  #length = 0;

  constructor(storage: ListStorage) {
    this.#storage = storage;
  }

  get length(): number {
    return this.#length;
  }

  push(value: number): void {
    this.#storage.moments.beforeChange(this);
    this.#push(value);
  }

  #push(value: number): void {
    this.#length += 1;
    if (this.#newest.push(value) < BLOCK_NUMBERS) return;
    const { blocks } = this.#storage;
    const place = blocks.length / BLOCK_NUMBERS;
    for (const each of this.#newest) blocks.push(each);
    this.#newest = [];
    (this.#blocks ??= new StoredList(this.#storage)).#push(place);
  }

  /** Returns the element at `index`, which must exist. @throws HistoryReadError */
  at(index: number): number {
    const moved = this.#length - this.#newest.length;
    if (index >= moved || this.#blocks === undefined) return this.#newest[index - moved] ?? 0;
    const place = this.#blocks.at(Math.floor(index / BLOCK_NUMBERS));
    return this.#storage.blocks.at(place * BLOCK_NUMBERS + (index % BLOCK_NUMBERS));
  }

  freeze(): ListState {
    return [this.#newest.slice(), ...(this.#blocks?.freeze() ?? [])];
  }

  /** Gives an empty list the result of `freeze`. */
  restore([newest = [], ...above]: ListState): this {
    const isValid = above.length < LEVELS_MAX && newest.length < BLOCK_NUMBERS;
    assert(isValid, 'a list has a few levels, and none of them is a full block');
    this.#newest = newest.slice();
    if (above.length > 0) this.#blocks = new StoredList(this.#storage).restore(above);
    this.#length = (this.#blocks?.length ?? 0) * BLOCK_NUMBERS + newest.length;
    return this;
  }
}
