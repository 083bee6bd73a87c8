import { GrowableUint32 } from '../log/growable.ts';
import type { Indexed } from '../log/growable.ts';
import type { NodeMove, VClusterId } from '../types.ts';

const NONE: Indexed = [];

/**
 * The entries that request, make or reject a move of nodes, by virtual cluster. Each is in the list of the old one and of
 * the new one. The table follows from the entries.
 */
export class MoveTable {
  readonly #sequences = new Map<VClusterId, GrowableUint32>();

  add({ from, to }: NodeMove, sequence: number): void {
    for (const id of new Set([from, to])) {
      if (id === null) continue;
      let known = this.#sequences.get(id);
      if (known === undefined) this.#sequences.set(id, (known = new GrowableUint32()));
      known.push(sequence);
    }
  }

  /** Returns the sequences in ascending order. */
  of(vclusterId: VClusterId): Indexed {
    return this.#sequences.get(vclusterId) ?? NONE;
  }
}
