/** Reads and writes chunks: compressed parts of sealed sections. A chunk is named after its hash and never changes. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { loadZstd } from '@pact-journal/zstd';
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import type { Decompressor } from '@pact-journal/zstd';
import { WalStorageError, ioError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { chunkFileName } from '../layout.ts';
import { writeWholeFile } from '../meta/replace-file.ts';
import { CHUNK_SIZE_BYTES_MAX } from './manifest.ts';
import type { ChunkInfo } from './manifest.ts';
import { RecordBatch, atLeast, decodeBatch } from './record-batch.ts';
import type { JoinLines } from './record-batch.ts';
import { refusedSection } from './section-checks.ts';

/** A chunk ends with the record that reaches this size, before compression. */
const CHUNK_RAW_SIZE_BYTES = 1024 * 1024;
const READ_SIZE_BYTES = 1024 * 1024;

export class ChunkWriter {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #onChunk: (sha256: string) => void;
  readonly #compressor = loadZstd().createChunkCompressor();
  readonly #slicer = new TimeSlicer();
  readonly #batch = new RecordBatch(CHUNK_RAW_SIZE_BYTES);

  /** `onChunk` is called with the hash of each chunk before its file is created. */
  constructor(fileSystem: FileSystem, directory: string, onChunk: (sha256: string) => void) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#onChunk = onChunk;
  }

  /** Writes the records of a section. When this resolves, the contents are durable, but the file names are not. */
  async write(key: string, records: Iterable<Uint8Array>): Promise<readonly ChunkInfo[]> {
    const chunks: ChunkInfo[] = [];
    for (const record of records) {
      this.#batch.add(record);
      if (this.#batch.sizeBytes >= CHUNK_RAW_SIZE_BYTES) chunks.push(await this.#flush(key));
      if (this.#slicer.isUsedUp) await this.#slicer.pause();
    }
    if (this.#batch.sizeBytes > 0) chunks.push(await this.#flush(key));
    return chunks;
  }

  async #flush(key: string): Promise<ChunkInfo> {
    const { raw, records, sized } = this.#batch.take();
    const content = await this.#compressor.compress(raw, () => this.#slicer.pause());
    if (Math.max(raw.length, content.length) > CHUNK_SIZE_BYTES_MAX)
      throw refusedSection(
        key,
        'is sealed and has a record of more than 250 MiB; divide it into several records',
      );
    const sha256 = createHash('sha256').update(content).digest('hex');
    this.#onChunk(sha256);
    const info: ChunkInfo = {
      sha256,
      sizeBytes: content.length,
      rawSizeBytes: raw.length,
      records,
      ...(sized ? { sized } : {}),
    };
    const path = join(this.#directory, chunkFileName(sha256));
    if (!(await isIntact(this.#fileSystem, path, info)))
      await writeWholeFile(this.#fileSystem, path, [content]);
    return info;
  }
}

/** Returns the SHA-256 of a file in lower-case hex. */
export async function hashFile(fileSystem: FileSystem, path: string): Promise<string> {
  const hash = createHash('sha256');
  const slicer = new TimeSlicer();
  const file = await fileSystem.open(path, 'read');
  try {
    const into = Buffer.allocUnsafe(READ_SIZE_BYTES);
    for (let position = 0; ;) {
      const count = await file.read(into, position);
      if (count === 0) break;
      hash.update(into.subarray(0, count));
      position += count;
      await slicer.pause();
    }
  } finally {
    await file.close();
  }
  return hash.digest('hex');
}

/** Returns true if the file exists, the disk can read it, and it has the size and the hash of the chunk. */
export async function isIntact(
  fileSystem: FileSystem,
  path: string,
  chunk: { readonly sha256: string; readonly sizeBytes: number },
): Promise<boolean> {
  try {
    return (
      (await fileSystem.size(path)) === chunk.sizeBytes && (await hashFile(fileSystem, path)) === chunk.sha256
    );
  } catch (error) {
    if (['ENOENT', 'EIO'].includes(systemCode(error) ?? '')) return false;
    throw error;
  }
}

/** Reads one chunk at a time, and the file of the next one in advance. */
export class ChunkReader {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #decompressor = loadZstd().createDecompressor();
  /** The current chunk and the next one. */
  #buffers: readonly [Buffer, Buffer] = [Buffer.alloc(0), Buffer.alloc(0)];
  #next: { readonly chunk: ChunkInfo; readonly content: Promise<Uint8Array> } | undefined;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  /**
   * Returns the verified records of a chunk. They are valid until the next call. Starts to read `next`. Fails with
   * `corrupt`, `permission` or `io`.
   */
  async records(
    chunk: ChunkInfo,
    next: ChunkInfo | undefined,
    joinLines: JoinLines,
  ): Promise<Iterable<Uint8Array>> {
    const path = join(this.#directory, chunkFileName(chunk.sha256));
    const content = await (this.#next?.chunk === chunk ? this.#next.content : this.#read(chunk));
    this.#next = next === undefined ? undefined : { chunk: next, content: this.#read(next) };
    // If the caller stops before the next chunk, its error must not become an unhandled rejection.
    this.#next?.content.catch(() => undefined);
    return decodeChunk(path, content, chunk, this.#decompressor, joinLines);
  }

  async #read(chunk: ChunkInfo): Promise<Uint8Array> {
    const path = join(this.#directory, chunkFileName(chunk.sha256));
    const [free, used] = this.#buffers;
    const buffer = atLeast(free, chunk.sizeBytes);
    this.#buffers = [used, buffer];
    const content = buffer.subarray(0, chunk.sizeBytes);
    try {
      const file = await this.#fileSystem.open(path, 'read');
      try {
        return content.subarray(0, await file.read(content, 0));
      } finally {
        await file.close();
      }
    } catch (error) {
      throw ioError(error, 'reading a chunk of a snapshot', path);
    }
  }
}

/** Returns the verified records in the content of a chunk. Throws `corrupt`. */
export function decodeChunk(
  path: string,
  content: Uint8Array,
  chunk: ChunkInfo,
  decompressor: Decompressor,
  joinLines: JoinLines,
): Iterable<Uint8Array> {
  if (createHash('sha256').update(content).digest('hex') !== chunk.sha256) {
    const message = `${path} is damaged: the hash of its contents does not match its name`;
    throw new WalStorageError('corrupt', message, { path });
  }
  const raw = decompress(path, content, chunk, decompressor);
  const records = decodeBatch({ raw, records: chunk.records, sized: chunk.sized === true }, joinLines);
  if (records !== undefined) return records;
  const message = `${path} does not match the manifest of the snapshot: it does not have ${chunk.records} records`;
  throw new WalStorageError('corrupt', message, { path });
}

function decompress(path: string, content: Uint8Array, chunk: ChunkInfo, decompressor: Decompressor): Buffer {
  try {
    const raw = decompressor.decompress(content, chunk.rawSizeBytes);
    if (raw.length === chunk.rawSizeBytes) return raw;
    throw new Error(`it decompresses to ${raw.length} bytes instead of ${chunk.rawSizeBytes}`);
  } catch (error) {
    const reason = reasonOf(error);
    throw new WalStorageError('corrupt', `${path} does not match the manifest of the snapshot: ${reason}`, {
      path,
      cause: error,
    });
  }
}
