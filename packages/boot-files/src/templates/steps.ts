/** Work that can pause. A member that renders a template for 100,000 nodes at once would miss its heartbeats. */
import { setImmediate } from 'node:timers/promises';

export type Steps<Result> = Generator<void, Result, undefined>;

/** A commit needs several turns of the event loop, and waits for one slice in each. */
const SLICE_MS = 1;
const CALLS_PER_PAUSE = 100;

export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Lets other work run between the steps. Stops early if `isWanted` returns false. */
export async function inSlices(steps: Steps<unknown>, isWanted: () => boolean): Promise<void> {
  while (isWanted()) {
    const endMs = performance.now() + SLICE_MS;
    while (performance.now() < endMs) if (steps.next().done === true) return;
    await setImmediate();
  }
}

type Call = Generator<unknown, unknown, unknown>;

const isCall = (value: unknown): value is Call =>
  typeof value === 'object' && value !== null && Reflect.get(value, Symbol.toStringTag) === 'Generator';

const PAUSE = Symbol('pause');

/** Lets a filter of LiquidJS work in steps. */
export function* asLiquidCall<Result>(steps: Steps<Result>): Generator<unknown, Result, unknown> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    yield PAUSE;
  }
}

/** Runs a generator of LiquidJS, which yields the generators that it calls and expects their results. */
export function* liquidSteps(first: Call): Steps<void> {
  const stack = [first];
  let [value, hasFailed]: [unknown, boolean] = [undefined, false];
  for (let calls = 1, call = stack.at(-1); call !== undefined; calls += 1, call = stack.at(-1)) {
    if (calls % CALLS_PER_PAUSE === 0 || value === PAUSE) yield;
    try {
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
