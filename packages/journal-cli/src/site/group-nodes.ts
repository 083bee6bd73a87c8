/** Changes the nodes of a group. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { NodeGroup } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { entrySizedLists } from '../input/entry-sized.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { counted } from '../output/tables.ts';
import { printPending } from '../policy/approvals.ts';
import { warnAboutGroup } from './addresses.ts';
import { carryOut, wordsOf, type WayFlags } from './carry-out.ts';
import { changeStep } from './commit-plan.ts';

export async function changeGroup(
  context: CliContext,
  journal: JournalClient,
  group: NodeGroup,
  flags: WayFlags,
): Promise<void> {
  const { name, nodes, order } = group;
  await warnAboutGroup(context, journal, group);
  const plan = { groups: [group], moves: [], parts: [] };
  const words = wordsOf(flags);
  const whole = changeStep({ groups: [group], moves: [], values: [] }, words);
  // A change can be larger than an ordinary entry.
  const isOrdinary = nodes === null || (order === undefined && entrySizedLists(nodes, words).length === 1);
  const step = isOrdinary ? { ...whole, request: { ...words, group: name, nodes: nodes ?? [] } } : whole;
  await carryOut(context, journal, flags, {
    steps: [step],
    waitsForAll: true,
    plan: ({ effect, isWaiting }) =>
      printPreview(
        context,
        flags,
        previewOfPlan(context, plan, effect, isWaiting ? [DRY_RUN, NEEDS_APPROVAL] : [DRY_RUN]),
      ),
    commit: async (sender) => {
      const receipt = await sender.send(step);
      if (receipt === undefined) return;
      if (context.globals.json) context.out.json(receipt);
      else if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
      else
        context.out.line(
          nodes === null ? `removed group ${name}` : `@${name} has ${counted(nodes.length, 'nodes')}`,
        );
    },
  });
}
