/** Work that can pause. A member that renders a template for 100,000 nodes at once would miss its heartbeats. */
import type { Steps } from '@pact-journal/journal-state/internal/config';

/** A quarter of a time slice. */
const STEP_MS = 0.25;

type Call = Generator<unknown, unknown, unknown>;

const isCall = (value: unknown): value is Call =>
  typeof value === 'object' && value !== null && Reflect.get(value, Symbol.toStringTag) === 'Generator';

/**
 * Runs a generator of LiquidJS, which yields the generators that it calls and expects their results. `onResume` gets each of
 * these results, and can throw.
 */
export function* liquidSteps(first: Call, onResume: (value: unknown) => void): Steps<void> {
  const stack = [first];
  let [value, hasFailed]: [unknown, boolean] = [undefined, false];
  let pauseMs = performance.now() + STEP_MS;
  for (let call = stack.at(-1); call !== undefined; call = stack.at(-1)) {
    // A single call can take long, so their number says little.
    if (performance.now() > pauseMs) {
      yield;
      pauseMs = performance.now() + STEP_MS;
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
