import type { LayerScope } from '../parse/scope.ts';
import type { Layer, LayerView } from './layer.ts';
import type { ScopeTable } from './scopes.ts';

/** The tables that decide which layers a scope has. */
export interface LayerTables {
  readonly scopes: ScopeTable;
  readonly nodes: {
    assignment(nodeId: string): string | null;
    assignmentAt(nodeId: string, sequence: number): string | null;
  };
  readonly groups: { of(nodeId: string, sequence?: number): readonly string[] };
}

/** Returns the layers of a scope right after an entry, or now. The widest comes first. A scope without entries has no layer. */
export function layersOf(tables: LayerTables, scope: LayerScope, sequence?: number): readonly Layer[] {
  if (scope === 'Global' || !('Node' in scope)) return layersIn(tables, scope, null);
  const { nodes } = tables;
  const assigned =
    sequence === undefined ? nodes.assignment(scope.Node) : nodes.assignmentAt(scope.Node, sequence);
  return layersIn(tables, scope, assigned, sequence);
}

/** Returns the layers for a node that is assigned to this virtual cluster. */
export function layersIn(
  { scopes, groups }: LayerTables,
  scope: LayerScope,
  assigned: string | null,
  sequence?: number,
): readonly Layer[] {
  const names = scopes.groups.size > 0 && isNode(scope) ? groups.of(scope.Node, sequence) : NO_GROUPS;
  return stackOf(scopes, scope, assigned, names);
}

/** Returns the layers that give a scope its values, the widest first. Only a node has a virtual cluster and groups. */
export function stackOf<Found>(
  source: { find(scope: LayerScope): Found | undefined },
  scope: LayerScope,
  VCluster: string | null,
  groups: readonly string[],
): readonly Found[] {
  const layers: Found[] = [];
  const add = (each: LayerScope): void => {
    const layer = source.find(each);
    if (layer !== undefined) layers.push(layer);
  };
  if (scope !== 'Global') add('Global');
  if (VCluster !== null) add({ VCluster });
  for (const Group of groups) add({ Group });
  add(scope);
  return layers;
}

export const NO_GROUPS: readonly string[] = [];

export const isNode = (scope: LayerScope): scope is { readonly Node: string } =>
  scope !== 'Global' && 'Node' in scope;

/** Returns true for the layers that are not a part of an overlay. These belong to groups and nodes. */
export const isNarrow = ({ scope }: Pick<LayerView, 'scope'>): boolean =>
  scope !== 'Global' && !('VCluster' in scope);
