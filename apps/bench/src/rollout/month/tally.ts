/** The figures of simulated months, and what the oracle can see of a machine. */
import type { Machine } from '../machine.ts';
import type { Configured } from '../values.ts';

export interface Watched extends Configured {
  readonly name: string;
  /** The type of its hardware. */
  readonly type: number;
  readonly isSick: boolean;
  readonly machine: Readonly<
    Pick<Machine, 'isDrained' | 'isReserved' | 'isUp' | 'lostJobs' | 'reservedIdleSeconds' | 'unusedSince'>
  >;
}

/** A decision of the journal must reach a machine within this time. */
export const DELIVERY_SECONDS = 10;

/** apps/bench/README.md explains them. */
export const noFigures = () => ({
  interfered: 0,
  urgent_seconds: 0,
  /** Without the drained machines, which finish an installation before they apply anything else. */
  urgent_seconds_in_service: 0,
  wrong_values: 0,
  needless_drains: 0,
  extra_reboots: 0,
  lost_jobs: 0,
  most_down: 0,
  unchanged_returns: 0,
  handovers: 0,
  drained_hours: 0,
  idle_hours: 0,
  changes: 0,
  good: 0,
  good_complete: 0,
  refused: 0,
  replaced: 0,
  stopped_by_faults: 0,
  stopped_by_bad: 0,
  bad_committed: 0,
  revoked: 0,
  revoked_in_effect: 0,
  refused_steps: 0,
  left_open: 0,
  left_drained: 0,
});

export type Counts = ReturnType<typeof noFigures>;

export class MonthTally {
  readonly figures: Counts;
  readonly #log: (line: string) => void;

  constructor(figures: Counts, log: (line: string) => void) {
    this.figures = figures;
    this.#log = log;
  }

  /** Counts a violation. */
  add(name: keyof Counts, reason: string): void {
    this.figures[name] += 1;
    this.#log(`${name}: ${reason}`);
  }

  /** Keeps the worst value. A value above the limit is a violation. */
  measure(name: keyof Counts, value: number, limit: number, reason: string): void {
    this.figures[name] = Math.max(this.figures[name], value);
    if (value > limit) this.#log(`${name}: ${String(value)}: ${reason}`);
  }
}
