/** The journal as the nodes in the waves of a rollout see it. Only the present configuration, `assignment` and `inventory` contain the change. */
import { journalFrom, type JournalState } from './journal-state.ts';
import type { ComputeNodeId } from './types.ts';
import type { ActiveRollout } from './tables/rollouts.ts';

/** A restored journal has other objects for its rollouts, so no view outlives its journal. */
const views = new WeakMap<ActiveRollout, JournalState>();

/** Returns the journal with the change of a rollout committed. The result stays the same object, and follows later entries. */
export function stagedJournal(journal: JournalState, rollout: ActiveRollout): JournalState {
  const [, wave] = journal.rollouts.momentsOf(rollout);
  const view = views.get(rollout) ?? journalFrom(wave.tables, wave);
  views.set(rollout, view);
  return view;
}

/** Returns the journal from which a node gets its configuration now. */
export function journalOfWave(journal: JournalState, nodeId: ComputeNodeId): JournalState {
  const rollout = journal.rollouts.of(nodeId);
  return rollout === undefined ? journal : stagedJournal(journal, rollout);
}
