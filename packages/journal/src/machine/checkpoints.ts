/** Records the digests of this member's state at earlier log indexes. */
import type { JournalState } from '@pact-journal/journal-state';

/**
 * Every member records its digest at the multiples of this number, so that the indexes are equal. A digest costs half
 * as much as applying a command.
 */
export const MARK_INTERVAL = 256;
/** Maximum number of records. They cover a million log entries, which is enough for a slow export or member. */
const MARKS_MAX = 4_096;

export interface DigestMark {
  readonly index: number;
  readonly digest: string;
}

export interface StateCheckpoint extends DigestMark {
  readonly headHash: string;
  /** Number of journal entries. */
  readonly entries: number;
}

export class Checkpoints {
  #marks: StateCheckpoint[] = [];

  /** Records the digest after all entries up to `index`, a multiple of {@link MARK_INTERVAL}. */
  mark(index: number, state: JournalState): void {
    this.#marks.push(checkpointOf(index, state));
    // Remove half of the records at a time, because removing them one by one is slow.
    if (this.#marks.length >= 2 * MARKS_MAX) this.#marks = this.#marks.slice(-MARKS_MAX);
  }

  /** Returns the newest record at or before an index. */
  atOrBefore(index: number): StateCheckpoint | undefined {
    return this.#marks.findLast((checkpoint) => checkpoint.index <= index);
  }

  /** Returns the records after an index, in ascending order. */
  marksAfter(index: number): readonly DigestMark[] {
    const first = this.#marks.findLastIndex((mark) => mark.index <= index) + 1;
    return this.#marks.slice(first).map(({ index: at, digest }) => ({ index: at, digest }));
  }

  /** The index of the newest record, or 0. */
  get lastIndex(): number {
    return this.#marks.at(-1)?.index ?? 0;
  }

  /** Call it when another state has replaced this one. */
  clear(): void {
    this.#marks = [];
  }
}

/** Describes the state after the entry with this index. */
export function checkpointOf(index: number, state: JournalState): StateCheckpoint {
  return { index, digest: state.digest(), headHash: state.headHash, entries: state.entryCount };
}
