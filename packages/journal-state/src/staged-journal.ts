/** The journal as the nodes in the waves of a rollout see it. Only the present configuration, `assignment` and `inventory` contain the change. */
import { journalFrom, type JournalState } from './journal-state.ts';
import type { ComputeNodeId } from './types.ts';
import type { Moment } from './moment/moment.ts';
import type { ActiveRollout } from './tables/rollouts.ts';

/** A restored journal has other objects for its rollouts, so no view outlives its journal. */
const views = new WeakMap<Moment, JournalState>();

/** The result stays the same object, and follows later entries. */
export function journalAt(moment: Moment): JournalState {
  const view = views.get(moment) ?? journalFrom(moment.tables, moment);
  views.set(moment, view);
  return view;
}

/** Returns the journal with the change of a rollout committed. */
export function stagedJournal(journal: JournalState, rollout: ActiveRollout): JournalState {
  return journalAt(journal.rollouts.momentsOf(rollout)[1]);
}

/** Returns the journal from which a node gets its configuration now. */
export function journalOfWave(journal: JournalState, nodeId: ComputeNodeId): JournalState {
  const moment = journal.rollouts.momentOf(nodeId);
  return moment === undefined ? journal : journalAt(moment);
}
