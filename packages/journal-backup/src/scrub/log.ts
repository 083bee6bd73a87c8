/** Reads the exported log, and fills its holes from the log of this member. */
import { fetchAhead } from '../batches.ts';
import { anotherHistory } from '../errors.ts';
import { contradicts } from '../export/committed-log.ts';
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

/** Rejects with `foreignCluster` if the newest entry that both logs have is not the same. */
export async function requireSameLog(
  { repository, clusterId, log }: ScrubPass,
  { batches }: Timeline,
): Promise<void> {
  for (const { key, firstIndex } of batches.toReversed()) {
    if (firstIndex > log.appliedIndex()) continue;
    const batch = await unlessDamaged(repository.batch(key, clusterId));
    if (batch === undefined) continue;
    if (contradicts(log, batch.entries)) throw anotherHistory(repository.url, batch.lastIndex);
    return;
  }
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
    else pass.onLoss({ message: `${key}: is damaged`, index: firstIndex });
  }
}

function checkLink({ onLoss }: ScrubPass, batch: SealedHeader, before: SealedHeader | undefined): void {
  try {
    checkSuccession(logKey(batch.firstIndex), batch, before);
  } catch (error) {
    if (!isDamage(error)) throw error;
    onLoss({ message: error.message, index: batch.firstIndex - 1 });
  }
}

/** Reads an object again, because the store can have changed since the listing. */
async function isReadable({ repository, clusterId }: ScrubPass, key: string): Promise<boolean> {
  return (await unlessDamaged(repository.batchHeader(key, clusterId))) !== undefined;
}

async function mend(pass: ScrubPass, hole: Hole): Promise<void> {
  const { repository, log } = pass;
  const [key, lastIndex] = [logKey(hole.firstIndex), hole.next.firstIndex - 1];
  const [oldest] = await repository.snapshots();
  const isPruned = oldest === undefined || oldest.index >= lastIndex;
  if (isPruned || (await isReadable(pass, key))) return;
  if (log.firstIndex() <= hole.firstIndex && lastIndex <= log.appliedIndex())
    return repair(pass, key, () => fill(pass, hole));
  const message = `${key}: the log entries ${String(hole.firstIndex)} to ${String(lastIndex)} are missing or damaged`;
  pass.onLoss({ message, index: lastIndex });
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
