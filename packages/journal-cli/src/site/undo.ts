/** Undoes one entry in all of its scopes. */
import { entrySeq, type EntrySeq } from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import type { JournalClient } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { commitUpdates, printLines } from '../updates/commit.ts';
import { planAdoptionRevert } from '../updates/revert.ts';
import { warnAboutPlan } from './addresses.ts';
import { changeStep } from './commit-plan.ts';
import { carryOut, wordsOf, type WayFlags } from './carry-out.ts';

/** The ID of a change stands for its commit. */
async function commitOf(journal: JournalClient, sequence: EntrySeq): Promise<EntrySeq> {
  const { proposal, rollout } = await journal.entry(sequence);
  if (proposal === undefined && rollout?.step !== 'start') return sequence;
  for await (const { summary } of journal.search.entries({}, undefined, { ofChange: sequence }))
    return entrySeq(summary?.commit ?? sequence);
  return sequence;
}

export async function undo(
  context: CliContext,
  journal: JournalClient,
  sequence: EntrySeq,
  given: WayFlags,
): Promise<void> {
  const commit = await commitOf(journal, sequence);
  const change = await journal.changes.inverse(commit);
  const revert = await planAdoptionRevert(journal, commit, change, given);
  if (revert?.change !== undefined) return commitUpdates(context, journal, revert.change, revert.flags);
  const { flags = given, notes = [] } = revert ?? {};
  if (flags.dryRun !== true) printLines(context, notes);
  const plan = { ...change, parts: [...partsOf(change)] };
  if (plan.parts.length + plan.moves.length + plan.groups.length === 0 && change.policies === undefined)
    throw new CliError('refused', `nothing to revert: entry ${String(sequence)} has no effect that is left`);
  await warnAboutPlan(context, journal, plan);
  await carryOut(context, journal, flags, {
    steps: [changeStep(change, wordsOf(flags))],
    plan: async ({ effect, isWaiting }) => {
      await printPreview(context, flags, previewOfPlan(context, plan, effect, notes));
      context.out.note(isWaiting ? `${DRY_RUN}; ${NEEDS_APPROVAL}` : DRY_RUN);
    },
  });
}
