/** Commits new files of adopted updates, as one change. */
import { formatUpdates, UPDATES_PATH, type AdoptedUpdates } from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import { deltaOfDocument, NewFiles } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../context.ts';
import { DRY_RUN, NEEDS_APPROVAL, previewOfPlan, printPreview } from '../output/preview.ts';
import { carryOut, wordsOf, type WayFlags } from '../site/carry-out.ts';
import { stepsOf } from '../site/commit-plan.ts';

const WAVES = '1,10%,100%';

export interface UpdatesChange {
  /** By virtual cluster. */
  readonly files: ReadonlyMap<string, AdoptedUpdates>;
  /** The journal refuses the change if a file has changed after this entry. */
  readonly base: number;
  /** What the plan says about it. */
  readonly notes: readonly string[];
  /** False if no node installs anything for it. */
  readonly drains?: boolean;
}

/** Updates get a rolling plan even without the policy `rollout`. */
export async function defaultWaves(
  journal: JournalClient,
  vclusters: readonly string[],
): Promise<string | undefined> {
  const policies = await Promise.all(vclusters.map((vcluster) => journal.policy(vcluster)));
  if (policies.some(({ rollout }) => rollout !== undefined)) return undefined;
  return policies.find((each) => each.required_rollout !== undefined)?.required_rollout ?? WAVES;
}

export function printLines({ globals, out }: CliContext, lines: readonly string[]): void {
  for (const line of lines) out[globals.json ? 'note' : 'line'](line);
}

export async function commitUpdates(
  context: CliContext,
  journal: JournalClient,
  { files, base, notes, drains = true }: UpdatesChange,
  flags: WayFlags,
): Promise<void> {
  const isInPlan = flags.markdown === true;
  if (!isInPlan) printLines(context, notes);
  const added = new NewFiles();
  const parts = Array.from(files, ([VCluster, adopted]) => {
    // The files of two virtual clusters always differ, so that a node notices its move.
    const content = `# vcluster ${encodeURIComponent(VCluster)}\n${formatUpdates(adopted)}`;
    // A line about the package passwd must not count as a secret.
    const document = {
      files: { [UPDATES_PATH]: { content, ...(drains && { drain: true }), secret: false } },
    };
    return {
      scope: { VCluster },
      delta: deltaOfDocument(added.takeFrom(document, '-', 'updates'), 'updates'),
    };
  });
  const [plan, contents] = [{ groups: [], moves: [], parts }, await added.checked(journal)];
  await carryOut(context, journal, flags, {
    contents,
    steps: stepsOf(plan, { ...wordsOf(flags), intent: { base } }),
    plan: async ({ effect, isWaiting }) => {
      await printPreview(context, flags, previewOfPlan(context, plan, effect, isInPlan ? notes : []));
      context.out.note(isWaiting ? `${DRY_RUN}; ${NEEDS_APPROVAL}` : DRY_RUN);
    },
  });
}
