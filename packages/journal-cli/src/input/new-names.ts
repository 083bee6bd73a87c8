/** Refuses names that the journal does not know, because most of them are misspelled. */
import { nodesIn, type EntryScope } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { closest } from 'fastest-levenshtein';
import { CliError } from '../errors.ts';
import { knownNodes } from './known-nodes.ts';
import { knownVClusters } from './unknown-vcluster.ts';

export interface CreateFlags {
  readonly create?: boolean;
}

export function addCreateOption(command: Command): Command {
  return command.option('--create', 'accept names of new virtual clusters and nodes');
}

/** Throws if a virtual cluster or node in these scopes is new. In an empty journal, the first commit can use any name. */
export async function checkNewNames(
  journal: JournalClient,
  scopes: readonly EntryScope[],
  { create }: CreateFlags,
): Promise<void> {
  if (create === true) return;
  const vclusters = scopes.flatMap((scope) =>
    scope !== 'Global' && 'VCluster' in scope ? [scope.VCluster] : [],
  );
  // Some callers can change their virtual cluster, but cannot list all names.
  if (vclusters.length > 0)
    checkNames('virtual cluster', vclusters, await knownVClusters(journal).catch(() => []));
  const nodes = scopes.flatMap(nodesIn);
  // Avoids the list of all nodes in the most frequent case.
  const isKnown = nodes.length === 1 && (await knownNodes(journal, nodes)).size === 1;
  if (nodes.length > 0 && !isKnown) checkNames('node', nodes, await allNodes(journal).catch(() => []));
}

/** Returns the nodes that the journal knows, and those that only a group names. */
async function allNodes(journal: JournalClient): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const { node_id } of journal.nodes()) names.push(node_id);
  for await (const { nodes } of journal.groups()) for (const node of nodes) names.push(node);
  return names;
}

function checkNames(what: string, names: readonly string[], known: readonly string[]): void {
  const existing = new Set(known);
  for (const name of names) {
    if (existing.has(name) || known.length === 0) continue;
    const unknown = `there is no ${what} ${JSON.stringify(name)}`;
    const nearest = closest(name, [...known]);
    throw new CliError('refused', `${unknown}: did you mean ${nearest}? If the name is new, pass --create`);
  }
}
