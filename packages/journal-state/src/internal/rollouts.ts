export { OUTPUT_LENGTH_MAX, parseRolloutPlan } from '../parse/rollout.ts';
export { isNodeStep, rolloutName, stepIn } from '../parse/step-in.ts';
export type { RollingPlan, RolloutPlan, RolloutStatus, RolloutStep } from '../rollout-types.ts';
export * from '../rollouts/decide.ts';
export { decodedReports } from '../rollouts/decoded-report.ts';
export * from '../rollouts/facts.ts';
export * from '../policy/disruptions.ts';
export { fieldsOfDuty, hasRecorded, isUntested, type Duty } from '../rollouts/duty.ts';
export { nextSighting } from '../rollouts/sighting.ts';
export { ROLLING_DEFAULTS, countOf, rebootOf, settingsOf } from '../rollouts/settings.ts';
export { RolloutTrials } from '../rollouts/trials.ts';
export { wayBackSteps } from '../rollouts/way-back.ts';
export { journalAt, journalOfWave, stagedJournal } from '../staged-journal.ts';
export type { ActiveRollout } from '../tables/rollouts.ts';
export { rollbackReference, rollbackTargetIn } from '../rollouts/rollback-reference.ts';
export type { ChangeDelivery } from '../effect/types.ts';
export { planWords } from '../effect/words.ts';
export { parseNodeLimit } from '../parse/waves.ts';
export * from '../effect/default-rollout.ts';
export * from '../effect/rollout-progress.ts';
export {
  finalFindings,
  findingsIn,
  REVIEW_CHECKS,
  type ObserverFinding,
  type ObserverOrder,
  type ReservationOrder,
} from '../rollouts/observers/findings.ts';
export { record, withoutSample } from '../rollouts/observers/record.ts';
export { RESERVED_MAX } from '../rollouts/observers/reservation.ts';
export { hasCome, isConnected, isSilentFor } from '../rollouts/deadlines.ts';
export { UNCHECKED } from '../rollouts/judge.ts';
export { owesReboot } from '../rollouts/phases.ts';
export { mostDraining } from '../rollouts/invitations.ts';
export type { Replacement } from '../intent/replacements.ts';
export { forecastOf, orderNodes, type RolloutForecast } from '../rollouts/order.ts';
export { isOutdated, NEEDS_UPGRADE, UPGRADE_ADVICE } from '../rollouts/outdated.ts';
export { isTurnedOff, JOB_CHECK, whyNoProof } from '../rollouts/observers/proofs.ts';
export type { Precaution } from '../query/changes/precautions.ts';
export { namesAbsentClasses } from '../rollouts/observers/absent-reason.ts';
