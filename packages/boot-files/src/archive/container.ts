import type { SystemFile } from '../system-file.ts';

/** Encodes files as tar or cpio. Equal files give equal bytes. */
export interface Container {
  entries(files: readonly SystemFile[]): readonly Uint8Array[];
  /** What precedes and follows the content of a regular file that belongs to root. */
  frame(path: string, mode: number, sizeBytes: number): readonly [Uint8Array, Uint8Array];
  readonly end: Uint8Array;
}
