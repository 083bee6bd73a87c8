/**
 * Appends entries to the last log file, and starts a new file when it is full.
 *
 * Files are preallocated: filled with newlines before they are used. So almost every append only overwrites existing
 * bytes. This needs one write and one sync, and no change of file system metadata.
 */
import { join } from 'node:path';
import type { Entry } from '@pact-journal/raft-core';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { WalStorageError, ioError, isShortage } from '../errors.ts';
import type { FileSystem, OpenFile } from '../fs/file-system.ts';
import { walFileName } from '../layout.ts';
import { replaceFile } from '../meta/replace-file.ts';
import { encodeAppend } from './line.ts';
import type { PayloadFormat } from './line.ts';
import { NextFile } from './next-file.ts';
import { ReusableBuffer } from './reusable-buffer.ts';
import { FILLER_SIZE_BYTES_MAX, filler } from './sector.ts';

/** Approximate size of a log file. */
export const FILE_SIZE_BYTES = 16 * 1024 * 1024;

/** More entries are split into several appends, because encoding one large append would block the event loop. */
const APPEND_SIZE_BYTES_MAX = 1024 * 1024;

/** A file that was not preallocated doubles in size when it is full. It grows by at least this much. */
const FILL_SIZE_BYTES_MIN = 4096;

export interface LogWriterOptions {
  /** Maximum number of entries per file, at least 1. */
  readonly entriesPerFile: number;
  /** The log starts a new file when the current one reaches this size. */
  readonly fileSizeBytes: number;
  readonly payload: PayloadFormat;
  /** Returns the format of the directory. In format 1, a file has one append and no filler. */
  readonly format: () => number;
  /** Runs a write, and can retry it if the disk is full. */
  readonly attempt: <Result>(work: () => Promise<Result>) => Promise<Result>;
}

/** The end of the log. */
export interface LogEnd {
  /** The last file and the end of its last entry. Undefined if the next entry needs a new file. */
  readonly lastFile: { readonly file: number; readonly sizeBytes: number } | undefined;
  /** Checksum of the last line. The next line contains it as `prev`. */
  readonly lastChecksum: number;
}

/** Entries that are now durable. */
export interface Written {
  readonly entries: readonly Entry[];
  readonly file: number;
  /** Offset of each entry's line. */
  readonly offsets: readonly number[];
  readonly end: number;
}

export class LogWriter {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #options: LogWriterOptions;
  readonly #next: NextFile;
  /** Contains the encoded append. It can be reused, because only one append is written at a time. */
  readonly #buffer = new ReusableBuffer();
  #open: OpenFile | undefined;
  /** Index of the file's first entry, or 0 if there is no file. */
  #file = 0;
  #end = 0;
  /** End of the preallocated space. */
  #filledTo = 0;
  #nameIsDurable = true;
  #lastChecksum = 0;

  constructor(fileSystem: FileSystem, directory: string, options: LogWriterOptions) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#options = options;
    this.#next = new NextFile(fileSystem, directory);
  }

  /** Sets the position of the next entry. Closes the current file. */
  async moveTo({ lastFile, lastChecksum }: LogEnd): Promise<void> {
    await this.#closeFile();
    this.#file = lastFile?.file ?? 0;
    this.#end = lastFile?.sizeBytes ?? 0;
    this.#filledTo = this.#end;
    this.#lastChecksum = lastChecksum;
  }

  /** Lets the next entry begin a new file. */
  endFile(): Promise<void> {
    return this.moveTo({ lastFile: undefined, lastChecksum: this.#lastChecksum });
  }

  /**
   * Writes one append and makes it durable. It contains the first entry, and as many of the others as one append can
   * have.
   */
  async write(entries: readonly Entry[]): Promise<Written> {
    const { entriesPerFile, fileSizeBytes, payload, attempt } = this.#options;
    const first = entries[0]?.index ?? 0;
    if (this.#file === 0 || this.#isFull(first, this.#end)) await this.#begin(first);
    const some = takeAppend(entries, entriesPerFile - (first - this.#file));
    const encoded = encodeAppend(
      some,
      this.#lastChecksum,
      payload,
      this.#end,
      this.#buffer.take,
      this.#options.format() > 1,
    );
    const isFull = this.#isFull(first + some.length, this.#end + encoded.bytes.length);
    await attempt(() => this.#writeDurably(encoded.bytes, isFull));
    this.#end += encoded.bytes.length;
    this.#lastChecksum = encoded.lastChecksum;
    if (!isFull && this.#end >= fileSizeBytes / 2) this.#next.prepare(fileSizeBytes);
    return { entries: some, file: this.#file, offsets: encoded.offsets, end: this.#end };
  }

  /**
   * Replaces or creates the file that begins with the first entry, and continues after the last one. The entries start
   * a new chain of checksums. `onReplaced` is called as soon as readers see the new file.
   */
  async replace(entries: readonly Entry[], onReplaced: (written: Written) => void): Promise<void> {
    const { payload, format, attempt } = this.#options;
    const file = entries[0]?.index ?? 0;
    const [appends, offsets]: [Uint8Array[], number[]] = [[], []];
    let [end, lastChecksum] = [0, 0];
    const slicer = new TimeSlicer();
    while (offsets.length < entries.length) {
      const rest = entries.slice(offsets.length);
      const some = format() > 1 ? takeAppend(rest, Infinity) : rest;
      const encoded = encodeAppend(some, lastChecksum, payload, end, undefined, format() > 1);
      appends.push(encoded.bytes);
      for (const offset of encoded.offsets) offsets.push(offset);
      end += encoded.bytes.length;
      lastChecksum = encoded.lastChecksum;
      await slicer.pause();
    }
    const name = walFileName(file);
    await attempt(() =>
      replaceFile(this.#fileSystem, this.#directory, name, appends, () =>
        onReplaced({ entries, file, offsets, end }),
      ).catch((error: unknown) => {
        throw ioError(error, 'replacing a log file', join(this.#directory, name));
      }),
    );
    await this.moveTo({ lastFile: { file, sizeBytes: end }, lastChecksum });
  }

  #isFull(nextIndex: number, end: number): boolean {
    if (end > 0 && this.#options.format() === 1) return true;
    return nextIndex - this.#file >= this.#options.entriesPerFile || end >= this.#options.fileSizeBytes;
  }

  async #begin(first: number): Promise<void> {
    await this.moveTo({ lastFile: { file: first, sizeBytes: 0 }, lastChecksum: this.#lastChecksum });
    try {
      this.#filledTo = await this.#next.take(this.#path);
    } catch (error) {
      throw ioError(error, 'creating a log file', this.#path);
    }
    this.#open = await this.#options.attempt(() => this.#openFile(this.#filledTo > 0 ? 'update' : 'create'));
    this.#nameIsDurable = false;
  }

  async #openFile(mode: 'create' | 'update'): Promise<OpenFile> {
    const path = this.#path;
    try {
      return await this.#fileSystem.open(path, mode);
    } catch (error) {
      throw ioError(error, 'opening a log file', path);
    }
  }

  get #path(): string {
    return join(this.#directory, walFileName(this.#file));
  }

  /** Can be retried: the next attempt overwrites what a failed one has written. */
  async #writeDurably(bytes: Uint8Array, isLast: boolean): Promise<void> {
    // Opening would create the file again, without its entries.
    if (this.#open === undefined && (await this.#fileSystem.size(this.#path)) === undefined)
      throw removedWhileOpen(this.#path);
    this.#open ??= await this.#openFile('update');
    const file = this.#open;
    const needsFiller = !isLast && this.#end + bytes.length > this.#filledTo;
    try {
      const written = needsFiller ? this.#writeAndFill(file, bytes) : file.writeDurably(bytes, this.#end);
      // If the file was deleted, the write would succeed, but the entries would be lost.
      const isThere = file.isAt(this.#path);
      if (this.#nameIsDurable) await written;
      else await waitForAll(written, this.#fileSystem.syncDirectory(this.#directory));
      this.#nameIsDurable = true;
      if (!isThere) throw removedWhileOpen(this.#path);
    } catch (error) {
      throw ioError(error, 'appending to the log', this.#path);
    }
  }

  async #writeAndFill(file: OpenFile, bytes: Uint8Array): Promise<void> {
    await file.write(bytes, this.#end);
    const end = this.#end + bytes.length;
    const wanted = Math.min(Math.max(end, FILL_SIZE_BYTES_MIN), FILLER_SIZE_BYTES_MAX);
    const sizeBytes = wanted - ((end + wanted) % FILL_SIZE_BYTES_MIN);
    try {
      await file.write(filler(sizeBytes), end);
      this.#filledTo = end + sizeBytes;
    } catch (error) {
      // The entries themselves are written. The next append reports the full disk.
      if (!isShortage(error)) throw error;
    }
    await file.sync();
  }

  async close(): Promise<void> {
    await this.#closeFile();
    await this.#next.take();
  }

  async #closeFile(): Promise<void> {
    const file = this.#open;
    this.#open = undefined;
    await file?.close();
  }
}

function removedWhileOpen(path: string): WalStorageError {
  const message = `${path} was deleted or replaced while this member was using it`;
  return new WalStorageError('io', message, {
    path,
    cause: Object.assign(new Error(message), { code: 'ENOENT' }),
  });
}

/** Returns the first entries, as many as one append can have. */
function takeAppend(entries: readonly Entry[], countMax: number): readonly Entry[] {
  let sizeBytes = 0;
  const end = entries.findIndex(({ data }, position) => {
    sizeBytes += data.length;
    return position > 0 && (position >= countMax || sizeBytes > APPEND_SIZE_BYTES_MAX);
  });
  return end < 0 ? entries : entries.slice(0, end);
}

/**
 * Waits until all promises are settled. If several fail, it throws an error that cannot be retried, if there is one.
 */
async function waitForAll(...work: readonly Promise<void>[]): Promise<void> {
  const failures = (await Promise.allSettled(work)).flatMap((outcome): unknown[] =>
    outcome.status === 'rejected' ? [outcome.reason] : [],
  );
  if (failures.length > 0) throw failures.find((failure) => !isShortage(failure)) ?? failures[0];
}
