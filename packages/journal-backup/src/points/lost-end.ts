/** A hash chain does not show that its end is missing. So this looks for traces of later entries in the other objects. */
import type { JournalState } from '@pact-journal/journal-state';
import { BackupError, damagedObject, isBackupError } from '../errors.ts';
import { chunkKey, LOG, logKey, parseWriterKey } from '../format/keys.ts';
import type { Repository } from '../format/repository.ts';
import { piecesOf } from '../format/snapshot-record.ts';
import { archivedOperations } from '../history/archive.ts';
import type { Replay } from '../replay.ts';
import type { BackupContents } from './contents.ts';
import { asFault, orFault } from './faults.ts';

/** The start of a manifest has its cluster and its index. */
const MANIFEST_START = /^\{"crc32c":"\w+","kind":"header",.*?"cluster_id":"([^"]*)",.*?"index":(\d+),/u;
const MANIFEST_START_SIZE_BYTES = 4_096;

/**
 * Takes the state at the end of the log. Rejects with `damaged` if the store shows that later entries are gone.
 *
 * A new leader announces itself before it exports, and a manifest is uploaded before its restore point. So a crash can
 * leave one such trace next to an intact log. The result is then a warning.
 */
export async function checkEnd(
  repository: Repository,
  contents: BackupContents,
  { index, term, state }: Replay,
): Promise<string | undefined> {
  await requireListed(repository, contents, index + 1);
  // The export writes the log between two restore points, and a prune always keeps the newest log object.
  if (contents.batches.length === 0 && contents.records.size > 1)
    throw damagedObject(
      LOG,
      'is empty, although there are several restore points, so the newest entries can be missing',
    );
  const archived = await laterArchive(repository, contents, state);
  const traces = [
    ...(archived === undefined ? [] : [archived]),
    ...contents.writers.map(({ key }) => key).filter((key) => (parseWriterKey(key) ?? 0) > term),
    ...(await laterManifests(repository, contents, index)),
  ];
  const [first] = traces;
  if (first === undefined) return undefined;
  const what = `ends at log index ${String(index)}, but ${first} is from a later point`;
  if (archived !== undefined || traces.length > 1 || contents.batches.length === 0)
    throw damagedObject(LOG, `${what}, so the newest entries are missing`);
  return `the backup ${what}: its export was interrupted, or its newest entries were deleted`;
}

/** Rejects if the next log object exists, and the store does not list it. */
async function requireListed(repository: Repository, contents: BackupContents, index: number): Promise<void> {
  const key = logKey(index);
  const found = await orFault(repository.has(key));
  // For example, a link has taken its place. Some buckets deny the request for a missing object.
  if (isBackupError(found, 'damaged')) throw damagedObject(key, 'is not a file', found);
  if (found !== true) return;
  for await (const listed of repository.batches(contents.batches.at(-1)?.firstIndex))
    if (listed.key === key) return;
  throw new BackupError(
    'unavailable',
    `the listing of ${repository.url} lacks ${key}, although this object exists: try again, or check the store`,
  );
}

/** Returns the key of an archived object with records that the state lacks, unless they belong to another history. */
async function laterArchive(
  { store }: Repository,
  { archive }: BackupContents,
  { operationCount, operationHeadHash }: JournalState,
): Promise<string | undefined> {
  const later = archive.find(({ last }) => last >= operationCount);
  if (later === undefined) return undefined;
  const withHead = archive.filter(({ first, last }) => first < operationCount && last >= operationCount - 1);
  try {
    for await (const { hash } of archivedOperations(store, withHead, operationCount - 1))
      return hash === operationHeadHash ? later.key : undefined;
  } catch (error) {
    asFault(error);
  }
  return later.key;
}

/** Returns the keys of the manifests that have lost their restore point, and are newer than `index`. */
async function laterManifests(
  { store }: Repository,
  { records, chunks, identity }: BackupContents,
  index: number,
): Promise<readonly string[]> {
  const used = new Set<string>();
  for (const record of records.values())
    for (const { sha256 } of piecesOf(record)) used.add(chunkKey(sha256));
  const later: string[] = [];
  for (const { key } of chunks.filter((chunk) => !used.has(chunk.key))) {
    const start = await orFault(store.read(key, 0, MANIFEST_START_SIZE_BYTES));
    if (isBackupError(start)) continue;
    const [, clusterId, manifestIndex] = MANIFEST_START.exec(Buffer.from(start).toString()) ?? [];
    if (clusterId === identity.clusterId && Number(manifestIndex) > index) later.push(key);
  }
  return later;
}
