/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export type { ActivityBatch, NodeActivity } from './activity-types.ts';
export { addedInVersion10, addedInVersion5, addedInVersion7 } from './apply/features.ts';
export { exceedsSmallLimits } from './apply/large.ts';
export { delayAfter } from './backoff.ts';
export { decodeBase64, decodeBase64With } from './base64.ts';
export { changeItem } from './config/node-delta.ts';
export { sameDeclared } from './config/resolve.ts';
export { addressIn, TemplateError, VARIABLES_FOLDER } from './config/template.ts';
export type { Effect, EffectPart, GroupEffect, Hosts, ItemEffect, NodeAction } from './effect/types.ts';
export type { ConfigVersion } from './effect/version.ts';
export {
  decisionWords,
  effectSummary,
  effectWords,
  entryWords,
  hasEffect,
  itemsOfDelta,
  itemsWords,
  messageOf,
  policyChanges,
  policyWords,
  requestedBy,
  rolloutWords,
} from './effect/words.ts';
export { describeValue, itemWords, type EffectLine, type Wording } from './effect/item-words.ts';
export {
  COMMAND_SIZE_BYTES_MAX,
  GROUP_SCOPES_MAX,
  HOST_LIST_SIZE_BYTES_MAX,
  SEAL_BYTES,
  SIZE_LIMITS,
  USED_CONTENTS_SIZE_BYTES_MAX,
  type SizeLimits,
} from './limits.ts';
export type { MomentLayer } from './moment/layer.ts';
export type { LayeredConfig } from './moment/layered-config.ts';
export type { Moment, Proposed } from './moment/moment.ts';
export { entryTypesLike, parseActivityBatch, recordTypeOf } from './parse/activity.ts';
export { parseChange } from './parse/change.ts';
export {
  entryIn,
  formatChange,
  packParts,
  partsOf,
  partsWithFiles,
  type ChangePart,
} from './parse/change-parts.ts';
export { AUDIT_CURSOR, deltasOf } from './parse/features.ts';
export { hasSiteFields } from './parse/file-spec.ts';
export { foldSteps } from './parse/fold-names.ts';
export { hasFoldedLists, unfoldLists, withListLengths } from './parse/folded-lists.ts';
export { INHERIT, inheritedValue, inherits, isAttributes, mergeAttributes } from './parse/interface.ts';
export { hostListOf, NodeSet, nodeSetOf, type NameRange } from './parse/node-set.ts';
export { OUTPUT_LENGTH_MAX, parseRolloutPlan, usesRollouts } from './parse/rollout.ts';
export {
  RULES_FOR_LARGE_SITES,
  RULES_FOR_LONG_HISTORIES,
  RULES_FOR_MANAGED_NODES,
  RULES_FOR_SITES,
  RULES_FOR_VITAL_SIGNS,
} from './parse/rules.ts';
export { sizeLimits } from './parse/sizes.ts';
export { rolloutName, stepIn } from './parse/step-in.ts';
export {
  HistoryReadError,
  isColdSection,
  type EvictOptions,
  type HistoryOptions,
  type HistorySource,
} from './past/cold-store.ts';
export {
  certifiedName,
  certifiedPrincipal,
  couldBeAnyone,
  localRootPrincipal,
  USER_NAME,
  USER_NAME_RULE,
} from './principals.ts';
export { fileTargets, type FilePlan, type FileTarget } from './query/file-targets.ts';
export type { InventoryQueries } from './query/inventory.ts';
export type { Shortlist, Stretch } from './query/scan.ts';
export type { SealedRecords } from './query/sealed.ts';
export { filePlanOf } from './query/secrecy.ts';
export { timelineOf, type TimelineRow } from './query/timeline.ts';
export type { ValueChange, ValueInEffect, ValueSearch } from './query/value-history.ts';
export type { EnrollmentPin, EnrollmentProof, IssuedCertificate } from './registry-types.ts';
export type {
  RolloutFailure,
  RolloutMark,
  RolloutNodeState,
  RolloutPlan,
  RolloutStatus,
  RolloutStep,
} from './rollout-types.ts';
export { decideRollout, decisionSteps } from './rollouts/decide.ts';
export { CANNOT_TAKE_PART, type NodeCheck, type RolloutVerdict, type Sighting } from './rollouts/facts.ts';
export { RolloutTrials } from './rollouts/trials.ts';
export { wayBackSteps } from './rollouts/way-back.ts';
export type { Decrypt, SecretCommand } from './secret-types.ts';
export { journalOfWave, stagedJournal } from './staged-journal.ts';
export { toEnd, type Steps } from './steps.ts';
export type { ActiveRollout } from './tables/rollouts.ts';
