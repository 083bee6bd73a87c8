/** Converts RFC 3339 times to milliseconds since 1970 and back. None of these calls reads a clock or a time zone. */
import type { Timestamp } from './types.ts';

const PATTERN = /^\d{4}-\d\d-(\d\d)T(?:[01]\d|2[0-3]):\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/i;
const YEAR_0_MS = Date.parse('0000-01-01T00:00:00.000Z');
const YEAR_9999_END_MS = Date.parse('9999-12-31T23:59:59.999Z');

/**
 * Returns the milliseconds since 1970-01-01T00:00:00Z, or undefined if the text is not an RFC 3339 time. Accepts any
 * offset, and cuts off fractions of a millisecond. Refuses leap seconds (`:60`).
 */
export function timestampToMs(text: string): number | undefined {
  const day = PATTERN.exec(text)?.[1];
  if (day === undefined) return undefined;
  const ms = Date.parse(text);
  if (Number.isNaN(ms) || ms < YEAR_0_MS || ms > YEAR_9999_END_MS) return undefined;
  // `Date.parse` turns February 30 into a day of March.
  const date = text.slice(0, 'YYYY-MM-DD'.length);
  return Number(day) <= 28 || msToTimestamp(Date.parse(date)).startsWith(date) ? ms : undefined;
}

/**
 * Returns a time in the form of the journal: `2026-11-24T08:00:00.000Z`. `ms` counts from 1970. The year must be 0 to
 * 9999.
 */
export function msToTimestamp(ms: number): Timestamp {
  const text = new Date(ms).toISOString();
  // A deadline can lie after the year 9999. The state has such a year without a sign and leading zeros.
  return ms > YEAR_9999_END_MS ? text.replace(/^\+0*/u, '') : text;
}
