/** `pact-journal snapshot`: takes a snapshot on one member. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { formatBytes } from '../../output/tables.ts';

export function register(program: Command, context: CliContext): void {
  program
    .command('snapshot')
    .description(
      'Take a snapshot on the member that receives the request. The command returns when it is on disk.',
    )
    .action(() =>
      withJournal(context, async (journal) => {
        const snapshot = await journal.createSnapshot();
        if (context.globals.json) return context.out.json(snapshot);
        context.out.line(
          `snapshot up to index ${String(snapshot.index)}, term ${String(snapshot.term)}: ` +
            `${formatBytes(snapshot.size_bytes)}, ${formatBytes(snapshot.written_bytes)} of them new`,
        );
      }),
    );
}
