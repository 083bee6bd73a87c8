/** Computes the state at a point from a snapshot and the log after it. Verifies every hash. */
import { isJournalStateError, JournalState } from '@pact-journal/journal-state';
import { restoreJournal } from '@pact-journal/journal-state/node';
import type { Entry, StoredSnapshot } from '@pact-journal/raft-core';
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import type { HeldSnapshot } from '@pact-journal/wal-storage/internal/history';
import { damagedObject } from './errors.ts';
import { commandTime, type LogBatch } from './format/log-batch.ts';
import { snapshotKey } from './format/keys.ts';
import type { BackupSnapshotRecord } from './format/snapshot-record.ts';
import { HistoryCheck } from './history/chains.ts';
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
  /** Before the first command with a later time. The times of commands count only after `minEntries` entries. */
  | { readonly kind: 'time'; readonly time: string; readonly minEntries?: number };

export interface LoadOptions {
  /** Called with the number of verified entries, repeatedly and at the end. */
  readonly onEntries?: (entries: number) => void;
  /** Keeps the whole history in memory. By default, the state reads it from the store, which must then stay open. */
  readonly inMemory?: boolean;
  /** Also checks that the present state and the indexes follow from the history. This takes much longer. */
  readonly replay?: boolean;
  /** Pass the same one for all snapshots of a journal. */
  readonly check?: HistoryCheck;
}

/** A state to which log entries are applied one by one. */
export class Replay {
  readonly state: JournalState;
  #index: number;
  #term: number;
  #entryIndex: number | undefined;
  /** The snapshot from which the state reads its history. */
  readonly #held: HeldSnapshot | undefined;

  private constructor(state: JournalState, index: number, term: number, held?: HeldSnapshot) {
    this.#held = held;
    this.state = state;
    this.#index = index;
    this.#term = term;
  }

  /** Loads a copied snapshot. Rejects with `damaged` if a hash chain or a digest is wrong. */
  static async from(
    snapshots: DirectorySnapshotStore,
    stored: StoredSnapshot,
    record: BackupSnapshotRecord,
    options: LoadOptions = {},
  ): Promise<Replay> {
    const key = snapshotKey(record.index, record.term);
    let replay: Replay;
    try {
      replay = await Replay.load(snapshots, stored, options);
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
    { onEntries = () => undefined, inMemory = false, replay, check = new HistoryCheck() }: LoadOptions = {},
  ): Promise<Replay> {
    const held = inMemory ? undefined : snapshots.hold(stored);
    try {
      // With `history`, only `check` verifies the hash chains.
      const source = held?.hasColdSections === true ? held : undefined;
      const sections = source?.present() ?? counted(snapshots.load(stored), onEntries);
      const state = await restoreJournal(sections, { history: source && { source }, replay });
      if (source !== undefined) await check.run(state, source, onEntries);
      return new Replay(state, stored.meta.index, stored.meta.term, held);
    } catch (error) {
      held?.release();
      throw error;
    }
  }

  /** Lets the store delete the snapshot. The state can then no longer read its history. */
  release(): void {
    this.#held?.release();
  }

  /** Returns the state of a new cluster. */
  static fromNothing(): Replay {
    return new Replay(new JournalState(), 1, 1);
  }

  /** Returns a state that this program has not created with its own log. */
  static fromState(state: JournalState, index: number, term: number): Replay {
    return new Replay(state, index, term);
  }

  /** The index of the last applied log entry. */
  get index(): number {
    return this.#index;
  }

  /** The index of the command that has appended the newest journal entry. Undefined if the snapshot contains it. */
  get entryIndex(): number | undefined {
    return this.#entryIndex;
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
        throw damagedObject(key, `the log before it is missing from entry ${String(this.#index + 1)}`);
      if (this.advance(entry, target)) return true;
      visit?.(this);
    }
    this.#compare(key, batch);
    return this.reached(target);
  }

  /** Applies the next entry, or returns true if the target is reached. */
  advance(entry: Entry, target: Target): boolean {
    const { entryCount } = this.state;
    if (this.reached(target) || isBeyond(target, entry, entryCount)) return true;
    try {
      if (entry.type === 'normal' && entry.data.length > 0) applyLogEntry(this.state, entry);
    } catch (cause) {
      // A restore does not check the type of every field in the snapshot.
      if (!(cause instanceof TypeError || cause instanceof RangeError)) throw cause;
      throw damagedObject(`log entry ${String(entry.index)}`, 'does not fit the snapshot before it', cause);
    }
    if (this.state.entryCount > entryCount) this.#entryIndex = entry.index;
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

function isBeyond(target: Target, entry: Entry, entries: number): boolean {
  if (target.kind !== 'time' || entries < (target.minEntries ?? 0)) return false;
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
