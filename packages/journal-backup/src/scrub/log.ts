/** Reads the exported log, and fills its holes from the log of this member. */
import { fetchAhead } from '../batches.ts';
import { logKey } from '../format/keys.ts';
import { BATCH_RAW_SIZE_BYTES, encodeBatch, type SealedHeader } from '../format/log-batch.ts';
import type { ListedBatch } from '../format/repository.ts';
import { sourceOf } from '../store/object-store.ts';
import { batchesAfter, checkSuccession, type Timeline } from '../timeline.ts';
import { isDamage, unlessDamaged } from './chunks.ts';
import { repair, type ScrubPass } from './pass.ts';

/** The entries from `firstIndex` until the intact object `next`. */
interface Hole {
  readonly firstIndex: number;
  readonly before: SealedHeader | undefined;
  readonly next: SealedHeader;
  readonly damaged: readonly ListedBatch[];
}

/** Checks the log after the restore point at `index`. */
export async function scrubLog(pass: ScrubPass, timeline: Timeline, index: number): Promise<void> {
  const { repository, clusterId, log, signal } = pass;
  let before: SealedHeader | undefined;
  let damaged: ListedBatch[] = [];
  const read = (key: string): Promise<SealedHeader> => repository.batchHeader(key, clusterId);
  for await (const { listed, batch } of fetchAhead(batchesAfter(timeline, index), read)) {
    signal.throwIfAborted();
    const next = await unlessDamaged(batch);
    if (next === undefined) {
      damaged.push(listed);
      continue;
    }
    const firstIndex =
      before === undefined ? Math.min(index + 1, (damaged[0] ?? next).firstIndex) : before.lastIndex + 1;
    const isGap = next.previous === null && damaged.length === 0;
    if (firstIndex < next.firstIndex && !isGap) await mend(pass, { firstIndex, before, next, damaged });
    else checkLink(pass, next, before);
    [before, damaged] = [next, []];
  }
  // The leader exports the end of the log again when it finds that these objects are gone.
  for (const { key, firstIndex } of damaged) {
    if (await isReadable(pass, key)) continue;
    if (firstIndex <= log.appliedIndex()) await repair(pass, key, () => repository.store.remove([key]));
    else {
      const persists = async (): Promise<boolean> =>
        (await repository.has(key)) && !(await isReadable(pass, key));
      pass.onLoss({ message: `${key}: is damaged`, index: firstIndex, persists });
    }
  }
}

function checkLink(pass: ScrubPass, batch: SealedHeader, before: SealedHeader | undefined): void {
  try {
    checkSuccession(logKey(batch.firstIndex), batch, before);
  } catch (error) {
    if (!isDamage(error)) throw error;
    const persists = async (): Promise<boolean> =>
      (await isUnchanged(pass, batch)) && (before === undefined || (await isUnchanged(pass, before)));
    pass.onLoss({ message: error.message, index: batch.firstIndex - 1, persists });
  }
}

/** Reads an object again, because the store can have changed since the listing. */
async function isReadable({ repository, clusterId }: ScrubPass, key: string): Promise<boolean> {
  return (await unlessDamaged(repository.batchHeader(key, clusterId))) !== undefined;
}

async function isUnchanged({ repository, clusterId }: ScrubPass, batch: SealedHeader): Promise<boolean> {
  const now = await unlessDamaged(repository.batchHeader(logKey(batch.firstIndex), clusterId));
  return now?.sha256 === batch.sha256;
}

async function mend(pass: ScrubPass, hole: Hole): Promise<void> {
  const { repository, log } = pass;
  const [key, lastIndex] = [logKey(hole.firstIndex), hole.next.firstIndex - 1];
  const persists = async (): Promise<boolean> => {
    const [oldest] = await repository.snapshots();
    const isPruned = oldest === undefined || oldest.index >= lastIndex;
    return !isPruned && !(await isReadable(pass, key));
  };
  if (!(await persists())) return;
  if (log.firstIndex() <= hole.firstIndex && lastIndex <= log.appliedIndex())
    return repair(pass, key, () => fill(pass, hole));
  const message = `${key}: the log entries ${String(hole.firstIndex)} to ${String(lastIndex)} are missing or damaged`;
  pass.onLoss({ message, index: lastIndex, persists });
}

async function fill(pass: ScrubPass, hole: Hole): Promise<void> {
  const { repository, clusterId, nodeId, term, log, signal } = pass;
  const { before, next, damaged } = hole;
  const runFirstIndex = before?.runFirstIndex ?? hole.firstIndex;
  let previous = before?.sha256 ?? null;
  for (let { firstIndex } = hole; firstIndex < next.firstIndex;) {
    const entries = log.entries(firstIndex, next.firstIndex, BATCH_RAW_SIZE_BYTES);
    const lastIndex = firstIndex + entries.length - 1;
    const replaces = lastIndex + 1 === next.firstIndex ? next.previous : null;
    const header = { clusterId, nodeId, writerTerm: term, firstIndex, lastIndex, runFirstIndex, previous };
    const { bytes, sha256 } = encodeBatch({ ...header, checkpoint: null }, entries, replaces);
    const covered = damaged.filter((old) => old.firstIndex > firstIndex && old.firstIndex <= lastIndex);
    await repository.store.remove(covered.map(({ key }) => key));
    await repository.store.write(logKey(firstIndex), sourceOf(bytes), signal);
    [previous, firstIndex] = [sha256, lastIndex + 1];
  }
}
