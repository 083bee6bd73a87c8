/** Computes the state at a point from a snapshot and the log after it. Verifies every hash. */
import { isJournalStateError, JournalState } from '@pact-journal/journal-state';
import { nativeSha256, restoreJournal } from '@pact-journal/journal-state/node';
import type { Entry, StoredSnapshot } from '@pact-journal/raft-core';
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { damagedObject } from './errors.ts';
import { commandTime, type LogBatch } from './format/log-batch.ts';
import { snapshotKey } from './format/keys.ts';
import type { BackupSnapshotRecord } from './format/snapshot-record.ts';
import { applyLogEntry } from './log-entry.ts';
import { asDamage } from './snapshots.ts';

/** The keys of the sections with journal entries start with this. */
const ENTRIES = 'entries/';
const ENTRIES_TOLD = 4_096;

/** The point where the replay stops. */
export type Target =
  | { readonly kind: 'end' }
  /** After the entry with this sequence. */
  | { readonly kind: 'sequence'; readonly sequence: number }
  /** Before the first command with a later time. */
  | { readonly kind: 'time'; readonly time: string };

/** A state to which log entries are applied one by one. */
export class Replay {
  readonly state: JournalState;
  #index: number;
  #term: number;

  private constructor(state: JournalState, index: number, term: number) {
    this.state = state;
    this.#index = index;
    this.#term = term;
  }

  /**
   * Loads a copied snapshot. Rejects with `damaged` if a hash chain or a digest is wrong. Calls `onEntries` with the
   * number of entries, repeatedly and at the end.
   */
  static async from(
    snapshots: DirectorySnapshotStore,
    stored: StoredSnapshot,
    record: BackupSnapshotRecord,
    onEntries: (entries: number) => void = () => undefined,
  ): Promise<Replay> {
    const key = snapshotKey(record.index, record.term);
    let replay: Replay;
    try {
      replay = await Replay.load(snapshots, stored, onEntries);
    } catch (error) {
      if (isJournalStateError(error)) throw damagedObject(key, error.message, error);
      throw asDamage(error, key);
    }
    const { state } = replay;
    if (state.digest() !== record.digest || state.entryCount !== record.entries)
      throw damagedObject(key, 'its content does not match its digest');
    if (stored.meta.index !== record.index || stored.meta.term !== record.term)
      throw damagedObject(key, 'its content has another index');
    return replay;
  }

  /** Loads a snapshot without comparing it with a record. Rejects with errors of the store or of journal-state. */
  static async load(
    snapshots: DirectorySnapshotStore,
    stored: StoredSnapshot,
    onEntries: (entries: number) => void = () => undefined,
  ): Promise<Replay> {
    const state = await restoreJournal(counted(snapshots.load(stored), onEntries));
    return new Replay(state, stored.meta.index, stored.meta.term);
  }

  /** Returns the state of a new cluster. */
  static fromNothing(): Replay {
    return new Replay(new JournalState({ sha256: nativeSha256 }), 1, 1);
  }

  /** Returns a state that this program has not created with its own log. */
  static fromState(state: JournalState, index: number, term: number): Replay {
    return new Replay(state, index, term);
  }

  /** The index of the last applied log entry. */
  get index(): number {
    return this.#index;
  }

  get term(): number {
    return this.#term;
  }

  /** Returns true if the target is reached, or if the next command would be after it. */
  reached(target: Target): boolean {
    return target.kind === 'sequence' && this.state.entryCount > target.sequence;
  }

  /**
   * Applies the new entries of a batch, up to the target. Returns true if the target is reached. Calls `visit` after
   * each entry. Throws `damaged` if the result differs from the state in the batch.
   */
  apply(key: string, batch: LogBatch, target: Target, visit?: (replay: Replay) => void): boolean {
    for (const entry of batch.entries) {
      if (entry.index <= this.#index) continue;
      if (entry.index !== this.#index + 1)
        throw damagedObject(key, `starts after a gap: entry ${String(this.#index + 1)} is missing`);
      if (this.advance(entry, target)) return true;
      visit?.(this);
    }
    this.#compare(key, batch);
    return this.reached(target);
  }

  /** Applies the next entry, or returns true if the target is reached. */
  advance(entry: Entry, target: Target): boolean {
    if (this.reached(target) || isBeyond(target, entry)) return true;
    if (entry.type === 'normal' && entry.data.length > 0) applyLogEntry(this.state, entry);
    this.#index = entry.index;
    this.#term = entry.term;
    return false;
  }

  #compare(key: string, { checkpoint, lastIndex }: LogBatch): void {
    if (checkpoint === null || lastIndex !== this.#index) return;
    const { state } = this;
    if (state.headHash !== checkpoint.headHash || state.entryCount !== checkpoint.entries)
      throw damagedObject(
        key,
        `entry ${String(lastIndex)} results in a different hash chain than on the exporting member`,
      );
    if (state.digest() !== checkpoint.digest)
      throw damagedObject(
        key,
        `entry ${String(lastIndex)} results in a different state than on the exporting member`,
      );
  }
}

function isBeyond(target: Target, entry: Entry): boolean {
  if (target.kind !== 'time') return false;
  const time = commandTime(entry);
  return time !== undefined && time > target.time;
}

type Sections = ReturnType<DirectorySnapshotStore['load']>;

/** Passes on the sections, and counts their entries. */
async function* counted(sections: Sections, onEntries: (entries: number) => void): Sections {
  let entries = 0;
  for await (const { key, records } of sections) {
    if (!key.startsWith(ENTRIES)) {
      yield { key, records };
      continue;
    }
    yield {
      key,
      records: (async function* () {
        for await (const record of records) {
          entries += 1;
          if (entries % ENTRIES_TOLD === 0) onEntries(entries);
          yield record;
        }
      })(),
    };
  }
  onEntries(entries);
}
