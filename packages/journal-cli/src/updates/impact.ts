/** Predicts from each node's own report what an adoption restarts and reboots, and finds the reports that disagree. */
import {
  withoutArchitecture,
  type ListedUpdate,
  type PackageGroup,
  type ReportingNodes,
  type UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import { foldNames } from '@pact-journal/journal-state';
import { NodeSet } from '@pact-journal/journal-state/internal/names';
import { shorten } from '../output/tables.ts';
import { keyOf, offersOf, type Adoption, type Choice } from './choice.ts';
import { isUpgrade } from './version-order.ts';

export interface AdoptionImpact {
  readonly lines: readonly string[];
  readonly rebootNodes: readonly string[];
}

/** One statement about some nodes. */
interface Finding {
  readonly nodes: readonly string[];
  readonly text: string;
}

interface Claim extends Finding {
  /** Missing if the nodes report no update of the package. */
  readonly update?: ListedUpdate;
  /** The nodes will install the update, although they have not reported it. */
  readonly isUnreported?: boolean;
}

type PackageReader = (name: string) => Promise<readonly PackageGroup[]>;

const REFRESH = 'run "pact-node updates" there first';

export const nodesOf = ({ nodes }: ReportingNodes): readonly string[] => [
  ...(NodeSet.parse(nodes) ?? [nodes]),
];

const sortedSet = (words: readonly string[]): readonly string[] => [...new Set(words)].sort();

/** Returns one line per statement. */
function findingLines(findings: readonly Finding[]): readonly string[] {
  const byText = new Map<string, (readonly string[])[]>();
  for (const { nodes, text } of findings)
    if (nodes.length > 0 && byText.get(text)?.push(nodes) === undefined) byText.set(text, [nodes]);
  return Array.from(byText, ([text, nodes]) => `${foldNames(sortedSet(nodes.flat()))}: ${text}`).sort();
}

const offerWords = ({ held_by, security, version }: ListedUpdate): string =>
  `offered ${version}${security === 'fix' ? ' as a security update' : ''}${held_by === undefined ? '' : `, but held by ${held_by}`}`;

/** Returns what the nodes of its system report about a chosen package. `known`: the groups with a usable report, and their nodes. */
async function claimsAbout(
  { name, system, version }: Choice,
  known: ReadonlyMap<UpdateGroup, readonly string[]>,
  readPackage: PackageReader,
): Promise<readonly Claim[]> {
  const claims: Claim[] = [];
  const silent = new Set<string>();
  for (const [group, nodes] of known) {
    if (group.system !== system) continue;
    const update = group.pending.find((each) => each.name === name);
    if (update) claims.push({ nodes, text: offerWords(update), update });
    else for (const node of nodes) silent.add(node);
  }
  for (const holder of silent.size === 0 ? [] : await readPackage(name))
    if (holder.name === name && holder.version !== undefined)
      claims.push({
        nodes: nodesOf(holder).filter((node) => silent.delete(node)),
        text: `no update offered for ${holder.version}`,
        isUnreported: isUpgrade(name, holder.version, version),
      });
  return [...claims, { nodes: [...silent], text: 'not installed' }].filter(({ nodes }) => nodes.length > 0);
}

function disagreementLines({ name, version }: Choice, claims: readonly Claim[]): readonly string[] {
  const differs = ({ text, update }: Claim): boolean =>
    text !== claims[0]?.text || update?.version !== version;
  if (!claims.some(({ update }) => update) || !claims.some(differs)) return [];
  const canFail = claims.some(
    ({ isUnreported, update }) =>
      isUnreported ?? (update && update.held_by === undefined && isUpgrade(name, update.version, version)),
  );
  return [
    `the reports about ${name} differ, and ${version} is adopted${canFail ? '. A node fails if its mirror lacks that version' : ''}:`,
    ...findingLines(claims).map((line) => `  ${line}`),
  ];
}

function restartWords({ awaits_restart }: UpdateGroup, updates: readonly ListedUpdate[]): readonly string[] {
  if (updates.length === 0) return [];
  const units = sortedSet([...awaits_restart, ...updates.flatMap(({ restarts = [] }) => restarts)]);
  return units.length === 0 ? [] : [`will restart ${units.join(', ')}`];
}

function rebootWords({ awaits_reboot }: UpdateGroup, updates: readonly ListedUpdate[]): readonly string[] {
  const names = sortedSet(
    updates.flatMap(({ name, needs_reboot }) => (needs_reboot === true ? withoutArchitecture(name) : [])),
  );
  if (names.length > 0) return [`needs a reboot for the update of ${shorten(names.join(', '), 200)}`];
  return awaits_reboot.length === 0
    ? []
    : [`needs a reboot for outdated programs: ${awaits_reboot.join(', ')}`];
}

/**
 * A node that has not reported an update reboots if that update needs a reboot on a similar node. Otherwise, it could fail the
 * rollout. A diskless node never reboots, because it would load the same files again.
 */
export async function impactOf(
  { choices, groups, present }: Adoption,
  readPackage: PackageReader,
): Promise<AdoptionImpact> {
  const known = new Map(
    groups.filter(({ state }) => state !== 'unknown').map((group) => [group, nodesOf(group)]),
  );
  // A late node also installs what earlier adoptions have chosen.
  const wanted = new Map([...present.versions, ...choices].map((each) => [keyOf(each), each.version]));
  const [restarts, reboots]: [Finding[], Finding[]] = [[], []];
  for (const [group, nodes] of known) {
    const updates = offersOf(group).filter((each) => {
      const version = wanted.get(keyOf(each));
      return version !== undefined && isUpgrade(each.name, each.from, version);
    });
    restarts.push(...restartWords(group, updates).map((text) => ({ nodes, text })));
    if (group.image_lacks === undefined)
      reboots.push(...rebootWords(group, updates).map((text) => ({ nodes, text })));
  }
  const disagreements: string[] = [];
  const [unreported, presumed] = [new Set<string>(), new Set<string>()];
  for (const choice of choices.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)))) {
    const claims = await claimsAbout(choice, known, readPackage);
    disagreements.push(...disagreementLines(choice, claims));
    const unknown = groups.filter(
      ({ state, system = choice.system }) => state === 'unknown' && system === choice.system,
    );
    for (const node of [
      ...unknown.flatMap(nodesOf),
      ...claims.flatMap((each) => (each.isUnreported === true ? each.nodes : [])),
    ]) {
      unreported.add(node);
      if (choice.needs_reboot === true) presumed.add(node);
    }
  }
  const diskless = groups.filter(({ image_lacks }) => image_lacks !== undefined).flatMap(nodesOf);
  for (const node of [...diskless, ...reboots.flatMap(({ nodes }) => nodes)]) presumed.delete(node);
  restarts.push({
    nodes: [...unreported],
    text: `the restarts for unreported updates are unknown: ${REFRESH}`,
  });
  reboots.push({
    nodes: [...presumed],
    text: `presumably needs a reboot for an unreported update, as other nodes do: ${REFRESH}`,
  });
  return {
    lines: [...disagreements, ...findingLines(restarts), ...findingLines(reboots)],
    rebootNodes: reboots.flatMap(({ nodes }) => nodes),
  };
}
