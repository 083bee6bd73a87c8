import type { GroupTable } from '../tables/groups.ts';
import type { NodeTable } from '../tables/nodes.ts';
import type { Layer, LayerScope } from './layer.ts';
import type { ScopeTable } from './scopes.ts';

/** The tables that decide which layers a scope has. */
export interface LayerTables {
  readonly scopes: ScopeTable;
  readonly nodes: NodeTable;
  readonly groups: GroupTable;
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
  const layers = [scopes.global];
  const add = (layer: Layer | undefined): void => {
    if (layer !== undefined) layers.push(layer);
  };
  if (scope === 'Global') return layers;
  if ('Node' in scope) {
    if (assigned !== null) add(scopes.findVCluster(assigned));
    if (scopes.groups.size > 0)
      for (const name of groups.of(scope.Node, sequence)) add(scopes.groups.get(name));
  }
  add(scopes.find(scope));
  return layers;
}

/** Returns true for the layers that are not a part of an overlay. These belong to groups and nodes. */
export const isNarrow = ({ scope }: Layer): boolean => scope !== 'Global' && !('VCluster' in scope);
