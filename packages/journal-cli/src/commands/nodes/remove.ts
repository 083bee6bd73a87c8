/** `pact-journal node remove`: removes compute nodes that no longer exist. */
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { AssignReceipt } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { entrySizedLists } from '../../input/entry-sized.ts';
import { requireNodes } from '../../input/known-nodes.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { formatCount } from '../../output/tables.ts';
import { printPending } from '../../policy/approvals.ts';
import { afterEntries, groupByVCluster } from '../../input/assign-nodes.ts';

interface RemoveFlags extends AuthorFlags {
  readonly message?: string;
}

export function registerRemove(node: Command, context: CliContext): void {
  const command = node
    .command('remove')
    .description(
      'Remove compute nodes that no longer exist: their values are removed, and they are no longer listed. Their history stays.',
    )
    .argument('<nodes>', NODES_HELP, parseNodes)
    .option('-m, --message <text>', 'why');
  addAuthorOptions(command).action((names: readonly string[], flags: RemoveFlags) =>
    withJournal(context, async (journal) => {
      const { message } = flags;
      const options = {
        author: authorOf(flags),
        remove: true,
        ...(message === undefined ? {} : { message }),
      };
      const known = await requireNodes(journal, await expandNodes(context, journal, names));
      // One entry can only remove nodes of one virtual cluster.
      const groups = [...groupByVCluster(known.keys(), known)];
      const receipts: AssignReceipt[] = [];
      for (const nodes of groups.flatMap((group) => entrySizedLists(group, options))) {
        const [only = ''] = nodes;
        const receipt = await (
          nodes.length === 1
            ? journal.assignNode(only, null, options)
            : journal.assignNodes(nodes, null, options)
        ).catch(afterEntries(receipts));
        receipts.push(receipt);
        print(context, nodes, receipt);
      }
    }),
  );
}

function print(context: CliContext, nodes: readonly ComputeNodeId[], receipt: AssignReceipt): void {
  const { globals, out } = context;
  if (globals.json) return out.json({ node_ids: nodes, ...receipt });
  if (receipt.pending_approval === true) return printPending(context, String(receipt.sequence));
  const [first = ''] = nodes;
  out.line(`removed ${nodes.length === 1 ? first : `${formatCount(nodes.length)} nodes`}`);
}
