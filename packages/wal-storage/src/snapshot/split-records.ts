/**
 * Recovers records that earlier versions split at their newlines. Such a snapshot has all bytes and the number of
 * records, but does not show which newlines ended a record.
 */
import { WalStorageError } from '../errors.ts';
import { plainView } from '../log/line.ts';
import type { Section } from './manifest.ts';

const NEWLINE = Uint8Array.of(0x0a);

const SPLIT_REPAIR =
  'keep the directories of all members, and start them with the option joinSplitRecords: see RECOVERY.md of @pact-journal/wal-storage';

export function splitRecordsError(path: string, key: string): WalStorageError {
  const message = `${path}: an earlier version split the records of section ${JSON.stringify(key)} at their line breaks. All bytes are there, but only your program can tell where a record ends`;
  return new WalStorageError('corrupt', message, { path, repair: [SPLIT_REPAIR] });
}

/** Returns an error if the manifest shows a section that only the application can join. */
export function findSplitRecords(path: string, sections: readonly Section[]): WalStorageError | undefined {
  const split = sections.find((section) => section.kind === 'open' && section.isSplit && section.records > 1);
  return split === undefined ? undefined : splitRecordsError(path, split.key);
}

/** Returns the record that consisted of all these lines. */
export function joinAll(lines: readonly Uint8Array[]): Uint8Array {
  const joined = Buffer.concat(lines.flatMap((line) => [line, NEWLINE]));
  return plainView(joined, 0, joined.length - 1);
}
