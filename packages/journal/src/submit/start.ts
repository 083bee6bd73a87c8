/** Turns a command that would commit a change into the one that starts its rollout. */
import { appendChecked, entrySeq, type JournalState } from '@pact-journal/journal-state';
import { rollbackReference, rollbackTargetIn } from '@pact-journal/journal-state/internal/rollouts';
import { invalid } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { checkWithdrawnTemplates } from '../writes/withdrawn-templates.ts';
import type { CommandOfType } from './commands.ts';

type Start = CommandOfType<'AppendEntry' | 'CommitChange'>;

/** A rollback in waves lists the values that it restores. Returns other commands unchanged. */
export async function stagedStart(state: () => JournalState, command: Start): Promise<Start> {
  if (command.type === 'CommitChange') {
    const target = rollbackTargetIn(command.policy_ref);
    if (target === undefined) return command;
    const change = await runWithPauses(state().config.stagedUndoSteps(command.change, target));
    if (change.restores !== undefined)
      checkWithdrawnTemplates({ ...command, change: { ...change, undoes: entrySeq(target + 1) } }, state);
    return { ...command, change };
  }
  if (command.entry.entry_type !== 'Rollback' || !command.rollout) return command;
  checkWithdrawnTemplates(command, state);
  const result = state().check(appendChecked(command.entry));
  const change =
    // The rollout can be queued, so its own command is checked for overlaps.
    result?.type === 'ValidationError' && result.code !== 'rolloutActive'
      ? result.reason
      : await runWithPauses(state().config.stagedRollbackSteps(command.entry, command.rollout));
  if (typeof change === 'string') throw invalid(change);
  return { ...change, policy_ref: rollbackReference(command.entry.parent ?? -1) };
}
