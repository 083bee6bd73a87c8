/** Checks what a restored state would still do, so that a restore does not repeat the change that it is meant to remove. */
import type { Target } from '@pact-journal/journal-backup/internal/backup';
import { CliError } from '@pact-journal/journal-cli/internal/commands';
import { entrySeq, foldNames, type JournalState } from '@pact-journal/journal-state';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';

/** A change writes its policies as entries right before its own, and a restore cannot separate them. */
export function checkExactPoint(state: JournalState, target: Target): void {
  const last = state.entryCount - 1;
  if (target.kind !== 'sequence' || last <= target.sequence) return;
  const first = last - (state.entry(entrySeq(last))?.change?.policies?.length ?? 0);
  if (first > target.sequence) return;
  const without = first === 0 ? '' : `, or --to-sequence ${String(first - 1)} to leave it out`;
  throw new CliError(
    'refused',
    `entries ${String(first)} to ${String(last)} are one change: pass --to-sequence ${String(last)} to keep it${without}`,
  );
}

/** Returns one warning per unfinished rollout. */
export function unfinishedWarnings(state: JournalState, arePaused: boolean): readonly string[] {
  const { rollouts, unfinished } = state;
  return unfinished.rollouts.map((rollout) => {
    const { end, id, plan, reached, waiting } = rollout;
    const name = rolloutName(id);
    const isUndone = rollouts.returning.includes(rollout);
    const isCommitted = end !== undefined && !isUndone;
    const changed = [...((isUndone ? waiting : reached)?.keys() ?? [])].sort();
    const stop = isCommitted ? `rollback --change ${String(end)}` : `rollout abort ${name}`;
    const message = inSiteWords(state.entry(id)?.message ?? '');
    const subject = `${name} by ${unfinished.authorOf(rollout).principal} (${message})`;
    return [
      `${isUndone ? 'the revert of ' : ''}${subject} is unfinished at this point${plan.reboot ? ', and reboots nodes' : ''}`,
      ...(isCommitted ? ['Its change is committed'] : []),
      ...(!isCommitted && changed.length > 0 ? [`Its change stays in effect on ${foldNames(changed)}`] : []),
      arePaused
        ? `It is paused until you run "pact-journal rollout resume ${name}" or "pact-journal ${stop}"`
        : `It continues as before, unless you run "pact-journal ${stop}"`,
      ...(id > 0 ? [`To restore the state before its start, pass --to-sequence ${String(id - 1)}`] : []),
    ].join('. ');
  });
}
