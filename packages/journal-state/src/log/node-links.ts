import { assert } from '../errors.ts';
import { lowerBound } from './growable.ts';
import { LargeMap } from './large.ts';

/** The scope of an entry, and the newest entry of this scope. */
export interface ScopePosition {
  readonly number: number;
  /** The sequence of the newest entry in this scope, or -1. */
  readonly newest: number;
}

/** A link combines the number of a scope and a sequence in one safe integer. */
const SEQUENCES = 2 ** 32;
const SCOPES_MAX = 2 ** 21;

/**
 * Links each node of an entry that changes several nodes to the node's entry before it. A link needs eight bytes, and
 * none for the garbage collector.
 */
export class NodeLinks {
  /** For each entry its links, sorted by the number of the node's scope. */
  readonly #links = new LargeMap<number, Float64Array>();

  /** The number of entries. */
  get size(): number {
    return this.#links.size;
  }

  add(sequence: number, nodes: readonly ScopePosition[]): void {
    const links = Float64Array.from(nodes, ({ number, newest }) => {
      assert(number < SCOPES_MAX, 'a link is a safe integer');
      return number * SEQUENCES + newest + 1;
    });
    this.#links.set(sequence, links.sort());
  }

  has(sequence: number, scope: number): boolean {
    return this.#find(sequence, scope) !== undefined;
  }

  /** Returns true if `wanted` has a 1 for the number of each scope of the entry. */
  isWithin(sequence: number, wanted: Uint8Array): boolean {
    return this.#links.get(sequence)?.every((link) => wanted[Math.floor(link / SEQUENCES)] === 1) === true;
  }

  /** Returns the sequence of the entry before this one in the scope, or -1. */
  previous(sequence: number, scope: number): number {
    return (this.#find(sequence, scope) ?? 0) - 1;
  }

  /** Returns the sequence in the link plus 1, or undefined if the entry does not change the scope. */
  #find(sequence: number, scope: number): number | undefined {
    const links = this.#links.get(sequence);
    const link = links?.[lowerBound(links, scope * SEQUENCES)];
    return link !== undefined && Math.floor(link / SEQUENCES) === scope ? link % SEQUENCES : undefined;
  }
}
