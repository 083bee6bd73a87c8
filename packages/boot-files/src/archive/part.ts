import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { constants, crc32, deflateRaw } from 'node:zlib';
import { loadZstd } from '@pact-journal/zstd';
import type { SystemFile } from '../system-file.ts';
import { CPIO_END, cpioEntries } from './cpio.ts';
import { TAR_END, tarEntries } from './tar.ts';

export const ARCHIVE_FORMATS = ['tar', 'tar.zst', 'tar.gz', 'cpio.gz'] as const;
export type ArchiveFormat = (typeof ARCHIVE_FORMATS)[number];

/** Compresses more than this in steps, so that it does not block the event loop. */
const AT_ONCE_BYTES_MAX = 256 * 1024;

const CHECKSUMS_MAX = 1_000;

const deflate = promisify(deflateRaw);

/**
 * Files as a part of an archive. Nodes share the large parts, which are encoded and compressed once. Each format allows
 * this: tar and cpio archives are sequences of entries, zstd data is a sequence of frames, and a deflate stream is a
 * sequence of blocks.
 */
export class ArchivePart {
  readonly #files: readonly SystemFile[];
  readonly #isLast: boolean;
  #tar: Buffer | undefined;
  #cpio: Buffer | undefined;
  #digest: string | undefined;
  #zstd: Promise<Uint8Array> | undefined;
  readonly #checksums = new Map<string, number>();
  readonly #deflated = new Map<'tar' | 'cpio', Promise<Uint8Array>>();

  constructor(files: readonly SystemFile[], { isLast }: { readonly isLast: boolean }) {
    this.#files = files;
    this.#isLast = isLast;
  }

  get tar(): Buffer {
    this.#tar ??= Buffer.concat([tarEntries(this.#files), ...(this.#isLast ? [TAR_END] : [])]);
    return this.#tar;
  }

  get cpio(): Buffer {
    this.#cpio ??= Buffer.concat([cpioEntries(this.#files), ...(this.#isLast ? [CPIO_END] : [])]);
    return this.#cpio;
  }

  /** Identifies the files. Equal files have equal digests. */
  get digest(): string {
    this.#digest ??= createHash('sha256').update(this.tar).digest('base64url');
    return this.#digest;
  }

  /** The tar as one zstd frame. */
  zstd(): Promise<Uint8Array> {
    this.#zstd ??= compressZstd(this.tar);
    return this.#zstd;
  }

  /** The archive as deflate blocks, without references to data before them. */
  deflated(container: 'tar' | 'cpio'): Promise<Uint8Array> {
    const finishFlush = this.#isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH;
    const deflated = this.#deflated.get(container) ?? deflate(this[container], { finishFlush });
    this.#deflated.set(container, deflated);
    return deflated;
  }

  /** The CRC-32 of the archive up to the end of this part. `before`: the one up to its start. */
  checksum(container: 'tar' | 'cpio', before: number): number {
    const key = `${container} ${String(before)}`;
    const checksum = this.#checksums.get(key) ?? crc32(this[container], before);
    if (this.#checksums.size >= CHECKSUMS_MAX) this.#checksums.clear();
    this.#checksums.set(key, checksum);
    return checksum;
  }

  /** The memory that the part uses now, without the small compressed data. */
  get sizeBytes(): number {
    return (this.#tar?.length ?? 0) + (this.#cpio?.length ?? 0);
  }
}

export function digestOfParts(parts: readonly ArchivePart[]): string {
  return createHash('sha256')
    .update(parts.map(({ digest }) => digest).join())
    .digest('base64url');
}

async function compressZstd(content: Buffer): Promise<Uint8Array> {
  const zstd = loadZstd();
  if (content.length <= AT_ONCE_BYTES_MAX) return zstd.compress(content);
  const compressor = zstd.createChunkCompressor();
  return compressor.compress(content, () => new Promise(setImmediate));
}

/** See RFC 1952: magic number, deflate, no flags, no time, no extra flags, and Unix. */
const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3]);

/** Returns an archive in pieces. The last part must have been created with `isLast`. */
export async function joinParts(
  parts: readonly ArchivePart[],
  format: ArchiveFormat,
): Promise<readonly Uint8Array[]> {
  switch (format) {
    case 'tar':
      return parts.map((part) => part.tar);
    case 'tar.zst':
      return Promise.all(parts.map((part) => part.zstd()));
    case 'tar.gz':
      return gzip(parts, 'tar');
    case 'cpio.gz':
      return gzip(parts, 'cpio');
  }
}

async function gzip(
  parts: readonly ArchivePart[],
  container: 'tar' | 'cpio',
): Promise<readonly Uint8Array[]> {
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(parts.reduce((before, part) => part.checksum(container, before), 0));
  trailer.writeUInt32LE(parts.reduce((size, part) => size + part[container].length, 0) % 2 ** 32, 4);
  return [GZIP_HEADER, ...(await Promise.all(parts.map((part) => part.deflated(container)))), trailer];
}
