export { OUTPUT_LENGTH_MAX, parseRolloutPlan } from '../parse/rollout.ts';
export { rolloutName, stepIn } from '../parse/step-in.ts';
export type { RolloutPlan, RolloutStatus, RolloutStep } from '../rollout-types.ts';
export * from '../rollouts/decide.ts';
export { RolloutTrials } from '../rollouts/trials.ts';
export { wayBackSteps } from '../rollouts/way-back.ts';
export { journalOfWave, stagedJournal } from '../staged-journal.ts';
export type { ActiveRollout } from '../tables/rollouts.ts';
export { rollbackReference, rollbackTargetIn } from '../rollouts/rollback-reference.ts';
