/** Previews or rolls out a change of the nodes of a group. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { NodeGroup } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { authorOf, type AuthorFlags } from '../options.ts';
import {
  addMarkdownOption,
  DRY_RUN,
  effectOfPlan,
  NEEDS_APPROVAL,
  previewOfPlan,
  printPreview,
  type PreviewFlags,
} from '../output/preview.ts';
import { commitSteps, stepsOf } from './commit-plan.ts';
import { levelOf } from './present.ts';
import { addRolloutOptions, rolloutPlanOf, type RolloutFlags } from './rollout.ts';
import { addWaitOptions, waitForNodes, type WaitFlags } from './wait.ts';

export interface GroupFlags extends AuthorFlags, PreviewFlags, RolloutFlags, WaitFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
}

export function addGroupOptions(command: Command): Command {
  command.option('-m, --message <text>', 'why').option('--dry-run', 'show the changes; commit nothing');
  return addWaitOptions(addRolloutOptions(addMarkdownOption(command)));
}

/** Returns false if the flags ask for neither a plan nor a rollout. Then it has done nothing. */
export async function planOrRollOut(
  context: CliContext,
  journal: JournalClient,
  group: NodeGroup,
  flags: GroupFlags,
): Promise<boolean> {
  const rollout = rolloutPlanOf(flags);
  if (flags.dryRun !== true && rollout === undefined) return false;
  const plan = { groups: [group], moves: [], parts: [] };
  const steps = stepsOf(
    journal,
    plan,
    { author: authorOf(flags), message: flags.message, rollout },
    await levelOf(journal),
  );
  if (flags.dryRun !== true) {
    await waitForNodes(context, journal, await commitSteps(context, steps, true), flags);
    return true;
  }
  const effect = await effectOfPlan(journal, plan);
  const { refusal = '', wantsApproval = false } = (await steps[0]?.preview()) ?? {};
  // The preview checks a commit. A group that only names nodes needs no approval and no rollout.
  const isOnlyName = (rollout ?? group.order) === undefined && effect?.node_count === 0;
  if (isOnlyName ? refusal.includes('overlaps') : refusal !== '')
    throw new CliError('refused', `the journal would refuse this: ${refusal}`);
  const notes = wantsApproval && !isOnlyName ? [DRY_RUN, NEEDS_APPROVAL] : [DRY_RUN];
  printPreview(context, flags, previewOfPlan(context, plan, effect, notes));
  return true;
}
