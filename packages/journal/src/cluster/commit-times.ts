/** Records when the leader committed each log index. The lag of a member can then be shown as a time. */
import { bisect } from '@pact-journal/journal-state/internal/history';

/** Commits within this time share one record, in milliseconds. */
const RESOLUTION_MS = 250;
/** Enough for one hour of constant writes. This needs 0.2 MiB. */
const MOMENTS_MAX = 14_400;

interface Moment {
  readonly atMs: number;
  /** The last index that was committed in this period. */
  commitIndex: number;
}

/** Keeps about one hour. Older commits count as one hour old. */
export class CommitTimes {
  #moments: Moment[] = [];

  /** Records the commit index at a time. Call it in the order of time. */
  record(atMs: number, commitIndex: number): void {
    const last = this.#moments.at(-1);
    if (last !== undefined && commitIndex <= last.commitIndex) return;
    if (last !== undefined && atMs - last.atMs < RESOLUTION_MS) last.commitIndex = commitIndex;
    else this.#moments.push({ atMs, commitIndex });
    if (this.#moments.length > 2 * MOMENTS_MAX) this.#moments = this.#moments.slice(-MOMENTS_MAX);
  }

  /** Returns how long ago the entry after `index` was committed, in milliseconds, or 0 if it is not committed. */
  committedForMs(index: number, nowMs: number): number {
    const from = bisect(this.#moments.length, (at) => (this.#moments[at]?.commitIndex ?? 0) <= index);
    const first = this.#moments[from];
    return first === undefined ? 0 : Math.max(0, Math.round(nowMs - first.atMs));
  }

  /** Call it when a new leadership begins, because the old times belong to another leader. */
  clear(): void {
    this.#moments = [];
  }
}
