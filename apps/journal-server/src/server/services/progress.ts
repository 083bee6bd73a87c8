/** `GetProgress`: which nodes have applied a change. Each member knows the nodes that wait for it, so this asks all. */
import { journal } from '@pact-journal/journal-proto';
import {
  DELTA_KINDS,
  entrySeq,
  scopesIn,
  VARIABLES_FOLDER,
  type JournalState,
  type Scope,
} from '@pact-journal/journal-state';
import type { Caller } from '@pact-journal/journal-auth/internal/auth';
import type { ChangeWaits, Follower } from '../boots/change-waits.ts';
import { outputFilter } from '../secrets/node-output.ts';
import type { ClusterControl } from './cluster-service.ts';
import { invalid, notFound, type ServiceContext } from './context.ts';
import { readableBy } from './readable.ts';

const { NodeProgress } = journal;

export interface ProgressOptions {
  readonly waits: Pick<ChangeWaits, 'followers'>;
  readonly control: Pick<ClusterControl, 'facts' | 'leaderClient'>;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
}

type Progress = Omit<journal.NodesInProgress, 'nodeIds'>;

/** The entries that a caller waits for. */
interface AwaitedEntries {
  readonly first: number;
  readonly last: number;
  /** Their kinds and keys, as a node names them. */
  readonly names: ReadonlySet<string>;
  /** True if they change what templates know about other nodes. */
  readonly reachesTemplates: boolean;
}

const ASK_TIMEOUT_MS = 2_000;
const SEQUENCES_MAX = 10_000;
const NOT_CONNECTED: Progress = {
  progress: NodeProgress.NOT_CONNECTED,
  problem: '',
  entryCount: 0,
  throughTemplate: false,
};

export async function progressOf(
  { sequences, onlyThisMember }: journal.GetProgressRequest,
  caller: Caller,
  context: Pick<ServiceContext, 'access' | 'journal'>,
  { waits, control, catchUp }: ProgressOptions,
): Promise<journal.GetProgressResponse> {
  if (sequences.length > SEQUENCES_MAX)
    throw invalid(`sequences: at most ${String(SEQUENCES_MAX)} are allowed`);
  const first = sequences.length === 0 ? -1 : Math.min(...sequences);
  if (!onlyThisMember && (sequences.length === 0 || Math.max(...sequences) >= context.journal().entryCount))
    await catchUp();
  const last = sequences.length === 0 ? context.journal().entryCount - 1 : Math.max(...sequences);
  const change = { first, last, ...effectOf(context.journal(), sequences) };
  const found = new Map<string, Progress>();
  for (const [nodeId, follower] of waits.followers()) found.set(nodeId, progressOfFollower(follower, change));

  if (!onlyThisMember) {
    const reached = reachedNodes(context.journal(), sequences);
    for (const { nodeIds, ...progress } of await askOthers(control, sequences))
      for (const nodeId of nodeIds) if (isNewer(progress, found.get(nodeId))) found.set(nodeId, progress);
    for (const [nodeId, { throughTemplate }] of found)
      if (!reached.has(nodeId) && !throughTemplate) found.delete(nodeId);
    for (const nodeId of reached) if (!found.has(nodeId)) found.set(nodeId, NOT_CONNECTED);
  }
  const isReadable = caller.kind === 'member' ? undefined : readableBy(caller, context);
  const groups = new Map<string, journal.NodesInProgress>();
  const filter = outputFilter(caller, context);
  for (const [Node, whole] of found) {
    if (isReadable?.({ scope: { Node } }) === false) continue;
    const each = { ...whole, problem: filter(Node, whole.problem) };
    const key = [each.progress, each.entryCount, each.throughTemplate, each.problem].join();
    const group = groups.get(key) ?? { ...each, nodeIds: [] };
    groups.set(key, group);
    group.nodeIds.push(Node);
  }
  return { groups: [...groups.values()] };
}

function effectOf(state: JournalState, sequences: readonly number[]): Omit<AwaitedEntries, 'first' | 'last'> {
  const entries = sequences.flatMap((sequence) => state.entry(entrySeq(sequence)) ?? []);
  const deltas = entries.flatMap((entry) =>
    (entry.change?.values ?? [entry]).flatMap((each) => each.state_delta ?? []),
  );
  const names = deltas.flatMap((delta) =>
    DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key }) => `${kind} ${key}`)),
  );
  const isInput = (name: string): boolean =>
    name.startsWith('network ') || name.startsWith(`files ${VARIABLES_FOLDER}`);
  const movesNodes = entries.some(({ change, state_delta }) =>
    change === undefined ? state_delta === null : change.groups.length + change.moves.length > 0,
  );
  return { names: new Set(names), reachesTemplates: movesNodes || names.some(isInput) };
}

/** An older problem counts against the change only if the change has the same key. */
function progressOfFollower(
  { applied, current, problems, rendered }: Follower,
  { first, last, names, reachesTemplates }: AwaitedEntries,
): Progress {
  // A node that already lagged before the change must not hold up a change that its templates cannot see.
  const mayFollow = current < last && (reachesTemplates || current >= first - 1);
  const throughTemplate = rendered !== undefined && (mayFollow || rendered >= first);
  const facts = { entryCount: applied + 1, problem: '', throughTemplate };
  if (current < last) return { ...facts, progress: NodeProgress.APPLYING };
  const problem = problems.find(({ since, text }) => since >= first || names.has(text.split(': ', 1).join()));
  return problem === undefined
    ? { ...facts, progress: NodeProgress.APPLIED }
    : { ...facts, progress: NodeProgress.PROBLEM, problem: problem.text };
}

/** A node that has moved to another member is still known to the first one. */
function isNewer(one: Progress, other: Progress | undefined): boolean {
  if (other === undefined) return true;
  return one.entryCount === other.entryCount
    ? one.progress < other.progress
    : one.entryCount > other.entryCount;
}

/** The nodes of a member that does not answer count as not connected, until they have moved. */
async function askOthers(
  { facts, leaderClient }: ProgressOptions['control'],
  sequences: number[],
): Promise<readonly journal.NodesInProgress[]> {
  const { members, nodeId } = facts();
  const request = { sequences, onlyThisMember: true };
  const answers = members
    .filter(({ grpc, id }) => id !== nodeId && grpc !== '')
    .map((member) =>
      leaderClient
        .ask(member, journal.NodeServiceDefinition.getProgress, request, ASK_TIMEOUT_MS)
        .catch(() => undefined),
    );
  return (await Promise.all(answers)).flatMap((answer) => answer?.groups ?? []);
}

/** Returns the nodes in the scopes of the entries, or all nodes for no entries. Decommissioned nodes do not count. */
function reachedNodes(state: JournalState, sequences: readonly number[]): ReadonlySet<string> {
  const scopesOf = (sequence: number): readonly Scope[] => {
    const entry = state.entry(entrySeq(sequence));
    if (entry === undefined) throw notFound(`there is no entry ${String(sequence)}`);
    if (entry.change === undefined) return scopesIn(entry.scope);
    // The reach of a move includes both virtual clusters, because it needs rights there.
    const moved = entry.change.moves.flatMap(({ nodes }) => nodes.map((Node) => ({ Node })));
    return [...moved, ...state.changes.reach({ ...entry.change, moves: [] })];
  };
  const { inventory } = state.changes;
  const scopes = sequences.length === 0 ? ['Global' as const] : sequences.flatMap(scopesOf);
  const nodes = scopes.includes('Global')
    ? inventory.nodes()
    : scopes.flatMap((scope) =>
        scope === 'Global' ? [] : 'Node' in scope ? scope.Node : inventory.nodes(scope.VCluster),
      );
  return new Set(nodes.filter((nodeId) => state.registry.get(nodeId)?.state !== 'Revoked'));
}
