import { RULES_NEWEST, type ApplyOutcome, type JournalState } from '@pact-journal/journal-state';
import type { Entry } from '@pact-journal/raft-core';
import { BackupError } from './errors.ts';

/** Applies one command. A running member and a restore both use it, so they compute the same state. */
export function applyLogEntry(state: JournalState, entry: Entry): ApplyOutcome {
  const outcome = state.applyBytes(entry.data);
  if (outcome.result.type === 'ValidationError') checkLevel(entry);
  return outcome;
}

/** Stops this member at a command of a later version. If it only refused the command, its state would be wrong. */
function checkLevel({ data, index }: Entry): void {
  const end = Buffer.from(data.subarray(-64)).toString('latin1');
  const level = Number(/"rules":(\d+),"time":"[^"]*"\}$/u.exec(end)?.[1] ?? 0);
  if (level <= RULES_NEWEST) return;
  throw new BackupError(
    'newerBackup',
    `log entry ${String(index)} has feature level ${String(level)}, but this version reads levels up to ${String(RULES_NEWEST)}: start a newer version`,
  );
}
