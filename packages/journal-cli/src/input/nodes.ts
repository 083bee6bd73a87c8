/** Selects the scope of a command, and the nodes behind `@NAME`, `file:PATH` and `--all`. */
import { scopeOfNodes, type ComputeNodeId, type EntryScope } from '@pact-journal/journal-state';
import { SIZE_LIMITS } from '@pact-journal/journal-state/internal/commands';
import type { JournalClient } from '@pact-journal/journal-client';
import {
  groupsIn,
  NodeBudget,
  nodesNamed,
  parseHostList,
} from '@pact-journal/site-config/internal/host-list';
import { readInput } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { scopeOf, type NodesFlags } from '../options.ts';
import { formatCount } from '../output/tables.ts';
import { checkPatterns } from './known-nodes.ts';
import { checkVCluster } from './unknown-vcluster.ts';

/** Describes an argument with nodes. */
export const NODES_HELP = 'the nodes: n1,n[001-512], @NAME or file:PATH';

/** Parses an argument with nodes. `expandNodes` returns their names. */
export const parseNodes = (text: string): readonly string[] => parseHostList('nodes', text);

const FILE = 'file:';

/**
 * Returns the selected scope: one scope, or a list of nodes that one entry changes. Returns undefined if the flags select
 * none.
 */
export async function selectScope(
  context: CliContext,
  journal: JournalClient,
  flags: NodesFlags,
): Promise<EntryScope | undefined> {
  if (flags.all !== true && flags.node === undefined) return scopeOf(flags);
  const names = flags.all === true ? await nodesIn(journal) : (flags.node ?? []);
  if (names.length === 0) throw new CliError('refused', '--all: the journal contains no nodes yet');
  return scopeOfNames(context, journal, names);
}

/** Returns the scope of one entry for all nodes of a host list. */
export async function scopeOfNames(
  context: CliContext,
  journal: JournalClient,
  names: readonly string[],
): Promise<EntryScope> {
  const nodes = await expandNodes(context, journal, names);
  if (nodes.length <= SIZE_LIMITS.listedNodes) return scopeOfNodes(nodes);
  const limit = `one entry can change ${formatCount(SIZE_LIMITS.listedNodes)} nodes, not ${formatCount(nodes.length)}`;
  throw new CliError('usage', `${limit}: use several commands, or --vcluster`);
}

/** Replaces `@NAME` and `file:PATH` in a host list by their nodes. Returns each node once. */
export async function expandNodes(
  context: CliContext,
  journal: JournalClient,
  names: readonly string[],
): Promise<readonly ComputeNodeId[]> {
  const nodes = new Set<ComputeNodeId>();
  const groups = new Map<string, readonly ComputeNodeId[]>();
  for (const name of await withoutFiles(context, names)) {
    for (const group of groupsIn(name))
      if (!groups.has(group)) groups.set(group, await nodesOfGroup(journal, group));
    for (const node of nodesNamed('nodes', name, (group) => groups.get(group) ?? [])) nodes.add(node);
  }
  await checkPatterns(journal, [...nodes]);
  return [...nodes];
}

/** Replaces each `file:PATH` in a host list by the names in the file. */
export async function withoutFiles(
  context: CliContext,
  names: readonly string[],
): Promise<readonly string[]> {
  const lists: (readonly string[])[] = [];
  const budget = new NodeBudget();
  for (const name of names)
    lists.push(name.startsWith(FILE) ? await namesInFile(context, name.slice(FILE.length), budget) : [name]);
  return lists.flat();
}

/** Returns the nodes that `@NAME` selects: the nodes of the group, or else of the virtual cluster with this name. */
async function nodesOfGroup(journal: JournalClient, name: string): Promise<readonly ComputeNodeId[]> {
  for await (const group of journal.groups()) if (group.name === name) return group.nodes;
  const names = await nodesIn(journal, name);
  if (names.length > 0) return names;
  await checkVCluster(journal, name);
  throw new CliError('refused', `@${name}: virtual cluster ${name} has no nodes`);
}

async function nodesIn(journal: JournalClient, vcluster?: string): Promise<readonly ComputeNodeId[]> {
  const names: ComputeNodeId[] = [];
  const filter = { deviating_only: false, ...(vcluster === undefined ? {} : { vcluster_id: vcluster }) };
  for await (const { node_id } of journal.nodes(filter)) names.push(node_id);
  return names;
}

/** Reads one host list per line. `#` begins a comment. */
async function namesInFile(
  context: CliContext,
  path: string,
  budget: NodeBudget,
): Promise<readonly string[]> {
  const { name, text } = await readInput(context, path);
  const names = text.split(/\r\n?|\n/u).flatMap((line, at) => {
    const list = line.replace(/#.*/u, '').trim();
    const where = `${name}, line ${String(at + 1)}`;
    if (list.includes(FILE)) throw new CliError('usage', `${where}: a list of nodes cannot contain ${FILE}`);
    return list === '' ? [] : parseHostList(where, list, budget);
  });
  if (names.length === 0) throw new CliError('usage', `${name}: contains no nodes`);
  return names;
}
