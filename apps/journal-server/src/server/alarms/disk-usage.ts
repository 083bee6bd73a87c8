/** Measures the size of the data directory and the free space on its file system. */
import { stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listDirectory } from '@pact-journal/utilities/internal/system';
import type { DiskFacts } from '@pact-journal/journal/internal/member';
import { orAfter } from '@pact-journal/utilities/internal/timing';

/** The size is measured at most this often, in milliseconds, because that is slow for a large log. */
const WALKED_FOR_MS = 10_000;
/** The pause after a measurement is also this many times as long as it took. A long history has many files. */
const PAUSE_FACTOR = 50;
/** A measurement rests after this many files, so that a long history does not delay the first boots. */
const FILES_PER_STEP = 500;
const REST_MS = 500;

/** How long a status waits for the disk, in milliseconds. */
const PATIENCE_MS = 300;

export class DiskUsage {
  readonly #dataDir: string;
  readonly #isFull: () => boolean;
  #usedBytes = 0;
  /** A time of performance.now. It is infinite during a measurement. */
  #nextWalkMs = 0;
  /** Only the first step of the first measurement is awaited. */
  #firstWalk: Promise<void> | undefined;
  #last: DiskFacts | undefined;

  /**
   * `isFull` returns true if a write failed because of missing space. A quota can cause this on a disk with free space.
   */
  constructor(dataDir: string, isFull: () => boolean = () => false) {
    this.#dataDir = dataDir;
    this.#isFull = isFull;
  }

  /** Returns undefined if the file system does not report its size. Never rejects. */
  async facts(): Promise<DiskFacts | undefined> {
    const dataDir = this.#dataDir;
    try {
      const isDue = performance.now() >= this.#nextWalkMs;
      const walk = isDue ? new Promise<void>((resolve) => void this.#measureSize(resolve)) : undefined;
      await (this.#firstWalk ??= walk);
      const { bsize, bavail, blocks } = await statfs(dataDir);
      const freeBytes = this.#isFull() ? 0 : bavail * bsize;
      this.#last = { dataDir, usedBytes: this.#usedBytes, freeBytes, totalBytes: blocks * bsize };
      return this.#last;
    } catch {
      return undefined;
    }
  }

  /** Like {@link facts}, but returns the last result if the disk is too busy. */
  recent(): Promise<DiskFacts | undefined> {
    return orAfter(this.facts(), PATIENCE_MS, () => this.#last);
  }

  /** The last result, or undefined before the first one. */
  get last(): DiskFacts | undefined {
    return this.#last;
  }

  /** Until a measurement is complete, the size is the last result, or what was found so far. */
  async #measureSize(onStep: () => void): Promise<void> {
    let startedMs = performance.now();
    let [bytes, files] = [0, 0];
    this.#nextWalkMs = Infinity;
    try {
      for await (const size of sizesIn(this.#dataDir)) {
        bytes += size;
        if ((files += 1) % FILES_PER_STEP !== 0) continue;
        this.#usedBytes = Math.max(this.#usedBytes, bytes);
        onStep();
        await sleep(REST_MS, undefined, { ref: false });
        startedMs += REST_MS;
      }
      this.#usedBytes = bytes;
    } catch {
      // Reading the directory needs a file descriptor. `statfs` works without one.
    }
    const endedMs = performance.now();
    this.#nextWalkMs = endedMs + Math.max(WALKED_FOR_MS, PAUSE_FACTOR * (endedMs - startedMs));
    onStep();
  }
}

/** Returns the number of bytes of each file in a directory. Ignores files that disappear. */
async function* sizesIn(directory: string): AsyncGenerator<number> {
  for (const entry of await listDirectory(directory)) {
    const path = join(directory, entry.name);
    try {
      if (entry.kind === 'directory') yield* sizesIn(path);
      else yield await allocated(path);
    } catch {
      continue;
    }
  }
}

async function allocated(path: string): Promise<number> {
  const found = await stat(path).catch(() => undefined);
  return (found?.blocks ?? 0) * 512;
}
