/** The command `AppendEntry`, with its options. */
import type { Tables } from '../tables/tables.ts';
import type { JournalCommand } from '../types.ts';
import type { Appended } from './append.ts';
import { proposedType } from './approval.ts';
import { checkCommitChange, commitChange } from './change.ts';
import { checkSecretFiles } from './content.ts';
import { appendEntry, checkEntry } from './entry.ts';
import { wholeEntry } from './modify.ts';
import { checkPrevious } from './previous.ts';
import { checkPending } from './quota.ts';
import { replacingEntry } from './replace.ts';
import { rolloutOfEntry } from './rollout.ts';
import { withStoredSpellings } from './spelling.ts';
import { merged, withContents } from './merged.ts';

type AppendEntry = Extract<JournalCommand, { readonly type: 'AppendEntry' }>;

export function applyAppend(tables: Tables, command: AppendEntry): Appended {
  const entry = withStoredSpellings(tables, command.entry);
  if (command.check_previous === true) checkPrevious(tables, entry);
  const result = merged(tables, command.replace === true ? replacingEntry(tables, entry) : entry);
  return withContents(tables, result, () =>
    command.rollout === undefined
      ? appendEntry(tables, result.entry)
      : commitChange(tables, rolloutOfEntry(tables, result.entry, command.rollout)),
  );
}

export function checkAppend(tables: Tables, command: AppendEntry): void {
  const entry = withStoredSpellings(tables, command.entry);
  if (command.check_previous === true) checkPrevious(tables, entry);
  merged(tables, entry);
  if (command.rollout !== undefined) {
    const whole = command.replace === true ? replacingEntry(tables, entry) : entry;
    checkCommitChange(tables, rolloutOfEntry(tables, whole, command.rollout));
    return;
  }
  checkEntry(tables, entry);
  checkSecretFiles(tables, entry);
  wholeEntry(tables, entry);
  if (proposedType(tables, entry) !== undefined) checkPending(tables, entry.author);
}
