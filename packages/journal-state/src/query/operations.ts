/** Queries for operators: expirations, emergencies, and nodes that deviate. */
import { byKindAndKey } from '../config/keys.ts';
import { emergencyWindowSeconds } from '../apply/emergency-ttl.ts';
import { SYSTEM_IDENTITY } from '../policy/system.ts';
import type { NodeDeltas } from '../config/node-delta.ts';
import { temporaryPartOf } from '../parse/change-parts.ts';
import { entrySeq } from '../parse/fields.ts';
import { actionOf } from '../policy/actions.ts';
import type { PolicyAction } from '../policy/actions.ts';
import type { PendingApproval } from '../tables/approvals.ts';
import type { ActiveEmergency } from '../tables/emergencies.ts';
import { assignedTo } from '../tables/nodes.ts';
import type { Tables } from '../tables/tables.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import type {
  ComputeNodeId,
  ConfigState,
  JournalCommand,
  StateDelta,
  Timestamp,
  VClusterId,
} from '../types.ts';

/** An active emergency. */
export interface EmergencyStatus extends ActiveEmergency {
  /** When its time limit ends. The limit is the TTL of its start, or the emergency window of the policy. */
  readonly window_ends_at: Timestamp;
  /** True after the time limit. The journal never ends an emergency automatically. */
  readonly stale: boolean;
}

/** A node whose configuration differs from its virtual cluster. */
export interface DeviatingNode {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId | null;
  /** The last reported state, such as `Committed` or `Drifted`. */
  readonly config_state: ConfigState;
  /** Everything that the node declares. */
  readonly delta: StateDelta;
  /** The number of keys that differ. */
  readonly deviations: number;
  /** When the first of these values expires, or null if none has a TTL. */
  readonly expires_at: Timestamp | null;
}

/** The number of nodes per state in a virtual cluster. */
export interface StateSummary {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId | null;
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of nodes in each state. */
  readonly states: Readonly<Record<ConfigState, number>>;
}

/** A change that waits for a second person. */
export interface ApprovalStatus extends PendingApproval {
  /** The requested action. */
  readonly action: PolicyAction;
  /** True after the time limit, until the leader appends the entry that ends the approval. */
  readonly expired: boolean;
}

function requestedAction({ assignment, change, entry_type }: PendingApproval): PolicyAction {
  if (assignment !== undefined) return 'node_assign';
  // A rollout begins with a PolicyUpdate, but it ends with a commit.
  return change !== undefined && entry_type === 'PolicyUpdate'
    ? 'commit'
    : (actionOf(entry_type) ?? 'commit');
}

/** Returns the changes that wait for a second person, the oldest first. */
export function pendingApprovals(tables: Tables, now: Timestamp): readonly ApprovalStatus[] {
  return Array.from(tables.approvals.all(), (pending) => ({
    ...pending,
    action: requestedAction(pending),
    expired: now >= pending.expires_at,
  }));
}

/**
 * Returns the commands that end the TTLs and pending approvals that have expired by `now`, in the order of their time.
 * Applying one twice does no harm.
 */
export function dueExpirations(tables: Tables, now: Timestamp, limit: number): readonly JournalCommand[] {
  const nowMs = timestampToMs(now) ?? -Infinity;
  const ttls = tables.expirations.dueAt(nowMs).map((sequence) => expiryOf(tables, sequence));
  return [...ttls, ...tables.approvals.dueAt(nowMs).map(approvalExpiryOf)].slice(0, limit);
}

function approvalExpiryOf(sequence: number): JournalCommand {
  return {
    type: 'DecideApproval',
    approver: SYSTEM_IDENTITY,
    decision: 'expired',
    pending: entrySeq(sequence),
    reason: 'Nobody approved it in time',
  };
}

function expiryOf(tables: Tables, sequence: number): JournalCommand {
  const entry = tables.entries.get(sequence);
  if (entry.rollout?.step === 'start') {
    const reason = entry.ttl_seconds === null ? 'the TTL of a restored value has ended' : 'its TTL has ended';
    return { type: 'StepRollout', author: SYSTEM_IDENTITY, rollout: { id: sequence, reason, step: 'undo' } };
  }
  const { scope } = temporaryPartOf(entry);
  return {
    type: 'AppendEntry',
    entry: {
      author: SYSTEM_IDENTITY,
      emergency_reason: null,
      entry_type: 'Rollback',
      expires: entrySeq(sequence),
      message: `The ttl of entry ${String(sequence)} ran out`,
      parent: null,
      policy_ref: null,
      scope,
      state_delta: null,
      ttl_seconds: null,
    },
  };
}

/** Returns the active emergencies, the oldest first. */
export function emergencies(tables: Tables, now: Timestamp): readonly EmergencyStatus[] {
  const nowMs = timestampToMs(now) ?? -Infinity;
  return Array.from(tables.emergencies.all(), (emergency) => {
    const endMs =
      (timestampToMs(emergency.started_at) ?? 0) + emergencyWindowSeconds(tables, emergency) * 1000;
    return { ...emergency, window_ends_at: msToTimestamp(endMs), stale: nowMs > endMs };
  });
}

/** Returns the nodes that differ from their virtual cluster, in the order in which they were added. */
export function* deviatingNodes(
  tables: Tables,
  deltas: NodeDeltas,
  vclusterId: VClusterId | undefined,
): Generator<DeviatingNode, void, undefined> {
  const nodes = vclusterId === undefined ? tables.nodes.all() : tables.nodes.membersOf(vclusterId);
  for (const node of nodes) {
    let deviations = 0;
    let expires: Timestamp | null = null;
    for (const cell of deltas.deviatingCells(node.node_id).sort((a, b) => byKindAndKey(a.of, b.of))) {
      deviations += 1;
      const due = cell.setBy < 0 ? undefined : tables.expiryOf(cell.setBy);
      if (due !== undefined && (expires === null || due < expires)) expires = due;
    }
    if (deviations === 0) continue;
    yield {
      node_id: node.node_id,
      vcluster_id: assignedTo(node),
      config_state: tables.stateOf(node),
      delta: deltas.get(node.node_id).delta,
      deviations,
      expires_at: expires,
    };
  }
}

/** Returns the number of nodes per state, sorted by virtual cluster. Nodes without a virtual cluster come first. */
export function stateSummaries(tables: Tables): readonly StateSummary[] {
  const counts = new Map<VClusterId | null, Record<ConfigState, number>>();
  for (const node of tables.nodes.all()) {
    const vcluster = assignedTo(node);
    let states = counts.get(vcluster);
    if (states === undefined) {
      states = { ObserveOnly: 0, Committed: 0, Drifted: 0, Converging: 0, Emergency: 0 };
      counts.set(vcluster, states);
    }
    states[tables.stateOf(node)] += 1;
  }
  return [...counts]
    .map(([vcluster_id, states]) => ({
      vcluster_id,
      nodes: Object.values(states).reduce((a, b) => a + b, 0),
      states,
    }))
    .sort((a, b) => ((a.vcluster_id ?? '') < (b.vcluster_id ?? '') ? -1 : 1));
}
