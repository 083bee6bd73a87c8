/** Reads and verifies the log files at startup. RECOVERY.md lists every case. */
import { join } from 'node:path';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { WalStorageError, ioError, isShortage } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { DirectoryItem, FileSystem } from '../fs/file-system.ts';
import { parseWalFileName, walFileName } from '../layout.ts';
import { TEMPORARY_SUFFIX } from '../meta/replace-file.ts';
import type { Bounds } from '../meta/metadata.ts';
import type { DecodedLine } from './line.ts';
import { EntryLocations } from './entry-locations.ts';
import { LOG_REPAIR } from './reader.ts';
import { lineAt, scanFile } from './scan.ts';
import type { BadEnd } from './scan.ts';

export interface RecoveredLog {
  readonly index: EntryLocations;
  /** Checksum of the last line. The next line contains it as `prev`. */
  readonly lastChecksum: number;
  /** Undefined for an empty log. */
  readonly lastFile: LastFile | undefined;
}

/** The newest file. It can end with an interrupted append. */
export interface LastFile {
  readonly file: number;
  /** Undefined if the file has no complete append. */
  readonly lastAppend: { readonly bytes: Uint8Array; readonly position: number } | undefined;
  /** Why the append after the last complete one is incomplete. Undefined if there is none. */
  readonly tornReason: string | undefined;
}

/** The names in the directory of the log, by kind. */
export interface LogListing {
  /** Index of the first entry in each log file, in ascending order. */
  readonly files: readonly number[];
  readonly temporaries: readonly string[];
  readonly foreign: readonly string[];
}

export function classifyFiles(items: readonly DirectoryItem[]): LogListing {
  const files: number[] = [];
  const temporaries: string[] = [];
  const foreign: string[] = [];
  for (const { name, kind } of items) {
    const index = parseWalFileName(name);
    if (index !== undefined && kind === 'file') files.push(index);
    else if (name.endsWith(TEMPORARY_SUFFIX) && kind === 'file') temporaries.push(name);
    else foreign.push(name);
  }
  return { files: files.sort((a, b) => a - b), temporaries, foreign };
}

/** Returns the files in which all entries are compacted. The name of the next file shows where a file ends. */
export function leftoversBelow(files: readonly number[], compactedIndex: number): readonly number[] {
  return files.filter((_, position) => (files[position + 1] ?? Infinity) <= compactedIndex + 1);
}

/** Reads whole files into one reused buffer, which grows as needed. */
export class FileBuffer {
  #bytes = Buffer.allocUnsafeSlow(256 * 1024);

  /** Returns the contents of the file. They are valid until the next call. */
  read(fileSystem: FileSystem, path: string): Buffer {
    let size = 0;
    for (;;) {
      size += fileSystem.readSync(path, this.#bytes.subarray(size), size);
      if (size < this.#bytes.length) return this.#bytes.subarray(0, size);
      const grown = Buffer.allocUnsafeSlow(this.#bytes.length * 2);
      this.#bytes.copy(grown, 0, 0, size);
      this.#bytes = grown;
    }
  }
}

export function logDamage(
  code: 'corrupt' | 'hole' | 'overlap',
  message: string,
  at: { readonly path: string; readonly line?: number; readonly index?: number },
): WalStorageError {
  return new WalStorageError(code, message, { ...at, repair: LOG_REPAIR });
}

/**
 * Verifies every line of `files` and returns the positions of the entries. Changes nothing on disk. Fails with
 * `corrupt`, `hole`, `overlap`, `permission` or `io`.
 */
export async function scanLog(
  fileSystem: FileSystem,
  directory: string,
  files: readonly number[],
  bounds: Bounds,
): Promise<RecoveredLog> {
  const index = new EntryLocations(bounds.compactedIndex, bounds.compactedTerm);
  const buffer = new FileBuffer();
  const chain: Chain = { checksum: bounds.compactedChecksum, term: bounds.compactedTerm };
  const slicer = new TimeSlicer();
  let lastFile: LastFile | undefined;
  for (const [position, file] of files.entries()) {
    const path = join(directory, walFileName(file));
    checkFirstIndex(index, file, path, bounds, position);
    const bytes = readFile(buffer, fileSystem, path);
    const appends = scanFile(bytes, file);
    let lastAppend: LastFile['lastAppend'];
    let step = appends.next();
    for (; step.done !== true; step = appends.next()) {
      const { lines, end } = step.value;
      if (lastAppend === undefined) index.addFile(file);
      for (const line of lines) {
        const reason = findChainError(chain, line, bounds, file);
        if (reason !== undefined)
          throw damagedLine(path, { reason, line: lineAt(bytes, line.offset), index: line.index });
        chain.checksum = line.checksum;
        chain.term = line.term;
        index.addEntry(line.offset, line.term);
      }
      index.setLastFileSize(end);
      const start = lines[0]?.offset ?? end;
      lastAppend = { bytes: bytes.subarray(start, end), position: start };
      if (slicer.isUsedUp) await slicer.pause();
    }
    const next = files[position + 1];
    const reached = lastAppend === undefined ? file - 1 : index.lastIndex;
    // If the next file continues with the next entry, no entry is missing, and the rest of this file does not matter.
    if (reached + 1 === next) continue;
    const end = step.value;
    const isAcknowledged = next !== undefined || reached < bounds.compactedIndex;
    if (end.kind === 'damaged' || (end.kind === 'torn' && isAcknowledged)) throw damagedLine(path, end);
    lastFile = { file, lastAppend, tornReason: end.kind === 'torn' ? end.reason : undefined };
  }
  return { index, lastChecksum: chain.checksum, lastFile };
}

function readFile(buffer: FileBuffer, fileSystem: FileSystem, path: string): Buffer {
  try {
    return buffer.read(fileSystem, path);
  } catch (error) {
    throw ioError(error, 'reading the log', path);
  }
}

function damagedLine(path: string, { line, index, reason }: Omit<BadEnd, 'kind'>): WalStorageError {
  return logDamage('corrupt', `${path}, line ${line}: the line ${reason}`, { path, line, index });
}

/** The previous line. */
interface Chain {
  checksum: number;
  term: number;
}

/**
 * Checks that the file starts after the last entry of the previous file. The first file can start with compacted
 * entries.
 */
function checkFirstIndex(
  index: EntryLocations,
  file: number,
  path: string,
  bounds: Bounds,
  position: number,
): void {
  const expected = index.lastIndex + 1;
  if (position === 0 ? file > bounds.compactedIndex + 1 : file > expected) {
    const missing = position === 0 ? bounds.compactedIndex + 1 : expected;
    throw logDamage('hole', `entries ${missing} to ${file - 1} are missing before ${path}`, {
      path,
      index: missing,
    });
  }
  if (position > 0 && file < expected) {
    const message = `${path} starts at entry ${file}, but the previous file ends at entry ${expected - 1}`;
    throw logDamage('overlap', message, { path, index: file });
  }
}

/** Returns why the line does not follow the previous one, or undefined if it does. */
function findChainError(chain: Chain, line: DecodedLine, bounds: Bounds, file: number): string | undefined {
  const { index, term } = line;
  // If the log starts with a compacted entry, the line before it was deleted, so its checksum is unknown.
  if (index !== file || file > bounds.compactedIndex) {
    if (line.previousChecksum !== chain.checksum)
      return `does not follow entry ${index - 1}: it belongs to another log`;
    if (term < chain.term) return `has term ${term}, but the previous line has term ${chain.term}`;
  }
  if (index !== bounds.compactedIndex) return undefined;
  const { compactedTerm, compactedChecksum } = bounds;
  const isCompacted =
    term === compactedTerm && (compactedChecksum === 0 || line.checksum === compactedChecksum);
  return isCompacted ? undefined : `has a different entry ${index} than the one that was compacted`;
}

/**
 * Removes an interrupted append from the end of the last file, and makes the append before it durable. The process that
 * wrote it may have been killed before its sync finished, so the data may be only in the page cache. Another sync is
 * not enough: after a failed fsync, the kernel considers the data clean. So the append is written again.
 */
export async function makeLastFileDurable(
  fileSystem: FileSystem,
  directory: string,
  { file, lastAppend, tornReason }: LastFile,
  warn: WarningHandler,
): Promise<void> {
  const path = join(directory, walFileName(file));
  try {
    if (lastAppend === undefined) {
      await fileSystem.remove(path);
      await fileSystem.syncDirectory(directory);
    } else {
      await rewriteLastAppend(fileSystem, path, lastAppend);
    }
  } catch (error) {
    throw ioError(error, 'making the last append durable', path);
  }
  if (tornReason === undefined && lastAppend !== undefined) return;
  const message = `${path}: removed the end of the log, which ${tornReason ?? 'has no entries'}. It was never acknowledged`;
  warn({ code: 'tornTailDropped', message, path });
}

async function rewriteLastAppend(
  fileSystem: FileSystem,
  path: string,
  { bytes, position }: NonNullable<LastFile['lastAppend']>,
): Promise<void> {
  const opened = await fileSystem.open(path, 'update');
  try {
    // A full disk must not prevent the start.
    await opened.write(bytes, position).catch((error: unknown) => {
      if (!isShortage(error)) throw error;
    });
    await opened.truncate(position + bytes.length);
    await opened.sync();
  } finally {
    await opened.close();
  }
}
