/**
 * The audit records that have left the members. Each object is one sealed segment, as compressed lines of JSON. The hash
 * chain of the records protects it, and retention never deletes it.
 */
import type { AdminOperation, ArchivedRange } from '@pact-journal/journal-state';
import { isZstdError, loadZstd } from '@pact-journal/zstd';
import { type BackupError, damagedObject, isBackupError } from '../errors.ts';
import { shortHash } from '../format/backup-names.ts';
import { ARCHIVE, archiveKey, parseArchiveKey } from '../format/keys.ts';
import type { ObjectStore } from '../store/object-store.ts';
import { CHAIN_START, continueChain, type ChainEnd } from './chains.ts';

/** Larger than any segment, with or without compression. */
const OBJECT_SIZE_BYTES_MAX = 64 * 1024 * 1024;
/** More than any segment has. */
const RECORDS_MAX = 65_536;
const NEWLINE = 0x0a;

/**
 * Stores the records that follow `before`, reads them back and verifies their chain. Returns its new end. Rejects with
 * `damaged` if the store has other records at this position, or with an error of the store.
 */
export async function archiveSegment(
  store: ObjectStore,
  before: ChainEnd,
  records: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<ChainEnd> {
  const key = archiveKey(before.end, before.end + records.length - 1);
  const lines = Buffer.concat(records.flatMap((record) => [record, Uint8Array.of(NEWLINE)]));
  await store.create(key, loadZstd().compress(lines), signal).catch((error: unknown) => {
    // An earlier attempt may have stored it.
    if (!isBackupError(error, 'exists')) throw error;
  });
  const stored = await readLines(store, key);
  if (!stored.equals(lines))
    throw damagedObject(
      key,
      'differs from the audit records of this cluster: move it out of the backup, and keep it',
    );
  return follow(key, before, split(stored));
}

export interface ArchiveObject {
  readonly key: string;
  readonly sizeBytes: number;
  readonly first: number;
  readonly last: number;
}

/** Lists the objects of the archive, the oldest first. */
export async function listArchive(store: ObjectStore): Promise<readonly ArchiveObject[]> {
  const found: ArchiveObject[] = [];
  for await (const { key, sizeBytes } of store.list(ARCHIVE)) {
    const range = parseArchiveKey(key);
    if (range !== undefined) found.push({ key, sizeBytes, ...range });
  }
  return found;
}

/**
 * Yields the archived records from a position on, and verifies their chain. If the archive starts later than at record 0,
 * the hash of its first record is taken as it is. Throws `damaged`, also for a gap.
 */
export async function* archivedOperations(
  store: ObjectStore,
  objects: readonly ArchiveObject[],
  from = 0,
): AsyncGenerator<AdminOperation> {
  let chain: ChainEnd | undefined;
  for (const { key, first } of objects.filter(({ last }) => last >= from)) {
    const records = split(await readLines(store, key));
    const operations = records.map((record) => parse(key, record));
    if (chain !== undefined && chain.end !== first) throw missing(chain.end, first);
    chain ??= first === 0 ? CHAIN_START : undefined;
    chain =
      chain === undefined
        ? follow(key, { end: first + 1, hash: operations[0]?.hash ?? '' }, records.slice(1))
        : follow(key, chain, records);
    yield* operations.filter(({ audit_sequence }) => audit_sequence >= from);
  }
}

/**
 * Verifies the records of one part of the archive, from the hash before them to the hash that the journal has recorded.
 * Rejects with `damaged`.
 */
export async function verifyArchivedRange(
  store: ObjectStore,
  objects: readonly ArchiveObject[],
  before: ChainEnd,
  part: ArchivedRange,
  onObject: (sizeBytes: number) => void,
): Promise<void> {
  let chain = before;
  let lastKey: string = ARCHIVE;
  for (const { key, first, sizeBytes } of objects) {
    if (first < before.end || first >= part.end) continue;
    if (first !== chain.end) throw missing(chain.end, first);
    chain = follow(key, chain, split(await readLines(store, key)));
    lastKey = key;
    onObject(sizeBytes);
  }
  requireEnd(chain, part, lastKey);
}

/** Returns true for a part that was archived in the backup with these names, or that an operator has copied into it. */
export function belongsTo(
  names: readonly string[],
  objects: readonly ArchiveObject[],
  before: ChainEnd,
  part: ArchivedRange,
): boolean {
  return (
    names.includes(shortHash(part.backup_created_at)) ||
    objects.some(({ first }) => first >= before.end && first < part.end)
  );
}

export function requireEnd(chain: ChainEnd, part: ArchivedRange, lastKey: string = ARCHIVE): void {
  if (chain.end < part.end) throw missing(chain.end, part.end);
  if (chain.hash !== part.hash)
    throw damagedObject(lastKey, 'does not end with the hash that the journal has recorded');
}

function missing(first: number, end: number): BackupError {
  return damagedObject(ARCHIVE, `the audit records ${String(first)} to ${String(end - 1)} are missing`);
}

function follow(key: string, before: ChainEnd, records: readonly Uint8Array[]): ChainEnd {
  const chain = continueChain(before, records);
  if (typeof chain === 'number') throw damagedObject(key, `audit record ${String(chain)} has a wrong hash`);
  if (chain.end - 1 !== parseArchiveKey(key)?.last)
    throw damagedObject(key, `ends with audit record ${String(chain.end - 1)}`);
  return chain;
}

async function readLines(store: ObjectStore, key: string): Promise<Buffer> {
  const bytes = await store.get(key, OBJECT_SIZE_BYTES_MAX);
  try {
    return loadZstd().decompress(bytes, OBJECT_SIZE_BYTES_MAX);
  } catch (error) {
    throw isZstdError(error) ? damagedObject(key, `cannot be decompressed: ${error.message}`, error) : error;
  }
}

function split(lines: Buffer): readonly Buffer[] {
  const records: Buffer[] = [];
  for (let start = 0; start < lines.length && records.length <= RECORDS_MAX;) {
    const found = lines.indexOf(NEWLINE, start);
    const end = found < 0 ? lines.length : found;
    records.push(lines.subarray(start, end));
    start = end + 1;
  }
  return records;
}

function parse(key: string, record: Buffer): AdminOperation {
  try {
    const json: unknown = JSON.parse(record.toString());
    if (typeof json === 'object' && json !== null && 'audit_sequence' in json) return json as AdminOperation;
  } catch {
    // Reported below.
  }
  throw damagedObject(key, 'has a line that is no audit record');
}
