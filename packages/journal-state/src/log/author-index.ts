import type { Past } from '../past/past.ts';
import type { StoredList } from '../past/stored-list.ts';
import { LargeList, LargeMap } from '../past/large.ts';

export interface IndexedAuthor {
  readonly number: number;
  readonly principal: string;
  /** The entries of the author, in ascending order. */
  readonly sequences: StoredList;
}

/** The authors of entries, numbered in the order of their first one. */
export class AuthorIndex {
  readonly all = new LargeList<IndexedAuthor>();
  readonly #byPrincipal = new LargeMap<string, IndexedAuthor>();
  readonly #past: Past;

  constructor(past: Past) {
    this.#past = past;
  }

  find(principal: string): number | undefined {
    return this.#byPrincipal.get(principal)?.number;
  }

  /** Adds an entry, and returns the number of its author. */
  add(principal: string, sequence: number): number {
    const { number, sequences } = this.intern(principal);
    sequences.push(sequence);
    return number;
  }

  intern(principal: string): IndexedAuthor {
    let author = this.#byPrincipal.get(principal);
    if (author === undefined) {
      author = { number: this.all.length, principal, sequences: this.#past.list() };
      this.#byPrincipal.set(principal, author);
      this.all.push(author);
    }
    return author;
  }
}
