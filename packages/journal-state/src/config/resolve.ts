/** Finds the declaration of a key in the layers of a scope, now or after an earlier entry. */
import type { EntryLog } from '../log/entry-log.ts';
import { LargeMap } from '../past/large.ts';
import { EMPTY_DELTA } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ConfigEntry, DeltaItem, EntrySeq, StateDelta } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { UNSET } from './cell.ts';
import type { ConfigKey, Declared, KeyCell, KeyVersion } from './cell.ts';
import { deltaIn } from '../parse/change-parts.ts';
import { inheritedValue, inherits } from '../parse/interface.ts';
import type { LayerView } from './layer.ts';

/** Returns the declaration of an item in the entry `seq`. */
export function declaredBy(item: DeltaItem, seq: EntrySeq): Declared {
  if (item.action === 'Unset') return undefined;
  if (item.action === 'Remove') return null;
  return item.spec === undefined
    ? { set_by: seq, value: item.value }
    : { set_by: seq, spec: item.spec, value: item.value };
}

/** Returns the item after which a scope has this declaration. */
export function itemDeclaring(key: string, declared: Declared): DeltaItem {
  if (declared === undefined || declared === null)
    return { action: declared === null ? 'Remove' : 'Unset', key, previous: null, value: null };
  const { spec, value } = declared;
  return { action: 'Add', key, previous: null, ...(spec === undefined ? {} : { spec }), value };
}

/**
 * Reads earlier values of keys from the entries. It keeps the entries that it has parsed, so create a new one for each
 * query.
 */
export class VersionReader {
  readonly #entries: EntryLog;
  readonly #read = new LargeMap<number, ConfigEntry>();

  constructor(entries: EntryLog) {
    this.#entries = entries;
  }

  /** Returns the declaration of a cell at one of its versions. */
  read(cell: KeyCell, version: KeyVersion | undefined): Declared {
    if (version === undefined || version.setBy === UNSET) return undefined;
    if (version.seq === cell.seq) return cell.declared;
    const kept = version.isKept === true ? cell.keptValue(version.setBy)?.kept : undefined;
    if (kept !== undefined) return kept;
    const item = itemIn(this.#deltaOf(version.setBy, cell), cell.of);
    // If a rollback removes a key that a wider scope declares, there is no item for it.
    return item === undefined ? null : declaredBy(item, entrySeq(version.setBy));
  }

  /** Reads cells as they were right after an entry. @internal */
  at(sequence: number): Reading {
    return (cell) => this.read(cell, cell.versionAt(sequence));
  }

  hasTtl(sequence: number): boolean {
    return this.#entry(sequence).ttl_seconds !== null;
  }

  #entry(sequence: number): ConfigEntry {
    const entry = this.#read.get(sequence) ?? this.#entries.get(sequence);
    this.#read.set(sequence, entry);
    return entry;
  }

  #deltaOf(sequence: number, { scope }: KeyCell): StateDelta {
    const entry = this.#entry(sequence);
    if (entry.entry_type === 'Rollback') return EMPTY_DELTA;
    return (entry.change === undefined ? entry.state_delta : deltaIn(entry.change, scope)) ?? EMPTY_DELTA;
  }
}

/** Returns true if a rollback has written a version. If the key is absent, it then only hides the item of a wider scope. */
export const isFromRollback = (entries: EntryLog, { isKept, setBy }: KeyVersion): boolean =>
  entries.typeOf(setBy) === 'Rollback' ||
  (isKept === true && entries.isChange(setBy) && entries.get(setBy).change?.restores !== undefined);

/** Returns the interface that inherits, if the rollback `sequence` has kept old attributes in its place. */
export function coveredBy(sequence: number, cell: KeyCell): EffectiveItem | undefined {
  return cell.keptValue(sequence)?.covered;
}

const indexes = new WeakMap<StateDelta, ReadonlyMap<string, DeltaItem>>();

/** Returns the item of a delta for a key. */
const itemIn = (delta: StateDelta, { kind, key }: ConfigKey): DeltaItem | undefined =>
  indexItems(delta).get(`${kind}/${key}`);

function indexItems(delta: StateDelta): ReadonlyMap<string, DeltaItem> {
  const known = indexes.get(delta);
  if (known !== undefined) return known;
  const items = new Map<string, DeltaItem>();
  for (const kind of DELTA_KINDS) for (const item of delta[kind]) items.set(`${kind}/${item.key}`, item);
  indexes.set(delta, items);
  return items;
}

/** Returns true if both have the same value and attributes, even if different entries set them. */
export function sameDeclared(a: Declared, b: Declared): boolean {
  if (a === b) return true;
  if (a === null || a === undefined || b === null || b === undefined) return (a ?? null) === (b ?? null);
  return a.value === b.value && sameSpec(a.spec, b.spec);
}

function sameSpec(a: DeltaItem['spec'], b: DeltaItem['spec']): boolean {
  if (a === b) return true;
  return a !== undefined && b !== undefined && JSON.stringify(a) === JSON.stringify(b);
}

/** Returns the declaration of a cell at the time in question. */
type Reading = (cell: KeyCell) => Declared;

export const readPresent: Reading = (cell) => cell.declared;

/** Returns the declaration of a key in the narrowest layer that has one. `null` and undefined both mean that the key is absent. */
export function resolveKey(layers: readonly LayerView[], of: ConfigKey, read = readPresent): Declared {
  let partial: Declared[] | undefined;
  let whole: Declared;
  for (let at = layers.length - 1; at >= 0 && whole === undefined; at -= 1) {
    const cell = layers[at]?.cell(of);
    const declared = cell && read(cell);
    if (isPartial(of, declared)) (partial ??= []).push(declared);
    else whole = declared;
  }
  return partial === undefined ? whole : partial.reduceRight(overriding, whole);
}

/** Returns the cell of the narrowest layer that declares a key. */
export const originOf = (layers: readonly LayerView[], of: ConfigKey | undefined): KeyCell | undefined =>
  of && layers.findLast((layer) => layer.cell(of)?.isUnset === false)?.cell(of);

export const isPartial = ({ kind }: ConfigKey, declared: Declared): boolean =>
  kind === 'network' && inherits(declared?.value);

/** Returns the interface in effect if a scope declares `own`, and the wider scopes give it `wider`. */
export function overriding(wider: Declared, own: Declared): Declared {
  if (own === undefined) return wider;
  return own !== null && inherits(own.value)
    ? { ...own, value: inheritedValue(own.value ?? '', wider?.value) }
    : own;
}
