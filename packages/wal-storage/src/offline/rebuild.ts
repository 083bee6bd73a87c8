/** Writes a complete new log and replaces the damaged one with it. */
import { join } from 'node:path';
import type { Entry } from '@pact-journal/raft-core';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { walFileName } from '../layout.ts';
import type { Layout } from '../layout.ts';
import { FileBuffer } from '../log/recover.ts';
import { FILE_SIZE_BYTES, LogWriter } from '../log/writer.ts';
import { writeBounds } from '../meta/metadata.ts';
import type { Bounds } from '../meta/metadata.ts';
import { salvageEntries } from './file-report.ts';
import type { DirectoryReport } from './verify.ts';

/** Number of entries that are written at a time. */
const ENTRIES_PER_APPEND = 512;
const REBUILT = 'wal.repaired';

/** Reads the intact entries of a damaged log. It keeps one file in memory. */
export class LocalEntries {
  readonly #fileSystem: FileSystem;
  readonly #layout: Layout;
  readonly #found: DirectoryReport;
  readonly #buffer = new FileBuffer();
  #loaded: { readonly file: number; readonly entries: ReadonlyMap<number, Entry> } | undefined;
  #position = 0;

  constructor(fileSystem: FileSystem, layout: Layout, found: DirectoryReport) {
    this.#fileSystem = fileSystem;
    this.#layout = layout;
    this.#found = found;
  }

  /** Returns the entry, or undefined if it is damaged or in a suspect file. Call this in ascending order. */
  get(index: number): Entry | undefined {
    const { files, suspects } = this.#found;
    for (; this.#position < files.length; this.#position++) {
      const report = files[this.#position];
      if (report === undefined || report.file > index) return undefined;
      if (!suspects.has(report.file) && report.intact.some(({ from, to }) => from <= index && index <= to)) {
        return this.#load(report.file).get(index);
      }
      if ((files[this.#position + 1]?.file ?? Infinity) > index) return undefined;
    }
    return undefined;
  }

  #load(file: number): ReadonlyMap<number, Entry> {
    if (this.#loaded?.file !== file) {
      const bytes = Buffer.from(
        this.#buffer.read(this.#fileSystem, join(this.#layout.wal, walFileName(file))),
      );
      this.#loaded = { file, entries: salvageEntries(bytes, file) };
    }
    return this.#loaded.entries;
  }
}

export interface RebuildPlan {
  /** The format of the directory. The new log has it too. */
  readonly format: number;
  /** Start of the new log. */
  readonly start: Bounds;
  /** An unfinished truncation of the damaged log. */
  readonly truncateFrom: number | undefined;
  /** Last entry of the damaged log. */
  readonly last: number;
  readonly fetched: ReadonlyMap<number, Entry>;
  readonly local: LocalEntries;
}

/** Writes the new log and replaces the damaged one. If a crash interrupts this, {@link finishSwap} can finish it. */
export async function rebuildLog(
  fileSystem: FileSystem,
  layout: Layout,
  plan: RebuildPlan,
): Promise<{ readonly droppedFrom: number | undefined; readonly damagedLogPath: string }> {
  const directory = join(layout.raft, REBUILT);
  try {
    await emptyDirectory(fileSystem, directory);
    const writer = new LogWriter(fileSystem, directory, {
      entriesPerFile: Infinity,
      fileSizeBytes: FILE_SIZE_BYTES,
      payload: 'auto',
      format: () => plan.format,
      attempt: (work) => work(),
    });
    await writer.moveTo({ lastFile: undefined, lastChecksum: plan.start.compactedChecksum });
    const droppedFrom = await writeLog(writer, plan).finally(() => writer.close());
    await fileSystem.syncDirectory(directory);
    // Keep the record of an unfinished truncation until the damaged log is replaced.
    await writeBounds(fileSystem, layout.raft, { ...plan.start, truncateFrom: plan.truncateFrom });
    const damagedLogPath = await unusedDamagedName(fileSystem, layout);
    await fileSystem.rename(layout.wal, damagedLogPath);
    await fileSystem.rename(directory, layout.wal);
    await fileSystem.syncDirectory(layout.raft);
    await writeBounds(fileSystem, layout.raft, plan.start);
    return { droppedFrom, damagedLogPath };
  } catch (error) {
    throw ioError(error, 'writing the repaired log', directory);
  }
}

async function emptyDirectory(fileSystem: FileSystem, directory: string): Promise<void> {
  await fileSystem.makeDirectory(directory);
  for (const { name } of await fileSystem.list(directory)) await fileSystem.remove(join(directory, name));
}

/** Writes all entries. If it drops entries at the end that were never committed, it returns the first of them. */
async function writeLog(writer: LogWriter, plan: RebuildPlan): Promise<number | undefined> {
  const { start, last, fetched, local } = plan;
  const slicer = new TimeSlicer();
  let term = start.compactedTerm;
  /** Term of the last entry that is certainly committed. */
  let committedTerm = start.compactedTerm;
  let part: Entry[] = [];
  const flush = async (): Promise<void> => {
    while (part.length > 0) part = part.slice((await writer.write(part)).entries.length);
    await slicer.pause();
  };
  for (let index = start.compactedIndex + 1; index <= last; index++) {
    const entry = fetched.get(index) ?? local.get(index);
    if (entry === undefined) {
      throw new WalStorageError('corrupt', `writing the repaired log: entry ${index} is missing`, { index });
    }
    if (fetched.has(index)) committedTerm = entry.term;
    if (entry.term < term) {
      await flush();
      // A committed entry before this one has a later term. So the cluster has replaced this entry and all after it.
      if (entry.term < committedTerm) return index;
      throw new WalStorageError(
        'unproven',
        `writing the repaired log: entry ${index} has term ${entry.term}, but the entry before it has term ${term}. It is unknown which one is correct`,
        { index },
      );
    }
    term = entry.term;
    part.push(entry);
    if (part.length === ENTRIES_PER_APPEND) await flush();
  }
  await flush();
  return undefined;
}

async function unusedDamagedName(fileSystem: FileSystem, layout: Layout): Promise<string> {
  const taken = new Set((await fileSystem.list(layout.raft)).map((item) => item.name));
  let number = 1;
  while (taken.has(`wal.damaged-${number}`)) number++;
  return join(layout.raft, `wal.damaged-${number}`);
}

/** Finishes an interrupted repair, if it has already moved the damaged log away. */
export async function finishSwap(fileSystem: FileSystem, layout: Layout): Promise<void> {
  const names = new Set((await fileSystem.list(layout.raft)).map((item) => item.name));
  if (names.has('wal') || !names.has(REBUILT)) return;
  await fileSystem.rename(join(layout.raft, REBUILT), layout.wal);
  await fileSystem.syncDirectory(layout.raft);
}
