/**
 * Reads configuration as people write it: one table per kind, with the keys and their values. Each value becomes an Add.
 *
 *     [kernel]
 *     vm.swappiness = 10
 *     [mounts."/scratch"]
 *     source = "10.0.0.1@o2ib:/scratch"
 *     type = "lustre"
 *
 * The table `remove` lists keys per kind that must not exist, even if a wider scope has them.
 */
import { DELTA_KINDS, type DeltaItem, type DeltaKind, type StateDelta } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { accountPath, isAccountTable } from './accounts.ts';
import { typedItems } from './fields/delta-item.ts';
import { keyOfPart } from './fields/edits.ts';
import { tableOfFile } from './fields/file.ts';
import { KINDS } from './fields/kinds.ts';
import { isList, isTable, refuse, required, type Table } from './fields/values.ts';
import { variablePath } from './variables.ts';

type Item = Readonly<Record<string, unknown>>;

/** Returns the state delta as JSON. Kinds that are lists already are the items of a delta. Errors begin with `name`. */
export function deltaOf(document: unknown, name: string): unknown {
  if (!isTable(document))
    throw new SiteConfigError('invalidInput', `${name}: expected one table per kind, such as [kernel]`);
  const { remove, ...tables } = document;
  if ('groups' in tables)
    throw new SiteConfigError(
      'invalidInput',
      `${name}: groups: write unix_groups for Unix groups; groups of nodes belong at the top of a site`,
    );
  const delta = new Map(
    Object.entries(tables).map(([kind, items]): [string, unknown] => [
      kind,
      isKind(kind) ? itemsOf(kind, items, `${name}: ${kind}`) : items,
    ]),
  );
  for (const [kind, items] of removedItems(remove ?? {}, `${name}: remove`)) {
    const others = delta.get(kind) ?? [];
    delta.set(kind, isList(others) ? [...others, ...items] : others);
  }
  return Object.fromEntries(delta);
}

function removedItems(remove: unknown, where: string): readonly (readonly [string, readonly Item[]])[] {
  if (!isTable(remove))
    throw new SiteConfigError('invalidInput', `${where}: expected one list of keys per kind`);
  return Object.entries(remove).map(([kind, keys]) => {
    if (!isList(keys))
      throw new SiteConfigError('invalidInput', `${where}: ${kind}: expected a list of keys`);
    const place = `${where}: ${kind}`;
    const names = keys.map((key) => required('NAME')(key, place));
    if (kind === 'variables')
      return ['files', names.map((name) => ({ action: 'Remove', key: variablePath(name, place) }))];
    if (!isAccountTable(kind)) return [kind, names.map((key) => ({ action: 'Remove', key }))];
    return ['files', names.map((name) => ({ action: 'Remove', key: accountPath(kind, name, place) }))];
  });
}

const isKind = (name: string): name is DeltaKind => DELTA_KINDS.some((kind) => kind === name);

function itemsOf(kind: DeltaKind, items: unknown, where: string): readonly Item[] {
  if (isList(items)) return typedItems(kind, items, where);
  if (!isTable(items)) return refuse(items, where, 'a table of keys and values, or a list of changes');
  return Object.entries(items).flatMap(([key, value]) => itemsAt(kind, key, value, where));
}

/** Returns the item with this key, and the items whose keys continue it after a dot. */
function itemsAt(
  kind: DeltaKind,
  key: string,
  value: unknown,
  whereKind: string,
  parent = key,
): readonly Item[] {
  const { value: parseValue, table: parseTable, continuesKey } = KINDS[kind];
  const where = `${whereKind} ${key}`;
  if (!isTable(value)) return [{ action: 'Add', key, value: parseValue(value, where) }];
  if (continuesKey === undefined) {
    const declared = parseTable(value, where);
    return [
      { action: 'Add', key: keyOfPart(key, declared.spec?.['part'] as string | undefined), ...declared },
    ];
  }
  const entries = Object.entries(value);
  // An empty `[kernel.vm]` is only a heading.
  if (entries.length === 0 && (kind !== 'kernel' || key.includes('.'))) parseValue(value, where);
  const hasFields = entries.some(([name, inner]) => !continuesKey(name, inner, parent));
  // Beside fields, a single value is a field too, unless it is a VLAN.
  const isLonger = ([name, inner]: [string, unknown]): boolean =>
    continuesKey(name, inner, parent) && (!hasFields || isTable(inner) || kind === 'network');
  const fields = Object.fromEntries(entries.filter((entry) => !isLonger(entry)));
  return [
    ...(hasFields ? [{ action: 'Add', key, ...parseTable(fields, where) }] : []),
    ...entries
      .filter(isLonger)
      .flatMap(([name, inner]) => itemsAt(kind, `${key}.${name}`, inner, whereKind, name)),
  ];
}

/** Returns the document that `deltaOf` reads back as the same items. All of them must be `Add` or `Remove`. */
export function documentOf(delta: StateDelta): Table {
  const kinds = DELTA_KINDS.map((kind) => {
    const items = delta[kind].filter(({ action }) => action !== 'Remove');
    const isTabular = kind === 'files' || items.every(({ value }) => value !== null);
    const table = Object.fromEntries(items.map((item) => [item.key, valueOf(item)]));
    return [kind, isTabular ? table : items.map(withoutNulls), items.length] as const;
  });
  const removed = DELTA_KINDS.map((kind) => {
    const keys = delta[kind].filter(({ action }) => action === 'Remove').map(({ key }) => key);
    return [kind, keys, keys.length] as const;
  });
  const remove = withoutEmpty(removed);
  return { ...withoutEmpty(kinds), ...(Object.keys(remove).length === 0 ? {} : { remove }) };
}

function withoutEmpty(parts: readonly (readonly [kind: string, content: unknown, size: number])[]): Table {
  return Object.fromEntries(parts.filter(([, , size]) => size > 0)) as Table;
}

/** TOML has no null. */
const withoutNulls = (item: DeltaItem): Item =>
  Object.fromEntries(Object.entries(item).filter(([, value]) => value !== null));

function valueOf({ value, spec }: DeltaItem): unknown {
  if (spec === undefined) return value ?? {};
  if (!('fs_type' in spec)) return tableOfFile(value, spec);
  const fields = { source: value, type: spec.fs_type, options: spec.options, read_only: spec.read_only };
  return Object.fromEntries(Object.entries(fields).filter(([, field]) => Boolean(field)));
}

/** Returns true if two items declare the same. */
export function sameItem(a: DeltaItem, b: DeltaItem | undefined): boolean {
  if (b === undefined || a.action !== b.action || a.value !== b.value) return false;
  const [one, other] = [a.spec, b.spec].map((spec) => Object.entries(spec ?? {}).sort());
  return JSON.stringify(one) === JSON.stringify(other);
}
