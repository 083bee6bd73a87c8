/** Deletes old restore points, and keeps everything that the others need. */
import { timestampToMs } from '@pact-journal/journal-state';
import type { ListedBatch, ListedSnapshot, Repository } from './format/repository.ts';
import { FOLDERS, parseChunkKey, parseWriterKey, WRITERS } from './format/keys.ts';
import { piecesOf, type BackupSnapshotRecord } from './format/snapshot-record.ts';
import { listAll } from './store/object-store.ts';
import { readTimeline } from './timeline.ts';

export interface Retention {
  /** Number of the newest snapshots to keep, at least 1. */
  readonly keepCount: number;
  /** Every point that is younger than this stays restorable. */
  readonly keepAgeMs: number;
}

export interface PruneReport {
  readonly snapshots: number;
  readonly logObjects: number;
  readonly chunks: number;
  readonly freedBytes: number;
  /** Every point from this index can be restored. Undefined without a snapshot. */
  readonly oldestIndex: number | undefined;
}

/** A chunk without a snapshot can belong to an upload in progress, so it is kept this long. */
const UPLOAD_GRACE_MS = 24 * 60 * 60 * 1_000;
const KEPT_WRITERS = 10;

/**
 * Deletes what is not needed. It deletes snapshots first, so an interruption never leaves one without its data. The log
 * is kept from the oldest remaining snapshot. If a remaining snapshot is damaged, rejects with `damaged` and deletes
 * nothing.
 *
 * `nowMs` is the present time in milliseconds since 1970. {@link soundNow} protects against a wrong clock.
 */
export async function prune(
  repository: Repository,
  retention: Retention,
  nowMs: number,
  options: { readonly dryRun?: boolean } = {},
): Promise<PruneReport> {
  const { snapshots, batches, identity } = await readTimeline(repository);
  const newest = snapshots.at(-1);
  // Without a restore point, it is unknown what the next one needs.
  if (newest === undefined)
    return { snapshots: 0, logObjects: 0, chunks: 0, freedBytes: 0, oldestIndex: undefined };
  const newestRecord = await repository.snapshot(newest.key, identity.clusterId);
  const soundMs = soundNow(nowMs, newest, newestRecord);
  // If both other clocks show that the journal is ahead, its snapshots would look too young and stay too long.
  const leadMs = Math.max(0, clockMs(newestRecord) - Math.max(nowMs, newest.modifiedMs));
  const needed = new Set<string>();
  let oldest = newest;
  let kept = 0;
  for (const listed of snapshots.toReversed()) {
    const record =
      listed === newest ? newestRecord : await repository.snapshot(listed.key, identity.clusterId);
    for (const { sha256 } of piecesOf(record)) needed.add(sha256);
    oldest = listed;
    kept += 1;
    // Every later point can be restored from the first snapshot before that time.
    const recordMs = Math.max(clockMs(record) - leadMs, Math.min(clockMs(record), listed.modifiedMs));
    if (kept >= retention.keepCount && recordMs <= soundMs - retention.keepAgeMs) break;
  }
  const dropped = snapshots.slice(0, snapshots.length - kept);
  const log = coveredBy(batches, oldest.index);
  const chunks = await unneededChunks(repository, needed, soundMs - UPLOAD_GRACE_MS);
  const going = [dropped, log, chunks, await oldWriters(repository)];
  if (options.dryRun !== true) {
    for (const objects of going) await repository.store.remove(objects.map(({ key }) => key));
    for (const folder of FOLDERS) await repository.store.removeUnfinished(folder, soundMs - UPLOAD_GRACE_MS);
  }
  return {
    snapshots: dropped.length,
    logObjects: log.length,
    chunks: chunks.length,
    freedBytes: going.flat().reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    oldestIndex: oldest.index,
  };
}

/**
 * Returns the time for computing ages: the earliest of this machine's clock, the clock of the journal and the clock of
 * the store. So data never looks too old if one of the three is correct. If a clock is behind, more data is kept.
 */
function soundNow(nowMs: number, newest: ListedSnapshot, record: BackupSnapshotRecord): number {
  return Math.min(nowMs, newest.modifiedMs, clockMs(record));
}

/** A snapshot without commands is older than everything else. */
const clockMs = ({ clock }: BackupSnapshotRecord): number => timestampToMs(clock) ?? 0;

/** Returns the log objects whose entries are all in the snapshot. */
function coveredBy(batches: readonly ListedBatch[], index: number): readonly ListedBatch[] {
  return batches.filter((_batch, at) => {
    const next = batches[at + 1];
    return next !== undefined && next.firstIndex <= index + 1;
  });
}

async function unneededChunks(
  repository: Repository,
  needed: ReadonlySet<string>,
  beforeMs: number,
): Promise<readonly { readonly key: string; readonly sizeBytes: number }[]> {
  const found = [];
  for await (const info of repository.chunks()) {
    const sha256 = parseChunkKey(info.key);
    if (sha256 !== undefined && !needed.has(sha256) && info.modifiedMs < beforeMs) found.push(info);
  }
  return found;
}

async function oldWriters(
  repository: Repository,
): Promise<readonly { readonly key: string; readonly sizeBytes: number }[]> {
  const writers = (await listAll(repository.store, WRITERS)).filter(
    ({ key }) => parseWriterKey(key) !== undefined,
  );
  return writers.slice(0, Math.max(0, writers.length - KEPT_WRITERS));
}
