/** Tells the operator how to restore what is left of a damaged backup. */
import { BackupError } from '@pact-journal/journal-backup';
import { BlockedRestore } from '@pact-journal/journal-backup/internal/backup';
import { formatMoment } from '@pact-journal/journal-cli/internal/commands';
import { shellWord } from '@pact-journal/utilities/internal/text';

const TARGET_FLAGS = ['--to-sequence', '--to-time'];

/** Adds the command that restores the last good point to the error of a restore. `args` start with `restore`. */
export function withLastGoodPoint(error: unknown, args: readonly string[]): unknown {
  if (!(error instanceof BlockedRestore)) return error;
  const { entries, clock } = error.lastGood;
  const kept = args.filter(
    (word, at) =>
      !TARGET_FLAGS.includes(word.split('=')[0] ?? '') && !TARGET_FLAGS.includes(args[at - 1] ?? ''),
  );
  const command = ['pact-journal', ...kept.map(shellWord), '--to-sequence', String(entries - 1)].join(' ');
  const advice =
    entries === 0
      ? 'No entry before the damage can be restored'
      : `If you cannot repair that, restore the last good entry before it, which is not newer than ${formatMoment(clock)}: "${command}"`;
  return new BackupError(error.code, `nothing was restored: ${error.message}. ${advice}`, { cause: error });
}
