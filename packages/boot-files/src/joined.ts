/** Files of which only a few lines belong to one node. The other lines are encoded once for all nodes. */
import type { SystemFile } from './system-file.ts';

export interface JoinedFile {
  readonly path: string;
  readonly mode: number;
  /** The content, in order. */
  readonly pieces: readonly Uint8Array[];
}

const shared = new WeakSet<Uint8Array>();

/** Marks bytes that other nodes get as the same object. */
export function share(bytes: Uint8Array): Uint8Array {
  shared.add(bytes);
  return bytes;
}

export const isShared = (bytes: Uint8Array, bytesMin: number): boolean =>
  bytes.length >= bytesMin && shared.has(bytes);

/** Returns the shared pieces with at least this size, and one piece for all that lies between two of them. */
export function runsOf(pieces: readonly Uint8Array[], bytesMin: number): readonly Uint8Array[] {
  const runs: Uint8Array[] = [];
  let start = 0;
  for (const [at, piece] of pieces.entries()) {
    if (!isShared(piece, bytesMin)) continue;
    runs.push(Buffer.concat(pieces.slice(start, at)), piece);
    start = at + 1;
  }
  return [...runs, Buffer.concat(pieces.slice(start))].filter(({ length }) => length > 0);
}

export const wholeFile = ({ path, mode, pieces }: JoinedFile): SystemFile => ({
  path,
  mode,
  content: Buffer.concat(pieces),
});

/** Smaller contents are cheaper to encode together with others. */
export const LARGE_BYTES_MIN = 16 * 1024;

export function isLargeAndShared(file: SystemFile): file is SystemFile & { readonly content: Uint8Array } {
  return file.content instanceof Uint8Array && isShared(file.content, LARGE_BYTES_MIN);
}
