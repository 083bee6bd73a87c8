/** Changes the nodes of a group. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { NodeGroup } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { entrySizedLists } from '../input/entry-sized.ts';
import { DRY_RUN, effectOfPlan, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { counted } from '../output/tables.ts';
import { printPending } from '../policy/approvals.ts';
import { warnAboutGroup } from './addresses.ts';
import { carryOut, reasonIn, wordsOf, type WayFlags } from './carry-out.ts';
import { changeStep, stepsOf, type Step } from './commit-plan.ts';
import { levelOf } from './present.ts';
import { withDelivery } from './delivery.ts';

export async function changeGroup(
  context: CliContext,
  journal: JournalClient,
  group: NodeGroup,
  flags: WayFlags,
): Promise<void> {
  const { name, nodes, order } = group;
  await warnAboutGroup(context, journal, group);
  const plan = { groups: [group], moves: [], parts: [] };
  const decided = await withDelivery(journal, flags, { plan });
  const steps = async (): Promise<readonly Step[]> =>
    stepsOf(journal, plan, reasonIn(decided), await levelOf(journal));
  await carryOut(context, journal, decided, {
    steps,
    waitsForAll: true,
    plan: async () => {
      const effect = await effectOfPlan(journal, plan, [], decided);
      const { refusal = '', wantsApproval = false } = (await (await steps())[0]?.preview()) ?? {};
      // The preview checks a commit. A group that only names nodes needs no approval and no rollout.
      const isOnlyName = (decided.delivery.plan ?? order) === undefined && effect?.node_count === 0;
      if (isOnlyName ? refusal.includes('overlaps') : refusal !== '')
        throw new CliError('refused', `the journal would refuse this: ${refusal}`);
      const notes = wantsApproval && !isOnlyName ? [DRY_RUN, NEEDS_APPROVAL] : [DRY_RUN];
      await printPreview(context, decided, previewOfPlan(context, plan, effect, notes));
    },
    commit: async () => {
      // A change can be larger than an ordinary entry.
      const receipt = await (nodes === null ||
      (order === undefined && entrySizedLists(nodes, wordsOf(decided)).length === 1)
        ? journal.setGroup(name, nodes ?? [], wordsOf(decided))
        : changeStep(journal, { groups: [group], moves: [], values: [] }, wordsOf(decided)).commit());
      if (context.globals.json) context.out.json(receipt);
      else if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
      else
        context.out.line(
          nodes === null ? `removed group ${name}` : `@${name} has ${counted(nodes.length, 'nodes')}`,
        );
      return [receipt];
    },
  });
}
