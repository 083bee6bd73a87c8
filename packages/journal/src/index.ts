export { createJournalMachine, startJournal } from './start-journal.ts';
export type { RunningJournal, JournalOptions, JournalStateMachine } from './start-journal.ts';
