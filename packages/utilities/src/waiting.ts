/** Pauses between attempts, and waits that a signal can end. */
import { setTimeout } from 'node:timers/promises';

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
  await setTimeout(delayMs, undefined, { signal }).catch(() => undefined);
}

/** Waits for `work`, but rejects as soon as the signal is aborted. The work goes on, and its outcome is ignored. */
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
