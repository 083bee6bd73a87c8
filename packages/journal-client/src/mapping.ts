/**
 * Converts answers to the journal's types. Invalid answers fail with `malformed`, or with a `WireError` that becomes
 * it.
 */
import { fromJson, identityToWire, scopeToWire, timestampFromWire } from '@pact-journal/journal-proto';
import type { config, journal, policy } from '@pact-journal/journal-proto';
import type { Scope, StateDelta, VClusterId } from '@pact-journal/journal-state';
import { JournalClientError } from './errors.ts';
import type { AssignOptions } from './options.ts';
import type {
  AssignReceipt,
  ClusterStatus,
  CommandReceipt,
  DiskStatus,
  EntryPreview,
  MemberSummary,
  ApprovalSummary,
  PolicyEvaluation,
  NodeFilter,
} from './types.ts';

export function receiptFromWire(receipt: journal.CommandReceipt | undefined): CommandReceipt {
  if (receipt === undefined) {
    throw new JournalClientError('malformed', 'the answer contains no log position');
  }
  return { index: receipt.index, term: receipt.term };
}

/** Returns the part that the requests for one node and for several have in common. */
export function moveToWire(
  vclusterId: VClusterId | null,
  { author, message, remove }: AssignOptions,
): Omit<journal.AssignNodeRequest, 'nodeId'> {
  return { vclusterId: vclusterId ?? undefined, author: author && identityToWire(author), message, remove };
}

export function assignReceiptFromWire(answer: journal.AssignNodeResponse): AssignReceipt {
  return {
    ...receiptFromWire(answer.receipt),
    ...(answer.sequence === undefined ? {} : { sequence: answer.sequence }),
    ...(answer.pendingApproval === true ? { pending_approval: true as const } : {}),
  };
}

export function previewFromWire(answer: journal.PreviewEntryResponse): EntryPreview {
  return {
    delta: fromJson<StateDelta>(answer.delta, 'delta'),
    nodes: answer.nodes.map(({ nodeIds, delta }) => ({
      node_ids: nodeIds,
      delta: fromJson<StateDelta>(delta, 'nodes.delta'),
    })),
    affected_nodes: answer.affectedNodes,
    affected_vclusters: answer.affectedVclusters,
    refusal: answer.refusal,
    wants_approval: answer.wantsApproval,
  };
}

export function membersFromWire(answer: {
  readonly members: readonly journal.MemberStatus[];
}): readonly MemberSummary[] {
  return answer.members.map((member) => ({
    id: member.id,
    role: member.role,
    match_index: member.matchIndex ?? null,
    grpc: member.grpc,
    raft: member.raft,
    metrics: member.metrics,
    active: member.active ?? null,
    lag_entries: member.lagEntries ?? null,
    lag_ms: member.lagMs ?? null,
    promoting: member.promoting,
    version: member.version,
    feature_level: member.featureLevel ?? null,
    holds_feature_level: member.holdsFeatureLevel ?? false,
  }));
}

function diskFromWire(disk: journal.DiskStatus | undefined): DiskStatus | null {
  if (disk === undefined) return null;
  const { dataDir, usedBytes, freeBytes, totalBytes } = disk;
  return { data_dir: dataDir, used_bytes: usedBytes, free_bytes: freeBytes, total_bytes: totalBytes };
}

export function statusFromWire(status: journal.GetStatusResponse): ClusterStatus {
  return {
    leader_id: status.leaderId,
    term: status.term,
    commit_index: status.commitIndex,
    applied_index: status.appliedIndex,
    members: membersFromWire(status),
    alarms: status.alarms.map((alarm) => ({
      code: alarm.code,
      message: alarm.message,
      since: timestampFromWire(alarm.since, 'alarm.since'),
      node_id: alarm.nodeId,
    })),
    node_id: status.nodeId,
    role: status.role,
    cluster_id: status.clusterId,
    last_index: status.lastIndex,
    snapshot_index: status.snapshotIndex,
    entries: status.entries,
    operations: status.operations,
    head_hash: status.headHash,
    version: status.version,
    uptime_ms: status.uptimeMs,
    insecure: status.insecure,
    feature_level: status.featureLevel ?? null,
    disk: diskFromWire(status.disk),
    certificates: status.certificates.map(({ purpose, subject, path, notAfter }) => ({
      purpose,
      subject,
      path,
      not_after: timestampFromWire(notAfter, 'certificate.not_after'),
    })),
  };
}

export function approvalFromWire(approval: policy.PendingApprovalEntry): ApprovalSummary {
  return {
    approval_id: approval.approvalId,
    action: approval.action,
    scope: approval.scope,
    requester: approval.requester,
    status: approval.status,
    created_at: timestampFromWire(approval.createdAt, 'created_at'),
    expires_at: timestampFromWire(approval.expiresAt, 'expires_at'),
  };
}

export function evaluationFromWire(answer: policy.PolicyEvalResponse): PolicyEvaluation {
  const { authorized, policyRef, denialReason, approval } = answer;
  return {
    authorized,
    policy_ref: policyRef,
    denial_reason: denialReason ?? null,
    approval:
      approval === undefined
        ? null
        : { approval_type: approval.approvalType, pending_approval_id: approval.pendingApprovalId },
  };
}

export function optionalScope(scope: Scope | undefined): config.Scope | undefined {
  return scope === undefined ? undefined : scopeToWire(scope);
}

export function nodeFilterToWire(filter: NodeFilter): journal.ListNodesRequest {
  return {
    vclusterId: filter.vcluster_id,
    configState: filter.config_state,
    deviatingOnly: filter.deviating_only,
    outdatedOnly: filter.outdated_only === true,
    limit: filter.limit,
  };
}
