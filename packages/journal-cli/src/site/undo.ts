/** Undoes one entry in all of its scopes. */
import { partsOf, type EntrySeq } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { authorOf, type AuthorFlags } from '../options.ts';
import { effectOf } from '../output/effect.ts';
import {
  DRY_RUN,
  NEEDS_APPROVAL,
  previewOfPlan,
  printPreview,
  type PreviewFlags,
} from '../output/preview.ts';
import { warnAboutPlan } from './addresses.ts';
import { changeStep, checkSteps, commitSteps } from './commit-plan.ts';
import { waitForNodes, type WaitFlags } from './wait.ts';

interface UndoFlags extends AuthorFlags, PreviewFlags, WaitFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
}

export async function undo(
  context: CliContext,
  journal: JournalClient,
  sequence: EntrySeq,
  flags: UndoFlags,
): Promise<void> {
  const change = await journal.changes.inverse(sequence);
  const plan = { ...change, parts: [...partsOf(change)] };
  if (plan.parts.length + plan.moves.length + plan.groups.length === 0)
    throw new CliError('refused', `nothing to undo: entry ${String(sequence)} has no effect that is left`);
  await warnAboutPlan(context, journal, plan);
  const steps = [changeStep(journal, change, { author: authorOf(flags), message: flags.message })];
  if (flags.dryRun !== true)
    return waitForNodes(context, journal, await commitSteps(context, steps, true), flags);
  const isWaiting = await checkSteps(steps);
  const effect = await effectOf(journal, { changes: [change] });
  printPreview(context, flags, previewOfPlan(context, plan, effect, []));
  context.out.note(isWaiting ? `${DRY_RUN}; ${NEEDS_APPROVAL}` : DRY_RUN);
}
