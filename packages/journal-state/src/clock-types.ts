import type { Timestamp } from './basic-types.ts';

/** How the journal has set its time back. The time of the entry that contains this is the new time. */
export interface ClockStep {
  /** How far the time was ahead, in milliseconds. */
  readonly by_ms: number;
  /** The first entry that can have a wrong time. The deadlines from this entry on move back by `by_ms`. */
  readonly first: number;
  /** The newest time of an earlier entry that is not after the new time. Missing if there is none. */
  readonly after?: Timestamp;
}

/** What the leader has found when it compared the time of the journal with the clocks of the members. */
export interface ClockNotice {
  /** How far the time of the journal is ahead of the clocks from this entry on, in milliseconds. 0 if they agree. */
  readonly ahead_ms: number;
  /** Only if the journal has set its time back with this entry. */
  readonly step?: ClockStep;
}
