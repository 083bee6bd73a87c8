/** Splits a change into the single things that it asks for, and compares each one with the journal. */
import { canonicalJson } from '../../canonical.ts';
import type { Declared } from '../../config/cell.ts';
import { placesIn } from '../../intent/remaining-values.ts';
import { cellAt, declaredAs, isSame, placeName, type ScopedKey } from '../../moment/fields.ts';
import { fieldsOfPolicy } from '../../parse/intent.ts';
import { defaultPolicy } from '../../parse/policy.ts';
import { scopeKey, type LayerScope } from '../../parse/scope.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change, NodeGroup, VClusterPolicy } from '../../types.ts';

export type Want =
  | { readonly type: 'item'; readonly place: ScopedKey; readonly value: Declared }
  | { readonly type: 'group'; readonly value: NodeGroup }
  | { readonly type: 'move'; readonly node: string; readonly value: string | null }
  | { readonly type: 'policy'; readonly vcluster: string; readonly field: string; readonly value: string };

/** How the journal differs from a want. */
export interface WantDifference {
  readonly what: string;
  /** The entry behind the present value, or -1. */
  readonly sequence: number;
  readonly scopes: readonly LayerScope[];
}

export const itemName = ({ key, kind, scope }: ScopedKey): string => `${kind}\0${scopeKey(scope)}\0${key}`;

/** Lists the wants with their names. Two wants with the same name concern the same thing. */
export function* wantsIn(change: Change): Generator<readonly [string, Want]> {
  for (const [place, item] of placesIn(change))
    yield [itemName(place), { type: 'item', place, value: declaredAs(item) }];
  for (const { name, nodes, order = 0 } of change.groups)
    yield [`group ${name}`, { type: 'group', value: { name, nodes, order } }];
  for (const { nodes, to: value } of change.moves)
    for (const node of nodes) yield [`move ${node}`, { type: 'move', node, value }];
  for (const { fields, vcluster_id: vcluster } of change.policies ?? [])
    for (const [field, value] of Object.entries(fields))
      yield [`policy ${field} ${vcluster}`, { type: 'policy', vcluster, field, value: canonicalJson(value) }];
}

/** Returns a name such as `users ada (global)`. */
export function wantWords(want: Want): string {
  if (want.type === 'item') return placeName(want.place);
  if (want.type === 'group') return `group ${want.value.name}`;
  return want.type === 'move' ? `node ${want.node}` : `policy ${want.field} (vcluster ${want.vcluster})`;
}

export const isSameWant = (a: Want, b: Want): boolean =>
  a.type === 'item' && b.type === 'item'
    ? isSame(a.value, b.value)
    : JSON.stringify(a.value) === JSON.stringify(b.value);

const fieldOf = (policy: VClusterPolicy, field: string): string =>
  canonicalJson(fieldsOfPolicy(policy, [field])[field]);

/** Returns true if an empty journal meets the want. */
export function isRemoval(want: Want): boolean {
  if (want.type === 'policy') return want.value === fieldOf(defaultPolicy(want.vcluster), want.field);
  if (want.type === 'item') return want.value === undefined;
  return (want.type === 'group' ? want.value.nodes : want.value) === null;
}

/** Returns the scope whose nodes a want concerns. */
export function scopeOfWant(want: Want): LayerScope {
  if (want.type === 'item') return want.place.scope;
  if (want.type === 'group') return { Group: want.value.name };
  return want.type === 'move' ? { Node: want.node } : { VCluster: want.vcluster };
}

/** Returns undefined if the journal declares what is wanted. Open rollouts do not count. */
export function differenceFrom(tables: Tables, want: Want): WantDifference | undefined {
  const { groups, nodes, policies } = tables;
  const differs = (what: string, sequence = -1, scopes = [scopeOfWant(want)]): WantDifference => ({
    what,
    sequence,
    scopes,
  });
  switch (want.type) {
    case 'item': {
      const [{ key, kind }, cell] = [want.place, cellAt(tables, want.place)];
      return isSame(cell?.declared, want.value) ? undefined : differs(`${kind} ${key}`, cell?.seq);
    }
    case 'group': {
      const [{ name }, scopes] = [want.value, groups.changedBy(want.value).map((Node) => ({ Node }))];
      return scopes.length === 0 ? undefined : differs(`group ${name}`, groups.at(name).sequence, scopes);
    }
    case 'move':
      return nodes.assignment(want.node) === want.value
        ? undefined
        : differs('its virtual cluster', nodes.assignmentsOf(want.node).at(-1)?.at);
    case 'policy':
      return fieldOf(policies.get(want.vcluster), want.field) === want.value
        ? undefined
        : differs(`policy ${want.field}`, policies.version(want.vcluster));
  }
}
