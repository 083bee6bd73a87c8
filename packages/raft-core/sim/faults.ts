/** The steps of catching up that can be slow. */
export const SLOW_STEPS = ['transfer', 'install', 'restore', 'apply'] as const;
export type SlowStep = (typeof SLOW_STEPS)[number];

/** Faults and other events that the simulator causes. */
export type FaultKind =
  | 'crash'
  | 'restart'
  | 'machine_lost'
  | 'machine_reinstalled'
  | 'directory_rolled_back'
  | 'graceful_stop'
  | 'end_signal'
  | 'end_signal_false'
  | 'end_signal_missing'
  | 'pause'
  | 'hanging_apply'
  | 'busy_apply'
  | 'isolation'
  | 'partition'
  | 'one_way_cut'
  | 'loss'
  | 'loss_in_catch_up'
  | 'duplicate'
  | 'reorder'
  | 'delay'
  | 'slow_disk'
  | `slow_${SlowStep}`
  | 'full_disk'
  | 'sync_failure'
  | 'read_failure'
  | 'membership_change'
  | 'leadership_transfer'
  | 'snapshot_taken'
  | 'snapshot_installed';

/** Counts the faults. */
export class FaultCounts {
  readonly #counts = new Map<FaultKind, number>();

  count(kind: FaultKind, times = 1): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + times);
  }

  addAll(other: FaultCounts): void {
    for (const [kind, times] of other.#counts) this.count(kind, times);
  }

  /** Sorted by name. */
  toJSON(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}
