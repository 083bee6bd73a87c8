import { hash } from 'node:crypto';
import { promisify } from 'node:util';
import { constants, crc32, deflateRaw, deflateRawSync } from 'node:zlib';
import { loadZstd } from '@pact-journal/zstd';
import type { SystemFile } from '../system-file.ts';
import type { Container } from './container.ts';
import { CPIO } from './cpio.ts';
import { crcFactor, crcOfBoth } from './crc.ts';
import { TAR } from './tar.ts';

export const ARCHIVE_FORMATS = ['tar', 'tar.zst', 'tar.gz', 'cpio.gz'] as const;
export type ArchiveFormat = (typeof ARCHIVE_FORMATS)[number];

/** Compresses more than this in steps, so that it does not block the event loop. */
const ZSTD_AT_ONCE_BYTES_MAX = 256 * 1024;
const DEFLATE_AT_ONCE_BYTES_MAX = 32 * 1024;

/** Each part ends at a byte, and without the last block. */
const DEFLATE = { finishFlush: constants.Z_SYNC_FLUSH };
/** For the small part of a node, setting up zlib costs more than compressing. */
const DEFLATE_SMALL = { ...DEFLATE, level: 1, memLevel: 4, windowBits: 13, chunkSize: 4000 };
/** With little memory, zlib makes short blocks. So compressed patches and text get different codes. */
const DEFLATE_DENSE = { ...DEFLATE_SMALL, level: 9, memLevel: 3 };

const deflate = promisify(deflateRaw);

/** A part in one format, as plain data. */
export interface PackedPart {
  /** The digest of the tar, in every format. */
  readonly digest: string;
  readonly bytes: Uint8Array;
  /** Only for gzip, which needs this about the uncompressed bytes. */
  readonly crc?: { readonly value: number; readonly factor: number; readonly sizeBytes: number };
}

type Packed = Omit<PackedPart, 'digest'>;

/**
 * Some bytes of an archive. Nodes share the large parts, which are encoded and compressed once. Each format allows
 * this: tar and cpio archives are sequences of entries, zstd data is a sequence of frames, and a deflate stream is a
 * sequence of blocks.
 */
export class ArchivePart {
  /** The files of a part that `of` has made. */
  files: readonly SystemFile[] = [];
  readonly #encode: (container: Container) => readonly Uint8Array[];
  readonly #isDense: boolean;
  #tar: Uint8Array | undefined;
  #cpio: Uint8Array | undefined;
  #digest: string | undefined;
  readonly #packed: Partial<Record<ArchiveFormat, Promise<Packed>>> = {};

  /** `isDense`: fewer bytes are worth more time, also if the part is small. */
  constructor(encode: (container: Container) => readonly Uint8Array[], isDense = false) {
    this.#isDense = isDense;
    this.#encode = encode;
  }

  static of(files: readonly SystemFile[]): ArchivePart {
    return Object.assign(new ArchivePart((container) => container.entries(files)), { files });
  }

  get tar(): Uint8Array {
    return (this.#tar ??= Buffer.concat(this.#encode(TAR)));
  }

  /** The SHA-256 of the tar, in hexadecimal digits. */
  get digest(): string {
    return (this.#digest ??= hash('sha256', this.tar));
  }

  packed(format: ArchiveFormat): Promise<Packed> {
    return (this.#packed[format] ??= this.#pack(format));
  }

  /** Always returns the same object for a format, so that another process needs it only once. */
  async portable(format: ArchiveFormat): Promise<PackedPart> {
    return Object.assign(await this.packed(format), { digest: this.digest });
  }

  async #pack(format: ArchiveFormat): Promise<Packed> {
    if (format === 'tar') return { bytes: this.tar };
    if (format === 'tar.zst') return { bytes: await compressZstd(this.tar) };
    const plain = format === 'tar.gz' ? this.tar : (this.#cpio ??= Buffer.concat(this.#encode(CPIO)));
    const crc = { value: crc32(plain), factor: crcFactor(plain.length), sizeBytes: plain.length };
    return { bytes: await compressDeflate(plain, this.#isDense), crc };
  }

  /** The memory that the part uses now, without the small compressed data. */
  get sizeBytes(): number {
    return (this.#tar?.length ?? 0) + (this.#cpio?.length ?? 0);
  }
}

async function compressZstd(content: Uint8Array): Promise<Uint8Array> {
  const zstd = loadZstd();
  if (content.length <= ZSTD_AT_ONCE_BYTES_MAX) return zstd.compress(content);
  const compressor = zstd.createChunkCompressor();
  return compressor.compress(content, () => new Promise(setImmediate));
}

/** Returns deflate blocks without references to data before them. */
async function compressDeflate(content: Uint8Array, isDense: boolean): Promise<Uint8Array> {
  return content.length <= DEFLATE_AT_ONCE_BYTES_MAX
    ? deflateRawSync(content, isDense ? DEFLATE_DENSE : DEFLATE_SMALL)
    : deflate(content, DEFLATE);
}

/** Compressing fewer bytes would save less than it costs. */
const UNCOMPRESSED_BYTES_MAX = 512;

/** Returns a part for a tar.gz. See RFC 1951, 3.2.4. */
export function uncompressed(plain: Uint8Array): ArchivePart | PackedPart {
  const sizeBytes = plain.length;
  if (sizeBytes > UNCOMPRESSED_BYTES_MAX) return new ArchivePart(() => [plain]);
  const bytes = Buffer.allocUnsafe(5 + sizeBytes);
  bytes.writeUInt16LE(sizeBytes ^ 0xffff, bytes.writeUInt16LE(sizeBytes, bytes.writeUInt8(0)));
  bytes.set(plain, 5);
  return { digest: '', bytes, crc: { value: crc32(plain), factor: crcFactor(sizeBytes), sizeBytes } };
}

/** Returns an archive in pieces. The last part must contain the end of the container. */
export async function joinParts(
  parts: readonly (ArchivePart | PackedPart)[],
  format: ArchiveFormat,
): Promise<readonly Uint8Array[]> {
  const packed: Packed[] = [];
  for (const part of parts) packed.push(part instanceof ArchivePart ? await part.packed(format) : part);
  const pieces = packed.map(({ bytes }) => bytes);
  return format.endsWith('.gz') ? [GZIP_HEADER, ...pieces, gzipTrailer(packed)] : pieces;
}

/** See RFC 1952: magic number, deflate, no flags, no time, no extra flags, and Unix. */
const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3]);
/** See RFC 1951: an empty block with fixed codes, marked as the last one. */
const LAST_BLOCK = 0x0003;

function gzipTrailer(parts: readonly Packed[]): Uint8Array {
  let [crc, sizeBytes] = [0, 0];
  for (const part of parts) {
    if (part.crc === undefined) throw new Error('assertion failed: all parts have the same format');
    crc = crcOfBoth(crc, part.crc.value, part.crc.factor);
    sizeBytes += part.crc.sizeBytes;
  }
  const trailer = Buffer.alloc(10);
  trailer.writeUInt16LE(LAST_BLOCK);
  trailer.writeUInt32LE(crc, 2);
  trailer.writeUInt32LE(sizeBytes % 2 ** 32, 6);
  return trailer;
}
