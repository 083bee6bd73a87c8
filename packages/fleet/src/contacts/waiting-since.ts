/** Finds the start of a node's wait. It uses only times from the journal, so all members agree. */
import { entrySeq, type JournalState } from '@pact-journal/journal-state';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import type { NodeCondition, NodeFacts } from './condition.ts';

/** Returns undefined if the node waits for nothing. */
export function waitingSince(
  state: JournalState,
  { heldBy, rollout, summary, version }: NodeFacts,
  { condition, reason }: NodeCondition,
): string | undefined {
  const timeOf = (sequence = -1): string | undefined =>
    sequence < 0 ? undefined : state.entry(entrySeq(sequence))?.timestamp;
  if (rollout !== undefined && reason === `${rolloutName(rollout)}: checking`)
    return timeOf(
      state.rollouts.facts.open.find(({ id }) => id === rollout)?.reached.get(summary.node_id)?.wave,
    );
  if (condition !== 'outdated') return undefined;
  if (heldBy !== undefined && reason === `${rolloutName(heldBy)}: waiting`) {
    const held = state.rollouts.stagingOf(summary.node_id).find(({ id }) => id === heldBy);
    return timeOf(held?.undone ?? heldBy);
  }
  // A node reports a postponed change as a difference too, and later commits do not move that time.
  return summary.drift?.since ?? timeOf(version);
}
