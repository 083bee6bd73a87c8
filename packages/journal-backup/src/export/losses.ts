/** Finds what a store has lost of its newest restore point, for example in a copy that was interrupted. */
import { fetchBatches } from '../batches.ts';
import { isBackupError } from '../errors.ts';
import type { Repository } from '../format/repository.ts';
import { piecesOf } from '../format/snapshot-record.ts';
import { batchesAfter, readTimeline } from '../timeline.ts';

export interface LossSearch {
  readonly repository: Repository;
  readonly clusterId: string;
  /** Also reads the log after the restore point. Otherwise the search only lists objects. */
  readonly readsLog: boolean;
  readonly signal: AbortSignal;
}

/** Returns the lost part in words, or undefined. Rejects if the store cannot be read. */
export async function findLoss(search: LossSearch): Promise<string | undefined> {
  const { repository, readsLog } = search;
  const newest = await repository.newestSnapshot();
  if (newest === undefined) return undefined;
  let loss: string | undefined;
  if ((await repository.missingChunks(piecesOf(newest))).length > 0) loss = 'a part of its restore point';
  else if (readsLog && (await hasHoleAfter(newest.index, search))) loss = 'entries after its restore point';
  if (loss === undefined) return undefined;
  // After a newer restore point, retention deletes the objects of this one.
  return (await repository.snapshots()).at(-1)?.index === newest.index ? loss : undefined;
}

async function hasHoleAfter(index: number, { repository, clusterId, signal }: LossSearch): Promise<boolean> {
  const listed = batchesAfter(await readTimeline(repository), index);
  let reached = index;
  try {
    for await (const { batch } of fetchBatches(repository, listed, clusterId)) {
      signal.throwIfAborted();
      const { firstIndex, lastIndex } = await batch;
      if (firstIndex > reached + 1) return true;
      reached = Math.max(reached, lastIndex);
    }
    return false;
  } catch (error) {
    if (isBackupError(error, 'damaged')) return true;
    throw error;
  }
}
