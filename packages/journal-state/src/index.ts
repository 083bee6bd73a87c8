export * from './types.ts';
export type * from './view.ts';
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
export * from './limits.ts';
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
export type { DriftedNode } from './deprecated.ts';
/** @internal */
export { RULES_FOR_LARGE_SITES, RULES_FOR_LONG_HISTORIES, RULES_FOR_SITES } from './parse/rules.ts';
/** @internal */
export { exceedsSmallLimits } from './apply/large.ts';
/** @internal */
export { sizeLimits } from './parse/sizes.ts';
/** @internal */
export { addedInVersion5 } from './apply/features.ts';
/** @internal */
export {
  entryIn,
  formatChange,
  packParts,
  partsOf,
  partsWithFiles,
  type ChangePart,
} from './parse/change-parts.ts';
/** @internal */
export { INHERIT, inheritedValue, inherits, isAttributes, mergeAttributes } from './parse/interface.ts';
/** @internal */
export {
  certifiedName,
  certifiedPrincipal,
  couldBeAnyone,
  localRootPrincipal,
  USER_NAME,
  USER_NAME_RULE,
} from './principals.ts';
/** @internal */
export type { ActivityBatch, NodeActivity } from './activity-types.ts';
/** @internal */
export { entryTypesLike, parseActivityBatch, recordTypeOf } from './parse/activity.ts';
/** @internal */
export { AUDIT_CURSOR } from './parse/features.ts';
/** @internal */
export { timelineOf, type TimelineRow } from './query/timeline.ts';
/** @internal */
export { parseChange } from './parse/change.ts';
/** @internal */
export type { InventoryQueries } from './query/inventory.ts';
/** @internal */
/** @internal */
export type { Shortlist, Stretch } from './query/scan.ts';
/** @internal */
export type { SealedRecords } from './query/sealed.ts';
export type { EntrySearch, OperationSearch } from './query/search.ts';
/** @internal */
export type { ValueChange, ValueInEffect, ValueSearch } from './query/value-history.ts';
/** @internal */
export { addressIn, TemplateError } from './config/template.ts';
/** @internal */
export { VARIABLES_FOLDER } from './config/template.ts';
/** @internal */
export { hasSiteFields } from './parse/file-spec.ts';
/** @internal */
export { toEnd, type Steps } from './steps.ts';
/** @internal */
export { delayAfter } from './backoff.ts';
/** @internal */
export {
  CANNOT_TAKE_PART,
  decideRollout,
  decisionSteps,
  type NodeCheck,
  type RolloutVerdict,
  type Sighting,
} from './rollouts/decide.ts';
/** @internal */
export { rolloutName, stepIn } from './parse/step-in.ts';
/** @internal */
export { RolloutTrials } from './rollouts/trials.ts';
/** @internal */
export { wayBackSteps } from './rollouts/way-back.ts';
/** @internal */
export { OUTPUT_LENGTH_MAX, parseRolloutPlan, usesRollouts } from './parse/rollout.ts';
/** @internal */
export { journalOfWave, stagedJournal } from './staged-journal.ts';
/** @internal */
export type { ActiveRollout } from './tables/rollouts.ts';
/** @internal */
export type { Effect, EffectPart, GroupEffect, Hosts, ItemEffect, NodeAction } from './effect/types.ts';
/** @internal */
export type { ConfigVersion } from './effect/version.ts';
/** @internal */
export type { Moment, Proposed } from './moment/moment.ts';
/** @internal */
export type { MomentLayer } from './moment/layer.ts';
/** @internal */
export type { LayeredConfig } from './moment/layered-config.ts';
/** @internal */
export {
  decisionWords,
  describeValue,
  effectSummary,
  effectWords,
  entryWords,
  hasEffect,
  itemsOfDelta,
  itemsWords,
  itemWords,
  messageOf,
  policyChanges,
  policyWords,
  requestedBy,
  rolloutWords,
  type EffectLine,
  type Wording,
} from './effect/words.ts';
/** @internal */
export { foldSteps } from './parse/fold-names.ts';
/** @internal */
export { hostListOf, NodeSet, nodeSetOf, type NameRange } from './parse/node-set.ts';
/** @internal */
export { hasFoldedLists, unfoldLists, withListLengths } from './parse/folded-lists.ts';
/** @internal */
export { changeItem } from './config/node-delta.ts';
/** @internal */
export { sameDeclared } from './config/resolve.ts';
/** @internal */
export { HistoryReadError, isColdSection } from './past/cold-store.ts';
/** @internal */
export type { EvictOptions, HistoryOptions, HistorySource } from './past/cold-store.ts';
/** @internal */
export { addedInVersion7, addedInVersion10 } from './apply/features.ts';
/** @internal */
export { deltasOf } from './parse/features.ts';
/** @internal */
export { RULES_FOR_MANAGED_NODES, RULES_FOR_VITAL_SIGNS } from './parse/rules.ts';
/** @internal */
export type { Decrypt, SecretCommand } from './secret-types.ts';
/** @internal */
export { fileTargets, type FilePlan, type FileTarget } from './query/file-targets.ts';
/** @internal */
export { decodeBase64, decodeBase64With } from './base64.ts';
/** @internal */
export { filePlanOf } from './query/secrecy.ts';
