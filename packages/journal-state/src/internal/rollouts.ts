export { OUTPUT_LENGTH_MAX, parseRolloutPlan } from '../parse/rollout.ts';
export { isNodeStep, rolloutName, stepIn } from '../parse/step-in.ts';
export type { RollingPlan, RolloutPlan, RolloutStatus, RolloutStep } from '../rollout-types.ts';
export * from '../rollouts/decide.ts';
export { decodedReports } from '../rollouts/decoded-report.ts';
export * from '../rollouts/facts.ts';
export * from '../policy/disruptions.ts';
export { fieldsOfDuty, hasRecorded, type Duty } from '../rollouts/duty.ts';
export { nextSighting } from '../rollouts/sighting.ts';
export { ROLLING_DEFAULTS, countOf } from '../rollouts/settings.ts';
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
  RULES_FOR_OBSERVERS,
  RULES_FOR_OPEN_CHANGES,
  RULES_FOR_SELECTED_REBOOTS,
  RULES_FOR_SLURM,
} from '../parse/rules.ts';
export { findingsIn, type ObserverFinding, type ObserverOrder } from '../rollouts/observers/findings.ts';
export type { Replacement } from '../intent/replacements.ts';
export { forecastOf, orderNodes, type RolloutForecast } from '../rollouts/order.ts';
export { withoutSlurm } from '../rollouts/without-slurm.ts';
export { isTurnedOff, JOB_CHECK, whyNoProof } from '../rollouts/observers/proofs.ts';
export type { Precaution } from '../query/changes/precautions.ts';
