/** Records that the time of the journal differs from the clocks, or sets it back to them. */
import type { Tables } from '../tables/tables.ts';
import type { JournalCommand } from '../types.ts';
import { appendNotice, type Appended } from './append.ts';

type NoteClock = Extract<JournalCommand, { readonly type: 'NoteClock' }>;
type SetClockBack = Extract<JournalCommand, { readonly type: 'SetClockBack' }>;

const inSeconds = (ms: number): string => `${String(Math.round(ms / 1_000))} s`;

export function noteClock(tables: Tables, { ahead_ms, author }: NoteClock): Appended {
  const message =
    ahead_ms === 0
      ? "the journal's time agrees with the clocks again"
      : `the journal's time is ${inSeconds(ahead_ms)} ahead of the clocks`;
  return appendNotice(tables, author, message, { clock: { ahead_ms } });
}

/** The journal has the new time already. `Tables.follow` moves the deadlines. */
export function setClockBack(tables: Tables, { author, by_ms, first }: SetClockBack): Appended {
  const { clockHistory, entries } = tables;
  const older = clockHistory.countUntil(entries, tables.clock);
  const after = older === 0 ? undefined : clockHistory.timeOf(entries.get(older - 1));
  // The fields of an entry are stored in canonical order.
  const step = { ...(after !== undefined && { after }), by_ms, first: first ?? 0 };
  tables.history.forgetMonthAfter(tables.clock);
  const message = `set the journal's time back by ${inSeconds(by_ms)} to the time of the clocks`;
  return appendNotice(tables, author, message, { clock: { ahead_ms: 0, step } });
}
