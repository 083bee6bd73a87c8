import { fail, StorageError } from './errors.ts';
import { NO_INDEX, NO_TERM, shiftIndex } from './ids.ts';
import { countWithin } from './log/entry-size.ts';
import { NO_BYTES } from './message.ts';
import type { ConfState, Entry, HardState, LogIndex, Snapshot, Storage, Term } from './types.ts';
import { NO_NODE } from './types.ts';

const EMPTY_CONF_STATE: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** The initial snapshot: index 0, no members. */
export const EMPTY_SNAPSHOT: Snapshot = {
  metadata: { index: NO_INDEX, term: NO_TERM, confState: EMPTY_CONF_STATE },
  data: NO_BYTES,
};

/** A {@link Storage} in memory, for tests and for groups that need no durability. */
export class MemoryStorage implements Storage {
  #hardState: HardState = { term: NO_TERM, vote: NO_NODE, commit: NO_INDEX };
  #snapshot: Snapshot = EMPTY_SNAPSHOT;
  /** The position before the first entry. */
  #compactedIndex: LogIndex = NO_INDEX;
  #compactedTerm: Term = NO_TERM;
  #entries: Entry[] = [];

  /** See {@link Storage.initialState}. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.metadata.confState };
  }

  firstIndex(): LogIndex {
    return shiftIndex(this.#compactedIndex, 1);
  }

  /** See {@link Storage.lastIndex}. */
  lastIndex(): LogIndex {
    return shiftIndex(this.#compactedIndex, this.#entries.length);
  }

  term(index: number): Term {
    if (index === this.#compactedIndex) return this.#compactedTerm;
    if (index < this.#compactedIndex) throw compacted(index);
    const entry = this.#entries[index - this.#compactedIndex - 1];
    if (entry === undefined) throw unavailable(index);
    return entry.term;
  }

  entries(low: number, high: number, maxSizeBytes: number): readonly Entry[] {
    if (low <= this.#compactedIndex) throw compacted(low);
    if (high > this.lastIndex() + 1) throw unavailable(high);
    const from = low - this.#compactedIndex - 1;
    const count = countWithin(this.#entries, from, from + (high - low), maxSizeBytes);
    return this.#entries.slice(from, from + count);
  }

  snapshot(): Snapshot {
    return this.#snapshot;
  }

  /** Replaces term, vote and commit index. */
  setHardState(state: HardState): void {
    this.#hardState = state;
  }

  /** Appends contiguous entries and replaces existing ones from their first index on. Skips compacted entries. */
  append(entries: readonly Entry[]): void {
    const skip = entries.findIndex((entry) => entry.index > this.#compactedIndex);
    const first = skip === -1 ? undefined : entries[skip];
    if (first === undefined) return;
    if (first.index > this.lastIndex() + 1)
      fail(`entry ${first.index} leaves a gap: the log ends at ${this.lastIndex()}`);
    this.#entries.length = first.index - this.#compactedIndex - 1;
    for (let i = skip; i < entries.length; i += 1) {
      const entry = entries[i];
      if (entry !== undefined) this.#entries.push(entry);
    }
  }

  /** Removes entries up to and including `index`. Throws `compacted` if they are already removed. */
  compact(index: number): void {
    if (index <= this.#compactedIndex) throw compacted(index);
    if (index > this.lastIndex()) fail(`cannot compact up to ${index}: the log ends at ${this.lastIndex()}`);
    this.#compactedTerm = this.term(index);
    this.#entries = this.#entries.slice(index - this.#compactedIndex);
    this.#compactedIndex = index as LogIndex;
  }

  /** Saves a snapshot of the state after `index`. Throws `compacted` if a newer one exists. */
  createSnapshot(index: number, confState: ConfState, data: Uint8Array): Snapshot {
    if (index <= this.#snapshot.metadata.index) throw compacted(index);
    if (index > this.lastIndex()) fail(`cannot snapshot at ${index}: the log ends at ${this.lastIndex()}`);
    this.#snapshot = { metadata: { index: index as LogIndex, term: this.term(index), confState }, data };
    return this.#snapshot;
  }

  /** Replaces everything with a snapshot. Throws `compacted` unless it is newer. */
  applySnapshot(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    if (index <= this.#snapshot.metadata.index) throw compacted(index);
    this.#snapshot = snapshot;
    this.#compactedIndex = index;
    this.#compactedTerm = term;
    this.#entries = [];
  }
}

function compacted(index: number): StorageError {
  return new StorageError('compacted', `index ${index} is compacted: a snapshot covers it`);
}

function unavailable(index: number): StorageError {
  return new StorageError('unavailable', `index ${index} is beyond the end of the log`);
}
