/** `pact-journal history`: lists every entry that changed a key. */
import { canonicalKey, formatScope, type ConfigEntry, type DeltaKind } from '@pact-journal/journal-state';
import { itemWords } from '@pact-journal/journal-state/internal/effect';
import type { JournalClient } from '@pact-journal/journal-client';
import type { ValueInEffect } from '@pact-journal/journal-state/internal/history';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { isUnimplemented } from '../../connection/endpoint-errors.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, kindArgument, scopeOf, type ScopeFlags } from '../../options.ts';
import { storedAs, type KindArgument } from '../../input/accounts.ts';
import { parseCount } from '../../input/parse.ts';
import { similarKey } from '../../input/suggestions.ts';
import { printLines, WHOLE } from '../../output/effect.ts';
import { remarkUnknown } from '../../input/unknown-scope.ts';
import { printEntryLine } from '../../output/render.ts';

interface HistoryFlags extends ScopeFlags {
  readonly limit?: number;
  readonly own?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('history')
    .description('List every entry that changed a key, oldest first, with that change.')
    .addArgument(kindArgument())
    .argument('<key>', 'mount point, path, interface, service, sysctl, package or GPU index')
    .option('-n, --limit <n>', 'only the newest n', parseCount('--limit', 1, 0xffff_ffff))
    .option('--own', 'only what was written to the scope itself, without inherited changes');
  addScopeOptions(command, 'follow the value in effect for');
  command.action(async (named: KindArgument, name: string, flags: HistoryFlags) => {
    const [kind, key] = storedAs(named, name);
    await withJournal(context, async (journal) => {
      let isEmpty = true;
      for await (const entry of changesOf(context, journal, kind, canonicalKey(kind, key), flags)) {
        isEmpty = false;
        if (context.globals.json) {
          context.out.json(entry);
          continue;
        }
        await context.out.names.load(journal, entry.sequence);
        printEntryLine(context.out, entry);
        for (const item of entry.state_delta?.[kind] ?? []) {
          const line = itemWords({ ...item, kind }, WHOLE);
          printLines(context.out, [{ ...line, depth: 4, text: line.text + originOf(entry) }]);
        }
      }
      if (!isEmpty || context.globals.json) return;
      const hint = await similarKey(journal, kind, key, scopeOf(flags));
      context.out.note(`no entry has changed ${kind} ${key}${hint}`);
      await remarkUnknown(context, journal, scopeOf(flags));
    });
  });
}

async function* changesOf(
  context: CliContext,
  journal: JournalClient,
  kind: DeltaKind,
  key: string,
  flags: HistoryFlags,
): AsyncGenerator<ConfigEntry> {
  const [scope, limit] = [scopeOf(flags), flags.limit];
  try {
    if (scope !== undefined && scope !== 'Global' && flags.own !== true)
      return yield* journal.search.values({ kind, key, scope, limit });
  } catch (error) {
    if (!(error instanceof Error) || !isUnimplemented(error)) throw error;
    context.out.note('inherited changes are missing, because the server is older than this command');
  }
  yield* journal.history(kind, key, { scope, limit });
}

/** Says where a value comes from, unless the entry has set it. */
function originOf({
  in_effect,
  sequence,
}: ConfigEntry & { readonly in_effect?: ValueInEffect | null }): string {
  if (in_effect === undefined || in_effect === null || in_effect.set_by === sequence) return '';
  return ` from ${formatScope(in_effect.scope)}, entry ${String(in_effect.set_by)}`;
}
