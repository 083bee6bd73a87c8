/** Relates the times in the journal to real time, after a clock was wrong. */
import { entrySeq } from '../parse/fields.ts';
import type { TakenStep } from '../tables/clock-history.ts';
import type { Tables } from '../tables/tables.ts';
import { timestampToMs } from '../timestamp.ts';
import type { EntrySeq, Timestamp } from '../types.ts';

const msOf = (time: Timestamp): number => timestampToMs(time) ?? 0;

/** @internal */
export class ClockQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** How far the journal was ahead of the clocks when a leader last recorded it, in milliseconds. */
  get aheadMs(): number {
    return this.#tables.clockHistory.aheadMs;
  }

  /** The entry from which on the journal has been ahead, or undefined if it is not. */
  get aheadSince(): EntrySeq | undefined {
    return this.#tables.clockHistory.aheadSince;
  }

  /** Each time that the journal has set its time back, the oldest first. */
  get steps(): readonly TakenStep[] {
    return this.#tables.clockHistory.steps;
  }

  /**
   * Returns when an entry was written, in milliseconds since 1970, or undefined if it does not exist. Use it to compare an entry
   * with the present time of the journal, because the recorded time can be from before a step back.
   */
  msOf(sequence: number): number | undefined {
    const { clockHistory, entries } = this.#tables;
    if (!(sequence >= 0 && sequence < entries.length)) return undefined;
    return msOf(clockHistory.timeOf(entries.get(sequence)));
  }

  /** Like `msOf`, to compare an entry with the clock of another machine. It errs on the early side while the journal is ahead. */
  realMsOf(sequence: number): number | undefined {
    const ms = this.msOf(sequence);
    return ms === undefined ? undefined : ms - this.aheadMs;
  }

  /**
   * Returns the entry with which a wrong clock has carried the journal past `now`, or undefined if the history does not show it.
   *
   * `now` then lies in a pause between two entries, which is at least as long as the journal is ahead. A much longer pause is no
   * evidence, because a quiet journal has such pauses anyway.
   */
  jumpOver(now: Timestamp): EntrySeq | undefined {
    const { clock, clockHistory, entries } = this.#tables;
    const first = entrySeq(clockHistory.countUntil(entries, now));
    const beforeMs = this.msOf(first - 1);
    if (beforeMs === undefined) return undefined;
    const afterMs = first < entries.length ? (this.msOf(first) ?? 0) : msOf(clock);
    const lengthMs = afterMs - beforeMs;
    const aheadMs = msOf(clock) - msOf(now);
    return lengthMs >= aheadMs && lengthMs <= 2 * aheadMs ? first : undefined;
  }
}
