/** Reads the state of the Rust journal from its data directory. Changes nothing there. */
import { readFile } from 'node:fs/promises';
import type { JournalState } from '@pact-journal/journal-state';
import { RustJournalBuilder } from './builder.ts';
import { logFile, readLogFile, type RustDirectory, type SnapshotFile } from './directory.ts';
import { membersOf } from './json-members.ts';
import { isJsonObject } from '../format/document.ts';

export interface RustImport {
  readonly state: JournalState;
  /** The last log entry that belongs to the state, or -1. */
  readonly index: number;
  readonly term: number;
  /** The number of entries of the Rust journal. The later ones contain its policies and approvals. */
  readonly entries: number;
  /** What is missing because a file is missing or damaged, one line each. */
  readonly lost: readonly string[];
  /** Other facts about the import, one line each. */
  readonly notes: readonly string[];
  /** The number of log entries that are possibly not committed. */
  readonly uncommitted: number;
}

/** `uncommitted`: also import the log entries after the last committed one. */
export async function importRustJournal(directory: RustDirectory, uncommitted: boolean): Promise<RustImport> {
  const reader = new RustJournalReader(directory, uncommitted);
  await reader.read();
  return reader.result();
}

/** Returns the kind of a log entry, also if its end is missing. */
const typeOf = (text: string): string | undefined =>
  /^\{"log_id":.{1,200}?"payload":(?:\{"(?:Normal":\{")?|")(\w+)"/u.exec(text)?.[1];

class RustJournalReader {
  readonly #directory: RustDirectory;
  readonly #builder = new RustJournalBuilder();
  readonly #uncommitted: number;
  /** The last log entry to import. */
  readonly #end: number;
  readonly #term: number;
  /** The last log entry whose result the builder contains. The first one has index 0. */
  #index = -1;

  constructor(directory: RustDirectory, uncommitted: boolean) {
    this.#directory = directory;
    const { committed, logIndexes, purged, snapshots } = directory;
    // Only committed entries are in snapshots, and only these are deleted from the log.
    const positions = [committed, purged, ...snapshots].filter((position) => position !== undefined);
    const committedIndex = Math.max(-1, ...positions.map(({ index }) => index));
    const lastIndex = Math.max(committedIndex, logIndexes.at(-1) ?? -1);
    this.#uncommitted = lastIndex - committedIndex;
    this.#end = uncommitted ? lastIndex : committedIndex;
    this.#term = Math.max(1, ...positions.map(({ term }) => term));
  }

  async read(): Promise<void> {
    const { notes } = this.#builder;
    const damaged: SnapshotFile[] = [];
    for (const snapshot of this.#directory.snapshots) {
      if (await this.#readSnapshot(snapshot, false)) break;
      damaged.push(snapshot);
    }
    await this.#readLog();
    for (const snapshot of damaged) {
      if (snapshot.index <= this.#index) {
        notes.push(`${snapshot.path} is damaged, but an older snapshot and the log contain the same`);
      } else if (await this.#readSnapshot(snapshot, true)) {
        await this.#readLog();
      }
    }
    await this.#readAfterGaps(damaged);
  }

  /** Imports what is left of the log after the first entry that is lost. */
  async #readAfterGaps(damaged: readonly SnapshotFile[]): Promise<void> {
    while (this.#index < this.#end) {
      const reason = this.#describeGap(damaged);
      const next = await this.#nextReadable();
      if (next === undefined) {
        const from = String(this.#builder.nextSequence);
        this.#builder.lost.push(`everything from entry ${from} on, because ${reason}`);
        return;
      }
      this.#builder.addGap(reason);
      this.#index = next - 1;
      await this.#readLog();
    }
  }

  async #nextReadable(): Promise<number | undefined> {
    for (const index of this.#directory.logIndexes) {
      if (index <= this.#index || index > this.#end) continue;
      const text = await readLogFile(this.#directory, index);
      if (text !== undefined && typeOf(text) !== undefined) return index;
    }
    return undefined;
  }

  /** Returns true if the log after the snapshot can follow. `damaged`: use what is left of a damaged file. */
  async #readSnapshot({ index, path }: SnapshotFile, damaged: boolean): Promise<boolean> {
    const json = await readFile(path);
    const isWhole = [...membersOf(json)].some(({ key, isWhole }) => key === 'state' && isWhole);
    if (!isWhole && !damaged) return false;
    if (!this.#builder.addSnapshot(path, json, !isWhole)) return false;
    this.#index = index;
    return true;
  }

  /** Applies the log until the end, or until an entry that is missing. */
  async #readLog(): Promise<void> {
    while (this.#index < this.#end) {
      const text = await readLogFile(this.#directory, this.#index + 1);
      if (text === undefined || !this.#apply(text, this.#index + 1)) return;
      this.#index += 1;
    }
  }

  /** Returns false if the text does not even tell what kind of entry it was. Then the sequences after it are unknown. */
  #apply(text: string, index: number): boolean {
    try {
      const json: unknown = JSON.parse(text);
      if (!isJsonObject(json)) return false;
      const { payload } = json;
      // The others change the members, or are empty.
      const command = isJsonObject(payload) ? payload['Normal'] : undefined;
      if (isJsonObject(command)) this.#builder.apply(command);
      return true;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    const type = typeOf(text);
    if (type === undefined) return false;
    const reason = `${logFile(this.#directory, index)} is damaged`;
    if (type === 'AppendEntry') this.#builder.addDamaged(reason);
    else if (type !== 'Membership') this.#builder.lost.push(`${type}: ${reason}`);
    return true;
  }

  #describeGap(damaged: readonly SnapshotFile[]): string {
    const { logIndexes, path, snapshots } = this.#directory;
    const next = this.#index + 1;
    const snapshot = damaged.find(({ index }) => index > this.#index)?.path;
    const file = snapshot ?? logFile(this.#directory, next);
    const state = snapshot !== undefined || logIndexes.includes(next) ? 'damaged' : 'missing';
    const hint =
      snapshots.length === 0 && (logIndexes[0] ?? 0) > 0
        ? `; there is no snapshot either: if the journal had another --snapshot-dir, copy its files to ${path}/snapshots`
        : '';
    return `${file} is ${state}${hint}`;
  }

  result(): RustImport {
    const { lost, nextSequence: entries, notes } = this.#builder;
    return {
      entries,
      state: this.#builder.finish(),
      index: this.#end,
      term: this.#term,
      lost,
      notes,
      uncommitted: this.#uncommitted,
    };
  }
}
