/**
 * The calls of a directory store to the file system. They run only in the helper process, see file-helper.ts. No call
 * leaves a file open, so a new helper can replace the old one between any two calls.
 */
import { constants } from 'node:fs';
import { link, lstat, mkdir, open, rename, stat, unlink } from 'node:fs/promises';
import { ignoreMissing, listDirectory, syncDirectory } from '@pact-journal/utilities/internal/system';

export interface FileFacts {
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

export interface HelperCalls {
  readonly link: (from: string, to: string) => Promise<void>;
  readonly rename: (from: string, to: string) => Promise<void>;
  readonly unlink: (path: string) => Promise<void>;
  readonly mkdir: (path: string) => Promise<void>;
  readonly syncDirectory: (path: string) => Promise<void>;
  /** Follows links. */
  readonly isDirectory: (path: string) => Promise<boolean>;
  /** Returns the names of the regular files, in any order. Rejects with ENOENT only if the directory is missing. */
  readonly fileNames: (directory: string) => Promise<readonly string[]>;
  /** Returns undefined for each file that does not exist. */
  readonly facts: (paths: readonly string[]) => Promise<readonly (FileFacts | undefined)[]>;
  /** Creates the file if `offset` is 0. The bytes are durable when this resolves. */
  readonly write: (path: string, offset: number, bytes: Uint8Array) => Promise<void>;
  /** Returns a range and the size of the whole file, or undefined if it is not a regular file. */
  readonly read: (
    path: string,
    offset: number,
    maxBytes: number,
  ) => Promise<{ readonly bytes: Uint8Array; readonly sizeBytes: number } | undefined>;
}

export interface FileRequest {
  readonly id: number;
  readonly name: keyof HelperCalls;
  readonly args: readonly unknown[];
}

export type FileResponse =
  | { readonly kind: 'ready' }
  | { readonly kind: 'progress'; readonly id: number }
  | { readonly kind: 'done'; readonly id: number; readonly result: unknown }
  | {
      readonly kind: 'failed';
      readonly id: number;
      readonly code: string | undefined;
      readonly message: string;
    };

const READ_SIZE_BYTES = 1024 * 1024;

/** Calls with many steps invoke `progress` after each step. */
export function fileCalls(progress: () => void): HelperCalls {
  return {
    link,
    rename,
    unlink,
    mkdir: (path) => mkdir(path),
    syncDirectory,
    isDirectory: async (path) => (await stat(path)).isDirectory(),
    fileNames: async (directory) => {
      const list = async (): Promise<readonly string[]> =>
        (await listDirectory(directory, progress))
          .filter(({ kind }) => kind === 'file')
          .map(({ name }) => name);
      // A directory has no order, so one pass can see a new file and miss the one before it. The log would have a hole.
      const highest = (await list()).reduce((max, name) => (name > max ? name : max), '');
      return (await list()).filter((name) => name <= highest);
    },
    facts: async (paths) => {
      const all: (FileFacts | undefined)[] = [];
      for (const path of paths) {
        const found = await lstat(path).catch(ignoreMissing);
        all.push(found && { sizeBytes: found.size, modifiedMs: found.mtimeMs });
        progress();
      }
      return all;
    },
    write: async (path, offset, bytes) => {
      const file = await open(path, offset === 0 ? 'wx' : constants.O_WRONLY | constants.O_NOFOLLOW, 0o640);
      try {
        for (let written = 0; written < bytes.length; progress())
          written += (await file.write(bytes, written, bytes.length - written, offset + written))
            .bytesWritten;
        await file.sync();
      } finally {
        await file.close();
      }
    },
    read: async (path, offset, maxBytes) => {
      const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
      try {
        const found = await file.stat();
        if (!found.isFile()) return undefined;
        const into = Buffer.allocUnsafe(Math.max(0, Math.min(maxBytes, found.size - offset)));
        let filled = 0;
        while (filled < into.length) {
          const length = Math.min(READ_SIZE_BYTES, into.length - filled);
          const { bytesRead } = await file.read(into, filled, length, offset + filled);
          if (bytesRead === 0) break;
          filled += bytesRead;
          progress();
        }
        return { bytes: into.subarray(0, filled), sizeBytes: found.size };
      } finally {
        await file.close();
      }
    },
  };
}
