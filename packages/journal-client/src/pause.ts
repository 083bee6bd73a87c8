import { setTimeout as wait } from 'node:timers/promises';

/** Resolves after the delay, or at once when the signal is aborted. */
export async function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  await wait(delayMs, undefined, { signal }).catch(() => undefined);
}
