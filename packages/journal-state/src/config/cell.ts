import { LIST_PART_SIZE, LargeList } from '../log/large.ts';
import { entrySeq } from '../parse/fields.ts';
import type { RecordDigest } from '../tables/table-digest.ts';
import type { DeltaItem, DeltaKind, GroupScope, Scope } from '../types.ts';
import type { EffectiveItem } from '../view.ts';

/**
 * A key with its kind. There is only one object per key, so 100,000 nodes that declare it share the object and can be
 * found from it.
 */
export interface ConfigKey {
  readonly kind: DeltaKind;
  readonly key: string;
  readonly digest: RecordDigest;
  /** What each scope declares for this key, in the order of its first declaration. */
  readonly cells: KeyCell[];
  /** How many of these cells keep a value only until a wider scope changes the key. */
  kept: number;
}

/** The value of `setBy` if the scope declares nothing for the key. */
export const UNSET = -1;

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

/** Combines `setBy` and `isKept` in one number. */
const sourceOf = ({ setBy, isKept }: KeyVersion): number => (isKept === true ? UNSET - 1 - setBy : setBy);
const setByOf = (source: number): number => (source < UNSET ? UNSET - 1 - source : source);

/** The full declaration of a key: an item, `null` if the key is removed, or undefined if the scope declares nothing. */
export type Declared = EffectiveItem | null | undefined;

/**
 * The stored form of an item: a plain value, or one with attributes. `null`: the key is removed. Undefined: nothing is
 * declared.
 */
type Held = string | { readonly value: string | null; readonly spec: DeltaItem['spec'] } | null | undefined;

function hold(declared: Declared): Held {
  if (declared === null || declared === undefined) return declared;
  const { value, spec } = declared;
  return spec === undefined && value !== null ? value : { value, spec };
}

/**
 * One key in one scope: its present declaration, and the entries of the earlier ones. There can be millions of cells,
 * so they are small. Earlier values are read from the entries.
 */
export class KeyCell {
  readonly of: ConfigKey;
  readonly scope: Scope | GroupScope;
  seq = UNSET;
  /** The entry that contains the item. Below `UNSET` if the item is only kept. */
  source = UNSET;
  #held: Held = undefined;
  /** Earlier versions in ascending order, as pairs of `seq` and `source`. Undefined if the key has not changed. */
  #older: number[] | LargeList<number> | undefined = undefined;

  constructor(scope: Scope | GroupScope, of: ConfigKey) {
    this.scope = scope;
    this.of = of;
  }

  get setBy(): number {
    return setByOf(this.source);
  }

  get isKept(): boolean {
    return this.source < UNSET;
  }

  /** The present declaration. */
  get declared(): Declared {
    const held = this.#held;
    if (held === null || held === undefined) return held;
    const set_by = entrySeq(this.setBy);
    if (typeof held === 'string') return { set_by, value: held };
    return held.spec === undefined
      ? { set_by, value: held.value }
      : { set_by, spec: held.spec, value: held.value };
  }

  /** True if the scope declares an item. False if it removes the key or declares nothing. */
  get hasItem(): boolean {
    return this.#held !== undefined && this.#held !== null;
  }

  get isUnset(): boolean {
    return this.#held === undefined;
  }

  set(version: KeyVersion, declared: Declared): void {
    if (this.seq !== UNSET) {
      if (this.#older === undefined) this.#older = [this.seq, this.source];
      else {
        // Most cells have few versions, and a plain array needs less memory for them.
        if (Array.isArray(this.#older) && this.#older.length >= LIST_PART_SIZE)
          this.#older = new LargeList(this.#older);
        this.#older.push(this.seq);
        this.#older.push(this.source);
      }
    }
    this.seq = version.seq;
    this.source = sourceOf(version);
    this.#held = hold(declared);
  }

  /** Returns the version right after `sequence`, or undefined if the key did not exist yet. */
  versionAt(sequence: number): KeyVersion | undefined {
    if (this.seq <= sequence) return this;
    let low = 0;
    let high = this.#olderCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#olderAt(middle).seq <= sequence) low = middle + 1;
      else high = middle;
    }
    return low === 0 ? undefined : this.#olderAt(low - 1);
  }

  /** Returns all versions, the newest first. */
  *versions(): Generator<KeyVersion, void, undefined> {
    yield { seq: this.seq, setBy: this.setBy, isKept: this.isKept };
    for (let at = this.#olderCount - 1; at >= 0; at -= 1) yield this.#olderAt(at);
  }

  get #olderCount(): number {
    return (this.#older?.length ?? 0) / 2;
  }

  #olderAt(at: number): KeyVersion {
    const source = this.#older?.at(2 * at + 1) ?? UNSET;
    return { seq: this.#older?.at(2 * at) ?? UNSET, setBy: setByOf(source), isKept: source < UNSET };
  }
}
