/** `pact-journal show`: shows one entry and its effect. */
import { Argument, type Command } from 'commander';
import type { EntrySeq } from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import { hasEffect, reportWords } from '@pact-journal/journal-state/internal/effect';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { parseSequence } from '../../options.ts';
import { effectOf, printEffect, printLines, SHORT, WHOLE } from '../../output/effect.ts';
import { printPlan } from '../../output/plan.ts';
import { changeOf, printDelta, printEntry, printOwnValues } from '../../output/render.ts';
import { isJournalClientError } from '@pact-journal/journal-client';
import { printStory } from '../../output/changes.ts';

interface ShowFlags {
  readonly full?: boolean;
  readonly effect?: boolean;
}

export function register(program: Command, context: CliContext): void {
  program
    .command('show')
    .description(
      'Show one entry, what it changes, and the story of its change from the request to the outcome.',
    )
    .addArgument(
      new Argument('<sequence>', 'the entry, change or rollout').argParser((text) =>
        parseSequence('sequence')(text.replace(/^rollout-/u, '')),
      ),
    )
    .option('--full', 'all keys, lines and steps, not only the first ones')
    .option('--effect', 'with --json: add the field "effect"')
    .action(async (sequence: EntrySeq, flags: ShowFlags) => {
      await withJournal(context, async (journal) => {
        const { globals, out } = context;
        const entry = await journal.entry(sequence);
        if (globals.json && flags.effect !== true) return out.json(entry);
        const effect = hasEffect(entry) ? await effectOf(journal, { sequence }) : undefined;
        if (globals.json) return out.json({ ...entry, effect });
        const wording = flags.full === true ? WHOLE : SHORT;
        const maxItems = wording.limits?.items ?? Infinity;
        await out.names.load(journal);
        printEntry(out, entry, effect?.decision ?? entry.decision);
        const delta = changeOf(entry);
        if (effect !== undefined || delta !== null || entry.change !== undefined) out.line('');
        if (effect !== undefined && !(await printEffect(out, effect, wording)))
          out.line('no effect on the configuration');
        const report = reportWords(entry);
        if (report !== undefined) return printLines(out, report);
        // The caller can read the entry itself, even without any of its nodes.
        if (effect === undefined || (effect.restricted === true && effect.parts.length === 0)) {
          if (delta !== null) await printDelta(out, delta, maxItems);
          if (entry.change !== undefined)
            await printPlan(out, { ...entry.change, parts: [...partsOf(entry.change)] }, maxItems);
        }
        await printOwnValues(out, entry, maxItems);
        await printStory(out, journal, sequence, flags.full === true).catch((error: unknown) => {
          // Some callers can read entries, but cannot search.
          if (!isJournalClientError(error, 'refused')) throw error;
        });
      });
    });
}
