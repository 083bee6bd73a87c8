/** Decides whether a rollout may take the step that its nodes are ready for. */
import { SYSTEM_IDENTITY, type JournalCommand, type JournalState } from '@pact-journal/journal-state';
import type { ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';

/** Returns `next`, or an undo if the change is no longer permitted, or undefined while the rollout waits for a person. */
export function permittedStep(
  { rollouts, unfinished }: JournalState,
  rollout: ActiveRollout,
  next: JournalCommand | undefined,
): JournalCommand | undefined {
  const { id, last, reached } = rollout;
  const step = unfinished.awaitsDecision(rollout) ? undefined : next;
  if (rollouts.endOf(id) !== undefined) return step;
  const starts = step !== undefined && reached.size === 0;
  const reason = starts ? unfinished.objectionToStart(rollout) : unfinished.revocationOf(rollout);
  return reason === undefined
    ? step
    : { after: last, author: SYSTEM_IDENTITY, rollout: { id, reason, step: 'undo' }, type: 'StepRollout' };
}
