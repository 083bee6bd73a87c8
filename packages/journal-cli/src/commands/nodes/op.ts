/** `pact-journal op`: writes and reads the audit log of remote commands and shell sessions. */
import {
  scopesIn,
  type EntryScope,
  type AdminOperation,
  type AdminOperationType,
  type ArchivedRange,
} from '@pact-journal/journal-state';
import { entryTypesLike } from '@pact-journal/journal-state/internal/history';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { selectScope } from '../../input/nodes.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, type ScopeFlags } from '../../options.ts';
import { parseChoice, parseCount, parseSince } from '../../input/parse.ts';
import { operationLine } from '../../output/operations.ts';
import { registerRecord } from './op-record.ts';
import { printOthers, warnOfArchive } from '../../output/timeline.ts';

const LISTED_TYPES: readonly AdminOperationType[] = ['Exec', 'ShellStart', 'ShellEnd', 'Enrollment'];

interface ListFlags extends ScopeFlags {
  readonly author?: string;
  readonly type?: AdminOperationType;
  readonly id?: string;
  readonly since?: Date;
  readonly until?: Date;
  readonly grep?: string;
  readonly from?: number;
  readonly limit?: number;
}

export function register(program: Command, context: CliContext): void {
  const op = program
    .command('op')
    .description('Write and read the audit log of remote commands and shell sessions.');

  registerRecord(op, context);

  addScopeOptions(op.command('list'), 'only what has reached')
    .description('List operations, oldest first.')
    .option('--author <principal>', 'only operations of this author: a name or a subject')
    .option(
      '--type <type>',
      `only this type: ${LISTED_TYPES.join(', ')}`,
      parseChoice('--type', LISTED_TYPES),
    )
    .option('--id <id>', 'only the operation with this id')
    .option('--since <time>', 'only operations since then: 7d, 2h or 2026-12-31', parseSince('--since'))
    .option('--until <time>', 'only operations before then', parseSince('--until'))
    .option('--grep <text>', 'only command lines with this text')
    .option('--from <n>', 'lowest position in the audit log', parseCount('--from', 0))
    .option('-n, --limit <n>', 'only the newest n', parseCount('--limit', 1, 0xffff_ffff))
    .action((flags: ListFlags) =>
      withJournal(context, async (journal) => {
        if (!context.globals.json) await context.out.names.load(journal);
        const scope = await selectScope(context, journal, flags);
        let room = flags.limit ?? Infinity;
        for await (const operation of operationsOf(context, journal, scope, flags)) {
          room -= 1;
          if (context.globals.json) context.out.json(operation);
          else context.out.line(operationLine(context, operation));
        }
        if (context.globals.json || (flags.id ?? flags.from) !== undefined) return;
        await printOthers(context.out, journal, scope, {
          ...flags,
          type: entryTypesLike(flags.type),
          only: 'entries',
          limit: room,
        });
      }),
    );
}

function operationsOf(
  context: CliContext,
  journal: JournalClient,
  scope: EntryScope | undefined,
  flags: ListFlags,
): AsyncIterable<AdminOperation> {
  const { author, from, grep: text, id, limit, type } = flags;
  const [since, until] = [flags.since?.toISOString(), flags.until?.toISOString()];
  const onArchived = (parts: readonly ArchivedRange[]): void => warnOfArchive(context.out, parts);
  if ((scope ?? author ?? type ?? id ?? text ?? since ?? until) === undefined)
    return journal.operations({ ...flags, onArchived });
  return journal.search.operations({
    scopes: scope && scopesIn(scope),
    author,
    from,
    limit,
    onArchived,
    operation_id: id,
    operation_types: type && [type],
    since,
    text,
    until,
  });
}
