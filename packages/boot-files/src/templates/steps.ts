/** Work that can pause. A member that renders a template for 100,000 nodes at once would miss its heartbeats. */
import type { Steps } from '@pact-journal/journal-state';
import { setImmediate } from 'node:timers/promises';

/** A commit needs several turns of the event loop, and waits for one slice in each. */
const SLICE_MS = 1;

/** Runs steps for about `ms`. Returns true if they have ended. */
export function endsWithin(steps: Steps<unknown>, ms = SLICE_MS): boolean {
  const endMs = performance.now() + ms;
  do if (steps.next().done === true) return true;
  while (performance.now() < endMs);
  return false;
}

/** Lets other work run between the steps. Stops early if `isWanted` returns false. */
export async function inSlices(steps: Steps<unknown>, isWanted: () => boolean): Promise<void> {
  while (isWanted() && !endsWithin(steps)) await setImmediate();
}

type Call = Generator<unknown, unknown, unknown>;

const isCall = (value: unknown): value is Call =>
  typeof value === 'object' && value !== null && Reflect.get(value, Symbol.toStringTag) === 'Generator';

/** Lets a filter of LiquidJS work in steps. */
export function* asLiquidCall<Result>(steps: Steps<Result>): Generator<unknown, Result, unknown> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    yield;
  }
}

/**
 * Runs a generator of LiquidJS, which yields the generators that it calls and expects their results. `onResume` gets each of
 * these results, and can throw.
 */
export function* liquidSteps(first: Call, onResume: (value: unknown) => void): Steps<void> {
  const stack = [first];
  let [value, hasFailed]: [unknown, boolean] = [undefined, false];
  let pauseMs = performance.now() + SLICE_MS / 4;
  for (let call = stack.at(-1); call !== undefined; call = stack.at(-1)) {
    // A single call can take long, so their number says little.
    if (performance.now() > pauseMs) {
      yield;
      pauseMs = performance.now() + SLICE_MS / 4;
    }
    try {
      if (!hasFailed) onResume(value);
      const step: IteratorResult<unknown, unknown> = hasFailed ? call.throw(value) : call.next(value);
      value = step.value;
      hasFailed = false;
      if (step.done === true) stack.pop();
      if (isCall(value)) stack.push(value);
    } catch (error) {
      value = error;
      hasFailed = true;
      stack.pop();
    }
  }
  if (hasFailed) throw value;
}
