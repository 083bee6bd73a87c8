/** Undoes one entry in all of its scopes. */
import type { EntrySeq } from '@pact-journal/journal-state';
import { rollbackReference, type RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import type { JournalClient } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { effectOf } from '../output/effect.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { warnAboutPlan } from './addresses.ts';
import { changeStep, checkSteps, rolloutStep, type Step } from './commit-plan.ts';
import { carryOut, wordsOf, type WayFlags } from './carry-out.ts';
import { withDelivery } from './delivery.ts';

export async function undo(
  context: CliContext,
  journal: JournalClient,
  sequence: EntrySeq,
  flags: WayFlags,
): Promise<void> {
  const change = await journal.changes.inverse(sequence);
  const plan = { ...change, parts: [...partsOf(change)] };
  if (plan.parts.length + plan.moves.length + plan.groups.length === 0 && change.policies === undefined)
    throw new CliError('refused', `nothing to undo: entry ${String(sequence)} has no effect that is left`);
  await warnAboutPlan(context, journal, plan);
  const why = wordsOf(flags);
  // A rollout lists the earlier values. The server recognizes the undo by its reference.
  const { undoes: _, ...earlier } = change;
  const staged = (rollout: RolloutPlan): Step =>
    rolloutStep(
      journal,
      {
        ...why,
        message: why.message ?? `undoes ${String(sequence)}`,
        change: earlier,
        policyRef: rollbackReference(sequence - 1),
      },
      rollout,
    );
  const decided = await withDelivery(journal, flags, { changes: [change] });
  const { plan: rollout } = decided.delivery;
  const steps = [rollout ? staged(rollout) : changeStep(journal, change, why)];
  await carryOut(context, journal, decided, {
    steps: () => steps,
    plan: async () => {
      const isWaiting = await checkSteps(steps);
      const effect = await effectOf(journal, {
        changes: [change],
        reboot: decided.reboot,
        rolloutOptions: decided.rolloutOptions,
      });
      await printPreview(context, decided, previewOfPlan(context, plan, effect, []));
      context.out.note(isWaiting ? `${DRY_RUN}; ${NEEDS_APPROVAL}` : DRY_RUN);
    },
  });
}
