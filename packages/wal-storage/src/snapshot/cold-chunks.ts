/**
 * Reads, checks and replaces the chunks of cold sections. A program does not keep such sections in memory, and the store
 * does not read them at its start. So damage shows only when they are read or checked.
 */
import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { SnapshotSource } from '@pact-journal/raft-core';
import { loadZstd } from '@pact-journal/zstd';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { chunkFileName } from '../layout.ts';
import { writeWholeFile } from '../meta/replace-file.ts';
import { decodeChunk, isIntact } from './chunks.ts';
import type { ChunkInfo, SealedSection, Section } from './manifest.ts';
import { joinAll, splitRecordsError } from './split-records.ts';

/** Size of one request to another member. */
const FETCH_SIZE_BYTES = 512 * 1024;

/** A file with records of a cold section. It is plain data, so it can be sent to another thread. @internal */
export interface ColdChunk extends ChunkInfo {
  /** The key of its section. */
  readonly key: string;
  readonly path: string;
}

export const isCold = (section: Section): section is SealedSection & { readonly cold: true } =>
  section.kind === 'sealed' && section.cold === true;

export function coldChunksOf(directory: string, { key, chunks }: SealedSection): readonly ColdChunk[] {
  return chunks.map((chunk) => ({ ...chunk, key, path: join(directory, chunkFileName(chunk.sha256)) }));
}

/**
 * Returns the verified records of a chunk, in memory that the caller may keep. Synchronous. Throws `corrupt` if the file
 * is missing or damaged, or `permission`, `tooManyFiles` or `io`. @internal
 */
export function readColdChunk(fileSystem: FileSystem, chunk: ColdChunk): Iterable<Uint8Array> {
  const { path, key } = chunk;
  const content = Buffer.allocUnsafeSlow(chunk.sizeBytes);
  let sizeBytes: number;
  try {
    sizeBytes = fileSystem.readSync(path, content, 0);
  } catch (error) {
    if (systemCode(error) !== 'ENOENT') throw ioError(error, 'reading a chunk of a snapshot', path);
    throw new WalStorageError('corrupt', `${path} is missing`, { path, cause: error });
  }
  return decodeChunk(path, content.subarray(0, sizeBytes), chunk, loadZstd(), (lines, count) => {
    if (count !== 1) throw splitRecordsError(path, key);
    return [joinAll(lines)];
  });
}

/** Returns false if the file is missing or damaged, or if the disk cannot read it. @internal */
export async function isColdChunkIntact(fileSystem: FileSystem, chunk: ColdChunk): Promise<boolean> {
  try {
    return await isIntact(fileSystem, chunk.path, chunk);
  } catch (error) {
    throw ioError(error, 'checking a chunk of a snapshot', chunk.path);
  }
}

/**
 * Replaces the file with a verified copy. Atomic, and durable when resolved. Fails with `checksumMismatch`, or with an
 * error of the source or the disk. @internal
 */
export async function replaceColdChunk(
  fileSystem: FileSystem,
  { sha256, sizeBytes, path }: ColdChunk,
  source: SnapshotSource,
): Promise<void> {
  const parts: Uint8Array[] = [];
  const hash = createHash('sha256');
  for (let offset = 0; offset < sizeBytes;) {
    const part = await source.read(sha256, offset, Math.min(FETCH_SIZE_BYTES, sizeBytes - offset));
    if (part.length === 0) break;
    parts.push(part);
    hash.update(part);
    offset += part.length;
  }
  if (hash.digest('hex') !== sha256)
    throw new WalStorageError('checksumMismatch', `the copy of chunk ${sha256} is damaged too`, { path });
  try {
    await writeWholeFile(fileSystem, path, parts);
    await fileSystem.syncDirectory(dirname(path));
  } catch (error) {
    throw ioError(error, 'replacing a chunk of a snapshot', path);
  }
}
