/** Combines two changes of one item field by field, such as a lock and a new shell of one account. */
import { encodeUtf8, formatHash } from '../canonical.ts';
import type { Declared } from '../config/cell.ts';
import { JournalStateError } from '../errors.ts';
import type { Moment } from './moment.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { deltaIn } from '../parse/change-parts.ts';
import { EMPTY_DELTA, parseStateDelta } from '../parse/delta.ts';
import { byName, isAttributes } from '../parse/interface.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, DeltaItem, DeltaKind } from '../types.ts';
import {
  accountFields,
  accountText,
  declaredAs,
  differing,
  isAccount,
  itemFields,
  type ItemFields,
  type ScopedKey,
} from './fields.ts';
import type { MomentLayer } from './layer.ts';

const indexes = new WeakMap<readonly DeltaItem[], ReadonlyMap<string, DeltaItem>>();

/** Returns what a change declares for one key of one scope. */
export function itemIn(change: Change, { scope, kind, key }: ScopedKey): DeltaItem | undefined {
  const items = deltaIn(change, scope)?.[kind];
  if (items === undefined) return undefined;
  const index = indexes.get(items) ?? new Map(items.map((item) => [canonicalKey(kind, item.key), item]));
  indexes.set(items, index);
  return index.get(canonicalKey(kind, key));
}

/** Returns the layer from which a place gets its item, and the narrower ones up to its own. A group inherits what its nodes inherit. */
function layersBehind(moment: Moment, { scope, kind, key }: ScopedKey): readonly MomentLayer[] {
  const own = moment.layer(scope);
  // An interface inherits attribute by attribute, so it never copies a wider value.
  if (own.get(kind, key) !== undefined || kind === 'network') return [own];
  const Node =
    scope !== 'Global' && 'Group' in scope ? moment.tables.groups.get(scope.Group)?.[0] : undefined;
  const wider = moment.widerLayers(Node === undefined ? scope : { Node }).filter((layer) => layer !== own);
  return [
    ...wider.slice(
      Math.max(
        0,
        wider.findLastIndex((layer) => layer.get(kind, key) !== undefined),
      ),
    ),
    own,
  ];
}

/** Returns the value from which a change of single fields starts. */
export function startingValue(moment: Moment, place: ScopedKey): Declared {
  const found = layersBehind(moment, place)[0]?.get(place.kind, place.key);
  return found === 'forbidden' ? null : found;
}

/** Returns the items of other uncommitted rollouts that the item of the rollout `id` would hide: older ones, and wider ones of an account. */
export function hiddenItems(
  committed: Moment,
  place: ScopedKey,
  id: number,
  rollouts: readonly { readonly id: number; readonly change: Change }[],
): readonly DeltaItem[] {
  const wider = isAccount(place.kind, place.key)
    ? layersBehind(committed, place)
        .slice(0, -1)
        .map(({ scope }) => ({ ...place, scope }))
    : [];
  return rollouts.flatMap((other) => {
    const places = other.id < id ? [...wider, place] : other.id > id ? wider : [];
    return places.flatMap((each) => itemIn(other.change, each) ?? []).slice(-1);
  });
}

/** Changes nothing in the tables. */
export class ItemMerge {
  /** The merged accounts that the journal lacks, by their hashes. */
  readonly contents = new Map<string, Uint8Array>();
  readonly #accounts = new Map<string | null, ItemFields>();
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns undefined for a value that can only be replaced as a whole. An account or interface that is not declared has no fields yet. */
  fieldsOf({ kind, key }: ScopedKey, declared: Declared): ItemFields | undefined {
    if (declared === null) return undefined;
    if (isAccount(kind, key))
      return declared
        ? (this.#accounts.get(declared.value) ?? accountFields(this.#tables, declared.value))
        : {};
    if (kind !== 'network') return declared && itemFields(declared);
    const value = declared?.value ?? '';
    return declared === undefined || isAttributes(value) ? Object.fromEntries(byName(value)) : undefined;
  }

  fieldsOfItem(place: ScopedKey, item: DeltaItem): ItemFields | undefined {
    return this.fieldsOf(place, declaredAs(item) ?? null);
  }

  /** Returns the item with the fields `names` of `source`, or undefined if they do not fit it, as the mode of a file does not fit a link. */
  withFields(
    place: ScopedKey,
    item: DeltaItem,
    source: ItemFields,
    names: readonly string[],
  ): DeltaItem | undefined {
    const present = this.fieldsOfItem(place, item);
    if (present === undefined) return undefined;
    const taken = differing(present, source).filter((name) => names.includes(name));
    if (taken.length === 0) return item;
    if (present['type'] !== source['type'] || present['edit'] !== source['edit']) return undefined;
    const all = { ...present, ...Object.fromEntries(taken.map((name) => [name, source[name]])) };
    return this.#itemWith(
      place.kind,
      item,
      Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)),
    );
  }

  /** Returns what a node gets that has several uncommitted changes of one item. Each contributes the fields in which it differs from `base`. */
  joined(place: ScopedKey, base: Declared, older: readonly DeltaItem[], newest: DeltaItem): DeltaItem {
    const start = this.fieldsOf(place, base);
    if (start === undefined) return newest;
    const changes = [...older, newest].flatMap((item) => {
      const fields = this.fieldsOfItem(place, item) ?? start;
      return differing(start, fields).map((name) => [name, fields[name]] as const);
    });
    const names = changes.map(([name]) => name);
    return this.withFields(place, newest, { ...start, ...Object.fromEntries(changes) }, names) ?? newest;
  }

  #itemWith(kind: DeltaKind, item: DeltaItem, fields: ItemFields): DeltaItem | undefined {
    if (kind === 'network') return { ...item, value: Object.values(fields).flat().join(' ') };
    if (isAccount(kind, item.key)) {
      const bytes = encodeUtf8(accountText(fields));
      const value = formatHash(this.#tables.sha256(bytes));
      this.#accounts.set(value, fields);
      if (this.#tables.contents.access(value) === undefined) this.contents.set(value, bytes);
      return { ...item, value };
    }
    const { value = null, ...attributes } = fields;
    const spec =
      kind === 'mounts'
        ? { fs_type: '', options: '', read_only: false, source: value, ...attributes }
        : attributes;
    const merged = {
      action: 'Add',
      key: item.key,
      value,
      ...(Object.keys(attributes).length > 0 && { spec }),
    };
    try {
      return parseStateDelta({ ...EMPTY_DELTA, [kind]: [merged] }, 'merged')[kind][0];
    } catch (error) {
      if (error instanceof JournalStateError) return undefined;
      throw error;
    }
  }
}
