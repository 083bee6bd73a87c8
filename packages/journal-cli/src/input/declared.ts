/** Reads configuration from the journal as deltas with `Add` and `Remove` items. */
import {
  canonicalKey,
  DELTA_KINDS,
  formatScope,
  isNodeList,
  scopesIn,
  type EntryScope,
  type Declaration,
  type DeltaItem,
  type DeltaKind,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';
import { mapKinds } from '@pact-journal/journal-state/internal/config';
import type { JournalClient } from '@pact-journal/journal-client';
import { CliError } from '../errors.ts';
import { describeScope } from '../output/render.ts';
import { QUESTIONS_MAX } from './known-nodes.ts';
import { similar } from './suggestions.ts';
import { nameOfKey } from '@pact-journal/site-config/internal/plan';
import { stagedKeys } from '../site/staged.ts';

export type Items = Record<DeltaKind, DeltaItem[]>;

const noItems = (): Items => mapKinds(() => []);

/** Returns the configuration of a scope, including what it gets from wider scopes. */
export async function effectiveItems(journal: JournalClient, scope: Scope): Promise<StateDelta> {
  const items = noItems();
  for await (const { kind, key, value, spec } of journal.effectiveConfig(scope))
    items[kind].push({
      action: 'Add',
      key,
      value,
      previous: null,
      ...(spec === undefined ? {} : { spec }),
    });
  return items;
}

export interface DeclaringScope {
  readonly scope: Scope;
  readonly items: Items;
}

/** Returns what a scope declares itself, or what all scopes declare, by the name that `formatScope` returns. */
export async function declaredItems(
  journal: JournalClient,
  scope?: Scope,
): Promise<ReadonlyMap<string, DeclaringScope>> {
  const scopes = new Map<string, DeclaringScope>();
  for await (const declaration of journal.declarations(scope)) {
    const name = formatScope(declaration.scope);
    const known = scopes.get(name) ?? { scope: declaration.scope, items: noItems() };
    known.items[declaration.kind].push(declaration.item);
    scopes.set(name, known);
  }
  return scopes;
}

/** Returns the keys that a scope declares itself. For several nodes: the keys that at least one of them declares. */
export async function declaredKeys(
  journal: JournalClient,
  scope: EntryScope,
): Promise<Readonly<Record<DeltaKind, ReadonlySet<string>>>> {
  const keys = mapKinds(() => new Set<string>());
  for await (const { kind, item } of declarationsIn(journal, scope)) keys[kind].add(item.key);
  return keys;
}

/** Returns the keys whose values a rollback keeps only until a wider scope changes them, such as `kernel vm.swappiness`. */
export async function keptKeys(journal: JournalClient, scope: EntryScope): Promise<readonly string[]> {
  const keys = new Set<string>();
  for await (const { kind, item, kept } of declarationsIn(journal, scope))
    if (kept === true) keys.add(`${kind} ${item.key}`);
  return [...keys];
}

async function* declarationsIn(
  journal: JournalClient,
  scope: EntryScope,
): AsyncGenerator<Declaration, void, undefined> {
  const scopes = scopesIn(scope);
  const names = new Set(scopes.map(formatScope));
  for (const each of scopes.length > QUESTIONS_MAX ? [undefined] : scopes)
    for await (const declaration of journal.declarations(each))
      if (names.has(formatScope(declaration.scope))) yield declaration;
}

/** Throws if a delta only unsets keys, and its scope declares none of them. They are probably misspelled. */
export async function checkUnset(
  journal: JournalClient,
  scope: EntryScope,
  delta: StateDelta,
): Promise<void> {
  const items = DELTA_KINDS.flatMap((kind) => delta[kind].map((item) => ({ kind, ...item })));
  if (items.length === 0 || items.some(({ action }) => action !== 'Unset')) return;
  const keys = new Set(items.map(({ kind, key }) => `${kind} ${key}`));
  // Stops at the first one, because there can be many nodes.
  const declared = new Set<string>();
  for await (const { kind, item } of declarationsIn(journal, scope)) {
    const name = `${kind} ${item.key}`;
    if (keys.has(name) || keys.has(`${kind} ${canonicalKey(kind, item.key)}`)) return;
    declared.add(name);
  }
  const staged = await stagedKeys(journal, scopesIn(scope));
  if (items.some(({ kind, key }) => staged.has(nameOfKey(kind, key)))) return;
  const [first = ''] = keys;
  const hint = await similar(first, () => declared);
  const names = [...keys].join(', ');
  const have = isNodeList(scope) ? 'have' : 'has';
  const problem = `${describeScope(scope)} ${have} no own value of ${names}`;
  throw new CliError('refused', `nothing to unset: ${problem}${hint}`);
}
