/** Tracks the callers that wait until the backup contains a log index, and ends the pauses of the export for them. */

interface Flush {
  readonly index: number;
  resolve(): void;
  reject(error: unknown): void;
}

export class Flushes {
  readonly #waiting = new Set<Flush>();
  readonly #pauses = new Set<() => void>();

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

  /** Ends all running pauses. */
  wake(): void {
    for (const end of this.#pauses) end();
  }

  /** Resolves after the delay, with `wake`, or with the event of `subscribe`, which returns its own undo. */
  pause(delayMs: number, subscribe?: (listener: () => void) => () => void): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        unsubscribe?.();
        this.#pauses.delete(end);
        resolve();
      };
      const timer = setTimeout(end, Math.max(0, delayMs));
      const unsubscribe = subscribe?.(end);
      this.#pauses.add(end);
    });
  }
}
