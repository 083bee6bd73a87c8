import { loadZstd } from '@pact-journal/zstd';
import { checksumOf } from './checksum.ts';

/** The result of an `OverlayCompressor`. */
export interface CompressedContent {
  /** A zstd frame that states the size of its content. It is the only data in its ArrayBuffer. */
  readonly data: Uint8Array<ArrayBuffer>;
  /** `sha256:<hex>` of `data`. */
  readonly checksum: string;
}

/** Compresses an overlay's content and computes the checksum. Synchronous: about 3 ms per MiB. */
export function compressContent(content: Uint8Array): CompressedContent {
  const data = loadZstd().compress(content);
  return { data, checksum: checksumOf(data) };
}

export type CompressionFunctions = Record<'compressContent', typeof compressContent>;
