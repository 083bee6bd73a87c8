import type { NodeDeltas } from '../config/node-delta.ts';
import { assignedTo } from '../tables/nodes.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, VClusterId } from '../types.ts';
import type { NodeSummary } from '../view.ts';
import { reportOf } from './node-reports.ts';

/** Returns the nodes of one virtual cluster, or of all, whose names pass `hasName`. */
export function* nodeSummaries(
  tables: Tables,
  deltas: NodeDeltas,
  vcluster: VClusterId | undefined,
  hasName: (id: ComputeNodeId) => boolean,
): Generator<NodeSummary> {
  const { nodes } = tables;
  for (const node of vcluster === undefined ? nodes.all() : nodes.membersOf(vcluster)) {
    if (!hasName(node.node_id)) continue;
    yield {
      node_id: node.node_id,
      vcluster_id: assignedTo(node),
      config_state: tables.stateOf(node),
      deviations: deltas.deviatingCells(node.node_id).length,
      ...reportOf(tables, node),
    };
  }
}
