/** `pact-journal node remove`: removes compute nodes that no longer exist. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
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
import { addCheckOptions, wordsOf, type WayFlags } from '../../site/carry-out.ts';
import { wholeStep } from '../../site/commit-plan.ts';
import { submit } from '../../site/requests.ts';
import { optionsOf } from '../../site/rollout.ts';
import { Sender, type StepReceipt } from '../../site/sender.ts';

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
      const sender = new Sender(context, journal, {});
      for (const move of groups.flatMap((group) => entrySizedLists(group, options))) {
        const receipt = await sender
          .send({ where: '', request: { ...options, move, to: null } })
          .catch(afterEntries(sender.receipts));
        if (receipt !== undefined) print(context, move, receipt);
      }
      sender.report();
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
  const whole = wholeStep(planOfMoves(known.keys(), known, null), wordsOf(flags));
  if (whole === undefined || flags.now === true) return;
  const trial = { dryRun: true, withRefusal: true, delivery: { ...optionsOf(flags), is_removal: true } };
  const { notes, outcome, plan } = await submit(journal, whole.request, flags, trial);
  for (const note of notes) context.out.note(note);
  if (plan === undefined && outcome !== 'contained') return;
  context.out.note(
    'a rollout first takes the nodes out of their virtual cluster: if this command ends before it, run the command again',
  );
  await moveNodes(context, journal, [...known.keys()], null, { ...flags, wait: true });
}

function print(context: CliContext, nodes: readonly ComputeNodeId[], receipt: StepReceipt): void {
  const { globals, out } = context;
  if (globals.json) return out.json({ node_ids: nodes, ...receipt });
  if (receipt.pending_approval === true) return printPending(context, String(receipt.sequence));
  const [first = ''] = nodes;
  out.line(`removed ${nodes.length === 1 ? first : `${formatCount(nodes.length)} nodes`}`);
}
