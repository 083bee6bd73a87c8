/** Finds what a restore needs, before it reads any data. */
import type { BackupError } from './errors.ts';
import type { Repository } from './format/repository.ts';
import { piecesOf, type BackupSnapshotRecord } from './format/snapshot-record.ts';
import type { Target } from './replay.ts';
import {
  batchesAfter,
  lastBatch,
  lastCommandTime,
  noSuchPoint,
  readTimeline,
  type Timeline,
} from './timeline.ts';
import type { ListedBatch } from './format/repository.ts';

export interface RestorePlan {
  readonly clusterId: string;
  readonly target: Target;
  readonly snapshot: BackupSnapshotRecord;
  readonly batches: readonly ListedBatch[];
  /** Number of bytes to copy from the backup. */
  readonly sizeBytes: number;
  /** Number of bytes to read in total. The snapshot counts twice: when it is copied, and when it is loaded. */
  readonly readBytes: number;
  readonly reach: Reach;
  /** The restore point that ends with the requested entry. It serves if the log before it has a gap. */
  readonly fallback?: BackupSnapshotRecord | undefined;
}

/** The end of a backup. */
export interface Reach {
  readonly index: number;
  /** Number of journal entries. Undefined if the last log object has no record of it. */
  readonly entries: number | undefined;
  /** Time of the last command. */
  readonly time: string;
  readonly headHash: string | undefined;
}

/** Rejects with `notFound` if there is no backup, with `noSuchPoint` or `damaged`, or with an error of the store. */
export async function planRestore(repository: Repository, target: Target): Promise<RestorePlan> {
  const timeline = await readTimeline(repository);
  const newest = timeline.snapshots.at(-1);
  if (newest === undefined)
    throw noSuchPoint(
      `${repository.url}: the backup has no snapshot yet, so there is nothing to restore from`,
    );
  const { clusterId } = timeline.identity;
  const newestRecord = await repository.snapshot(newest.key, clusterId);
  const reach = await reachOf(repository, timeline, newestRecord);
  if (target.kind === 'sequence' && reach.entries !== undefined && target.sequence >= reach.entries) {
    throw noSuchPoint(
      reach.entries === 0
        ? `there is no sequence ${String(target.sequence)} in the backup: it has no entries`
        : `there is no sequence ${String(target.sequence)} in the backup: the last one is ${String(reach.entries - 1)}`,
    );
  }
  const { snapshot, fallback } = await chooseSnapshot(repository, timeline, target);
  const batches = batchesAfter(timeline, snapshot.index);
  const piecesBytes = piecesOf(snapshot).reduce((sum, piece) => sum + piece.sizeBytes, 0);
  const sizeBytes = piecesBytes + batches.reduce((sum, batch) => sum + batch.sizeBytes, 0);
  return {
    clusterId,
    target,
    snapshot,
    batches,
    sizeBytes,
    readBytes: sizeBytes + piecesBytes,
    reach,
    fallback,
  };
}

/** Rejects with `damaged`, or with an error of the store. */
export async function reachOf(
  repository: Repository,
  timeline: Timeline,
  newest: BackupSnapshotRecord,
): Promise<Reach> {
  const last = await lastBatch(repository, timeline);
  if (last === undefined || last.lastIndex <= newest.index)
    return { index: newest.index, entries: newest.entries, time: newest.clock, headHash: undefined };
  const lastTime = last.lastTime ?? (await lastCommandTime(repository, timeline, newest.index));
  return {
    index: last.lastIndex,
    entries: last.checkpoint?.entries,
    time: lastTime ?? newest.clock,
    headHash: last.checkpoint?.headHash,
  };
}

/** Returns the newest snapshot from which the log leads to the target. */
async function chooseSnapshot(
  repository: Repository,
  timeline: Timeline,
  target: Target,
): Promise<Pick<RestorePlan, 'snapshot' | 'fallback'>> {
  const { snapshots, identity } = timeline;
  let oldest: BackupSnapshotRecord | undefined;
  let fallback: BackupSnapshotRecord | undefined;
  for (const { key } of snapshots.toReversed()) {
    const record = await repository.snapshot(key, identity.clusterId);
    if (isBefore(record, target)) return { snapshot: record, fallback };
    if (isRightAt(record, target)) fallback = record;
    oldest = record;
  }
  if (fallback !== undefined) return { snapshot: fallback };
  throw tooEarly('the backup', target, oldest);
}

/** A state from which a restore can start. */
export type Beginning = Pick<BackupSnapshotRecord, 'entries' | 'clock'>;

/**
 * Returns true if the snapshot ends exactly with the requested entry. It can contain later changes without an entry, so
 * other snapshots are better.
 */
export function isRightAt({ entries }: Beginning, target: Target): boolean {
  return target.kind === 'sequence' && entries === target.sequence + 1;
}

export function isBefore(record: Beginning, target: Target): boolean {
  switch (target.kind) {
    case 'end':
      return true;
    case 'sequence':
      return record.entries <= target.sequence;
    case 'time':
      return record.clock <= target.time;
  }
}

export function tooEarly(where: string, target: Target, oldest: Beginning | undefined): BackupError {
  const asked = target.kind === 'sequence' ? `sequence ${String(target.sequence)}` : 'that time';
  const earliest =
    oldest === undefined
      ? 'it has no snapshot'
      : `the oldest point is sequence ${String(oldest.entries - 1)} of ${oldest.clock}`;
  return noSuchPoint(`${where} does not go back to ${asked}: ${earliest}`);
}
