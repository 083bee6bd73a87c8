/** `pact-journal timeline`: lists entries and audit records together, by their time. */
import { ENTRY_TYPES } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { selectScope } from '../../input/nodes.ts';
import { parseChoice, parseCount, parseSince, parseSearchText } from '../../input/parse.ts';
import { addScopeOptions, type ScopeFlags } from '../../options.ts';
import { printRow, readTimeline, type TimelineFilter } from '../../output/timeline.ts';

const TYPES: readonly string[] = [...ENTRY_TYPES, 'Boot', 'Enrollment', 'Gap'];
const DEFAULT_ROWS = 100;

export function register(program: Command, context: CliContext): void {
  addScopeOptions(program.command('timeline'), 'only what has reached')
    .description(
      'List commits, boots, restarts, sessions, commands, drift and repairs, oldest first. One command on many nodes is one line.',
    )
    .option('--type <types>', `comma-separated list of ${TYPES.join(', ')}`, (text: string) =>
      text.split(',').map((part) => parseChoice('--type', TYPES)(part.trim())),
    )
    .option('--author <principal>', 'only this person: a name or a subject')
    .option('--since <time>', 'only since then: 7d, 2h or 2026-12-31', parseSince('--since'))
    .option('--until <time>', 'only before then', parseSince('--until'))
    .option('--grep <text>', 'only commands, messages, keys or values with this text', parseSearchText)
    .option(
      '-n, --limit <n>',
      `only the newest n lines (default without --since: ${String(DEFAULT_ROWS)})`,
      parseCount('--limit', 1, 1_000_000),
    )
    .action((flags: ScopeFlags & TimelineFilter) =>
      withJournal(context, async (journal) => {
        const { out, globals } = context;
        const limit = flags.limit ?? (flags.since === undefined ? DEFAULT_ROWS : undefined);
        const scope = await selectScope(context, journal, flags);
        const rows = await readTimeline(out, journal, scope, { ...flags, limit });
        for (const row of rows) {
          if (globals.json) out.json(row);
          else printRow(out, row);
        }
        if (rows.length === limit && flags.limit === undefined)
          out.note(`these are the newest ${String(limit)} lines: pass --since or -n for more`);
      }),
    );
}
