/** `pact-journal watch`: prints updates as a compute node receives them. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import type { EntrySeq } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { oneHost } from '@pact-journal/site-config/internal/host-list';
import { bootEndpoints, type CliContext } from '../../context.ts';
import { untilInterrupted } from '../../interruption.ts';
import { withJournal } from '../../connection/journal.ts';
import { parseSequence } from '../../options.ts';

interface WatchFlags {
  readonly node?: string;
  readonly vcluster?: string;
  readonly from?: EntrySeq;
}

export function register(program: Command, context: CliContext): void {
  program
    .command('watch')
    .description(
      'Print updates as they are committed. With --node, print the updates for this node: its own, those for its virtual cluster, ' +
        'and global ones. Without it, print the updates for one or all virtual clusters. Press Ctrl-C to stop.',
    )
    .option('--node <name>', 'the compute node', oneHost('--node'))
    .option('--vcluster <name>', 'the virtual cluster (default: the one that the node is assigned to)')
    .option('--from <sequence>', 'start with this entry (default: the next one)', parseSequence('--from'))
    .action(async ({ node, vcluster, from }: WatchFlags) => {
      const { printUpdates } = await import('../../output/updates.ts');
      const target =
        node === undefined
          ? vcluster === undefined
            ? 'global'
            : { vcluster }
          : { node, ...(vcluster === undefined ? {} : { vcluster }) };
      const follow = async (journal: JournalClient, signal: AbortSignal): Promise<void> => {
        // Fails at once if no server responds. The subscription alone would try again forever.
        await journal.status({ signal }).catch((error: unknown) => {
          // Compute nodes cannot read the status.
          if (node === undefined || !isJournalClientError(error, 'refused')) throw error;
        });
        await printUpdates(context, journal, target, { signal, ...(from === undefined ? {} : { from }) });
      };
      const endpoints = bootEndpoints(context.globals);
      await untilInterrupted((signal) =>
        withJournal(context, (journal) => follow(journal, signal), endpoints),
      );
    });
}
