/** Finds what a restore needs, before it reads any data. */
import type { BackupError } from './errors.ts';
import type { ListedBatch, Repository } from './format/repository.ts';
import { piecesOf, type BackupSnapshotRecord } from './format/snapshot-record.ts';
import {
  noRestorePoint,
  reachOf,
  readCurrentContents,
  type BackupContents,
  type Reach,
} from './points/contents.ts';
import type { Target } from './replay.ts';
import { batchesAfter, noSuchPoint } from './timeline.ts';

export interface RestorePlan {
  readonly clusterId: string;
  readonly target: Target;
  readonly contents: BackupContents;
  /** The best restore point. The restore takes another one if its chunks are damaged. */
  readonly snapshot: BackupSnapshotRecord;
  readonly batches: readonly ListedBatch[];
  /** Number of bytes to copy from the backup. */
  readonly sizeBytes: number;
  /** Number of bytes to read in total. The snapshot counts twice: when it is copied, and when it is loaded. */
  readonly readBytes: number;
  readonly reach: Reach;
}

/** Rejects with `notFound` if there is no backup, with `noSuchPoint` or `damaged`, or with an error of the store. */
export async function planRestore(repository: Repository, target: Target): Promise<RestorePlan> {
  const contents = await readCurrentContents(repository);
  const reach = await reachOf(repository, contents);
  if (reach === undefined) throw noRestorePoint(repository, contents);
  if (target.kind === 'sequence' && reach.entries !== undefined && target.sequence >= reach.entries) {
    throw noSuchPoint(
      reach.entries === 0
        ? `there is no sequence ${String(target.sequence)} in the backup: it has no entries`
        : `there is no sequence ${String(target.sequence)} in the backup: the last one is ${String(reach.entries - 1)}`,
    );
  }
  const snapshot = startsFor(contents, target).flat()[0]?.[1];
  if (snapshot === undefined) {
    const [oldest] = contents.records.values();
    throw contents.faults.get(contents.snapshots[0]?.key ?? '') ?? tooEarly('the backup', target, oldest);
  }
  return planFrom({ clusterId: contents.identity.clusterId, target, contents, reach }, snapshot);
}

/** Returns the plan that starts at this restore point. */
export function planFrom(
  base: Pick<RestorePlan, 'clusterId' | 'target' | 'contents' | 'reach'>,
  snapshot: BackupSnapshotRecord,
): RestorePlan {
  const batches = batchesAfter(base.contents, snapshot.index);
  const piecesBytes = piecesOf(snapshot).reduce((sum, piece) => sum + piece.sizeBytes, 0);
  const sizeBytes = piecesBytes + batches.reduce((sum, batch) => sum + batch.sizeBytes, 0);
  return { ...base, snapshot, batches, sizeBytes, readBytes: sizeBytes + piecesBytes };
}

type Starts = readonly (readonly [key: string, record: BackupSnapshotRecord])[];

/**
 * Returns two lists of restore points, each with the best one first. The log leads from the first kind to the target. The
 * second kind ends with the requested entry, and serves if that log has a gap or is damaged.
 */
export function startsFor({ records }: BackupContents, target: Target): readonly [Starts, Starts] {
  const all = [...records];
  return [
    all.filter(([, record]) => isBefore(record, target)).toReversed(),
    all.filter(([, record]) => isRightAt(record, target)),
  ];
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
      return record.clock <= target.time || record.entries < (target.minEntries ?? 0);
  }
}

export function tooEarly(where: string, target: Target, oldest: Beginning | undefined): BackupError {
  const asked = target.kind === 'sequence' ? `sequence ${String(target.sequence)}` : 'that time';
  const earliest =
    oldest === undefined
      ? 'it has no snapshot'
      : `the oldest point is sequence ${String(oldest.entries - 1)} of ${oldest.clock}`;
  const advice = target.kind === 'time' ? '. If a clock was wrong then, pass --to-sequence' : '';
  return noSuchPoint(`${where} does not go back to ${asked}: ${earliest}${advice}`);
}
