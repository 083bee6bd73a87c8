/** Tracks the callers that wait until the backup contains a log index, and ends the pauses of the export for them. */
import { Sleepers } from '@pact-journal/utilities/internal/timing';

interface Flush {
  readonly index: number;
  resolve(): void;
  reject(error: unknown): void;
}

export class Flushes extends Sleepers {
  readonly #waiting = new Set<Flush>();

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Resolves with `reached`, and rejects with `fail`. */
  add(index: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.add({ index, resolve, reject });
      this.wake();
    });
  }

  /** Returns true if `reached(index)` would end a wait. */
  endsAt(index: number): boolean {
    return [...this.#waiting].some((flush) => flush.index <= index);
  }

  reached(index: number): void {
    for (const flush of this.#waiting) {
      if (flush.index > index) continue;
      this.#waiting.delete(flush);
      flush.resolve();
    }
  }

  fail(error: unknown): void {
    for (const flush of this.#waiting) flush.reject(error);
    this.#waiting.clear();
  }
}
