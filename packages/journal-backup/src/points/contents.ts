/** Finds what a store contains. `restore`, `backup verify` and `backup list` all start here, and damage does not stop it. */
import { BackupError, damagedObject } from '../errors.ts';
import { ARCHIVE, CHUNKS, IDENTITY_KEY, SNAPSHOTS, WRITERS } from '../format/keys.ts';
import type { BatchHeader } from '../format/log-batch.ts';
import type { BackupIdentity, ListedBatch, Repository } from '../format/repository.ts';
import type { BackupSnapshotRecord } from '../format/snapshot-record.ts';
import { listArchive, type ArchiveObject } from '../history/archive.ts';
import { listAll, type ObjectInfo } from '../store/object-store.ts';
import { lastCommandTime, type Timeline } from '../timeline.ts';
import { asFault, isLoss, orFault } from './faults.ts';

/** If `backup.json` is lost, the `identity` has the cluster of the other objects, and an empty `createdAt`. */
export interface BackupContents extends Timeline {
  /** The intact records of restore points by key, oldest first. */
  readonly records: ReadonlyMap<string, BackupSnapshotRecord>;
  readonly chunks: readonly ObjectInfo[];
  readonly writers: readonly ObjectInfo[];
  readonly archive: readonly ArchiveObject[];
  /** The first line of the last log object, if that line is intact. */
  readonly lastHeader: BatchHeader | undefined;
  /** The objects and folders that could not be used, by key. */
  readonly faults: ReadonlyMap<string, BackupError>;
}

/** The end of a backup. */
export interface Reach {
  readonly index: number;
  /** Number of journal entries. Undefined if the newest object has no intact record of it. */
  readonly entries: number | undefined;
  /** Time of the last command. */
  readonly time: string;
  readonly headHash: string | undefined;
}

export const ATTEMPTS_MAX = 3;

/** Rejects with `notFound` if there is no backup, or with an error of the store. */
export async function readContents(repository: Repository): Promise<BackupContents> {
  const { store } = repository;
  const faults = new Map<string, BackupError>();
  const attempt = <Result>(key: string, work: Promise<Result>): Promise<Result | undefined> =>
    work.catch((error: unknown) => void faults.set(key, asFault(error)));
  const stored = await attempt(IDENTITY_KEY, repository.identity());
  // These come before the log. Otherwise a running export would look like a log that has lost its end.
  const writers = (await attempt(WRITERS, listAll(store, WRITERS))) ?? [];
  const chunks = (await attempt(CHUNKS, listAll(store, CHUNKS))) ?? [];
  const archive = (await attempt(ARCHIVE, listArchive(store))) ?? [];
  const { snapshots, batches } = await listPoints(repository);
  const records = new Map<string, BackupSnapshotRecord>();
  for (const { key } of snapshots) {
    const record = await attempt(key, repository.snapshot(key));
    if (record !== undefined) records.set(key, record);
  }
  const last = batches.at(-1);
  const header = last && (await attempt(last.key, repository.batchLine(last.key)));
  const clusterId = commonCluster([stored, header, ...records.values()]);
  if (clusterId === undefined) {
    const unreadable = [...faults.values()].find((fault) => !isLoss(fault));
    if (unreadable !== undefined) throw unreadable;
    if (faults.size + chunks.length + archive.length + writers.length === 0)
      throw new BackupError('notFound', `${repository.url}: there is no backup at this URL`);
  }
  const isOwn = (key: string, object: { readonly clusterId: string }): boolean => {
    if (object.clusterId === clusterId) return true;
    const message = `${key}: belongs to cluster ${object.clusterId}, but the backup belongs to cluster ${String(clusterId)}`;
    faults.set(key, new BackupError('foreignCluster', message, { key }));
    return false;
  };
  if (stored === undefined && !faults.has(IDENTITY_KEY))
    faults.set(IDENTITY_KEY, damagedObject(IDENTITY_KEY, 'is missing'));
  const lost: BackupIdentity = { clusterId: clusterId ?? '', createdAt: '' };
  return {
    identity: stored !== undefined && isOwn(IDENTITY_KEY, stored) ? stored : lost,
    snapshots,
    batches,
    records: new Map([...records].filter(([key, record]) => isOwn(key, record))),
    chunks,
    writers,
    archive,
    lastHeader: last !== undefined && header !== undefined && isOwn(last.key, header) ? header : undefined,
    faults,
  };
}

/** Like `readContents`, but starts again if a prune has deleted restore points before they were read. */
export async function readCurrentContents(repository: Repository): Promise<BackupContents> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
    const contents = await readContents(repository);
    if (contents.records.size === contents.snapshots.length) return contents;
    const present = new Set((await repository.snapshots()).map(({ key }) => key));
    if (contents.snapshots.every(({ key }) => present.has(key))) return contents;
  }
  throw alwaysPruned(repository);
}

/** Lists the restore points and the log. A prune deletes restore points first, so the log is complete if they remain. */
async function listPoints(repository: Repository): Promise<Pick<Timeline, 'snapshots' | 'batches'>> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt += 1) {
    const snapshots = await repository.snapshots();
    const batches: ListedBatch[] = [];
    for await (const batch of repository.batches()) batches.push(batch);
    const again = await repository.snapshots();
    if (again[0]?.key === snapshots[0]?.key) return { snapshots, batches };
  }
  throw alwaysPruned(repository);
}

export function alwaysPruned({ url }: Repository): BackupError {
  return new BackupError(
    'unavailable',
    `cannot read ${url}, because objects were deleted during each of ${String(ATTEMPTS_MAX)} attempts: try again while nothing prunes it`,
  );
}

/** Returns true if a restore point was added or deleted since `contents` were read. */
export async function hasOtherPoints({ store }: Repository, contents: BackupContents): Promise<boolean> {
  const keys = new Set((await listAll(store, SNAPSHOTS)).map(({ key }) => key));
  const newest = contents.snapshots.at(-1)?.key ?? '';
  return contents.snapshots.some(({ key }) => !keys.has(key)) || [...keys].some((key) => key > newest);
}

/** Returns the cluster that most objects name, or the first of several. So one foreign object decides nothing. */
function commonCluster(objects: readonly ({ readonly clusterId: string } | undefined)[]): string | undefined {
  const counts = new Map<string, number>();
  for (const object of objects)
    if (object !== undefined) counts.set(object.clusterId, (counts.get(object.clusterId) ?? 0) + 1);
  return [...counts].toSorted((a, b) => b[1] - a[1])[0]?.[0];
}

/** Returns the highest log index that the names and the last log object show. */
export function lastIndexOf({ snapshots, batches, lastHeader }: BackupContents): number {
  return Math.max(snapshots.at(-1)?.index ?? 0, lastHeader?.lastIndex ?? batches.at(-1)?.firstIndex ?? 0);
}

/** Returns undefined if no restore point has an intact record. */
export async function reachOf(repository: Repository, contents: BackupContents): Promise<Reach | undefined> {
  const newest = [...contents.records.values()].at(-1);
  if (newest === undefined) return undefined;
  const index = lastIndexOf(contents);
  if (index === newest.index)
    return { index, entries: newest.entries, time: newest.clock, headHash: undefined };
  const { lastHeader } = contents;
  const checkpoint = lastHeader?.lastIndex === index ? lastHeader.checkpoint : null;
  const time = lastHeader?.lastTime ?? (await orFault(lastCommandTime(repository, contents, newest.index)));
  return {
    index,
    entries: checkpoint?.entries,
    time: typeof time === 'string' ? time : newest.clock,
    headHash: checkpoint?.headHash,
  };
}

/** Describes a backup in which no restore point has an intact record. */
export function noRestorePoint({ url }: Repository, contents: BackupContents): BackupError {
  const { snapshots, batches, chunks, archive, faults } = contents;
  const fault = faults.get(snapshots.at(-1)?.key ?? '');
  if (fault !== undefined) return fault;
  if (batches.length + chunks.length + archive.length > 0)
    return damagedObject(SNAPSHOTS, 'has no restore point, so the other objects cannot be restored');
  return new BackupError('noSuchPoint', `${url}: the backup has no restore point yet`);
}
