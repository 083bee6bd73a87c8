/** Runs a generator in time slices. It can pause at each `yield`. */
import { setImmediate } from 'node:timers/promises';

type Work<Result> = Iterator<unknown, Result, undefined>;

/** A commit needs several turns of the event loop, and waits for one slice in each. */
const SLICE_MS = 1;

/** Runs steps for about `ms`, or until one yields a promise. Returns the last one. */
export function runSlice<Result>(steps: Work<Result>, ms: number): IteratorResult<unknown, Result> {
  const endMs = performance.now() + ms;
  for (;;) {
    const step = steps.next();
    if (step.done === true || step.value instanceof Promise || performance.now() >= endMs) return step;
  }
}

/** Runs steps for about `ms`. Returns true if they have ended. */
export const endsWithin = (steps: Work<unknown>, ms = SLICE_MS): boolean => runSlice(steps, ms).done === true;

/** Lets other work run between the steps. Stops early if `isWanted` returns false. */
export async function inSlices(steps: Work<unknown>, isWanted: () => boolean): Promise<void> {
  while (isWanted() && !endsWithin(steps)) await setImmediate();
}
