/** Names of the first release. */
import type { ApplyOutcome } from './apply/outcome.ts';
import type { ComputeNodeId, EntrySeq, Timestamp, VClusterId } from './types.ts';
import type { JournalView } from './view.ts';

/** @deprecated Use `NodeSummary` and its `drift`. */
export interface DriftedNode {
  readonly node_id: ComputeNodeId;
  readonly vcluster_id: VClusterId | null;
  /** The newest `DriftDetected` entry of the node. Null if it has none. */
  readonly sequence: EntrySeq | null;
  readonly since: Timestamp | null;
}

/** Returns the nodes whose state is `Drifted`. */
export function* driftedNodes(journal: JournalView): Generator<DriftedNode, void, undefined> {
  for (const { node_id, vcluster_id, config_state } of journal.nodes()) {
    if (config_state !== 'Drifted') continue;
    const [entry] = journal.entries({ scope: { Node: node_id }, entry_types: ['DriftDetected'], limit: 1 });
    yield { node_id, vcluster_id, sequence: entry?.sequence ?? null, since: entry?.timestamp ?? null };
  }
}

/** Adds `changes.assignment` if exactly one node has moved. */
export function withAssignment(outcome: ApplyOutcome): ApplyOutcome {
  const { assigned } = outcome.changes;
  const assignment = assigned?.length === 1 ? assigned[0] : undefined;
  return assignment === undefined ? outcome : { ...outcome, changes: { ...outcome.changes, assignment } };
}
