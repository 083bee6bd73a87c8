/** Decides which virtual cluster each imported node joins, and which scope declares its settings. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { sameItem } from '../input/configuration.ts';
import type { Omissions, Settings, Source, SourceNode } from './source.ts';

export interface WantedGroup {
  readonly nodes: readonly ComputeNodeId[];
  readonly settings: Settings;
}

/** What a file declares, by scope. */
export interface Wanted {
  readonly assignments: ReadonlyMap<ComputeNodeId, VClusterId>;
  readonly vclusters: ReadonlyMap<VClusterId, Settings>;
  /** The other groups or profiles. The one whose values win comes last. */
  readonly groups: ReadonlyMap<string, WantedGroup>;
  /** All that each node must boot with. */
  readonly nodes: ReadonlyMap<ComputeNodeId, Settings>;
}

/**
 * Returns what each scope must declare. A virtual cluster gets the settings that all its nodes have from their groups.
 * The other groups keep their remaining settings.
 * `from`: the groups that become virtual clusters.
 */
export function wantedBy(source: Source, from: readonly string[] | undefined, omitted: Omissions): Wanted {
  const members = membersOf(source, from, omitted);
  const assignments = new Map<ComputeNodeId, VClusterId>();
  const vclusters = new Map<VClusterId, Settings>();
  const nodes = new Map<ComputeNodeId, Settings>();
  const inGroups = new Map(Array.from(source.groups.keys(), (name) => [name, new Array<SourceNode>()]));
  for (const [vcluster, group] of members) {
    if (vcluster !== undefined) vclusters.set(vcluster, commonSettings(group));
    for (const node of group) {
      if (vcluster !== undefined) assignments.set(node.name, vcluster);
      if (vcluster !== undefined || node.settings.size > 0) nodes.set(node.name, node.settings);
      else omitted.add('nodes without a group and without settings', node.name);
      for (const name of node.groups) inGroups.get(name)?.push(node);
    }
  }
  const inherited = ({ name }: SourceNode): Settings | undefined =>
    vclusters.get(assignments.get(name) ?? '');
  const groups = new Map<string, WantedGroup>();
  for (const [name, group] of inGroups) {
    // A group with this name changes what `@NAME` selects, so it exists only if the virtual cluster lacks some of its nodes.
    if (vclusters.has(name) && (source.listsGroups !== true || members.get(name)?.length === group.length))
      continue;
    if (group.length === 0) omitted.add('groups without imported nodes', name);
    else
      groups.set(name, {
        nodes: group.map((node) => node.name),
        settings: fittingSettings(source.groups.get(name), group, inherited),
      });
  }
  return { assignments, vclusters, groups, nodes };
}

/** Returns the nodes by virtual cluster. Throws a usage error if a node can belong to several. */
function membersOf(
  { nodes }: Source,
  from: readonly string[] | undefined,
  omitted: Omissions,
): ReadonlyMap<VClusterId | undefined, readonly SourceNode[]> {
  if (from !== undefined) checkGroups(nodes, from);
  const members = new Map<VClusterId | undefined, SourceNode[]>();
  const unclear: SourceNode[] = [];
  for (const node of nodes) {
    const vcluster =
      from === undefined ? node.candidates[0] : from.find((name) => node.groups.includes(name));
    if (from !== undefined && vcluster === undefined)
      omitted.add('nodes outside of the groups in --vcluster-from', node.name);
    else if (from === undefined && node.candidates.length > 1) unclear.push(node);
    else {
      const group = members.get(vcluster);
      if (group === undefined) members.set(vcluster, [node]);
      else group.push(node);
    }
  }
  const [first] = unclear;
  if (first === undefined) return members;
  const groups = [...new Set(unclear.flatMap(({ candidates }) => candidates))];
  throw new SiteConfigError(
    'invalidInput',
    `${unclear.length.toLocaleString('en-US')} nodes are in several groups, for example ${first.name} in ${first.candidates.join(' and ')}: ` +
      `choose the virtual clusters with --vcluster-from, for example --vcluster-from ${groups.slice(0, 3).join(',')}`,
  );
}

function checkGroups(nodes: readonly SourceNode[], from: readonly string[]): void {
  const known = new Set(nodes.flatMap(({ groups }) => groups));
  const unknown = from.find((name) => !known.has(name));
  if (unknown === undefined) return;
  const names = [...known].sort().join(', ');
  throw new SiteConfigError(
    'invalidInput',
    `--vcluster-from: no node is in the group "${unknown}": use ${names}`,
  );
}

/** Returns the settings of the first node's groups that all nodes have. */
function commonSettings(nodes: readonly SourceNode[]): Settings {
  const common = new Map(nodes[0]?.shared);
  for (const all of new Set(nodes.map(({ settings }) => settings)))
    for (const [key, { item }] of common) if (!sameItem(item, all.get(key)?.item)) common.delete(key);
  return common;
}

/** Returns the settings of a group that one of its nodes needs. No node must get an extra key, or lose an inherited value. */
function fittingSettings(
  declared: Settings | undefined,
  nodes: readonly SourceNode[],
  inherited: (node: SourceNode) => Settings | undefined,
): Settings {
  return new Map(
    [...(declared ?? [])].filter(
      ([key, { item }]) =>
        nodes.some(
          (node) => inherited(node)?.has(key) !== true && sameItem(item, node.settings.get(key)?.item),
        ) &&
        nodes.every(
          (node) => node.settings.has(key) && sameItem(item, inherited(node)?.get(key)?.item ?? item),
        ),
    ),
  );
}
