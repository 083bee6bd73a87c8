import { assert } from '../errors.ts';
import { lowerBound } from './sorted.ts';
import type { Past } from './past.ts';
import type { ListState, StoredList } from './stored-list.ts';

export interface EndingsState {
  readonly begun: readonly number[];
  readonly ended: readonly number[];
  readonly oldBegun: ListState;
  readonly oldEnded: ListState;
}

/** No entry can be ended by the first one. */
const OPEN = 0;

/**
 * Maps an entry that begins something, such as a TTL, to the entry that has ended it. Only the oldest open one and those
 * after it stay in memory.
 */
export class Endings {
  /** In ascending order. `#ended` has the end of each at the same position. */
  #begun: number[] = [];
  #ended: number[] = [];
  /** At least this many at the start of `#begun` have ended. */
  #settled = 0;
  readonly #oldBegun: StoredList;
  readonly #oldEnded: StoredList;

  constructor(past: Past) {
    this.#oldBegun = past.list();
    this.#oldEnded = past.list();
  }

  begin(sequence: number): void {
    this.#begun.push(sequence);
    this.#ended.push(OPEN);
  }

  end(sequence: number, by: number): void {
    const at = lowerBound(this.#begun, sequence);
    assert(this.#begun[at] === sequence, 'only what has begun can end');
    this.#ended[at] = by;
    while ((this.#ended[this.#settled] ?? OPEN) !== OPEN) this.#settled += 1;
    // Moving half of them at a time keeps the cost per ending constant.
    if (2 * this.#settled < this.#begun.length) return;
    for (const each of this.#begun.splice(0, this.#settled)) this.#oldBegun.push(each);
    for (const each of this.#ended.splice(0, this.#settled)) this.#oldEnded.push(each);
    this.#settled = 0;
  }

  /** Returns undefined if the entry has begun nothing, or if that has not ended. @throws HistoryReadError */
  get(sequence: number): number | undefined {
    const isRecent = sequence >= (this.#begun[0] ?? Infinity);
    const [begun, ended] = isRecent ? [this.#begun, this.#ended] : [this.#oldBegun, this.#oldEnded];
    const at = lowerBound(begun, sequence);
    const by = at < begun.length && begun.at(at) === sequence ? ended.at(at) : OPEN;
    return by === OPEN ? undefined : by;
  }

  freeze(): EndingsState {
    return {
      begun: this.#begun.slice(),
      ended: this.#ended.slice(),
      oldBegun: this.#oldBegun.freeze(),
      oldEnded: this.#oldEnded.freeze(),
    };
  }

  restore({ begun, ended, oldBegun, oldEnded }: EndingsState): void {
    const areNumbers = [begun, ended].every((list) => list.every(Number.isSafeInteger));
    assert(areNumbers && begun.length === ended.length, 'each beginning has a place for its end');
    this.#begun = begun.slice();
    this.#ended = ended.slice();
    this.#oldBegun.restore(oldBegun);
    this.#oldEnded.restore(oldEnded);
  }
}
