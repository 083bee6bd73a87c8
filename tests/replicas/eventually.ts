import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 180_000;

/** Repeats `check` until it passes. Throws its last error after three minutes. */
export async function eventually<Result>(check: () => Promise<Result> | Result): Promise<Result> {
  for (const deadline = performance.now() + PATIENCE_MS; ; await sleep(500)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}
