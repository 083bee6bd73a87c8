/** Computes what each scope declares according to a site. */
import { DELTA_KINDS, formatScope } from '@pact-journal/journal-state';
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import { nodeNamed } from '../input/host-list.ts';
import type { SiteTable } from '../site.ts';
import { hasRange, mergedInterface, spreadRanges } from './interfaces.ts';
import type { Inventory } from './inventory.ts';
import { nameOfKey, type PartScope } from './present.ts';

export interface WantedScope {
  readonly scope: PartScope;
  /** By `nameOfKey`. */
  readonly items: Map<string, { readonly kind: DeltaKind; readonly item: DeltaItem }>;
}

/**
 * Returns the items of each scope, by the text of the scope. A node gets the keys of all tables that name it. For the same key,
 * a table for this node alone wins, and otherwise the later table. Interfaces are merged attribute by attribute.
 */
export function wantedBy(
  tables: readonly SiteTable[],
  inventory: Inventory,
): ReadonlyMap<string, WantedScope> {
  const wanted = new Map<string, WantedScope>();
  for (const table of [...tables.filter((each) => !isForOneNode(each)), ...tables.filter(isForOneNode)]) {
    const scopes = scopesOf(table, inventory);
    const items = DELTA_KINDS.flatMap((kind) =>
      table.delta[kind].map((item) => ({
        kind,
        name: nameOfKey(kind, item.key),
        itemAt: kind === 'network' ? spreadRanges(item, scopes.length, `${table.where}: `) : () => item,
      })),
    );
    for (const [at, scope] of scopes.entries()) {
      const known: WantedScope = wanted.get(formatScope(scope)) ?? { scope, items: new Map() };
      wanted.set(formatScope(scope), known);
      for (const { kind, name, itemAt } of items) {
        const item = itemAt(at);
        const value =
          kind === 'network' && item.value !== null
            ? mergedInterface(known.items.get(name)?.item.value, item.value)
            : item.value;
        known.items.set(name, { kind, item: value === item.value ? item : { ...item, value } });
      }
    }
  }
  return wanted;
}

const isForOneNode = ({ scope }: SiteTable): boolean =>
  scope !== 'Global' &&
  'nodes' in scope &&
  scope.nodes.length === 1 &&
  scope.nodes[0]?.startsWith('@') === false;

const naturally = new Intl.Collator('en', { numeric: true }).compare;

/** Nodes keep the order of the list, because they take their addresses in turn. The nodes of `@NAME` are in natural order. */
function scopesOf({ scope, delta, where }: SiteTable, inventory: Inventory): readonly PartScope[] {
  if (scope === 'Global' || !('nodes' in scope)) return [scope];
  const selected = (name: string): readonly string[] => {
    const nodes = inventory.nodesOf([name], where);
    return delta.network.some(hasRange) ? nodes.toSorted(naturally) : nodes;
  };
  const nodes = scope.nodes.flatMap((name) => (name.startsWith('@') ? selected(name) : [nodeNamed(name)]));
  return Array.from(new Set(nodes), (Node) => ({ Node }));
}
