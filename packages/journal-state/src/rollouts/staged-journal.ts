import { journalFrom, type JournalState } from '../journal-state.ts';
import type { ActiveRollout } from './table.ts';

/**
 * Returns the journal as the nodes in the waves of a rollout see it: with the change committed. It follows later entries.
 * Use it only to read the present configuration.
 */
export function stagedJournal(journal: JournalState, rollout: ActiveRollout): JournalState {
  return journalFrom(journal.changes.rollouts.tablesWith(rollout));
}
