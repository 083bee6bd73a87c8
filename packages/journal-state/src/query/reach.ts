/**
 * Counts the nodes that a change affects. A value of a wider scope has no effect if a narrower scope declares the key
 * itself.
 */
import type { ConfigKey } from '../config/cell.ts';
import { isNarrow, layersOf } from '../config/layers-of.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { ComputeNodeId, Scope, StateDelta, VClusterId } from '../types.ts';

/** Returns the number of nodes whose configuration changes if these keys of the scope change. */
export function nodesReached(tables: Tables, scope: Scope, delta: StateDelta): number {
  const changed = new Set<ConfigKey | undefined>();
  for (const kind of DELTA_KINDS)
    // Keys that no scope has declared have the same effect, so one of them is enough.
    for (const { key } of delta[kind]) changed.add(tables.scopes.keys.find(kind, key));
  if (changed.size === 0) return 0;
  if (scope !== 'Global' && 'Node' in scope) return 1;

  const shown = new Map<VClusterId | null, number>();
  const shownIn = (vcluster: VClusterId | null): number => {
    let count = shown.get(vcluster);
    if (count === undefined) {
      count = scope === 'Global' ? changed.size - hiddenBy(tables, vcluster, changed) : changed.size;
      shown.set(vcluster, count);
    }
    return count;
  };
  const own = ownKeys(tables, changed, scope);
  const hasGroups = tables.scopes.groups.size > 0;
  let reached = 0;
  const nodes = scope === 'Global' ? tables.nodes.all() : tables.nodes.membersOf(scope.VCluster);
  for (const { node_id } of nodes) {
    const vcluster = tables.nodes.assignment(node_id);
    const isGrouped = hasGroups && tables.groups.of(node_id).length > 0;
    if (isGrouped ? isShown(tables, node_id, scope, changed) : shownIn(vcluster) > (own.get(node_id) ?? 0))
      reached += 1;
  }
  return reached;
}

/** Returns true if no narrower layer of the node declares one of the keys. */
function isShown(
  tables: Tables,
  Node: ComputeNodeId,
  scope: Scope,
  keys: ReadonlySet<ConfigKey | undefined>,
): boolean {
  const narrower = layersOf(tables, { Node }).filter((layer) =>
    scope === 'Global' ? layer.scope !== 'Global' : isNarrow(layer),
  );
  for (const key of keys)
    if (key === undefined || narrower.every((layer) => layer.cell(key)?.isUnset !== false)) return true;
  return false;
}

/** Returns how many of the keys the virtual cluster declares itself. */
function hiddenBy(
  tables: Tables,
  vcluster: VClusterId | null,
  keys: ReadonlySet<ConfigKey | undefined>,
): number {
  let count = 0;
  for (const key of keys) if (saysItself(tables, vcluster, key)) count += 1;
  return count;
}

function saysItself(tables: Tables, vcluster: VClusterId | null, key: ConfigKey | undefined): boolean {
  if (vcluster === null || key === undefined) return false;
  return tables.scopes.findVCluster(vcluster)?.cell(key)?.isUnset === false;
}

/** Returns how many of the keys each node declares itself, without those that its virtual cluster also declares. */
function ownKeys(
  tables: Tables,
  keys: ReadonlySet<ConfigKey | undefined>,
  scope: Scope,
): ReadonlyMap<ComputeNodeId, number> {
  const counts = new Map<ComputeNodeId, number>();
  for (const key of keys) {
    for (const { isUnset, scope: narrower } of key?.cells ?? []) {
      if (isUnset || narrower === 'Global' || !('Node' in narrower)) continue;
      const nodeId = narrower.Node;
      if (scope === 'Global' && saysItself(tables, tables.nodes.assignment(nodeId), key)) continue;
      counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
    }
  }
  return counts;
}
