/**
 * Counts the nodes that a change affects. A value of a wider scope has no effect if a narrower scope declares the key
 * itself.
 */
import type { ConfigKey } from '../config/cell.ts';
import { isNarrow, isNode, layersOf } from '../config/layers-of.ts';
import { originOf } from '../config/resolve.ts';
import { assignedTo } from '../tables/nodes.ts';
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
  if (isNode(scope)) return 1;

  const sharedKeys = new Set([...changed].filter((of) => of?.cells.some(isNarrow) !== true));
  const testFor = (VCluster: VClusterId | null): ((id: ComputeNodeId) => boolean) => {
    const between = scope === 'Global' && VCluster !== null ? tables.scopes.find({ VCluster }) : undefined;
    const shown = [...changed].filter((of) => (of && between?.cell(of))?.isUnset !== false);
    if (shown.length === 0 || shown.some((of) => sharedKeys.has(of))) return () => shown.length > 0;
    return (Node) => {
      const narrow = layersOf(tables, { Node }).filter(isNarrow);
      return shown.some((of) => originOf(narrow, of) === undefined);
    };
  };
  const tests = new Map<VClusterId | null, ReturnType<typeof testFor>>();
  let reached = 0;
  for (const node of scope === 'Global' ? tables.nodes.all() : tables.nodes.membersOf(scope.VCluster)) {
    const vcluster = assignedTo(node);
    if (!tests.has(vcluster)) tests.set(vcluster, testFor(vcluster));
    if (tests.get(vcluster)?.(node.node_id) === true) reached += 1;
  }
  return reached;
}
