/** Lists the content of a backup in order: snapshots, and runs of the log without gaps. */
import { BackupError, damagedObject } from './errors.ts';
import type { BackupIdentity, ListedBatch, ListedSnapshot, Repository } from './format/repository.ts';
import type { SealedHeader } from './format/log-batch.ts';

export interface Timeline {
  readonly identity: BackupIdentity;
  /** Oldest first. */
  readonly snapshots: readonly ListedSnapshot[];
  /** Oldest first. */
  readonly batches: readonly ListedBatch[];
}

/** Lists a backup. Rejects with `notFound` if there is none. */
export async function readTimeline(repository: Repository): Promise<Timeline> {
  const identity = await repository.requireIdentity();
  const snapshots = await repository.snapshots();
  const batches: ListedBatch[] = [];
  for await (const batch of repository.batches()) batches.push(batch);
  return { identity, snapshots, batches };
}

/** Returns the batches after a snapshot, from the one with the next entry. */
export function batchesAfter({ batches }: Timeline, index: number): readonly ListedBatch[] {
  const next = batches.findIndex(({ firstIndex }) => firstIndex > index + 1);
  const from = next < 0 ? batches.length - 1 : next - 1;
  return batches.slice(Math.max(0, from));
}

/**
 * Compares a batch with the one before it. Returns true if a new run starts, because part of the log was not exported
 * and a snapshot replaces it. Throws `damaged` if the batch should continue the one before it, but does not.
 */
export function checkSuccession(key: string, batch: SealedHeader, before: SealedHeader | undefined): boolean {
  if (batch.previous === null) {
    if (batch.runFirstIndex !== batch.firstIndex)
      throw damagedObject(key, 'has no predecessor, although its run started earlier');
    if (before !== undefined && batch.firstIndex <= before.lastIndex)
      throw damagedObject(
        key,
        `starts before entry ${String(before.lastIndex)}, but the object before it ends there`,
      );
    return true;
  }
  if (before === undefined) return false;
  if (batch.previous !== before.sha256 || batch.firstIndex !== before.lastIndex + 1) {
    throw damagedObject(
      key,
      `does not continue the object before it, which ends with entry ${String(before.lastIndex)}: an object between them is missing or was replaced`,
    );
  }
  return false;
}

/**
 * Returns the time of the last command in the objects after `afterIndex`. The last object can contain only empty
 * entries of a new leader.
 */
export async function lastCommandTime(
  repository: Repository,
  { batches, identity }: Timeline,
  afterIndex: number,
): Promise<string | undefined> {
  for (const { key } of batches.toReversed()) {
    const { lastTime, lastIndex } = await repository.batch(key, identity.clusterId);
    if (lastIndex <= afterIndex) return undefined;
    if (lastTime !== null) return lastTime;
  }
  return undefined;
}

export function noSuchPoint(what: string): BackupError {
  return new BackupError('noSuchPoint', what);
}
