import { bisect } from '../bisect.ts';
import type { ClockNotice, ClockStep } from '../clock-types.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import type { ConfigEntry, EntrySeq, Timestamp } from '../types.ts';

/** A step back, with the entry that records it. */
export interface TakenStep extends ClockStep {
  readonly sequence: EntrySeq;
  /** The time of the journal after the step. */
  readonly time: Timestamp;
}

export interface ClockHistoryState {
  readonly aheadMs: number;
  /** The entry that has first recorded the present difference. Missing without one. */
  readonly aheadSince?: EntrySeq;
  readonly steps: readonly TakenStep[];
}

/** Returns a time minus the length of a step. */
export const shifted = (time: Timestamp, { by_ms }: ClockStep): Timestamp =>
  msToTimestamp(Math.max(0, (timestampToMs(time) ?? 0) - by_ms));

/**
 * Returns the best estimate for a time that was recorded before a step. A time after the new time is certainly wrong, and moves
 * back. Other times stay. The results keep the order of the recorded times, and none is after the step.
 */
export function beforeStep(time: Timestamp, step: TakenStep): Timestamp {
  if (time <= step.time) return time;
  const estimate = shifted(time, step);
  if (estimate > step.time) return step.time;
  return step.after !== undefined && estimate < step.after ? step.after : estimate;
}

/** The differences between the time of the journal and the clocks. The table follows from the entries with a `clock`. */
export class ClockHistory {
  #state: ClockHistoryState | undefined;

  /** How far the journal was ahead of the clocks when a leader last recorded it, in milliseconds. */
  get aheadMs(): number {
    return this.#state?.aheadMs ?? 0;
  }

  get aheadSince(): EntrySeq | undefined {
    return this.#state?.aheadSince;
  }

  /** The oldest first. */
  get steps(): readonly TakenStep[] {
    return this.#state?.steps ?? [];
  }

  /** Returns the step that the entry has taken, if any. */
  follow({ sequence, timestamp }: ConfigEntry, notice: ClockNotice): TakenStep | undefined {
    const step = notice.step && { ...notice.step, sequence, time: timestamp };
    this.#state = {
      aheadMs: notice.ahead_ms,
      ...(notice.ahead_ms > 0 && { aheadSince: this.aheadSince ?? sequence }),
      steps: step ? [...this.steps, step] : this.steps,
    };
    return step;
  }

  /** Returns the time of an entry, corrected by all later steps. Unlike the recorded times, these never go back. */
  timeOf({ sequence, timestamp }: Pick<ConfigEntry, 'sequence' | 'timestamp'>): Timestamp {
    let time = timestamp;
    for (const step of this.steps) if (step.sequence > sequence) time = beforeStep(time, step);
    return time;
  }

  /** Returns how many entries have a corrected time that is not after `time`. */
  countUntil(entries: EntryLog, time: Timestamp): number {
    return bisect(entries.length, (sequence) => this.timeOf(entries.get(sequence)) <= time);
  }

  /** Returns undefined for a journal whose time has always agreed with the clocks, so that its snapshots do not change. */
  capture(): ClockHistoryState | undefined {
    return this.#state;
  }

  restore(state: ClockHistoryState | undefined): void {
    this.#state = state;
  }
}
