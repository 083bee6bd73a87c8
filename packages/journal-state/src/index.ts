export * from './types.ts';
export type * from './view.ts';
export type { EntryWrites } from './written-types.ts';
export { JournalState } from './journal-state.ts';
export type { JournalStateOptions } from './journal-state.ts';
export type { ApplyOutcome, StateChanges } from './apply/outcome.ts';
export { addedInVersion3, isForSeveralNodes } from './apply/features.ts';
export type { NodeReport } from './apply/report.ts';
export { RULES_NEWEST } from './parse/rules.ts';
export { appendChecked } from './apply/previous.ts';
export { SYSTEM_IDENTITY } from './policy/system.ts';
export { changesConfiguration } from './parse/entry.ts';
export { JournalStateError, isJournalStateError } from './errors.ts';
export type { JournalStateErrorCode } from './errors.ts';
export type { Sha256 } from './canonical.ts';
export { canonicalJson } from './canonical.ts';
export {
  APPROVAL_WINDOW_SECONDS,
  CURSORS_MAX,
  CURSOR_DETAIL_SIZE_BYTES_MAX,
  CURSOR_NAME_SIZE_BYTES_MAX,
  DELTA_ITEMS_MAX,
  ENTRY_SIZE_BYTES_MAX,
  FILE_CONTENTS_SIZE_BYTES_MAX,
  FILE_CONTENT_SIZE_BYTES_MAX,
  FILE_MODE_MAX,
  GROUPS_MAX,
  HARDWARE_FACTS_MAX,
  HARDWARE_TEXT_SIZE_BYTES_MAX,
  HISTORY_SIZE_BYTES_MAX,
  IDENTITY_SIZE_BYTES_MAX,
  ID_SIZE_BYTES_MAX,
  KEY_SIZE_BYTES_MAX,
  LISTED_ITEMS_MAX,
  LISTED_NODES_MAX,
  NODES_MAX,
  NODE_AUTHORITIES_MAX,
  NODE_AUTHORITY_SIZE_BYTES_MAX,
  NODE_HISTORY_SIZE_BYTES_MAX,
  OPERATION_ID_SIZE_BYTES_MAX,
  OVERLAY_SIZE_BYTES_MAX,
  PENDING_APPROVALS_MAX,
  QUOTA_ALARM_SHARE,
  REPORTED_ITEMS_MAX,
  REPORTED_KEYS_SIZE_BYTES_MAX,
  REQUEST_IDS_MAX,
  REQUEST_IDS_TOTAL_MAX,
  REQUEST_ID_LENGTH_MAX,
  SCOPE_ITEMS_MAX,
  SCOPE_KEYS_MAX,
  SEGMENT_RECORDS_MAX,
  SEGMENT_SIZE_BYTES_MAX,
  TEXT_SIZE_BYTES_MAX,
  TTL_SECONDS_MAX,
  TTL_SECONDS_MIN,
  UINT32_MAX,
  VALUE_SIZE_BYTES_MAX,
  VCLUSTERS_MAX,
} from './limits.ts';
export { msToTimestamp, timestampToMs } from './timestamp.ts';
export { canonicalKey } from './parse/canonical-key.ts';
export { deltaOf } from './parse/new-values.ts';
export type { NewValueFields, NewValues } from './parse/new-values.ts';
export { deltaSize, emptyDelta, parseStateDelta, restoredKeys } from './parse/delta.ts';
export type { NamedKey } from './parse/delta.ts';
export { ENTRY_TYPES, parseIdentity, parseNewEntry } from './parse/entry.ts';
export { toDifferences } from './parse/report.ts';
export { defaultPolicy, parsePolicy } from './parse/policy.ts';
export { foldNames } from './parse/fold-names.ts';
export { operationScope } from './parse/node-set.ts';
export {
  formatScope,
  isNodeList,
  namesNode,
  nodesIn,
  parseEntryScope,
  parseScope,
  sameScope,
  scopeOfNodes,
  scopesIn,
} from './parse/scope.ts';
export { CONFIG_STATES, parseNewOperation } from './parse/command.ts';
export { decodeCommand, encodeCommand, parseEnvelope } from './apply/envelope.ts';
export { RECORD_TYPES } from './parse/entry.ts';
export { authorOf, parseCommand } from './apply/commands.ts';
export { isSystem } from './policy/system.ts';
export { entrySeq, isEntrySeq } from './parse/fields.ts';
export { ImportBuilder } from './import/import-builder.ts';
export { RestoreBuilder } from './import/restore-builder.ts';
export type { RestoreOptions } from './import/restore-builder.ts';
export type { ArchivedRange } from './archive-types.ts';
export { findBrokenLink } from './log/chain-stretch.ts';
export type { ChainStretch } from './log/chain-stretch.ts';
export type { JournalSnapshot, JournalSnapshotSection } from './snapshot/capture.ts';
export type { Declaration } from './query/declarations.ts';
export type { BlameLine, HistoryFilter, KeyChange } from './query/history.ts';
export type { FileResult } from './config/template.ts';
export { fileOfNode } from './file-of-node.ts';
export { mountFromText, mountText, withMountTexts } from './config/mount-text.ts';
export { templateProblem } from './config/template.ts';
export { diffConfigs } from './query/history.ts';
export type { ApprovalStatus, DeviatingNode, EmergencyStatus, StateSummary } from './query/operations.ts';
export type { NodeRegistry, RegisteredNode } from './query/registry.ts';
export type { NodeReports, ReportedFacts } from './query/node-reports.ts';
export { moveOf } from './query/move-of.ts';
export type { QuotaUse } from './query/quotas.ts';
export type { PendingApproval } from './tables/approvals.ts';
export { PLATFORM_ADMIN, POLICY_ACTIONS } from './policy/actions.ts';
export type { PolicyAction } from './policy/actions.ts';
export type { Evaluation, EvaluationRequest } from './query/evaluate.ts';
export type { ActiveEmergency } from './tables/emergencies.ts';
export type { EntrySearch, OperationSearch } from './query/search.ts';
