/** All time in this package comes from the host, so that tests and simulations can replace it. */
import type { Clock } from '@pact-journal/raft-core';

/** A timer must not keep the process alive. */
export interface Timers extends Clock {
  /** Returns the system time in ms since 1970. Certificates use it, because TLS checks them against that time. */
  wallMs(): number;
}

/** Resolves after the delay, or at once when the signal aborts. */
export function sleep(timers: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const end = (): void => {
      cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const cancel = timers.setTimer(delayMs, end);
    signal?.addEventListener('abort', end);
  });
}

/** Resolves after the work and the I/O that are pending now. */
export const nextTurn = (timers: Clock): Promise<void> => new Promise((resolve) => timers.defer(resolve));

/** Calls `work` at this interval, until the returned function is called. */
export function repeat(timers: Clock, intervalMs: number, work: () => void): () => void {
  const run = (): void => {
    cancel = timers.setTimer(intervalMs, run);
    work();
  };
  let cancel = timers.setTimer(intervalMs, run);
  return () => cancel();
}

/** Long work gets this many milliseconds at a time. */
const SLICE_MS = 5;

/** Divides a long loop into slices, so that commits and heartbeats run in between. */
export class Slices {
  readonly #timers: Clock;
  #endMs: number;

  constructor(timers: Clock) {
    this.#timers = timers;
    this.#endMs = timers.now() + SLICE_MS;
  }

  get isUsedUp(): boolean {
    return this.#timers.now() >= this.#endMs;
  }

  /** Lets other work run, and begins the next slice. */
  async next(): Promise<void> {
    await nextTurn(this.#timers);
    this.#endMs = this.#timers.now() + SLICE_MS;
  }
}
