/** Accesses the local disk through `node:fs`. */
import { fdatasync, fsync, ftruncate, promises, read, write } from 'node:fs';
import { fstatSync, readSync, renameSync, statSync, writeSync } from 'node:fs';
import { ignoreMissing, listDirectory, systemCode } from '@pact-journal/utilities/internal/system';
import { closeDescriptor, openDescriptor, reserveDescriptors, withDescriptor } from './descriptors.ts';
import { acquireDirectoryLock } from './directory-lock.ts';
import type { DirectoryItem, DirectoryLock, FileSystem, LockPurpose, OpenFile } from './file-system.ts';
import { makeDirectory } from './make-directory.ts';

/**
 * Smaller writes are synchronous. They only copy data to the page cache, which is faster than a switch to the thread
 * pool. Larger ones can block until the kernel has written other data, so they use the thread pool.
 */
const INLINE_WRITE_SIZE_BYTES_MAX = 256 * 1024;

const FILE_MODE = 0o600;

function shortWrite(written: number, size: number): Error {
  return Object.assign(new Error(`ENOSPC: wrote ${written} of ${size} bytes`), { code: 'ENOSPC' });
}

class DiskFile implements OpenFile {
  readonly #fd: number;
  readonly #inode: number;

  constructor(fd: number) {
    this.#fd = fd;
    this.#inode = fstatSync(fd).ino;
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < into.length) {
      const count = await new Promise<number>((resolve, reject) => {
        read(this.#fd, into, done, into.length - done, position + done, (error, bytes) =>
          error === null ? resolve(bytes) : reject(error),
        );
      });
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async write(data: Uint8Array, position: number): Promise<void> {
    if (data.length <= INLINE_WRITE_SIZE_BYTES_MAX) {
      this.#writeNow(data, position);
      return;
    }
    let done = 0;
    while (done < data.length) {
      const count = await this.#writeSome(data, done, position + done);
      if (count === 0) throw shortWrite(done, data.length);
      done += count;
    }
  }

  async writeDurably(data: Uint8Array, position: number): Promise<void> {
    if (data.length <= INLINE_WRITE_SIZE_BYTES_MAX) this.#writeNow(data, position);
    else await this.write(data, position);
    await this.sync();
  }

  #writeNow(data: Uint8Array, position: number): void {
    let done = 0;
    while (done < data.length) {
      const count = writeSync(this.#fd, data, done, data.length - done, position + done);
      if (count === 0) throw shortWrite(done, data.length);
      done += count;
    }
  }

  #writeSome(data: Uint8Array, offset: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      write(this.#fd, data, offset, data.length - offset, position, (error, bytes) =>
        error === null ? resolve(bytes) : reject(error),
      );
    });
  }

  /** Uses the thread pool, because it can wait for the disk if the file system discards free blocks (TRIM). */
  truncate(sizeBytes: number): Promise<void> {
    return new Promise((resolve, reject) => {
      ftruncate(this.#fd, sizeBytes, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Uses fdatasync(2), which also makes the file size durable, but does not write the timestamps. */
  sync(): Promise<void> {
    return new Promise((resolve, reject) => {
      fdatasync(this.#fd, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  isAt(path: string): boolean {
    return statSync(path, { throwIfNoEntry: false })?.ino === this.#inode;
  }

  /** Synchronous, because it takes only a microsecond. */
  async close(): Promise<void> {
    closeDescriptor(this.#fd);
  }
}

function openFile(path: string, flags: string): DiskFile {
  return new DiskFile(openDescriptor(path, flags, FILE_MODE));
}

/**
 * Creates files with mode 0600 and directories with mode 0700. Small writes and renames only change memory, so they are
 * synchronous. Calls that wait for the disk use the thread pool.
 */
export class DiskFileSystem implements FileSystem {
  constructor() {
    reserveDescriptors();
  }

  async makeDirectory(path: string): Promise<void> {
    makeDirectory(path);
  }

  async list(path: string): Promise<readonly DirectoryItem[]> {
    return withDescriptor(() => listDirectory(path));
  }

  async size(path: string): Promise<number | undefined> {
    return (await promises.stat(path).catch(ignoreMissing))?.size;
  }

  async open(path: string, mode: 'read' | 'create' | 'update'): Promise<OpenFile> {
    if (mode === 'read') return openFile(path, 'r');
    if (mode === 'create') return openFile(path, 'wx+');
    try {
      return openFile(path, 'r+');
    } catch (error) {
      if (systemCode(error) !== 'ENOENT') throw error;
      return openFile(path, 'wx+');
    }
  }

  readSync(path: string, into: Uint8Array, position: number): number {
    const fd = openDescriptor(path, 'r');
    try {
      // For a regular file, read(2) returns fewer bytes only at the end of the file.
      return readSync(fd, into, 0, into.length, position);
    } finally {
      closeDescriptor(fd);
    }
  }

  async rename(from: string, to: string): Promise<void> {
    renameSync(from, to);
  }

  async remove(path: string): Promise<void> {
    await promises.unlink(path).catch(ignoreMissing);
  }

  async syncDirectory(path: string): Promise<void> {
    const fd = openDescriptor(path, 'r');
    await new Promise<void>((resolve, reject) => {
      fsync(fd, (error) => {
        closeDescriptor(fd);
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  lock(directory: string, purpose?: LockPurpose): Promise<DirectoryLock> {
    return acquireDirectoryLock(directory, purpose);
  }
}
