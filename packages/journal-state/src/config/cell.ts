import { entrySeq } from '../parse/fields.ts';
import type { Changing } from '../past/moments.ts';
import type { RecordDigest } from '../table-digest.ts';
import type { DeltaItem, DeltaKind, GroupScope, Scope } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import type { KeyVersion, Trail, VersionLog } from './versions.ts';

export type { KeyVersion };

/**
 * A key with its kind. There is only one object per key, so 100,000 nodes that declare it share the object and can be
 * found from it.
 */
export interface ConfigKey {
  readonly kind: DeltaKind;
  readonly key: string;
  /** The position among all keys, in the order of first use. @internal */
  readonly number: number;
  readonly digest: RecordDigest;
  /** Has the earlier versions of its cells. @internal */
  readonly versions: VersionLog;
  /** What each scope declares for this key, in the order of its first declaration. */
  readonly cells: KeyCell[];
  /** How many of these cells keep a value only until a wider scope changes the key. */
  kept: number;
}

/** The value of `setBy` if the scope declares nothing for the key. */
export const UNSET = -1;

/** Combines `setBy` and `isKept` in one number. */
const sourceOf = ({ setBy, isKept }: KeyVersion): number => (isKept === true ? UNSET - 1 - setBy : setBy);
const setByOf = (source: number): number => (source < UNSET ? UNSET - 1 - source : source);

/** The full declaration of a key: an item, `null` if the key is removed, or undefined if the scope declares nothing. */
export type Declared = EffectiveItem | null | undefined;

/**
 * The stored form of an item: a plain value, or one with attributes. `null`: the key is removed. `false`: a rollback has
 * removed it. Undefined: nothing is declared.
 */
export type Held =
  string | { readonly value: string | null; readonly spec: DeltaItem['spec'] } | null | false | undefined;

function hold(declared: Declared, isOfRollback: boolean): Held {
  if (declared === null && isOfRollback) return false;
  if (declared === null || declared === undefined) return declared;
  const { value, spec } = declared;
  return spec === undefined && value !== null ? value : { value, spec };
}

/** A value that a cell keeps for a wider scope. The entry that set it does not show which scope that was. */
export interface KeptValue {
  readonly setBy: number;
  readonly kept: Declared;
  /** The scope's own declaration, which returns when the keeping ends. */
  readonly covered: EffectiveItem | undefined;
}

export interface CellState {
  readonly seq: number;
  readonly source: number;
  readonly held: Held;
  readonly trail: Trail | undefined;
  readonly keptValues: readonly KeptValue[] | undefined;
}

/**
 * One key in one scope: its present declaration, and the entries of the earlier ones. There can be millions of cells,
 * so they are small. Earlier values are read from the entries.
 */
export class KeyCell implements Changing<CellState> {
  readonly of: ConfigKey;
  readonly scope: Scope | GroupScope;
  /** The position in `of.cells`. */
  readonly rank: number;
  seq = UNSET;
  /** The entry that contains the item. Below `UNSET` if the item is only kept. */
  source = UNSET;
  #held: Held = undefined;
  /** Undefined if the key has not changed. */
  #trail: Trail | undefined = undefined;
  #keptValues: readonly KeptValue[] | undefined = undefined;

  constructor(scope: Scope | GroupScope, of: ConfigKey, rank = of.cells.length) {
    this.scope = scope;
    this.of = of;
    this.rank = rank;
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
    if (held === undefined) return held;
    if (held === null || held === false) return null;
    const set_by = entrySeq(this.setBy);
    if (typeof held === 'string') return { set_by, value: held };
    return held.spec === undefined
      ? { set_by, value: held.value }
      : { set_by, spec: held.spec, value: held.value };
  }

  /** True if the scope declares an item. False if it removes the key or declares nothing. */
  get hasItem(): boolean {
    return this.#held !== undefined && this.#held !== null && this.#held !== false;
  }

  get isUnset(): boolean {
    return this.#held === undefined;
  }

  /** True if a `Remove` has removed the key. False if a rollback only hides the item of a wider scope. */
  get isForbidden(): boolean {
    return this.#held === null && !(this.isKept && this.setBy === this.seq);
  }

  /** `isOfRollback`: the entry `setBy` is a rollback. It matters only for a removed key. */
  set(version: KeyVersion, declared: Declared, isOfRollback = false): void {
    if (this.seq !== UNSET) this.#trail = this.of.versions.add(this, this.#trail, version.seq);
    this.seq = version.seq;
    this.source = sourceOf(version);
    this.#held = hold(declared, isOfRollback);
  }

  /** Returns the version right after `sequence`, or undefined if the key did not exist yet. */
  versionAt(sequence: number): KeyVersion | undefined {
    if (this.seq <= sequence) return this;
    return this.#trail && this.of.versions.find(this.#trail, sequence, this);
  }

  /** Cells of one key with the same text have the same versions. @internal */
  get lineage(): string {
    return `${String(this.seq)} ${String(this.source)} ${String(this.#trail?.[0] ?? 0)}`;
  }

  /** Returns all versions, the newest first. */
  *versions(): Generator<KeyVersion, void, undefined> {
    const trail = this.#trail;
    yield { seq: this.seq, setBy: this.setBy, isKept: this.isKept };
    if (trail !== undefined) yield* this.of.versions.all(trail);
  }

  /** Remembers the declaration that `set` has just stored. */
  rememberKept(covered?: EffectiveItem): void {
    const others = this.#keptValues?.filter(({ setBy }) => setBy !== this.setBy) ?? [];
    this.#keptValues = [...others, { setBy: this.setBy, kept: this.declared, covered }];
  }

  keptValue(sequence: number): KeptValue | undefined {
    return this.#keptValues?.find(({ setBy }) => setBy === sequence);
  }

  freeze(): CellState {
    const { seq, source } = this;
    return { seq, source, held: this.#held, trail: this.#trail, keptValues: this.#keptValues };
  }

  restore({ seq, source, held, trail, keptValues }: CellState): void {
    this.seq = seq;
    this.source = source;
    this.#held = held;
    this.#trail = trail;
    this.#keptValues = keptValues;
  }
}
