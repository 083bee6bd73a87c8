import { HISTORY_SIZE_BYTES_MAX, NODE_HISTORY_SIZE_BYTES_MAX, QUOTA_ALARM_SHARE } from '../limits.ts';
import { LargeMap } from '../past/large.ts';
import type { Author, Timestamp } from '../types.ts';

/** Returns whose quota an author uses. A node cannot use up the quota of the people whose actions it reports. */
export function payerOf({ principal, reported_by }: Author): string {
  return reported_by === undefined ? principal : `node:${reported_by}`;
}

/** Returns how many bytes an author can add to the history per month. Compute nodes have a smaller quota than users. */
export function historyQuotaOf(principal: string): number {
  return principal.startsWith('node:') ? NODE_HISTORY_SIZE_BYTES_MAX : HISTORY_SIZE_BYTES_MAX;
}

type Usage = readonly [principal: string, month: string, sizeBytes: number];

const monthOf = (time: Timestamp): string => time.slice(0, 7);

/**
 * How many bytes of entries and operations each author has added in the present month (UTC). The result does not depend
 * on the order in which entries and operations are read.
 */
export class HistoryUsage {
  #month = '';
  readonly #usages = new LargeMap<string, Usage>();
  /** Authors who have used most of their quota. */
  readonly #crowded = new Set<string>();

  add(principal: string, time: Timestamp, sizeBytes: number): void {
    if (!this.#isNow(time)) {
      const month = monthOf(time);
      if (month < this.#month) return;
      this.#begin(month);
    }
    const before = this.#usages.get(principal);
    const bytes = (before?.[2] ?? 0) + sizeBytes;
    this.#usages.set(principal, [before?.[0] ?? principal, this.#month, bytes]);
    if (bytes >= QUOTA_ALARM_SHARE * historyQuotaOf(principal)) this.#crowded.add(principal);
  }

  /** Returns how many bytes the author has added in the month of `now`. */
  of(principal: string, now: Timestamp): number {
    return this.#isNow(now) ? (this.#usages.get(principal)?.[2] ?? 0) : 0;
  }

  /** Returns the authors who have used most of their quota for the month of `now`. */
  crowded(now: Timestamp): readonly string[] {
    return this.#isNow(now) ? [...this.#crowded].sort() : [];
  }

  /** Starts counting again if a wrong clock has begun a month that lies after `now`. @internal */
  forgetMonthAfter(now: Timestamp): void {
    if (this.#month > monthOf(now)) this.#begin(monthOf(now));
  }

  capturePresent(): Iterable<Usage> {
    const usages = [...this.#usages.values()];
    return { [Symbol.iterator]: () => usages.sort(([a], [b]) => (a < b ? -1 : 1)).values() };
  }

  restorePresent(usage: Usage): void {
    this.add(...usage);
  }

  #begin(month: string): void {
    this.#month = month;
    this.#usages.clear();
    this.#crowded.clear();
  }

  #isNow(time: Timestamp): boolean {
    return this.#month !== '' && time.startsWith(this.#month);
  }
}
