/** Work that can pause. The caller can let other work run at each `yield`. */

/** A computation with pauses. @internal */
export type Steps<Result = void> = Generator<undefined, Result, undefined>;

/** The results of a search. Each undefined is a pause. @internal */
export type Matches<Item> = Generator<Item | undefined, void, undefined>;

/** Runs all steps at once. @internal */
export function toEnd<Result>(steps: Iterator<unknown, Result, undefined>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

export function* withoutPauses<Item>(steps: Iterable<Item | undefined>): Generator<Item, void, undefined> {
  for (const item of steps) if (item !== undefined) yield item;
}
