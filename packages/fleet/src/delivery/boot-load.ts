/** Remembers how many compute nodes have booted from this member recently, and how long it took. */
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks';
import type { BootServerStats } from '@pact-journal/boot-stream';
import type { journal } from '@pact-journal/journal-proto';
import type { Timers } from '../timers.ts';

const PERIOD_MS = 2_000;
/** 15 minutes. */
const PERIODS_MAX = 450;

export class BootLoad {
  readonly #active: () => number;
  readonly #timers: Timers;
  readonly #periods: journal.BootPeriod[] = [];
  /** The durations in the newest period, in microseconds. */
  readonly #durations: RecordableHistogram = createHistogram();

  /** `active` returns the number of open boots. */
  constructor(active: () => number, timers: Timers) {
    this.#active = active;
    this.#timers = timers;
  }

  /** Call this for each boot that has ended. */
  ended(durationMs: number, hasFailed: boolean): void {
    const period = this.#period(this.#timers.wallMs());
    period.boots += 1;
    if (hasFailed) period.failed += 1;
    // The boot that has just ended counts.
    period.active = Math.max(period.active, this.#active() + 1);
    this.#durations.record(Math.max(1, Math.round(durationMs * 1_000)));
  }

  /** Returns the boots of the last 15 minutes. */
  report({ bootsActive, bootsRefused, subscribers }: BootServerStats): journal.GetBootLoadResponse {
    this.#measure();
    const firstMs = this.#timers.wallMs() - PERIODS_MAX * PERIOD_MS;
    return {
      active: bootsActive,
      subscribers,
      refused: bootsRefused,
      periodMs: PERIOD_MS,
      periods: this.#periods.filter(({ startMs }) => startMs >= firstMs),
    };
  }

  #period(nowMs: number): journal.BootPeriod {
    const startMs = nowMs - (nowMs % PERIOD_MS);
    const newest = this.#periods.at(-1);
    if (newest?.startMs === startMs) return newest;
    this.#measure();
    this.#durations.reset();
    const next = { startMs, boots: 0, failed: 0, active: 0, p50Ms: 0, p99Ms: 0 };
    this.#periods.push(next);
    if (this.#periods.length > PERIODS_MAX) this.#periods.shift();
    return next;
  }

  /** Stores the durations of the newest period. */
  #measure(): void {
    const newest = this.#periods.at(-1);
    if (newest === undefined) return;
    newest.p50Ms = this.#durations.percentile(50) / 1_000;
    newest.p99Ms = this.#durations.percentile(99) / 1_000;
  }
}
