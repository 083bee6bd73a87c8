/** The entry point `./node`: restoring with a second thread. */
export { nativeSha256 } from '../sha256.ts';
export { restoreJournal } from './restore-journal.ts';
export type { SnapshotSections } from './restore-journal.ts';
