/** `pact-journal history`: lists every entry that changed a key. */
import { canonicalKey } from '@pact-journal/journal-state';
import type { DeltaKind } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, kindArgument, scopeOf, type ScopeFlags } from '../../options.ts';
import { parseCount } from '../../input/parse.ts';
import { similarKey } from '../../input/suggestions.ts';
import { printEntryLine, itemLine } from '../../output/render.ts';

interface HistoryFlags extends ScopeFlags {
  readonly limit?: number;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('history')
    .description('List every entry that changed a key, oldest first, with that change.')
    .addArgument(kindArgument())
    .argument('<key>', 'mount point, path, interface, service, sysctl, package or GPU index')
    .option('-n, --limit <n>', 'only the newest n', parseCount('--limit', 1, 0xffff_ffff));
  addScopeOptions(command, 'only entries about');
  command.action(async (kind: DeltaKind, key: string, flags: HistoryFlags) => {
    await withJournal(context, async (journal) => {
      let isEmpty = true;
      for await (const entry of journal.history(kind, canonicalKey(kind, key), {
        scope: scopeOf(flags),
        limit: flags.limit,
      })) {
        isEmpty = false;
        if (context.globals.json) {
          context.out.json(entry);
          continue;
        }
        printEntryLine(context.out, entry);
        for (const item of entry.state_delta?.[kind] ?? [])
          context.out.line(`        ${itemLine(context.out, kind, item)}`);
      }
      if (!isEmpty || context.globals.json) return;
      const hint = await similarKey(journal, kind, key, scopeOf(flags));
      context.out.note(`no entry has changed ${kind} ${key}${hint}`);
    });
  });
}
