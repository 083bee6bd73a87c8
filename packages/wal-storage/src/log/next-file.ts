/** Preallocates the next log file: creates it and fills it with newlines while the current file is in use. */
import { join } from 'node:path';
import type { FileSystem } from '../fs/file-system.ts';
import { TEMPORARY_SUFFIX } from '../meta/replace-file.ts';
import { FILLER_SIZE_BYTES_MAX, filler } from './sector.ts';

export class NextFile {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  /** Resolves with the number of preallocated bytes. */
  #filling: Promise<number> | undefined;
  #isNeeded = false;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#path = join(directory, `next${TEMPORARY_SUFFIX}`);
  }

  /**
   * Starts in the background, unless it has started already. Errors are ignored: the log then creates a file itself.
   */
  prepare(sizeBytes: number): void {
    this.#filling ??= this.#fill(sizeBytes).catch(async () => {
      await this.#fileSystem.remove(this.#path).catch(() => undefined);
      return 0;
    });
  }

  async #fill(sizeBytes: number): Promise<number> {
    const file = await this.#fileSystem.open(this.#path, 'create');
    try {
      let filled = 0;
      do {
        const some = filler(Math.min(sizeBytes - filled, FILLER_SIZE_BYTES_MAX));
        await file.writeDurably(some, filled);
        filled += some.length;
      } while (filled < sizeBytes && !this.#isNeeded);
      return filled;
    } finally {
      await file.close();
    }
  }

  /**
   * Renames the file to `path`, or deletes it without one. Returns the number of preallocated bytes, or 0 for no file.
   */
  async take(path?: string): Promise<number> {
    this.#isNeeded = true;
    const prepared = (await this.#filling) ?? 0;
    const filled = prepared > 0 ? ((await this.#fileSystem.size(this.#path)) ?? 0) : 0;
    this.#filling = undefined;
    this.#isNeeded = false;
    if (filled > 0 && path !== undefined) await this.#fileSystem.rename(this.#path, path);
    else if (prepared > 0) await this.#fileSystem.remove(this.#path);
    return filled;
  }
}
