/** Refuses templates, variables and accounts that no node could use, before they get into the log. Only the leader has all contents. */
import { endsWithin } from '@pact-journal/utilities/internal/timing';
import {
  accountAt,
  fileSpecOf,
  ignoredWordSteps,
  problemOfAccountFile,
  problemSteps,
} from '@pact-journal/boot-files/internal/translation';
import {
  changesConfiguration,
  isJournalStateError,
  type DeltaItem,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import { partsWithFiles } from '@pact-journal/journal-state/internal/commands';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { excessOfData } from '@pact-journal/journal-state/internal/items';
import { validationError } from '../rpc/grpc-status.ts';
import { runWithPauses } from '../rpc/pages.ts';

/** Most checks end within this time, and then delay no other command. */
const AT_ONCE_MS = 5;

/** Throws an `RpcError`, or returns a promise that can reject with one if the check takes long. */
export function checkContents(
  journal: () => JournalState,
  command: JournalCommand,
): Promise<void> | undefined {
  const items = parsedItems(journal(), command);
  if (items.length === 0) return undefined;
  const steps = checkSteps(journal, command, items);
  return endsWithin(steps, AT_ONCE_MS) ? undefined : runWithPauses(steps);
}

function* checkSteps(
  journal: () => JournalState,
  command: JournalCommand,
  items: readonly DeltaItem[],
): Steps {
  const seen = new Set<string>();
  for (const item of items) {
    const spec = fileSpecOf(item);
    if (
      seen.size ===
      seen.add(`${String(item.value)} ${String(spec.syntax)} ${accountAt(item.key) ? item.key : ''}`).size
    )
      continue;
    const content = journal().fileContent(item.value ?? '');
    yield;
    let problem: string | undefined;
    if (spec.template !== true)
      problem = content && (excessOfData(content) ?? problemOfAccountFile(item.key, content));
    else if (content === undefined) problem = 'store the content of a template before the entry';
    else problem = yield* problemSteps(content, spec);
    const isRollback = command.type === 'AppendEntry' && command.entry.entry_type === 'Rollback';
    if (spec.syntax === 'liquid' && content !== undefined && !isRollback)
      problem ??= yield* ignoredWordSteps(content);
    if (problem === undefined) continue;
    // The problem can quote a secret that the author must not use, so the journal's own refusal comes first.
    const refusal = journal().check(
      command.type === 'AppendEntry' && command.entry.entry_type === 'PendingApproval'
        ? { ...command, entry: { ...command.entry, entry_type: 'Commit' } }
        : command,
    );
    const reason = `entry.state_delta.files: ${item.key}: ${problem}`;
    throw validationError(
      refusal?.type === 'ValidationError' ? refusal : { type: 'ValidationError', code: 'malformed', reason },
    );
  }
}

function parsedItems(journal: JournalState, command: JournalCommand): readonly DeltaItem[] {
  if (command.type === 'CommitChange' && command.change.undoes === undefined)
    return [...partsWithFiles(command.change)].flatMap(({ delta }) => delta.files.filter(isParsed));
  if (command.type !== 'AppendEntry') return [];
  const { entry } = command;
  if (!changesConfiguration(entry.entry_type) && entry.entry_type !== 'PendingApproval') return [];
  const files = entry.state_delta?.files ?? [];
  // A Modify can give a template a new content without naming its syntax.
  const isPartial = command.replace !== true && files.some(({ action }) => action === 'Modify');
  try {
    return (
      isPartial ? (journal.wholeEntry({ ...entry, entry_type: 'Commit' }).state_delta?.files ?? []) : files
    ).filter(isParsed);
  } catch (error) {
    // `apply` refuses such an entry.
    if (isJournalStateError(error)) return [];
    throw error;
  }
}

function isParsed(item: DeltaItem): boolean {
  const { syntax, template } = fileSpecOf(item);
  return (
    (item.action === 'Add' || item.action === 'Modify') &&
    (template === true || syntax === 'json' || accountAt(item.key) !== undefined)
  );
}
