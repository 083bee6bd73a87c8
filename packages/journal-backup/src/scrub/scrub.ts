/**
 * Reads the objects of a backup, and repairs damaged ones from the members. It computes no states, so a running member
 * can afford it. Exports, retention and other scrubs may run at the same time. It never deletes an intact object.
 */
import type { ArchivedRange } from '@pact-journal/journal-state';
import { namesOf } from '../format/backup-names.ts';
import { ARCHIVE, chunkKey, parseChunkKey, parseWriterKey, WRITERS } from '../format/keys.ts';
import type { ListedSnapshot } from '../format/repository.ts';
import { piecesOf } from '../format/snapshot-record.ts';
import { verifyArchiveEnds } from '../history/archive-ends.ts';
import { belongsTo, listArchive, verifyArchivedRange } from '../history/archive.ts';
import { CHAIN_START } from '../history/chains.ts';
import { listAll } from '../store/object-store.ts';
import { readTimeline } from '../timeline.ts';
import { isChunkIntact, isDamage, putChunk, unlessDamaged } from './chunks.ts';
import { scrubLog } from './log.ts';
import { repair, type ScrubPass } from './pass.ts';

/** `recent` reads the newest restore points, the log after them, and the end of the archive. */
export type ScrubDepth = 'recent' | 'all';

/** A member keeps this many snapshots. */
const RECENT_POINTS = 3;

/** Rejects if the store fails, or does not contain the backup of this cluster. */
export async function scrubBackup(
  pass: ScrubPass,
  depth: ScrubDepth,
  archive: readonly ArchivedRange[],
): Promise<void> {
  const names = namesOf(await pass.claim.verify());
  const timeline = await readTimeline(pass.repository);
  const points = timeline.snapshots.slice(depth === 'all' ? 0 : -RECENT_POINTS);
  await scrubLog(pass, timeline, points[0]?.index ?? 0);
  const checked = new Set<string>();
  for (const point of points.toReversed()) await scrubPoint(pass, point, checked);
  await scrubWriters(pass);
  if (depth === 'all') await scrubUnusedChunks(pass, checked);
  await checkArchive(pass, depth, archive, names).catch(async (error: unknown) => {
    if (isDamage(error)) {
      const listing = async (): Promise<string> =>
        JSON.stringify(await listAll(pass.repository.store, ARCHIVE));
      const before = await listing();
      pass.onLoss({ message: error.message, index: 0, persists: async () => (await listing()) === before });
    }
    // A restore point does not need the archive, which can be in an offline storage class.
    else if (depth === 'all') throw error;
  });
}

async function scrubPoint(
  pass: ScrubPass,
  { key, index }: ListedSnapshot,
  checked: Set<string>,
): Promise<void> {
  const { repository, clusterId, sources, signal } = pass;
  // One bad read must not cost a restore point.
  const record =
    (await unlessDamaged(repository.snapshot(key, clusterId))) ??
    (await unlessDamaged(repository.snapshot(key, clusterId)));
  if (record === undefined) {
    // Without its list of chunks, a restore point is useless, and it would stop retention.
    if (await repository.has(key)) await repair(pass, key, () => repository.store.remove([key]));
    return;
  }
  for (const chunk of piecesOf(record)) {
    signal.throwIfAborted();
    if (checked.has(chunk.sha256)) continue;
    checked.add(chunk.sha256);
    if (await isChunkIntact(repository, chunk)) continue;
    const isPruned = !(await repository.has(key));
    if (isPruned) return;
    const name = chunkKey(chunk.sha256);
    await repair(pass, name, () => putChunk(repository, chunk, sources, signal)).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
      const persists = async (): Promise<boolean> =>
        (await repository.has(key)) && !(await isChunkIntact(repository, chunk));
      pass.onLoss({ message: `${name}: is missing or damaged, and ${key} needs it`, index, persists });
    });
  }
}

/** Retention keeps unused chunks for a day, and `verify` would name a damaged one until then. */
async function scrubUnusedChunks(pass: ScrubPass, used: ReadonlySet<string>): Promise<void> {
  const { repository, signal } = pass;
  for await (const { key, sizeBytes } of repository.chunks()) {
    signal.throwIfAborted();
    const sha256 = parseChunkKey(key);
    if (sha256 === undefined || used.has(sha256)) continue;
    if (!(await isChunkIntact(repository, { sha256, sizeBytes })) && (await repository.has(key)))
      await repair(pass, key, () => repository.store.remove([key]));
  }
}

async function scrubWriters(pass: ScrubPass): Promise<void> {
  const { repository, nodeId } = pass;
  for (const { key } of await listAll(repository.store, WRITERS)) {
    const term = parseWriterKey(key);
    if (term === undefined || (await unlessDamaged(repository.writer(key))) !== undefined) continue;
    if (await repository.has(key))
      await repair(pass, key, () => repository.replaceWriter(term, nodeId, new Date().toISOString()));
  }
}

/** Rejects with `damaged`. The members have no copy of archived records. */
async function checkArchive(
  { repository, signal }: ScrubPass,
  depth: ScrubDepth,
  parts: readonly ArchivedRange[],
  names: readonly string[],
): Promise<void> {
  if (parts.length === 0) return;
  const objects = await listArchive(repository.store);
  if (depth === 'recent') return verifyArchiveEnds(repository, objects, { parts, names }, 0);
  for (const [at, part] of parts.entries()) {
    const before = parts[at - 1] ?? CHAIN_START;
    if (belongsTo(names, objects, before, part))
      await verifyArchivedRange(repository.store, objects, before, part, () => signal.throwIfAborted());
  }
}
