/** Converts the times of a schedule from the wall clock to real time, with the rules in cron(8) of Debian. */

/** The times of a schedule, in whole seconds. */
export interface Times {
  match(date: Date): boolean;
  /** Returns the first time after `date`. */
  getNextMatch(date: Date): Date;
}

/** Returns how many ms the wall clock is ahead of UTC at a time. */
type OffsetAt = (timeMs: number) => number;

const SECOND_MS = 1000;
const DAY_MS = 86_400_000;
/** From this size on, a change of the clock is a correction: all jobs follow the new time. */
const CORRECTION_MS = 3 * 3_600_000;

/**
 * Returns the times at which the wall clock of a zone shows one of `wallTimes`, which are given as if the zone were UTC.
 * With `isFixed`, skipped times are due when the clock changes, and repeated times are due only the first time.
 */
export function inTimeZone(wallTimes: Times, timeZone: string | undefined, isFixed: boolean): Times {
  const offsetAt = offsetsOf(timeZone);
  const next = (timeMs: number): number => {
    let after = timeMs;
    let offset = offsetAt(after);
    for (;;) {
      const due = wallTimes.getNextMatch(new Date(after + offset)).getTime() - offset;
      const change = firstChange(offsetAt, offset, after, due);
      if (change === undefined) {
        if (!isFixed || !isRepeated(offsetAt, due)) return due;
        after = due;
        continue;
      }
      const skippedMs = offsetAt(change) - offset;
      if (isFixed && skippedMs < CORRECTION_MS && due < change + skippedMs) return change;
      after = change - SECOND_MS;
      offset += skippedMs;
    }
  };
  return {
    match: (date) => next(wholeSeconds(date.getTime()) - SECOND_MS) === wholeSeconds(date.getTime()),
    getNextMatch: (date) => new Date(next(wholeSeconds(date.getTime()))),
  };
}

function wholeSeconds(timeMs: number): number {
  return Math.floor(timeMs / SECOND_MS) * SECOND_MS;
}

function offsetsOf(timeZone: string | undefined): OffsetAt {
  // Like node-cron, this takes an empty name for the zone of the process.
  const zone = timeZone === '' ? undefined : timeZone;
  const format = new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' });
  return (timeMs) => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(timeMs)) ?? [];
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  };
}

/** Returns the first second in `(after, until]` with another offset. No zone changes its clock twice in a day. */
function firstChange(offsetAt: OffsetAt, offset: number, after: number, until: number): number | undefined {
  for (let low = after; low < until; low += DAY_MS) {
    let high = Math.min(low + DAY_MS, until);
    if (offsetAt(high) === offset) continue;
    while (high - low > SECOND_MS) {
      const middle = wholeSeconds((low + high) / 2);
      if (offsetAt(middle) === offset) low = middle;
      else high = middle;
    }
    return high;
  }
  return undefined;
}

/** Returns true if the wall clock showed the same time before it was set back. */
function isRepeated(offsetAt: OffsetAt, timeMs: number): boolean {
  const before = offsetAt(timeMs - CORRECTION_MS);
  const repeatedMs = before - offsetAt(timeMs);
  return repeatedMs > 0 && repeatedMs < CORRECTION_MS && offsetAt(timeMs - repeatedMs) === before;
}
