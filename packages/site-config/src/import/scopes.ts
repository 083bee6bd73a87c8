/** Decides which virtual cluster each imported node joins, and which scope declares its settings. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { sameItem } from '../input/configuration.ts';
import type { Omissions, ImportedItem, Source, SourceNode, Variables } from './source.ts';

/** Settings by kind and key. */
export type Settings = ReadonlyMap<string, ImportedItem>;

/** What a file declares, by scope. */
export interface Wanted {
  readonly assignments: ReadonlyMap<ComputeNodeId, VClusterId>;
  readonly vclusters: ReadonlyMap<VClusterId, Settings>;
  readonly nodes: ReadonlyMap<ComputeNodeId, Settings>;
}

/**
 * Returns what each scope must declare. A virtual cluster gets the settings that all its nodes have from their groups.
 * `from`: the groups that become virtual clusters.
 */
export function wantedBy(source: Source, from: readonly string[] | undefined, omitted: Omissions): Wanted {
  const members = membersOf(source, from, omitted);
  const assignments = new Map<ComputeNodeId, VClusterId>();
  const vclusters = new Map<VClusterId, Settings>();
  const nodes = new Map<ComputeNodeId, Settings>();
  const settingsOf = flattening();
  for (const [vcluster, group] of members) {
    const settings = group.map((node) => ({ node, all: settingsOf(node) }));
    const common = vcluster === undefined ? new Map<string, ImportedItem>() : commonSettings(settings);
    if (vcluster !== undefined) vclusters.set(vcluster, common);
    for (const { node, all } of settings) {
      if (vcluster !== undefined) assignments.set(node.name, vcluster);
      const own = new Map([...all].filter(([key]) => !common.has(key)));
      if (own.size > 0) nodes.set(node.name, own);
      else if (vcluster === undefined) omitted.add('nodes without a group and without settings');
    }
  }
  return { assignments, vclusters, nodes };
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
      omitted.add('nodes outside of the groups in --vcluster-from');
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

/** Returns a function for the settings of a node. Nodes without own variables share the result. */
function flattening(): (node: SourceNode) => Settings {
  const known = new Map<Variables, Settings>();
  return ({ shared, own }) => {
    if (own.size > 0) return flat(new Map([...shared, ...own]));
    const settings = known.get(shared) ?? flat(shared);
    known.set(shared, settings);
    return settings;
  };
}

const flat = (variables: Variables): Settings =>
  new Map([...variables.values()].flat().map((setting) => [`${setting.kind} ${setting.item.key}`, setting]));

/** Returns the settings of the first node's groups that all nodes have. */
function commonSettings(nodes: readonly { readonly node: SourceNode; readonly all: Settings }[]): Settings {
  const common = new Map(flat(nodes[0]?.node.shared ?? new Map()));
  for (const all of new Set(nodes.map((each) => each.all)))
    for (const [key, { item }] of common) if (!sameItem(item, all.get(key)?.item)) common.delete(key);
  return common;
}
