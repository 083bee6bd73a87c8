/** All compression and decompression of pact-journal. */
export { isZstdError, ZstdError } from './errors.ts';
export type { ZstdErrorCode } from './errors.ts';
export { frameHeader, framePart } from './joined-frame.ts';
export type { FramePart } from './joined-frame.ts';
export { loadZstd } from './load.ts';
export { TimeSlicer } from '@pact-journal/utilities/internal/timing';
export type { ChunkCompressor, Decompressor, Zstd } from './zstd.ts';
