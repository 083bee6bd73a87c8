/** `pact-journal node remove`: removes compute nodes that no longer exist. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import type { AssignReceipt, JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { entrySizedLists } from '../../input/entry-sized.ts';
import { requireNodes } from '../../input/known-nodes.ts';
import { expandNodes, NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { addAuthorOptions, authorOf } from '../../options.ts';
import { formatCount } from '../../output/tables.ts';
import { printPending } from '../../policy/approvals.ts';
import { afterEntries, groupByVCluster, moveNodes, planOfMoves } from '../../input/assign-nodes.ts';
import { addCheckOptions, type WayFlags } from '../../site/carry-out.ts';
import { withDelivery } from '../../site/delivery.ts';

export function registerRemove(node: Command, context: CliContext): void {
  const command = node
    .command('remove')
    .description(
      'Remove compute nodes that no longer exist: their values are removed, and they are no longer listed. Their history stays.',
    )
    .argument('<nodes>', NODES_HELP, parseNodes)
    .option('-m, --message <text>', 'why');
  addAuthorOptions(addCheckOptions(command)).action((names: readonly string[], flags: WayFlags) =>
    withJournal(context, async (journal) => {
      const { message } = flags;
      const options = {
        author: authorOf(flags),
        remove: true,
        ...(message === undefined ? {} : { message }),
      };
      const known = await requireNodes(journal, await expandNodes(context, journal, names));
      await retire(context, journal, known, flags);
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

/** Templates such as `/etc/hosts` list the nodes. If their change needs a rollout, this runs it, and throws unless it completes. */
async function retire(
  context: CliContext,
  journal: JournalClient,
  known: ReadonlyMap<ComputeNodeId, VClusterId | null>,
  flags: WayFlags,
): Promise<void> {
  const plan = planOfMoves(known.keys(), known, null);
  if (plan.moves.length === 0) return;
  const { delivery } = await withDelivery(journal, flags, { plan, is_removal: true });
  if (delivery.note !== undefined) context.out.note(delivery.note);
  if ((delivery.plan ?? delivery.already_in) === undefined) return;
  context.out.note(
    'a rollout first takes the nodes out of their virtual cluster: if this command ends before it, run the command again',
  );
  await moveNodes(context, journal, [...known.keys()], null, { ...flags, wait: true });
}

function print(context: CliContext, nodes: readonly ComputeNodeId[], receipt: AssignReceipt): void {
  const { globals, out } = context;
  if (globals.json) return out.json({ node_ids: nodes, ...receipt });
  if (receipt.pending_approval === true) return printPending(context, String(receipt.sequence));
  const [first = ''] = nodes;
  out.line(`removed ${nodes.length === 1 ? first : `${formatCount(nodes.length)} nodes`}`);
}
