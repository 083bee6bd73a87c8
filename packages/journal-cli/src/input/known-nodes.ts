/** Finds out which compute nodes the journal knows. */
import type { ComputeNodeId, VClusterId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { CliError } from '../errors.ts';
import { changeEach } from './each-node.ts';

/** For more nodes, one list of all nodes is faster than a question for each. */
export const QUESTIONS_MAX = 64;

/** Signs that host lists of other programs use, for example `n*`, `n[1-9]!n5` and `n{1..9}`. No host name has them. */
const PATTERN = /[\s*?!^&|~(){}<>;"'`\\$=]/u;

/** Returns the virtual cluster of each of these nodes that the journal knows. */
export async function knownNodes(
  journal: JournalClient,
  names: readonly ComputeNodeId[],
): Promise<ReadonlyMap<ComputeNodeId, VClusterId | null>> {
  if (names.length > QUESTIONS_MAX) return listedNodes(journal, new Set(names));
  const known = new Map<ComputeNodeId, VClusterId | null>();
  const { done, failure } = await changeEach(
    names,
    (name) => name,
    async (name) => (await isUnknown(journal, name)) || (await journal.node(name)).vcluster_id,
  );
  if (failure !== undefined) throw failure;
  for (const { item, result } of done) if (result !== true) known.set(item, result);
  return known;
}

export async function listedNodes(
  journal: JournalClient,
  names?: ReadonlySet<ComputeNodeId>,
): Promise<ReadonlyMap<ComputeNodeId, VClusterId | null>> {
  const known = new Map<ComputeNodeId, VClusterId | null>();
  for await (const { node_id, vcluster_id } of journal.nodes())
    if (names?.has(node_id) ?? true) known.set(node_id, vcluster_id);
  return known;
}

async function isUnknown(journal: JournalClient, name: ComputeNodeId): Promise<boolean> {
  try {
    await journal.nodeState(name);
    return false;
  } catch (error) {
    if (isNotFound(error)) return true;
    throw error;
  }
}

const NOT_FOUND = 5;

/** Returns true if the journal does not know the scope of a request. */
export const isNotFound = (error: unknown): boolean =>
  error instanceof Error && 'grpcCode' in error && error.grpcCode === NOT_FOUND;

/** Throws if a name is a pattern, so that no node gets such a name. Stored data can have such names. */
export async function checkPatterns(journal: JournalClient, names: readonly ComputeNodeId[]): Promise<void> {
  const patterns = names.filter((name) => PATTERN.test(name));
  if (patterns.length === 0) return;
  const known = await knownNodes(journal, patterns);
  const unknown = patterns.find((name) => !known.has(name));
  if (unknown === undefined) return;
  const sign = PATTERN.exec(unknown)?.[0] ?? '';
  throw new CliError(
    'refused',
    `there is no node ${JSON.stringify(unknown)}, and ${JSON.stringify(sign)} selects nothing: use names, n[001-512], @NAME, file:PATH or --all`,
  );
}

/** Like `knownNodes`, but throws if the journal does not know one of them. */
export async function requireNodes(
  journal: JournalClient,
  names: readonly ComputeNodeId[],
): Promise<ReadonlyMap<ComputeNodeId, VClusterId | null>> {
  const known = await knownNodes(journal, names);
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined) throw new CliError('refused', `there is no node ${JSON.stringify(unknown)}`);
  return known;
}

/** Throws if the journal has never had one of these nodes, because its name is probably misspelled. */
export async function checkNodes(
  journal: JournalClient,
  names: readonly ComputeNodeId[],
  advice = '',
): Promise<void> {
  const known = await knownNodes(journal, names);
  for (const name of names) {
    if (known.has(name)) continue;
    // A rollback can restore a removed node.
    const { done } = await journal.entries({ scope: { Node: name }, limit: 1 }).next();
    if (done === true) throw new CliError('refused', `there is no node ${JSON.stringify(name)}${advice}`);
  }
}
