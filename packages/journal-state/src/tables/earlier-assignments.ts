import { VersionLog } from '../config/versions.ts';
import type { KeyVersion, Trail } from '../config/versions.ts';
import type { Past } from '../past/past.ts';
import type { VClusterId } from '../types.ts';
import type { Assignment } from '../view.ts';

/** The assignments that have left the records of their nodes. Nodes that have always moved together share them. */
export class EarlierAssignments {
  /** The virtual clusters in them, by number. */
  readonly names: VClusterId[] = [];
  readonly #numbers = new Map<VClusterId, number>();
  readonly #past: Past;
  /** A version has `at` as its `seq`, and the number of the virtual cluster as its `setBy`. */
  readonly #log: VersionLog;

  constructor(past: Past) {
    this.#past = past;
    this.#log = new VersionLog(past.column('assignments'));
  }

  add({ at, vcluster_id }: Assignment, before: Trail | undefined): Trail {
    const setBy = vcluster_id === null ? -1 : this.numberOf(vcluster_id);
    return this.#log.add({ seq: at, setBy }, before, this.#past.command);
  }

  numberOf(name: VClusterId): number {
    const number = this.#numbers.get(name) ?? this.names.push(name) - 1;
    this.#numbers.set(name, number);
    return number;
  }

  /** Returns the assignment right after an entry. @throws HistoryReadError */
  at(trail: Trail, sequence: number): Assignment | undefined {
    const version = this.#log.find(trail, sequence);
    return version && this.#assignment(version);
  }

  /** Returns the assignments, the oldest first. @throws HistoryReadError */
  all(trail: Trail): readonly Assignment[] {
    return Array.from(this.#log.all(trail), (version) => this.#assignment(version)).reverse();
  }

  #assignment({ seq, setBy }: KeyVersion): Assignment {
    return { at: seq, vcluster_id: this.names[setBy] ?? null };
  }
}
