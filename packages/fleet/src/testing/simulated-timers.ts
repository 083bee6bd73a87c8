/** Timers whose time passes only when a test advances it. */
import type { Timers } from '../timers.ts';

const START_MS = Date.UTC(2026, 0, 1);

const nextRealTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** All callers share one wait, because two of them would each take the other for unfinished work. */
let settling: Promise<void> | undefined;

async function runUntilIdle(): Promise<void> {
  do await nextRealTurn();
  while (process.getActiveResourcesInfo().includes('Immediate'));
  settling = undefined;
}

/**
 * Deferred work and timers without a delay run on the real event loop, and take no time. The journal pauses its long work there too, so the time stands still
 * until that loop has nothing left to do. A slow host therefore gets the same result as a fast one.
 */
export class SimulatedTimers implements Timers {
  readonly #startMs: number;
  #nowMs = 0;
  /** The callbacks by their due time, each set in the order of their creation. */
  readonly #due = new Map<number, Set<() => void>>();
  /** The keys of `#due`, the latest first. */
  readonly #times: number[] = [];

  /** `startMs`: the first system time, in ms since 1970. */
  constructor(startMs: number = START_MS) {
    this.#startMs = startMs;
  }

  now(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#startMs + this.#nowMs;
  }

  defer(callback: () => void): void {
    setImmediate(callback);
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    if (delayMs <= 0) {
      const immediate = setImmediate(callback);
      return () => clearImmediate(immediate);
    }
    const callbacks = this.#callbacksAt(this.#nowMs + Math.ceil(delayMs));
    // Two timers can have the same callback.
    const own = (): void => callback();
    callbacks.add(own);
    return () => void callbacks.delete(own);
  }

  /** Resolves when only timers can cause further work. */
  settle(): Promise<void> {
    return (settling ??= runUntilIdle());
  }

  /** Runs the timers of this period, unless `isDone` returns true after one of them. Returns true in that case. Calls must not overlap. */
  async advance(ms: number, isDone: () => boolean = () => false): Promise<boolean> {
    const endMs = this.#nowMs + ms;
    await this.settle();
    while (!isDone()) {
      const dueMs = this.#times.at(-1) ?? Infinity;
      this.#nowMs = Math.min(dueMs, endMs);
      if (dueMs > endMs) return false;
      const callbacks = this.#due.get(dueMs) ?? new Set();
      this.#times.pop();
      this.#due.delete(dueMs);
      if (callbacks.size === 0) continue;
      for (const callback of callbacks) callback();
      await this.settle();
    }
    return true;
  }

  #callbacksAt(dueMs: number): Set<() => void> {
    const known = this.#due.get(dueMs);
    if (known !== undefined) return known;
    const callbacks = new Set<() => void>();
    this.#due.set(dueMs, callbacks);
    // Most timers are short, so the search begins with the earliest.
    this.#times.splice(this.#times.findLastIndex((each) => each > dueMs) + 1, 0, dueMs);
    return callbacks;
  }
}
