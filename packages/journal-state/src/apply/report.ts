/** Reports of nodes about themselves (`ReportNodes`). */
import { canonicalJson } from '../canonical.ts';
import { scopeOfNodes } from '../parse/scope.ts';
import { historyQuotaOf } from '../tables/history-usage.ts';
import type { NodeRecord } from '../tables/nodes.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  BootedNode,
  ComputeNodeId,
  EntrySeq,
  JournalCommand,
  NewConfigEntry,
  StateDelta,
} from '../types.ts';
import { appendSpecial } from './append.ts';
import type { Appended } from './append.ts';
import { NO_VCLUSTERS } from './outcome.ts';
import type { StateChanges } from './outcome.ts';
import { checkHistory } from './quota.ts';
import { identityOfNode, SYSTEM_IDENTITY } from '../policy/system.ts';

type ReportNodes = Extract<JournalCommand, { readonly type: 'ReportNodes' }>;

/** What one node reports. */
export interface NodeReport extends BootedNode {
  /** See `ReportNodes`. */
  readonly differences: StateDelta | null;
}

/**
 * Stores reports. Nodes with new differences become `Drifted` by one `DriftDetected` entry. Nodes without differences
 * become `Committed`, except in an emergency. Unknown nodes, and nodes that have used up their quota, are ignored.
 */
export function reportNodes(
  tables: Tables,
  command: ReportNodes,
): Appended | { readonly changes: StateChanges } {
  const { differences } = command;
  const nodes = command.nodes.filter(({ node_id }) => tables.nodes.has(node_id));
  const isKnown = knownDrift(tables, differences);
  const drifted = nodes.filter(({ node_id }) => !isKnown(node_id) && hasQuota(tables, node_id));
  const since = new Map(drifted.map(({ node_id }) => [node_id, driftOf(tables, node_id)]));
  const appended =
    drifted.length === 0 ? undefined : appendSpecial(tables, driftEntry([...since.keys()], differences), {});
  for (const node of nodes) {
    const { node_id } = node;
    const booted = versionOf(tables, node);
    const number = tables.nodes.ensure(node_id);
    if (differences === null && isUnsettled(tables.nodes.get(node_id)))
      tables.nodes.setState(number, 'Committed');
    const first = since.has(node_id) ? (since.get(node_id) ?? appended?.sequence) : undefined;
    tables.nodes.report(number, {
      ...(booted === undefined ? {} : { booted }),
      ...(first === undefined ? {} : { drifted: first }),
    });
  }
  return appended ?? { changes: { staleOverlays: NO_VCLUSTERS } };
}

/** A node can report any number, so a version that does not exist is ignored. */
function versionOf({ entries }: Tables, { booted_version }: BootedNode): EntrySeq | undefined {
  return booted_version !== null && booted_version < entries.length ? booted_version : undefined;
}

/**
 * Returns true if a report would change something. @throws JournalStateError `historyQuotaExceeded` if the node has
 * reported too much this month
 */
export function isNews(tables: Tables, report: NodeReport): boolean {
  const { node_id, differences } = report;
  const node = tables.nodes.get(node_id);
  if (node === undefined || !tables.nodes.has(node_id)) return false;
  if (!knownDrift(tables, differences)(node_id)) {
    checkHistory(tables, identityOfNode(node_id));
    return true;
  }
  const booted = versionOf(tables, report) ?? node.booted;
  return (differences === null && isUnsettled(node)) || booted !== node.booted;
}

/** Returns true if a report without differences makes the node `Committed`. */
const isUnsettled = (node: NodeRecord | undefined): boolean =>
  node?.state === 'Drifted' || node?.state === 'ObserveOnly' || node?.state === 'Converging';

/** Returns a function that returns true if the journal already shows these differences for a node. */
function knownDrift(tables: Tables, differences: StateDelta | null): (nodeId: ComputeNodeId) => boolean {
  if (differences === null) return () => true;
  const text = canonicalJson(differences);
  // Most nodes of one command have the same newest report.
  const same = new Map<number, boolean>();
  return (nodeId) => {
    if (tables.nodes.get(nodeId)?.state !== 'Drifted') return false;
    const newest = tables.scopes.findNode(nodeId)?.newestDrift ?? -1;
    if (newest < 0) return false;
    const known = same.get(newest) ?? canonicalJson(tables.entries.get(newest).state_delta) === text;
    same.set(newest, known);
    return known;
  };
}

/** Returns the report that made the node drift, if it still does. */
function driftOf({ nodes }: Tables, nodeId: ComputeNodeId): EntrySeq | undefined {
  const node = nodes.get(nodeId);
  return node?.state === 'Drifted' ? node.drifted : undefined;
}

function hasQuota(tables: Tables, nodeId: ComputeNodeId): boolean {
  const author = identityOfNode(nodeId);
  return tables.history.of(author.principal, tables.clock) < historyQuotaOf(author.principal);
}

function driftEntry(nodes: readonly ComputeNodeId[], differences: StateDelta | null): NewConfigEntry {
  const [first = ''] = nodes;
  return {
    author: nodes.length === 1 ? identityOfNode(first) : SYSTEM_IDENTITY,
    emergency_reason: null,
    entry_type: 'DriftDetected',
    message: nodes.length === 1 ? 'reported by the node' : 'reported by the nodes',
    parent: null,
    policy_ref: null,
    scope: scopeOfNodes(nodes),
    state_delta: differences,
    ttl_seconds: null,
  };
}
