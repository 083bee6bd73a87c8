/**
 * Finds the kept values that an entry has ended. A rollback can keep an old value of a wider scope in its own one, until a
 * wider scope sets that key again. That later entry then also writes into the narrower scope, but does not say so.
 *
 * Only the versions of the cells show this. The past never changes, so each version is read once, when a reader first needs it.
 */
import type { ConfigKey, KeyCell } from '../../config/cell.ts';
import type { Layer } from '../../config/layer.ts';
import { isNode } from '../../config/layers-of.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';

const READS_PER_STEP = 1_024;

/** The cells whose kept value has ended, by the entry that has ended it. It is complete for the entries before `next`. */
interface Ends {
  readonly next: number;
  readonly cells: Map<number, KeyCell[]> | undefined;
}

const NOTHING_READ: Ends = { next: 0, cells: undefined };

export class KeptEnds {
  readonly #tables: Tables;
  readonly #known = new WeakMap<ConfigKey | Layer, Ends>();
  #first = Infinity;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns true if it is known already that the entry has ended no kept value of this key. */
  hasNone(of: ConfigKey, sequence: number): boolean {
    if (of.cells.length === 1 || sequence <= this.#firstRollback()) return true;
    const { next, cells } = this.#known.get(of) ?? NOTHING_READ;
    return sequence < next && cells?.has(sequence) !== true;
  }

  /** Returns the cells of a key whose kept value the entry has ended. */
  *ofKey(of: ConfigKey, sequence: number): Steps<readonly KeyCell[]> {
    if (this.hasNone(of, sequence)) return [];
    // Only the global scope is wider than a virtual cluster.
    const isGlobal = this.#tables.scopes.global.cell(of) !== undefined;
    const canEnd = ({ scope }: KeyCell): boolean => isGlobal || isNode(scope);
    const { cells } = yield* this.#read(of, sequence, () => of.cells.filter(canEnd));
    return cells?.get(sequence) ?? [];
  }

  /** Returns the entries that have ended a kept value of a scope, in ascending order. */
  *ofLayer(layer: Layer): Steps<readonly number[]> {
    if (layer.scope === 'Global' || this.#firstRollback() === Infinity) return [];
    const { cells } = yield* this.#read(layer, this.#tables.entries.length - 1, () => layer.allCells());
    return [...(cells?.keys() ?? [])].sort((a, b) => a - b);
  }

  /** No scope keeps a value before this entry. A rollout can be a rollback in waves. */
  #firstRollback(): number {
    const { entries, rollouts } = this.#tables;
    if (this.#first === Infinity) {
      const rollbacks = entries.ofType('Rollback');
      const first = rollbacks.length === 0 ? undefined : rollbacks.at(0);
      this.#first = Math.min(first ?? Infinity, rollouts.order[0] ?? Infinity);
    }
    return this.#first;
  }

  *#read(owner: ConfigKey | Layer, sequence: number, cellsOf: () => readonly KeyCell[]): Steps<Ends> {
    const known = this.#known.get(owner) ?? NOTHING_READ;
    if (sequence < known.next) return known;
    const next = this.#tables.entries.length;
    // Another reader can use the known ends during the pauses.
    let cells = known.cells && new Map(known.cells);
    let reads = 0;
    for (const cell of cellsOf()) {
      if ((reads += 1) % READS_PER_STEP === 0) yield;
      if (cell.seq < known.next) continue;
      let later: number | undefined;
      for (const { isKept, seq } of cell.versions()) {
        if (isKept === true && later !== undefined && later < next) {
          cells ??= new Map();
          const ended = cells.get(later) ?? [];
          ended.push(cell);
          cells.set(later, ended);
        }
        if (seq < known.next) break;
        later = seq;
        if ((reads += 1) % READS_PER_STEP === 0) yield;
      }
    }
    const ends = { next, cells };
    this.#known.set(owner, ends);
    return ends;
  }
}
