/** Views an item as named fields. The fields of an account are in its content, which is JSON. */
import { canonicalJson, decodeUtf8 } from '../canonical.ts';
import type { Declared, KeyCell } from '../config/cell.ts';
import { declaredBy, sameDeclared } from '../config/resolve.ts';
import { siteKey } from '../config/site-kinds.ts';
import { deltaIn } from '../parse/change-parts.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { entrySeq, isRecord } from '../parse/fields.ts';
import { formatScope, type LayerScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { DeltaItem, DeltaKind } from '../types.ts';

export type ItemFields = Readonly<Record<string, unknown>>;

/** One key of one scope. */
export interface ScopedKey {
  readonly scope: LayerScope;
  readonly kind: DeltaKind;
  readonly key: string;
}

export function placeName(place: ScopedKey): string {
  const { kind, key } = siteKey(place);
  return `${kind} ${key} (${formatScope(place.scope)})`;
}

export const isAccount = (kind: DeltaKind, key: string): boolean =>
  ['users', 'unix_groups'].includes(siteKey({ kind, key }).kind);

/** Returns undefined unless the content is public, and has the form of an account. */
export function accountFields({ contents }: Tables, hash: string | null): ItemFields | undefined {
  const bytes = hash !== null && contents.access(hash) === 'public' ? contents.get(hash) : undefined;
  if (bytes === undefined) return undefined;
  try {
    const json: unknown = JSON.parse(decodeUtf8(bytes));
    return isRecord(json) && Object.values(json).flat().every(isScalar) ? json : undefined;
  } catch {
    return undefined;
  }
}

const isScalar = (value: unknown): boolean =>
  typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value);

export const accountText = (fields: ItemFields): string =>
  `${JSON.stringify(fields, Object.keys(fields).sort(), 2)}\n`;

/** An empty attribute counts as a missing one. The source of a mount is its value. */
export const itemFields = (item: Pick<NonNullable<Declared>, 'spec' | 'value'>): ItemFields =>
  Object.fromEntries(
    Object.entries<unknown>({ ...item.spec, source: null, value: item.value }).filter(
      ([, value]) => value !== null && value !== '' && value !== false,
    ),
  );

export const differing = (a: ItemFields, b: ItemFields): readonly string[] =>
  Object.keys({ ...a, ...b }).filter(
    (name) => canonicalJson(a[name] ?? null) !== canonicalJson(b[name] ?? null),
  );

export const declaredAs = (item: DeltaItem): Declared =>
  item.action === 'Unset' ? undefined : declaredBy(item, entrySeq(0));

/** Unlike in an effective configuration, a removed key differs from one that is not declared. */
export const isSame = (a: Declared, b: Declared): boolean => (a && b ? sameDeclared(a, b) : a === b);

/** Returns what the uncommitted rollouts will declare, the newest first. */
export function stagedAt(
  { rollouts }: Tables,
  { scope, kind, key }: ScopedKey,
): readonly { readonly seq: number; readonly declared: Declared }[] {
  return [...rollouts.active.values()].reverse().flatMap(({ change, id }) => {
    const item = deltaIn(change, scope)?.[kind].find(
      (each) => canonicalKey(kind, each.key) === canonicalKey(kind, key),
    );
    return item === undefined ? [] : [{ seq: id, declared: declaredAs(item) }];
  });
}

export function cellAt({ scopes }: Tables, { scope, kind, key }: ScopedKey): KeyCell | undefined {
  const of = scopes.keys.find(kind, key);
  return of && scopes.find(scope)?.cell(of);
}
