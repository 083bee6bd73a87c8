/** `pact-journal vcluster`: lists the virtual clusters. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { formatCount, printTable } from '../../output/tables.ts';

export function register(program: Command, context: CliContext): void {
  program
    .command('vcluster')
    .description('List virtual clusters.')
    .command('list')
    .description('List the virtual clusters that you can read, with their numbers of nodes.')
    .action(() =>
      withJournal(context, async (journal) => {
        const rows: string[][] = [];
        for await (const { name, nodes, enforcementMode, twoPersonApproval } of journal.search.vclusters()) {
          const policy = { enforcement_mode: enforcementMode, two_person_approval: twoPersonApproval };
          if (context.globals.json) context.out.json({ vcluster_id: name, nodes, ...policy });
          else rows.push([name, formatCount(nodes), enforcementMode, twoPersonApproval ? 'yes' : 'no']);
        }
        if (!context.globals.json) printTable(context.out, ['VCLUSTER', 'NODES', 'MODE', 'APPROVAL'], rows);
      }),
    );
}
