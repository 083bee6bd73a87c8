import type { Indexed } from '../past/sorted.ts';
import type { Past } from '../past/past.ts';
import type { ListState, StoredList } from '../past/stored-list.ts';
import type { NodeMove, VClusterId } from '../types.ts';

type MovesRow = readonly [VClusterId, ListState];

const NONE: Indexed = [];

/**
 * The entries that request, make or reject a move of nodes, by virtual cluster. Each is in the list of the old one and of
 * the new one. The table follows from the entries.
 */
export class MoveTable {
  readonly #sequences = new Map<VClusterId, StoredList>();
  readonly #past: Past;

  constructor(past: Past) {
    this.#past = past;
  }

  add({ from, to }: NodeMove, sequence: number): void {
    for (const id of new Set([from, to])) {
      if (id === null) continue;
      let known = this.#sequences.get(id);
      if (known === undefined) this.#sequences.set(id, (known = this.#past.list()));
      known.push(sequence);
    }
  }

  /** Returns the sequences in ascending order. */
  of(vclusterId: VClusterId): Indexed {
    return this.#sequences.get(vclusterId) ?? NONE;
  }

  capturePresent(): Iterable<MovesRow> {
    return Array.from(this.#sequences, ([id, list]) => [id, list.freeze()]);
  }

  restorePresent([id, state]: MovesRow): void {
    this.#sequences.set(id, this.#past.list().restore(state));
  }
}
