/** Decides by reading alone whether a backup contains the history of this member. Equal cluster names do not prove that. */
import type { JournalState } from '@pact-journal/journal-state';
import { anotherHistory, BackupError } from '../errors.ts';
import { ARCHIVE, chunkKey, LOG, SNAPSHOTS } from '../format/keys.ts';
import { commandTime, type LogBatch } from '../format/log-batch.ts';
import type { ListedSnapshot, Repository } from '../format/repository.ts';
import type { BackupSnapshotRecord } from '../format/snapshot-record.ts';
import { unlessDamaged } from '../scrub/chunks.ts';
import { appliedEntry, contradicts, couldHaveClock, type CommittedLog } from './committed-log.ts';

export interface HistorySources {
  readonly repository: Repository;
  readonly clusterId: string;
  readonly log: CommittedLog;
  readonly journal: () => Pick<JournalState, 'entry' | 'entryCount' | 'headHash'>;
  /** Resolves with true when this member has applied everything that its cluster has committed, and false without a quorum. */
  readonly catchUp: () => Promise<boolean>;
}

/** Returns true if the store has restore points, log or archive of this cluster, even damaged ones. Rejects if it cannot be read. */
export async function holdsJournal(repository: Repository, clusterId: string): Promise<boolean> {
  const identity = await unlessDamaged(repository.identity());
  if (identity !== undefined && identity.clusterId !== clusterId) return false;
  for (const folder of [SNAPSHOTS, LOG, ARCHIVE])
    for await (const _object of repository.store.list(folder)) return true;
  return false;
}

/**
 * Compares the newest intact objects with the journal. Rejects with `foreignCluster` if they differ, and with
 * `unavailable` if the backup is ahead of this member, and no quorum tells whether the cluster has those entries.
 */
export async function requireOwnHistory(sources: HistorySources): Promise<NewestObjects> {
  const { repository, log, journal, catchUp } = sources;
  const snapshots = await repository.snapshots();
  const [batch, record] = await Promise.all([
    newestBatch(sources, snapshots),
    newestRecord(sources, snapshots),
  ]);
  const lastIndex = Math.max(batch?.lastIndex ?? 0, record?.index ?? 0);
  const isCurrent = lastIndex <= log.appliedIndex() || (await catchUp());
  if (contradicts(log, batch?.entries ?? [])) throw anotherHistory(repository.url, lastIndex);
  if (!isCurrent)
    throw new BackupError(
      'unavailable',
      `${repository.url} has entries that this member lacks, and no quorum confirms that they belong to this journal: try again when there is a leader`,
    );
  const isOwn =
    lastIndex <= log.appliedIndex() &&
    hasEntriesOf(journal(), batch?.checkpoint ?? null) &&
    (record === undefined || (record.entries <= journal().entryCount && couldHaveState(log, record)));
  if (!isOwn) throw anotherHistory(repository.url, lastIndex);
  return { batch, record };
}

interface NewestObjects {
  readonly batch: LogBatch | undefined;
  readonly record: BackupSnapshotRecord | undefined;
}

/**
 * Like `requireOwnHistory`, but a lack of differences is not enough. Returns true only if the store has a restore point, and
 * an object with a hash that this member has too. One stray object below a missing mount is no such proof.
 */
export async function provesOwnHistory(sources: HistorySources): Promise<boolean> {
  const { repository, log } = sources;
  const { batch, record } = await requireOwnHistory(sources);
  if (record === undefined || !(await repository.has(chunkKey(record.manifest.sha256)))) return false;
  const hasDigest = (index: number, digest: string): boolean => log.checkpoint(index)?.digest === digest;
  if (hasDigest(record.index, record.digest)) return true;
  if (batch === undefined) return false;
  // `requireOwnHistory` has compared the last entry and the head of the chain, if they exist.
  const last = appliedEntry(log, batch.lastIndex);
  if (last !== undefined && commandTime(last) !== undefined) return true;
  const { checkpoint } = batch;
  return checkpoint !== null && (checkpoint.entries > 0 || hasDigest(batch.lastIndex, checkpoint.digest));
}

/** Returns false if this member certainly had another state at the index of the snapshot. */
export function couldHaveState(
  log: CommittedLog,
  { index, term, clock, digest }: BackupSnapshotRecord,
): boolean {
  const ours = appliedEntry(log, index);
  const known = log.checkpoint(index);
  return (
    index <= log.appliedIndex() &&
    (ours === undefined || ours.term === term) &&
    couldHaveClock(log, index, clock) &&
    (known?.index !== index || known.digest === digest)
  );
}

/** The journal keeps its hash chain forever, so this comparison still works after the log was compacted. */
function hasEntriesOf(
  journal: ReturnType<HistorySources['journal']>,
  checkpoint: LogBatch['checkpoint'],
): boolean {
  if (checkpoint === null || checkpoint.entries === 0) return true;
  const { entries, headHash } = checkpoint;
  return headHash === (entries === journal.entryCount ? journal.headHash : journal.entry(entries - 1)?.hash);
}

/** Searches from the newest snapshot, because the log can be long. */
async function newestBatch(
  { repository, clusterId }: HistorySources,
  snapshots: readonly ListedSnapshot[],
): Promise<LogBatch | undefined> {
  for (const index of [...snapshots.map((snapshot) => snapshot.index).toReversed(), 0]) {
    const keys: string[] = [];
    for await (const { key } of repository.batches(index)) keys.push(key);
    for (const key of keys.toReversed()) {
      const batch = await unlessDamaged(repository.batch(key, clusterId));
      if (batch !== undefined) return batch;
    }
  }
  return undefined;
}

async function newestRecord(
  { repository, clusterId }: HistorySources,
  snapshots: readonly ListedSnapshot[],
): Promise<BackupSnapshotRecord | undefined> {
  for (const { key } of snapshots.toReversed()) {
    const record = await unlessDamaged(repository.snapshot(key, clusterId));
    if (record !== undefined) return record;
  }
  return undefined;
}
