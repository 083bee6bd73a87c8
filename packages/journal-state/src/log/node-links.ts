import type { Column } from '../past/column.ts';
import { lowerBound } from '../past/sorted.ts';

/** The scope of an entry, and the newest entry of this scope. */
export interface ScopePosition {
  readonly number: number;
  /** The sequence of the newest entry in this scope, or -1. */
  readonly newest: number;
}

/** A run: scopes with consecutive numbers and the same entry before. `PREVIOUS` is its sequence plus 1. */
const [FIRST, COUNT, PREVIOUS, RUN_NUMBERS] = [0, 1, 2, 3];

/**
 * Links each node of an entry that changes several nodes to the node's entry before it. The links of an entry are the
 * number of its runs, and then the runs in ascending order. A `place` is where they begin in the column.
 */
export class NodeLinks {
  readonly #column: Column;

  constructor(column: Column) {
    this.#column = column;
  }

  /** The place of the links that `add` gets next. */
  get nextPlace(): number {
    return this.#column.length / RUN_NUMBERS;
  }

  add(nodes: readonly ScopePosition[]): void {
    const runs: [first: number, count: number, previous: number][] = [];
    for (const { number, newest } of [...nodes].sort((a, b) => a.number - b.number)) {
      const last = runs.at(-1);
      if (last !== undefined && last[0] + last[1] === number && last[2] === newest + 1) last[1] += 1;
      else runs.push([number, 1, newest + 1]);
    }
    for (const run of [[0, runs.length, 0], ...runs]) for (const each of run) this.#column.push(each);
  }

  /** Returns true if `wanted` has a 1 for the number of each scope of the entry. */
  isWithin(place: number, wanted: Uint8Array): boolean {
    for (let run = place + this.#field(place, COUNT); run > place; run -= 1) {
      const first = this.#field(run, FIRST);
      const end = first + this.#field(run, COUNT);
      if (end > wanted.length || wanted.subarray(first, end).includes(0)) return false;
    }
    return true;
  }

  /** Returns the sequence of the entry before this one in the scope, or -1. Undefined if the entry does not have the scope. */
  previous(place: number, scope: number): number | undefined {
    const firsts = {
      length: this.#field(place, COUNT),
      at: (at: number) => this.#field(place + 1 + at, FIRST),
    };
    const run = place + lowerBound(firsts, scope + 1);
    const isThere = run > place && scope < this.#field(run, FIRST) + this.#field(run, COUNT);
    return isThere ? this.#field(run, PREVIOUS) - 1 : undefined;
  }

  #field(run: number, field: number): number {
    return this.#column.at(run * RUN_NUMBERS + field);
  }
}
