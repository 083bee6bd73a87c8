import type { LogIndex } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { AsyncStateMachine, LogStore, SnapshotMeta } from '../interfaces.ts';

const READ_BYTES = 64 * 1024;

/** Returns the last entry in the state machine's own storage, or 0. */
export async function readIndexOnDisk(stateMachine: AsyncStateMachine<unknown>): Promise<LogIndex> {
  if (stateMachine.appliedIndexOnDisk === undefined) return 0 as LogIndex;
  const index = await stateMachine.appliedIndexOnDisk();
  if (Number.isSafeInteger(index) && index >= 0) return index as LogIndex;
  throw new RaftError(
    'invalidArgument',
    `starting: appliedIndexOnDisk returned ${String(index)}; it must return an integer from 0`,
  );
}

/** Returns true if the log continues a state machine that contains the entries up to `index`. It then needs no restore. */
export function canResume(log: LogStore, snapshot: SnapshotMeta, index: LogIndex): boolean {
  // Data from a backup starts another history. Entries beyond the log may belong to another history too.
  if (index === 0 || snapshot.groupId === '' || index > log.lastIndex()) return false;
  // The snapshot may end with entries that no state machine gets, for example a membership change.
  for (let next = index + 1; next <= snapshot.index;) {
    if (next < log.firstIndex()) return false;
    const entries = log.entries(next as LogIndex, (snapshot.index + 1) as LogIndex, READ_BYTES);
    if (entries.some(({ type, data }) => type === 'normal' && data.length > 0)) return false;
    next += entries.length;
  }
  return true;
}
