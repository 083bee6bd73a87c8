/** Receives the files of a snapshot from another member. An interrupted transfer continues where it stopped. */
import { join } from 'node:path';
import type { SnapshotChunkRef, SnapshotSource } from '@pact-journal/raft-core';
import { untilAborted } from '@pact-journal/utilities/internal/timing';
import { WalStorageError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { isSha256 } from '../layout.ts';
import { hashFile } from './chunks.ts';

/** Maximum size of one request. */
const READ_SIZE_BYTES = 512 * 1024;

export function throwIfAborted(signal: AbortSignal): void {
  if (signal.aborted) throw abortedError(signal);
}

function abortedError(signal: AbortSignal): WalStorageError {
  return new WalStorageError('aborted', 'receiving a snapshot: the transfer was aborted', {
    cause: signal.reason,
  });
}

/**
 * Receives a manifest or chunk into a partial file, verifies its hash and renames it to `target`. When this resolves,
 * the contents are durable, but the name is not. Fails with `checksumMismatch`, `aborted`, or an error of the source or
 * the disk.
 */
export async function fetchChunk(
  fileSystem: FileSystem,
  source: SnapshotSource,
  chunk: SnapshotChunkRef,
  partialDirectory: string,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  if (!isSha256(chunk.sha256)) {
    throw new WalStorageError(
      'invalidArgument',
      `receiving a snapshot: ${JSON.stringify(chunk.sha256)} is not a SHA-256 in hex`,
    );
  }
  const partial = join(partialDirectory, `${chunk.sha256}.part`);
  let position = (await fileSystem.size(partial)) ?? 0;
  if (position > chunk.sizeBytes) {
    await fileSystem.remove(partial);
    position = 0;
  }
  const file = await fileSystem.open(partial, 'update');
  try {
    while (position < chunk.sizeBytes) {
      throwIfAborted(signal);
      const wanted = Math.min(READ_SIZE_BYTES, chunk.sizeBytes - position);
      const bytes = await untilAborted(source.read(chunk.sha256, position, wanted), signal, abortedError);
      if (bytes.length === 0 || bytes.length > wanted) {
        const message = `receiving chunk ${chunk.sha256}: the other member sent ${bytes.length} bytes at offset ${position}; expected 1 to ${wanted}`;
        throw new WalStorageError('checksumMismatch', message, { path: partial });
      }
      await file.write(bytes, position);
      position += bytes.length;
    }
    try {
      await file.sync();
    } catch (error) {
      // After a failed fsync, the data can be readable without being on the disk. So do not continue with this file.
      await fileSystem.remove(partial);
      throw error;
    }
  } finally {
    await file.close();
  }
  const found = await hashFile(fileSystem, partial);
  if (found !== chunk.sha256) {
    await fileSystem.remove(partial);
    throw new WalStorageError(
      'checksumMismatch',
      `receiving chunk ${chunk.sha256}: the received data has the hash ${found}, so it was deleted. If this happens again, the chunk on the other member is damaged`,
      { path: partial },
    );
  }
  await fileSystem.rename(partial, target);
}
