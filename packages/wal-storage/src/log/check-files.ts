/** Finds damage in the files of an open log, which the next start would refuse. */
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { walFileName } from '../layout.ts';
import type { EntryLocations, FileSlice } from './entry-locations.ts';
import { scanFile } from './scan.ts';

/** The log can change between any two reads. */
export interface OpenLog {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly index: EntryLocations;
  /** Returns true while an append can be incomplete on disk. */
  isWriting(): boolean;
}

/** Reads every file of the log. Fails with `corrupt`, or with an error of the disk. */
export async function checkLogFiles(log: OpenLog): Promise<void> {
  const { fileSystem, directory, index } = log;
  // Later appends must not keep the check running.
  const end = index.lastIndex;
  // The last file stays even if all of its entries are compacted.
  const sliceFrom = (from: number): FileSlice | undefined =>
    index.lastFile === undefined || from > Math.min(end, index.lastIndex)
      ? undefined
      : index.locate(Math.min(Math.max(from, index.firstIndex), index.lastIndex));
  for (let from = 0, slice = sliceFrom(from); slice !== undefined; slice = sliceFrom(from)) {
    const path = join(directory, walFileName(slice.file));
    const sizeBytes = (await fileSystem.size(path)) ?? 0;
    const present = sliceFrom(from);
    if (present?.file !== slice.file) continue;
    await checkFile(log, path, present, Math.max(sizeBytes, present.sizeBytes));
    from = present.endIndex;
  }
}

async function checkFile(log: OpenLog, path: string, slice: FileSlice, sizeBytes: number): Promise<void> {
  // A start ignores what follows the entries of the other files.
  const endsCleanly = slice.file === log.index.lastFile?.file && !log.isWriting();
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  let count: number;
  try {
    count = log.fileSystem.readSync(path, bytes, 0);
  } catch (error) {
    if (systemCode(error) !== 'ENOENT') throw ioError(error, 'reading the log', path);
    throw new WalStorageError('corrupt', `${path} is missing`, { path, cause: error });
  }
  const slicer = new TimeSlicer();
  const appends = scanFile(bytes.subarray(0, count), slice.file);
  let next = slice.file;
  let step = appends.next();
  for (; step.done !== true; step = appends.next()) {
    next += step.value.lines.length;
    if (slicer.isUsedUp) await slicer.pause();
  }
  if (next < slice.endIndex || (endsCleanly && step.value.kind === 'damaged'))
    throw new WalStorageError('corrupt', `${path} is damaged after entry ${next - 1}`, { path, index: next });
}
