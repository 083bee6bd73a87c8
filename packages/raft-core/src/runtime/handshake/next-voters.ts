import { decodeConfChange } from '../../core/confchange/codec.ts';
import { isRaftCoreError, isStorageError } from '../../core/errors.ts';
import type { ConfChange, Entry, LogIndex, NodeId } from '../../core/types.ts';
import type { LogStore } from '../interfaces.ts';

const READ_BYTES = 1024 * 1024;

/**
 * Returns the voters after the first unapplied change of them in the log, or undefined if there is none.
 *
 * The others may have committed that change without this node knowing it, and then further entries with the new voters. Half of
 * an even number of voters can miss such a quorum, so a node that recovers must cover it too. Half of an odd number, rounded up,
 * always does.
 */
export function findNextVoters(
  log: LogStore,
  appliedIndex: LogIndex,
  voters: readonly NodeId[],
): readonly NodeId[] | undefined {
  if (voters.length < 4 || voters.length % 2 === 1) return undefined;
  const end = (log.lastIndex() + 1) as LogIndex;
  try {
    for (let index = Math.max(appliedIndex + 1, log.firstIndex()); index < end;) {
      const entries = log.entries(index as LogIndex, end, READ_BYTES);
      for (const { changes } of entries.flatMap(changeIn)) {
        const next = new Set(voters);
        for (const { type, nodeId } of changes) {
          if (type === 'addNode') next.add(nodeId);
          else if (type !== 'updateNode') next.delete(nodeId);
        }
        if (String([...next]) !== String(voters)) return [...next];
      }
      index += entries.length;
    }
    return undefined;
  } catch (error) {
    if (!isRaftCoreError(error) && !isStorageError(error)) throw error;
    // The entries are unreadable for now. No response can cover an empty list, so the recovery waits.
    return [];
  }
}

const changeIn = ({ type, data }: Entry): readonly ConfChange[] =>
  type === 'normal' ? [] : [decodeConfChange(data)];
