/** `pact-journal history`: lists every entry that changed a key. */
import { canonicalKey, type ConfigEntry, type DeltaKind } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, scopeOf, type ScopeFlags } from '../../options.ts';
import { storedAs } from '../../input/accounts.ts';
import { parseCount } from '../../input/parse.ts';
import { similarKey } from '../../input/suggestions.ts';
import { remarkUnknown } from '../../input/unknown-scope.ts';
import { printHistory } from '../../output/history.ts';
import { addKindArgument } from '../../kinds.ts';
import type { SiteKind } from '@pact-journal/journal-state/internal/effect';

interface HistoryFlags extends ScopeFlags {
  readonly limit?: number;
  readonly own?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const command = addKindArgument(program.command('history'))
    .description(
      'List every entry that changed a key, oldest first, with that change. For a node, also list its manual changes.',
    )
    .argument('<key>', 'the name of the item, such as a path, a user or a kernel setting')
    .option('-n, --limit <n>', 'only the newest n', parseCount('--limit', 1, 0xffff_ffff))
    .option('--own', 'only what was written to the scope itself, without inherited changes');
  addScopeOptions(command, 'follow the value in effect for');
  command.action(async (named: SiteKind, name: string, flags: HistoryFlags) => {
    const [kind, given] = storedAs(named, name);
    const [key, scope, { globals, out }] = [canonicalKey(kind, given), scopeOf(flags), context];
    await withJournal(context, async (journal) => {
      const entries = changesOf(context, journal, kind, key, flags);
      if (globals.json) {
        for await (const entry of entries) out.json(entry);
        return;
      }
      if (await printHistory(out, journal, { kind, key, scope, limit: flags.limit }, entries)) return;
      out.note(`no entry has changed ${kind} ${given}${await similarKey(journal, kind, given, scope)}`);
      await remarkUnknown(context, journal, scope);
    });
  });
}

function changesOf(
  context: CliContext,
  journal: JournalClient,
  kind: DeltaKind,
  key: string,
  flags: HistoryFlags,
): AsyncGenerator<ConfigEntry> {
  const [scope, limit] = [scopeOf(flags), flags.limit];
  if (scope !== undefined && (scope === 'Global' ? !context.globals.json : flags.own !== true))
    return journal.search.values({ kind, key, scope, limit });
  return journal.history(kind, key, { scope, limit });
}
