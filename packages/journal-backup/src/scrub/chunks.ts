/** Checks the chunks in a store, and writes them from the disks of members. */
import { createHash } from 'node:crypto';
import type { SnapshotChunkRef, SnapshotSource } from '@pact-journal/raft-core';
import { BackupError, damagedObject, isBackupError } from '../errors.ts';
import { chunkKey } from '../format/keys.ts';
import type { Repository } from '../format/repository.ts';
import type { ByteSource } from '../store/object-store.ts';

/** Members send at most this much per request. */
const READ_SIZE_BYTES = 512 * 1024;

/** Returns the snapshots of all members, starting with this one. */
export type ChunkSources = (signal: AbortSignal) => Iterable<SnapshotSource>;

async function hasHash({ sha256, sizeBytes }: SnapshotChunkRef, read: ByteSource['read']): Promise<boolean> {
  const hash = createHash('sha256');
  for (let offset = 0; offset < sizeBytes;) {
    const bytes = await read(offset, READ_SIZE_BYTES);
    if (bytes.length === 0) break;
    hash.update(bytes);
    offset += bytes.length;
  }
  return hash.digest('hex') === sha256;
}

/** Returns true for an error that shows a missing or damaged object, and not a store that fails. */
export function isDamage(error: unknown): error is BackupError {
  return isBackupError(error) && ['damaged', 'notFound', 'checksumMismatch'].includes(error.code);
}

/** Resolves with undefined if the object is missing or damaged. */
export function unlessDamaged<Result>(reading: Promise<Result>): Promise<Result | undefined> {
  return reading.catch((error: unknown) => {
    if (isDamage(error)) return undefined;
    throw error;
  });
}

/** Reads the whole chunk. Rejects if the store fails. */
export async function isChunkIntact({ store }: Repository, chunk: SnapshotChunkRef): Promise<boolean> {
  const key = chunkKey(chunk.sha256);
  return (
    (await unlessDamaged(hasHash(chunk, (offset, maxBytes) => store.read(key, offset, maxBytes)))) === true
  );
}

/** Writes the first intact copy of a chunk, and reads it back. Rejects with `damaged` if no member has one. */
export async function putChunk(
  repository: Repository,
  chunk: SnapshotChunkRef,
  sources: ChunkSources,
  signal: AbortSignal,
): Promise<void> {
  const { sha256, sizeBytes } = chunk;
  const key = chunkKey(sha256);
  let cause: unknown;
  for (const source of sources(signal)) {
    const read: ByteSource['read'] = (offset, maxBytes) =>
      source.read(sha256, offset, Math.min(maxBytes, READ_SIZE_BYTES));
    const isIntact = await hasHash(chunk, read).catch((error: unknown) => void (cause ??= error));
    signal.throwIfAborted();
    if (isIntact !== true) continue;
    await repository.writeChunk(sha256, { sizeBytes, read }, signal);
    if (await isChunkIntact(repository, chunk)) return;
    throw new BackupError('checksumMismatch', `${key}: differs from what was just written: check the store`, {
      key,
    });
  }
  throw damagedObject(key, 'no member has an intact copy', cause);
}
