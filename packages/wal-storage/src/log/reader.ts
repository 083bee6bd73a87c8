/** Reads log entries from disk. Reads are synchronous, so their size is limited. */
import { join } from 'node:path';
import type { Entry } from '@pact-journal/raft-core';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { walFileName } from '../layout.ts';
import { decodeLine, entryOf } from './line.ts';
import type { DecodedLine } from './line.ts';
import type { EntryLocations } from './entry-locations.ts';
import { COPY_FROM_MEMBERS } from '../meta/metadata.ts';
import { lineAt } from './scan.ts';

/** How to repair a damaged log file. */
export const LOG_REPAIR: readonly string[] = [
  'copy the damaged entries from the healthy members: call repairWal of @pact-journal/wal-storage, or run "pact-journal wal repair" if this is a journal server',
  COPY_FROM_MEMBERS,
];

/**
 * Reads entries from `low` on, and verifies their checksums. Stops before `high`, at the end of the file, or after
 * `sizeBytesMax` bytes, but returns at least one entry. Fails with `corrupt` or `io`.
 */
export function readEntries(
  fileSystem: FileSystem,
  directory: string,
  index: EntryLocations,
  low: number,
  high: number,
  sizeBytesMax: number,
): Entry[] {
  const slice = index.locate(low);
  const end = endWithin(index, low, Math.min(high, slice.endIndex), slice.offset, sizeBytesMax);
  const stop = end < slice.endIndex ? index.offset(end) : slice.sizeBytes;
  const path = join(directory, walFileName(slice.file));
  const bytes = readRange(fileSystem, path, slice.offset, stop - slice.offset);
  const entries: Entry[] = [];
  for (let next = low; next < end; next++) {
    const start = index.offset(next) - slice.offset;
    const line = decodeAt(bytes, start, next);
    if (line === undefined) throw damaged(fileSystem, path, next, index.offset(next));
    entries.push(entryOf(bytes, line));
  }
  return entries;
}

/**
 * Returns the end of the range from `low` that has at most `budget` bytes. It has at least one entry and ends at
 * `limit`.
 */
function endWithin(index: EntryLocations, low: number, limit: number, from: number, budget: number): number {
  let end = low + 1;
  while (end < limit && index.offset(end) - from <= budget) end++;
  return end;
}

function readRange(fileSystem: FileSystem, path: string, offset: number, size: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(size);
  try {
    const count = fileSystem.readSync(path, bytes, offset);
    return bytes.subarray(0, count);
  } catch (error) {
    throw ioError(error, 'reading log entries', path);
  }
}

/** Returns the line of an entry, or undefined if it is damaged. */
function decodeAt(bytes: Buffer, start: number, index: number): DecodedLine | undefined {
  const end = bytes.indexOf(0x0a, start);
  const line = end < 0 ? undefined : decodeLine(bytes, start, end);
  return line?.index === index ? line : undefined;
}

function damaged(fileSystem: FileSystem, path: string, index: number, offset: number): WalStorageError {
  const line = lineAt(readRange(fileSystem, path, 0, offset), offset);
  const message = `${path}, line ${line}: entry ${index} was damaged after it was written`;
  return new WalStorageError('corrupt', message, { path, line, index, repair: LOG_REPAIR });
}

/** Returns the checksum of an entry's line. */
export function readLineChecksum(
  fileSystem: FileSystem,
  directory: string,
  index: EntryLocations,
  at: number,
): number {
  const slice = index.locate(at);
  const path = join(directory, walFileName(slice.file));
  const stop = at + 1 < slice.endIndex ? index.offset(at + 1) : slice.sizeBytes;
  const bytes = readRange(fileSystem, path, slice.offset, stop - slice.offset);
  const line = decodeAt(bytes, 0, at);
  if (line === undefined) throw damaged(fileSystem, path, at, slice.offset);
  return line.checksum;
}
