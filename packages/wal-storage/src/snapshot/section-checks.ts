/** Refuses sections that could not be read back unchanged. */
import { isUint8Array } from 'node:util/types';
import type { SnapshotSection } from '@pact-journal/raft-core';
import { WalStorageError } from '../errors.ts';

const KEY_SIZE_BYTES_MAX = 512;
/** The line of such a record fits in one buffer. Records of sealed sections must also fit in a chunk. */
const RECORD_SIZE_BYTES_MAX = 1024 * 1024 * 1024;

export function refusedSection(key: unknown, why: string): WalStorageError {
  const name = JSON.stringify(String(key).slice(0, 80));
  return new WalStorageError('invalidArgument', `saving a snapshot: section ${name} ${why}`);
}

/** `earlier` contains the keys of the sections before this one. */
export function checkKey(key: unknown, earlier: ReadonlySet<string>): void {
  if (typeof key !== 'string' || Buffer.byteLength(key) > KEY_SIZE_BYTES_MAX)
    throw refusedSection(key, `needs a key that is a string of at most ${KEY_SIZE_BYTES_MAX} bytes`);
  if (earlier.has(key)) throw refusedSection(key, 'is not unique; give each section its own key');
}

export function* checkedRecords(section: SnapshotSection): Generator<Uint8Array> {
  for (const record of section.records()) {
    if (!isUint8Array(record))
      throw refusedSection(section.key, 'has a record that is not a Uint8Array; encode it first');
    if (record.length > RECORD_SIZE_BYTES_MAX)
      throw refusedSection(section.key, 'has a record of more than 1 GiB; divide it into several records');
    yield record;
  }
}
