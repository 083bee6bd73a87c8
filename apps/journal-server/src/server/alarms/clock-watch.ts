/** Updates the clock of the journal, and raises an alarm if the system clock is wrong. */
import type { ClockTrouble, JournalClock } from '@pact-journal/journal/internal/member';
import type { Alarms } from './alarms.ts';

const INTERVAL_MS = 1_000;

type Words = { readonly [Kind in keyof ClockTrouble]: (by: string) => string };

const CODES = {
  jumpMs: 'clockJumped',
  skewMs: 'clockDiffers',
  undecidedMs: 'clockDiffers',
  journalAheadMs: 'journalAhead',
} as const;
const WORDS: Words = {
  jumpMs: (by) =>
    `the system clock of this member jumped ${by}, and the journal ignores the jump. If the new time is correct, restart this member. If not, set the clock`,
  skewMs: (by) =>
    `the clock of this member is ${by} of most other members, and the journal uses their time. Set the clock and restart this member`,
  undecidedMs: (by) =>
    `the clock of this member is ${by} of another member, and no majority decides which one is right. Until then, no TTL ends. Set the wrong clock and restart its member, or start the missing members`,
  journalAheadMs: (by) =>
    `the journal's time is ${by} of the clocks, and new entries get that time. If the clocks are wrong, set them. If they are right, run "pact-journal reset-time"`,
};

export interface ClockWatchOptions {
  readonly clock: JournalClock;
  /** Returns the newest time in the journal, in milliseconds since 1970. */
  readonly newestMs: () => number;
  readonly alarms: Alarms;
  readonly signal: AbortSignal;
}

export function watchClock({ clock, newestMs, alarms, signal }: ClockWatchOptions): void {
  let raised = new Set<(typeof CODES)[keyof ClockTrouble]>();
  const look = (): void => {
    clock.journalHas(newestMs());
    const trouble = clock.trouble();
    const present = new Set<(typeof CODES)[keyof ClockTrouble]>();
    for (const kind of ['jumpMs', 'skewMs', 'undecidedMs', 'journalAheadMs'] as const) {
      if (trouble[kind] === 0) continue;
      alarms.raise(CODES[kind], WORDS[kind](distance(trouble[kind])));
      present.add(CODES[kind]);
    }
    for (const code of raised) if (!present.has(code)) alarms.clear(code);
    raised = present;
  };
  const timer = setInterval(look, INTERVAL_MS).unref();
  signal.addEventListener('abort', () => {
    clearInterval(timer);
  });
}

/** Formats `95000` as `95 s ahead`. */
function distance(ms: number): string {
  return `${String(Math.round(Math.abs(ms) / 1_000))} s ${ms > 0 ? 'ahead' : 'behind'}`;
}
