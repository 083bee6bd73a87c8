/** `pact-journal updates adopt`: freezes the versions of pending updates in one change. */
import {
  acceptedLossesIn,
  asSecurityUpdate,
  coversSign,
  OR_NEWER,
  signName,
  withoutArchitecture,
  type UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import type { JournalClient } from '@pact-journal/journal-client';
import { foldNames } from '@pact-journal/journal-state';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { printPreview } from '../output/preview.ts';
import { counted, shorten } from '../output/tables.ts';
import type { WayFlags } from '../site/carry-out.ts';
import { adoptedIn, adoptedSoonIn, checkNoRequestedAdoption } from './adopted.ts';
import {
  isAdoptable,
  namedChoices,
  offersOf,
  pendingChoices,
  withChoices,
  withOpenChoices,
  type Adoption,
} from './choice.ts';
import { commitUpdates, defaultWaves, printLines } from './commit.ts';
import { impactOf, nodesOf } from './impact.ts';
import { awaitsReboot } from './reboot.ts';
import { readPackage, readUpdates, updateWords, type Selection } from './reports.ts';

/** `named`: versions by package. Without any, adopts what is pending. */
export async function adopt(
  context: CliContext,
  journal: JournalClient,
  selection: Selection,
  named: ReadonlyMap<string, string>,
  flags: WayFlags,
): Promise<void> {
  const reports = await readUpdates(journal, selection);
  const print = (lines: readonly string[]): void => printLines(context, lines);
  const exceptions = reports.groups.flatMap(exceptionsOf);
  if (named.size === 0 && reports.groups.every(({ state }) => state === 'unknown')) {
    print(exceptions);
    throw new CliError('failed', 'cannot adopt updates: they are unknown for all nodes');
  }
  const adoptions = await adoptionsOf(journal, reports.groups, selection, named, flags);
  if (adoptions.length === 0) {
    const unfinished = reports.groups.filter(({ state }) => !['patched', 'held', 'unknown'].includes(state));
    const lines = [
      ...exceptions,
      ...unfinished.map(({ nodes, state }) => `${nodes}: not patched yet: ${state}`),
      ...(unfinished.some(awaitsReboot)
        ? ['to reboot the nodes that need it, run "pact-journal updates reboot"']
        : []),
      'nothing new to adopt',
    ];
    return printPreview(context, flags, { effect: undefined, json: () => print(lines), notes: lines });
  }
  const vclusters = adoptions.map(({ vcluster }) => vcluster);
  await checkNoRequestedAdoption(journal, vclusters);
  const impacts = [];
  for (const adoption of adoptions) {
    const own = { ...selection, vclusterIds: [adoption.vcluster] };
    const impact = await impactOf(adoption, async (name) => (await readPackage(journal, own, name)).groups);
    impacts.push({ ...impact, lines: [...linesOf(adoption), ...impact.lines] });
  }
  const rebootNodes =
    (flags.now ?? flags.reboot) === true ? [] : impacts.flatMap((each) => each.rebootNodes).sort();
  const obstacle = unacceptedLoss(adoptions, flags);
  if (obstacle !== undefined && flags.dryRun !== true) throw new CliError('refused', obstacle);
  const notes = [
    ...impacts.flatMap(({ lines }) => lines),
    ...exceptions,
    "a package's own scripts can restart further services",
    ...(rebootNodes.length === 0 ? [] : [`the rollout reboots ${foldNames(rebootNodes)}`]),
    ...(obstacle === undefined ? [] : [`warning: ${obstacle}`]),
  ];
  const waves = flags.now === true ? undefined : await defaultWaves(journal, vclusters);
  const way = {
    message: selection.onlySecurity ? 'adopt security updates' : 'adopt updates',
    ...(waves !== undefined && { drain: true, rollout: waves }),
    ...(rebootNodes.length > 0 && { reboot: true, rebootNodes }),
    ...flags,
  };
  const id = new Date(reports.nowMs).toISOString() + (named.size === 0 ? OR_NEWER : '');
  const files = new Map(
    adoptions.map(({ choices, present, vcluster }) => [vcluster, withChoices(present, choices, id)]),
  );
  await commitUpdates(context, journal, { files, base: reports.entryCount - 1, notes }, way);
}

async function adoptionsOf(
  journal: JournalClient,
  all: readonly UpdateGroup[],
  selection: Selection,
  named: ReadonlyMap<string, string>,
  { now, queue }: WayFlags,
): Promise<readonly Adoption[]> {
  const holders = [];
  for (const [name, wanted] of named) {
    const found = (await readPackage(journal, selection, name)).groups.filter(
      ({ version }) => version !== undefined,
    );
    if (found.length === 0)
      throw new CliError(
        'refused',
        `no node has reported the package ${name}: check its name, or run "pact-node updates" on a node that has it`,
      );
    holders.push(...found.map((group) => ({ ...group, wanted })));
  }
  // An update can have its security mark on only some nodes, and the others install it too.
  const unfiltered = selection.onlySecurity
    ? (await readUpdates(journal, { ...selection, onlySecurity: false })).groups.map((group) => ({
        ...group,
        pending: group.pending.map(asSecurityUpdate),
      }))
    : all;
  const adoptions: Adoption[] = [];
  for (const vcluster of new Set(all.flatMap(({ vcluster_id }) => vcluster_id ?? []).sort())) {
    const groups = all.filter(({ vcluster_id }) => vcluster_id === vcluster);
    // This adoption replaces the file of an open one, and so takes over its updates. With --now, those would skip their checks.
    const soon = now === true ? undefined : await adoptedSoonIn(journal, vcluster);
    if (soon !== undefined && queue === true)
      throw new CliError(
        'refused',
        `a rollout already changes the adopted updates of vcluster ${vcluster}: wait for its commit, or take it over without --queue`,
      );
    const committed = await adoptedIn(journal, vcluster);
    const present = soon ?? committed;
    const choices =
      named.size === 0
        ? pendingChoices(groups, present)
        : namedChoices(
            holders.filter(({ vcluster_id }) => vcluster_id === vcluster),
            groups,
            present,
          );
    if (choices.length === 0) continue;
    const own = unfiltered.filter(({ vcluster_id }) => vcluster_id === vcluster);
    adoptions.push(withOpenChoices({ vcluster, groups: own, present, choices }, committed));
  }
  return adoptions;
}

/** Returns what an adoption leaves out for these nodes. */
function exceptionsOf({ nodes, notes, pending, state, vcluster_id }: UpdateGroup): readonly string[] {
  if (state === 'unknown') return [`${nodes}: unknown: ${notes[0] ?? ''}`];
  if (vcluster_id === null && pending.length > 0) return [`${nodes}: left out: no virtual cluster`];
  return pending.flatMap((update) => {
    if (update.held_by !== undefined) return `${nodes}: held back: ${updateWords(update)}`;
    return isAdoptable(update)
      ? []
      : `${nodes}: left out: ${updateWords(update)}: not a valid name and version`;
  });
}

const linesOf = ({ choices, vcluster }: Adoption): readonly string[] =>
  [...new Set(choices.map(({ system }) => system))].flatMap((system) => {
    const lines = choices.flatMap((each) => (each.system === system ? `  ${updateWords(each)}` : []));
    return [`${counted(lines.length, 'updates')} for vcluster ${vcluster} (${system}):`, ...lines.sort()];
  });

function unacceptedLoss(adoptions: readonly Adoption[], { message }: WayFlags): string | undefined {
  const isAccepted = (name: string): boolean =>
    coversSign(acceptedLossesIn(message), signName('package', withoutArchitecture(name)));
  const losses = adoptions.map(({ choices, groups }) => {
    const names = choices.flatMap(({ irreversible, name }) =>
      irreversible === true && !isAccepted(name) ? name : [],
    );
    const reporters = groups.filter((group) =>
      offersOf(group).some(({ irreversible, name }) => irreversible === true && names.includes(name)),
    );
    return { names, nodes: reporters.flatMap(nodesOf) };
  });
  const names = [...new Set(losses.flatMap((each) => each.names.map(withoutArchitecture)))].sort();
  const [first] = names;
  if (first === undefined) return undefined;
  const nodes = shorten(foldNames(losses.flatMap((each) => each.nodes).sort()), 200);
  return `the update of ${shorten(names.join(', '), 200)} cannot be reverted on ${nodes}, because the installed version of a package is neither in a repository nor can be saved: with apt, install dpkg-repack. Or accept that with --accept-loss ${signName('package', first)}, or for all with --accept-loss package`;
}
