/** `pact-journal diff`: compares two configurations. */
import type { EntrySeq, Scope } from '@pact-journal/journal-state';
import { Argument, Option, type Command } from 'commander';
import { oneHost } from '@pact-journal/site-config/internal/host-list';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addScopeOptions, parseSequence, requiredScope, type ScopeFlags } from '../../options.ts';
import { effectOf, printEffect } from '../../output/effect.ts';
import { countDelta, formatCounts, printDelta } from '../../output/render.ts';

interface DiffFlags extends ScopeFlags {
  readonly withVcluster?: string;
  readonly withNode?: string;
  readonly effect?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('diff')
    .description(
      "Show the changes of a scope's configuration between two entries, or the differences between two scopes.",
    )
    .addArgument(
      new Argument('[from]', 'the configuration after this entry (default: now)').argParser(
        parseSequence('from'),
      ),
    )
    .addArgument(
      new Argument('[to]', 'the configuration after this entry (default: now)').argParser(
        parseSequence('to'),
      ),
    )
    .addOption(
      new Option('--with-vcluster <name>', 'compare with this virtual cluster').conflicts(['withNode']),
    )
    .addOption(
      new Option('--with-node <name>', 'compare with this compute node')
        .argParser(oneHost('--with-node'))
        .conflicts(['withVcluster']),
    );
  command.option('--effect', 'with --json: print the fields "delta" and "effect", not only the delta');
  addScopeOptions(command, 'the configuration of');
  command.action(async (from: EntrySeq | undefined, to: EntrySeq | undefined, flags: DiffFlags) => {
    const left = requiredScope(flags);
    await withJournal(context, async (journal) => {
      const { globals, out } = context;
      const between = [
        { scope: left, as_of: from },
        { scope: otherScope(flags) ?? left, as_of: to },
      ] as const;
      const delta = await journal.diff(...between);
      if (globals.json && flags.effect !== true) return out.json(delta);
      const effect = await effectOf(journal, { between });
      if (globals.json) return out.json({ delta, effect });
      const counts = formatCounts(countDelta(delta));
      if (effect === undefined) await printDelta(out, delta);
      const isPrinted = effect !== undefined && (await printEffect(out, effect));
      if (counts !== '' || !isPrinted) out.line(counts || 'no difference');
      if (counts !== '' || to === undefined || left === 'Global' || !('Node' in left)) return;
      // This is only a hint, and the caller can lack the right to read the entry.
      const step = (await journal.entry(to).catch(() => undefined))?.rollout;
      if (step?.step === 'complete' && (from ?? 0) > step.id)
        out.note(
          `entry ${String(to)} commits a rollout, which reaches each node with its wave: compare from ${String(step.id)}`,
        );
    });
  });
}

function otherScope(flags: DiffFlags): Scope | undefined {
  if (flags.withVcluster !== undefined) return { VCluster: flags.withVcluster };
  return flags.withNode === undefined ? undefined : { Node: flags.withNode };
}
