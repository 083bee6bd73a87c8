/** Pauses between attempts, and waits that a signal, an event or a time limit can end. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Returns the pause after this number of failures, from 1. It doubles from `first` up to `last`, in their unit. */
export function doubled(failures: number, first: number, last = Infinity): number {
  return Math.min(last, first * 2 ** (failures - 1));
}

/** Like {@link doubled}, but moved by up to 25 % at random, so that many callers do not retry at the same time. */
export function backoffMs(failures: number, firstMs = 50, lastMs = 1_000): number {
  return doubled(failures, firstMs, lastMs) * (0.75 + Math.random() / 2);
}

/** Resolves after the delay, or at once when the signal is aborted. */
export async function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  await sleep(delayMs, undefined, { signal }).catch(() => undefined);
}

/** Waits for `work`, but rejects as soon as the signal is aborted. The work continues, and its outcome is ignored. */
export function untilAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
  errorOf = (aborted: AbortSignal): Error => aborted.reason as Error,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(errorOf(signal));
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/** Waits for `work`. After `timeoutMs`, returns or throws what `late` does, and the work continues. */
export function orAfter<Result>(
  work: Promise<Result>,
  timeoutMs: number,
  late: () => Result,
): Promise<Result> {
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise((resolve) => (timer = setTimeout(resolve, timeoutMs))).then(late);
  return Promise.race([work, expired]).finally(() => clearTimeout(timer));
}

/** Pauses that an event can end early. */
export class Sleepers {
  readonly #ends = new Set<() => void>();

  get size(): number {
    return this.#ends.size;
  }

  /** Resolves after the delay, or with {@link wake}. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#ends.delete(end);
        resolve();
      };
      const timer = setTimeout(end, Math.max(0, delayMs));
      this.#ends.add(end);
    });
  }

  wake(): void {
    for (const end of this.#ends) end();
  }
}
