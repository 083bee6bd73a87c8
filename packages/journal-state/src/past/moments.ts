import { assert } from '../errors.ts';
import { LargeMap } from './large.ts';

/** An object that changes in place. */
export interface Changing<State extends object> {
  /** Returns its state, which later changes do not affect. */
  freeze(): State;
}

/** The objects as they were at one time. */
export interface Frozen {
  stateOf<State extends object>(object: Changing<State>): State;
  release(): void;
}

/** The time from one moment to the next, with the state of each object before its first change in it. */
interface Period {
  readonly saved: LargeMap<object, object>;
  next?: Period;
}

/** Lets a snapshot read millions of objects while commands change them. It copies only those that change. */
export class Moments {
  #period: Period | undefined;
  #unreleased = 0;

  beforeChange(object: Changing<object>): void {
    const saved = this.#period?.saved;
    if (saved?.has(object) === false) saved.set(object, object.freeze());
  }

  now(): Frozen {
    let first: Period | undefined = { saved: new LargeMap() };
    if (this.#period !== undefined) this.#period.next = first;
    this.#period = first;
    this.#unreleased += 1;
    return {
      stateOf: <State extends object>(object: Changing<State>): State => {
        assert(first !== undefined, 'a snapshot is not read after its release');
        for (let period: Period | undefined = first; period !== undefined; period = period.next) {
          const state = period.saved.get(object);
          if (state !== undefined) return state as State;
        }
        return object.freeze();
      },
      release: () => {
        if (first === undefined) return;
        first = undefined;
        this.#unreleased -= 1;
        if (this.#unreleased === 0) this.#period = undefined;
      },
    };
  }
}
