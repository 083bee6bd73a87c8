/** `rollback --change` for an adoption: it withdraws only that adoption, and with the same care. */
import {
  acceptedLossesIn,
  formatUpdates,
  UPDATES_PATH,
  type AdoptedUpdates,
} from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import { entrySeq, type Change, type ConfigEntry, type EntrySeq } from '@pact-journal/journal-state';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { withAcceptedLosses } from '@pact-journal/journal-state/internal/signs';
import { CliError } from '../errors.ts';
import type { WayFlags } from '../site/carry-out.ts';
import { adoptedIn, adoptedSoonIn, checkNoRequestedAdoption, fileIn, readAdopted } from './adopted.ts';
import { keyOf } from './choice.ts';
import type { UpdatesChange } from './commit.ts';
import { readUpdates } from './reports.ts';

export interface AdoptionRevert {
  readonly flags: WayFlags;
  readonly notes: readonly string[];
  /** Undefined if the files simply return to what they were before the entry. */
  readonly change: UpdatesChange | undefined;
}

/** Returns the virtual clusters of an entry that changes nothing but their adopted updates. */
function vclustersOf({ groups, moves, policies, values }: Change): readonly string[] {
  const names = values.flatMap(({ scope, state_delta }) => {
    const [first, other] = Object.values(state_delta).flat();
    const isOnlyFile = first?.key === UPDATES_PATH && other === undefined;
    return isOnlyFile && scope !== 'Global' && 'VCluster' in scope ? scope.VCluster : [];
  });
  return names.length === values.length && groups.length + moves.length === 0 && !policies ? names : [];
}

/** Returns the present file without these adoptions. Each of their packages gets its last line from an adoption that remains. */
async function withoutAdoptions(
  journal: JournalClient,
  [VCluster, commit]: readonly [string, EntrySeq],
  present: AdoptedUpdates,
  withdrawn: readonly string[],
): Promise<AdoptedUpdates> {
  const adoptions = present.adoptions.filter((id) => !withdrawn.includes(id));
  const versions = present.versions.filter(({ adoption }) => adoptions.includes(adoption));
  const open = new Set(present.versions.filter((line) => !versions.includes(line)).map(keyOf));
  const earlier: ConfigEntry[] = [];
  for await (const entry of journal.history('files', UPDATES_PATH, { scope: { VCluster }, limit: undefined }))
    if (entry.sequence < commit) earlier.unshift(entry);
  for (const entry of earlier) {
    if (open.size === 0) break;
    const file = await readAdopted(journal, VCluster, fileIn(entry, VCluster));
    versions.push(
      ...file.versions.filter((line) => adoptions.includes(line.adoption) && open.delete(keyOf(line))),
    );
  }
  return { adoptions, versions };
}

const flagsOf = ({ reboot, rolling, ...plan }: RolloutPlan): WayFlags => ({
  rollout: plan.waves,
  healthyFor: plan.healthy_seconds,
  silentAfter: plan.silent_seconds,
  waveTimeout: plan.timeout_seconds,
  ...(reboot && { reboot: true, rebootNodes: reboot.nodes, bootTimeout: reboot.boot_seconds }),
  ...((rolling ?? reboot) && { maxDown: String((rolling ?? reboot)?.max_down) }),
  ...(rolling && { maxFailed: String(rolling.max_failed) }),
  ...(rolling?.drain && { drain: true }),
});

/** Returns the options of the adoption's rollout and its accepted losses of packages. The command's own options win. */
async function inheritedFlags(
  journal: JournalClient,
  entry: ConfigEntry,
  flags: WayFlags,
): Promise<WayFlags> {
  const start = entry.rollout?.step === 'complete' ? await journal.entry(entrySeq(entry.rollout.id)) : entry;
  const plan = start.rollout?.step === 'start' && flags.now !== true ? start.rollout.plan : undefined;
  const accepted = acceptedLossesIn(entry.message).filter((name) => /^package(?::|$)/u.test(name));
  const { message = `undoes ${String(entry.sequence)}` } = flags;
  const keepsLosses = accepted.length > 0 && acceptedLossesIn(message).length === 0;
  return {
    ...(plan && flagsOf(plan)),
    ...(flags.reboot === true && { rebootNodes: undefined }),
    ...flags,
    message: keepsLosses ? withAcceptedLosses(message, accepted) : message,
  };
}

/** `inverse`: the change that undoes the entry `commit`. Returns undefined if that entry is no adoption. */
export async function planAdoptionRevert(
  journal: JournalClient,
  commit: EntrySeq,
  inverse: Change,
  given: WayFlags,
): Promise<AdoptionRevert | undefined> {
  const vclusters = vclustersOf(inverse);
  if (vclusters.length === 0) return undefined;
  const entry = await journal.entry(commit);
  const { entryCount } = await readUpdates(journal, {
    nodeIds: [],
    onlySecurity: true,
    vclusterIds: [...vclusters],
  });
  const [files, notes] = [new Map<string, AdoptedUpdates>(), [] as string[]];
  let [hasAdopted, isPlain] = [false, true];
  for (const vcluster of vclusters) {
    const before = await readAdopted(journal, vcluster, fileIn({ ...entry, change: inverse }, vcluster));
    const after = await readAdopted(journal, vcluster, fileIn(entry, vcluster));
    const added = after.adoptions.filter((id) => !before.adoptions.includes(id));
    const present = await adoptedIn(journal, vcluster);
    hasAdopted ||= added.length > 0;
    if (!present.adoptions.some((id) => added.includes(id))) {
      isPlain = false;
      continue;
    }
    if (given.now !== true && (await adoptedSoonIn(journal, vcluster)) !== undefined)
      throw new CliError(
        'refused',
        `a rollout already changes the adopted updates of vcluster ${vcluster}: wait for its commit, or abort it`,
      );
    const file = await withoutAdoptions(journal, [vcluster, commit], present, added);
    files.set(vcluster, file);
    isPlain &&= formatUpdates(file) === formatUpdates(before);
    if (file.adoptions.some((id) => !before.adoptions.includes(id)))
      notes.push(`vcluster ${vcluster} keeps its later adoptions, and the versions that these need`);
  }
  if (!hasAdopted) return undefined;
  if (files.size === 0)
    throw new CliError(
      'refused',
      `nothing to revert: the adoption of entry ${String(commit)} is already reverted`,
    );
  await checkNoRequestedAdoption(journal, [...files.keys()]);
  const flags = await inheritedFlags(journal, entry, given);
  const accepted = acceptedLossesIn(flags.message).filter((name) => name.startsWith('package'));
  if (accepted.length > 0)
    notes.push(`a node keeps each update that it cannot revert, if this covers it: ${accepted.join(', ')}`);
  return {
    flags,
    notes,
    change: isPlain ? undefined : { files, notes, base: Math.max(commit, entryCount - 1) },
  };
}
