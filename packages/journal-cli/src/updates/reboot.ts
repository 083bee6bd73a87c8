/** `pact-journal updates reboot`: rolls out the reboots that no adoption has foreseen. It is an adoption without packages. */
import type { AdoptedUpdates, UpdateGroup } from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import { foldNames } from '@pact-journal/journal-state';
import { ROLLING_DEFAULTS } from '@pact-journal/journal-state/internal/rollouts';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { printPreview } from '../output/preview.ts';
import type { WayFlags } from '../site/carry-out.ts';
import { adoptedIn, adoptedSoonIn, checkNoRequestedAdoption } from './adopted.ts';
import { keyOf, offersOf, withChoices } from './choice.ts';
import { commitUpdates, defaultWaves, printLines } from './commit.ts';
import { nodesOf } from './impact.ts';
import { readUpdates, type Selection } from './reports.ts';

/** A diskless node would load the same files again. */
export const awaitsReboot = ({ awaits_reboot, image_lacks, state, vcluster_id }: UpdateGroup): boolean =>
  awaits_reboot.length > 0 && image_lacks === undefined && state !== 'unknown' && vcluster_id !== null;

/** Such a node installs its updates with any new version of the file, so it must drain. */
function mayBeLate(group: UpdateGroup, { versions }: AdoptedUpdates): boolean {
  const adopted = new Set(versions.map(keyOf));
  return group.state === 'unknown' || offersOf(group).some((offer) => adopted.has(keyOf(offer)));
}

export async function rebootForUpdates(
  context: CliContext,
  journal: JournalClient,
  selection: Selection,
  flags: WayFlags,
): Promise<void> {
  if (flags.now === true) throw new CliError('usage', 'a reboot needs a rollout: leave out --now');
  const { groups, entryCount, nowMs } = await readUpdates(journal, selection);
  const due = groups.filter(awaitsReboot);
  const unknown = groups.flatMap(({ nodes, notes, state }) =>
    state === 'unknown' ? `${nodes}: unknown: ${notes.join('; ')}` : [],
  );
  if (due.length === 0) {
    const notes = [...unknown, 'no node with a disk reports that it needs a reboot'];
    return printPreview(context, flags, { effect: undefined, json: () => printLines(context, notes), notes });
  }
  const files = new Map<string, AdoptedUpdates>();
  let drains = false;
  for (const vcluster of new Set(due.flatMap(({ vcluster_id }) => vcluster_id ?? []).sort())) {
    if ((await adoptedSoonIn(journal, vcluster)) !== undefined)
      throw new CliError(
        'refused',
        `a rollout already changes the adopted updates of vcluster ${vcluster}: wait for its commit`,
      );
    const present = await adoptedIn(journal, vcluster);
    drains ||= groups.some((group) => group.vcluster_id === vcluster && mayBeLate(group, present));
    files.set(vcluster, withChoices(present, [], new Date(nowMs).toISOString()));
  }
  await checkNoRequestedAdoption(journal, [...files.keys()]);
  const [rebootNodes, waves] = [due.flatMap(nodesOf).sort(), await defaultWaves(journal, [...files.keys()])];
  const notes = [
    ...due.map(({ nodes, awaits_reboot }) => `${nodes}: needs a reboot for ${awaits_reboot.join(', ')}`),
    ...unknown,
    `the rollout reboots ${foldNames(rebootNodes)}`,
  ];
  await commitUpdates(
    context,
    journal,
    { files, base: entryCount - 1, notes, drains },
    {
      message: 'reboot for updates',
      ...(waves !== undefined && { rollout: waves, maxFailed: ROLLING_DEFAULTS.max_failed }),
      ...flags,
      reboot: true,
      rebootNodes,
    },
  );
}
