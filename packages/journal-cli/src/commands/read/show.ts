/** `pact-journal show`: shows one entry with its delta. */
import { Argument, type Command } from 'commander';
import { partsOf, type EntrySeq } from '@pact-journal/journal-state';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { parseSequence } from '../../options.ts';
import { printPlan } from '../../output/plan.ts';
import { printEntry } from '../../output/render.ts';

/** Number of keys per kind that are shown without `--full`. */
const SHOWN_ITEMS = 20;

export function register(program: Command, context: CliContext): void {
  program
    .command('show')
    .description('Show one entry with its delta.')
    .addArgument(new Argument('<sequence>', 'the entry').argParser(parseSequence('sequence')))
    .option('--full', `all keys, not only the first ${String(SHOWN_ITEMS)} of each kind`)
    .action(async (sequence: EntrySeq, flags: { readonly full?: boolean }) => {
      await withJournal(context, async (journal) => {
        const entry = await journal.entry(sequence);
        if (context.globals.json) return context.out.json(entry);
        const maxItems = flags.full === true ? Number.POSITIVE_INFINITY : SHOWN_ITEMS;
        printEntry(context.out, entry, maxItems);
        if (entry.change === undefined) return;
        context.out.line('');
        printPlan(context.out, { ...entry.change, parts: [...partsOf(entry.change)] }, maxItems);
      });
    });
}
