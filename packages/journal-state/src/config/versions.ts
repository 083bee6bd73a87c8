import type { Column } from '../past/column.ts';
import { lowerBound } from '../past/sorted.ts';

/**
 * The declaration of a key in a scope. `seq` is the entry that caused it. `setBy` is the entry that contains the item.
 * They differ if a rollback restored an older item. `setBy` is -1 if the scope declares nothing.
 */
export interface KeyVersion {
  readonly seq: number;
  readonly setBy: number;
  /** True if a rollback keeps the value of a wider scope until a wider scope changes the key. */
  readonly isKept?: boolean;
}

/**
 * The way to the earlier versions of a cell: the numbers of the newest one and of two milestones, or 0, and how many
 * there are. Every 16th version is a near milestone, and every 256th a far one.
 */
export type Trail = readonly [previous: number, near: number, far: number, count: number];

const NO_TRAIL: Trail = [0, 0, 0, 0];
const [NEAR_STEP, FAR_STEP] = [16, 256];
const [SEQ, SET_BY, IS_KEPT, PREVIOUS, NEAR, FAR, VERSION_NUMBERS] = [0, 1, 2, 3, 4, 5, 6];
const RECENT_SLOTS = 1024;
/** A longer trail gets an index in memory, when a reader first needs it. `pnpm bench read-log` measures the gain. */
const WALKED_VERSIONS_MAX = 4 * NEAR_STEP;

interface TrailIndex {
  /** The far milestones, the oldest first, and their entries. */
  readonly numbers: number[];
  readonly sequences: number[];
  /** The last result, and the entry that has replaced it. A reader of the log asks for it many times. */
  last?: { readonly version: KeyVersion; readonly until: number };
}

/**
 * The earlier versions of all cells. Each one contains the trail before it, so adding a version reads nothing. Cells with
 * the same history share it: an entry that changes a key on 100,000 such nodes adds one version.
 */
export class VersionLog {
  readonly #column: Column;
  /** The step that adds versions now, and the number of its first one. */
  #step = -1;
  #firstOfStep = 0;
  /** A hash table of the trails that were added last. Only the present step's trails count, as after a restore. */
  #recent: (Trail | undefined)[] | undefined;
  readonly #indexes = new WeakMap<object, TrailIndex>();

  constructor(column: Column) {
    this.#column = column;
  }

  /** Returns the trail with one more version. `step` stands for the present entry or command. Versions are shared only within it. */
  add({ seq, setBy, isKept }: KeyVersion, before: Trail | undefined, step: number): Trail {
    const [previous, near, far, older] = before ?? NO_TRAIL;
    const column = this.#column;
    const number = column.length / VERSION_NUMBERS + 1;
    if (step !== this.#step) {
      this.#step = step;
      this.#firstOfStep = number;
    }
    const recent = (this.#recent ??= new Array<Trail | undefined>(RECENT_SLOTS));
    const slot = (previous + 31 * seq) % RECENT_SLOTS;
    const known = recent[slot];
    if (
      known !== undefined &&
      known[0] >= this.#firstOfStep &&
      this.#field(known[0], PREVIOUS) === previous &&
      this.#field(known[0], SEQ) === seq &&
      this.#field(known[0], SET_BY) === setBy + 1 &&
      this.#field(known[0], IS_KEPT) === Number(isKept === true)
    )
      return known;
    column.push(seq);
    column.push(setBy + 1);
    column.push(Number(isKept === true));
    column.push(previous);
    column.push(near);
    column.push(far);
    const count = older + 1;
    return (recent[slot] = [
      number,
      count % NEAR_STEP === 0 ? number : near,
      count % FAR_STEP === 0 ? number : far,
      count,
    ]);
  }

  /**
   * Returns the newest version whose `seq` is at most `sequence`. `owner`: the one whose trail this is. With it, the time does not
   * grow with the length of the trail. @throws HistoryReadError
   */
  find(trail: Trail, sequence: number, owner?: object): KeyVersion | undefined {
    let [number] = trail;
    if (this.#field(number, SEQ) <= sequence) return this.#version(number);
    const index =
      owner !== undefined && trail[3] > WALKED_VERSIONS_MAX ? this.#indexOf(owner, trail) : undefined;
    if (index !== undefined) {
      const { last, numbers, sequences } = index;
      if (last !== undefined && last.version.seq <= sequence && sequence < last.until) return last.version;
      number = numbers[lowerBound(sequences, sequence + 1)] ?? number;
    }
    for (const link of [FAR, NEAR, PREVIOUS]) {
      let next = this.#field(number, link);
      for (; next !== 0 && this.#field(next, SEQ) > sequence; next = this.#field(number, link)) number = next;
    }
    const found = this.#field(number, PREVIOUS);
    if (found === 0) return undefined;
    const version = this.#version(found);
    if (index !== undefined) index.last = { version, until: this.#field(number, SEQ) };
    return version;
  }

  /** Returns the versions, the newest first. @throws HistoryReadError */
  *all([newest]: Trail): Generator<KeyVersion, void, undefined> {
    for (let number = newest; number !== 0; number = this.#field(number, PREVIOUS))
      yield this.#version(number);
  }

  /** Returns the index of a trail. It reads only the milestones that are new. */
  #indexOf(owner: object, [, , far]: Trail): TrailIndex {
    let known = this.#indexes.get(owner);
    if (known === undefined) this.#indexes.set(owner, (known = { numbers: [], sequences: [] }));
    const newest = known.numbers.at(-1) ?? 0;
    if (newest === far) return known;
    const added: { readonly number: number; readonly seq: number }[] = [];
    for (let number = far; number > newest; number = this.#field(number, FAR))
      added.push({ number, seq: this.#field(number, SEQ) });
    for (const { number, seq } of added.reverse()) {
      known.numbers.push(number);
      known.sequences.push(seq);
    }
    return known;
  }

  #version(number: number): KeyVersion {
    return {
      seq: this.#field(number, SEQ),
      setBy: this.#field(number, SET_BY) - 1,
      isKept: this.#field(number, IS_KEPT) === 1,
    };
  }

  #field(number: number, field: number): number {
    return this.#column.at((number - 1) * VERSION_NUMBERS + field);
  }
}
