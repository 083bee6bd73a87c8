/** `pact-journal reset-time`: sets the time of a journal that is ahead back to the time of the clocks. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('reset-time')
    .description(
      "Set the journal's time back to the time of the members' clocks, after a wrong clock has moved it ahead. Check first that " +
        'the clocks are right. Each TTL keeps its remaining time, and earlier entries keep their recorded times.',
    );
  addAuthorOptions(command).action((flags: AuthorFlags) =>
    withJournal(context, async (journal) => {
      const { sequence, byMs } = await journal.resetTime(authorOf(flags));
      if (context.globals.json) return context.out.json({ sequence: sequence ?? null, by_ms: byMs });
      if (sequence === undefined) return context.out.line("the journal's time is not ahead of the clocks");
      const seconds = String(Math.round(byMs / 1_000));
      context.out.line(`set the journal's time back by ${seconds} s, as entry ${String(sequence)}`);
    }),
  );
}
