import type { ApplyOutcome, JournalState } from '@pact-journal/journal-state';
import type { Entry } from '@pact-journal/raft-core';
import { BackupError } from './errors.ts';

/** Applies one command. Throws `newerBackup` for a command of a later version, because a mere refusal would give a wrong state. */
export function applyLogEntry(state: JournalState, { data, index }: Entry): ApplyOutcome {
  const outcome = state.applyBytes(data);
  const { result } = outcome;
  if (result.type !== 'ValidationError' || result.code !== 'rulesUnsupported') return outcome;
  throw new BackupError('newerBackup', `log entry ${String(index)} needs a newer version: ${result.reason}`);
}
