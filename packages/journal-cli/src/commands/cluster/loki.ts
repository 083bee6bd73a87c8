/** `pact-journal loki resend`: sends earlier entries to Loki again. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { CliError } from '../../errors.ts';
import { parseSequence } from '../../options.ts';
import { counted } from '../../output/tables.ts';

/** How long one batch can fail or take. */
const PATIENCE_MS = 90_000;

export function register(program: Command, context: CliContext): void {
  program
    .command('loki')
    .description('Manage the export to Loki. The leader sends new entries automatically.')
    .command('resend')
    .description(
      'Send entries to Loki again, for example after Loki has lost data. The command returns when Loki has confirmed them. ' +
        'Exits with 1 if some are too old or too long for Loki.',
    )
    .requiredOption('--from <sequence>', 'the first entry', parseSequence('--from'))
    .option('--to <sequence>', 'the last entry; the default is the newest one', parseSequence('--to'))
    .action((range: { readonly from: number; readonly to?: number }) =>
      withJournal(context, async (journal) => {
        const report = await journal.resendToLoki(range, {
          deadlineMs: PATIENCE_MS,
          attemptTimeoutMs: PATIENCE_MS,
        });
        if (context.globals.json) context.out.json(report);
        else context.out.line(`Loki has confirmed ${counted(report.sent, 'entries')}`);
        if (report.skipped === 0) return;
        const why = 'the log of the leader has the reasons, such as loki.max_entry_age';
        throw new CliError('failed', `skipped ${counted(report.skipped, 'entries')}: ${why}`);
      }),
    );
}
