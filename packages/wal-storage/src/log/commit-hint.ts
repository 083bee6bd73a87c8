/**
 * Saves a recent commit index in `committed.json`. The file is overwritten in place and never synced, so a crash can
 * leave an old index or a torn file. Both are harmless. The index is never beyond the log, because it is saved after
 * the append.
 */
import { join } from 'node:path';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { isShortage } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { FileSystem, OpenFile } from '../fs/file-system.ts';
import { COMMITTED_FILE } from '../layout.ts';
import { encodeCommitHint } from '../meta/metadata.ts';

export class CommitHint {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #warn: WarningHandler;
  #file: OpenFile | undefined;
  #index = 0;
  #term = 0;
  #writtenIndex = 0;
  #writing: Promise<void> | undefined;
  #failed = false;

  constructor(fileSystem: FileSystem, directory: string, warn: WarningHandler) {
    this.#fileSystem = fileSystem;
    this.#path = join(directory, COMMITTED_FILE);
    this.#warn = warn;
  }

  /** The highest commit index so far. */
  get index(): number {
    return this.#index;
  }

  /** Returns false if the open file was deleted or replaced, and undefined if none is open. */
  isInPlace(): boolean | undefined {
    return this.#file?.isAt(this.#path);
  }

  /** Sets the index that was read from the file. */
  restore(index: number): void {
    this.#index = index;
    this.#writtenIndex = index;
  }

  /** Saves the index in the background. If several arrive during a write, only the last one is written. */
  update(index: number, term: number): void {
    if (index <= this.#index) return;
    this.#index = index;
    this.#term = term;
    this.#schedule();
  }

  /** Sets the index after a snapshot was installed. It can be lower than before. */
  reset(index: number, term: number): void {
    this.#index = index;
    this.#term = term;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#writing !== undefined || this.#failed) return;
    this.#writing = this.#write().finally(() => {
      this.#writing = undefined;
    });
  }

  async #write(): Promise<void> {
    try {
      while (this.#writtenIndex !== this.#index) {
        const index = this.#index;
        this.#file ??= await this.#fileSystem.open(this.#path, 'update');
        await this.#file.write(encodeCommitHint(index, this.#term), 0);
        this.#writtenIndex = index;
      }
    } catch (error) {
      // If the disk is full, the next commit retries, and the log store reports the problem.
      if (isShortage(error)) return;
      this.#failed = true;
      const reason = reasonOf(error);
      this.#warn({
        code: 'commitHintNotWritten',
        message: `writing ${this.#path}: ${reason}. No data is lost: after a restart, this member gets the commit index from the leader`,
        path: this.#path,
      });
    }
  }

  async idle(): Promise<void> {
    await this.#writing;
  }

  async close(): Promise<void> {
    await this.#writing;
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}
