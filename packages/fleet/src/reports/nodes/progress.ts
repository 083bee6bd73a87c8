/** `GetProgress`: which nodes have applied a change. Each member knows the nodes that wait for it, so this asks all. */
import { nameIn, textOf } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import {
  DELTA_KINDS,
  entrySeq,
  isNodeList,
  scopesIn,
  type JournalState,
  type Scope,
} from '@pact-journal/journal-state';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { isOutdated, NEEDS_UPGRADE } from '@pact-journal/journal-state/internal/rollouts';
import { invalid, lesserClient, notFound, readableBy } from '@pact-journal/journal/internal/member';
import type { Follower } from '../../contacts/change-waits.ts';
import type { Fleet } from '../../contacts/fleet.ts';
import type { Followers } from '../../delivery/followers.ts';
import type { FleetHost } from '../../host.ts';
import { outputFilter } from '../../requests/node-output.ts';
import { isTemplate, isTemplateInput, itemsIn } from '../../delivery/own-items.ts';
import { unreportedIn } from './unreported.ts';

const { NodeProgress } = journal;

type Progress = Omit<journal.NodesInProgress, 'nodeIds'>;

/** The entries that a caller waits for. */
interface AwaitedEntries {
  readonly first: number;
  readonly last: number;
  /** Their kinds and keys, as a node names them. */
  readonly names: ReadonlySet<string>;
  /** Returns true if they change this item of a node, or name it as a unit. */
  readonly concerns: (nodeId: string, name: string) => boolean;
  /** True if they change what templates know about other nodes. */
  readonly reachesTemplates: boolean;
}

const ASK_TIMEOUT_MS = 2_000;
/** A node is off if all members have run for this long without a contact. */
const OFF_AFTER_MS = 120_000;
const SEQUENCES_MAX = 10_000;
const NOT_CONNECTED: Progress = {
  progress: NodeProgress.NOT_CONNECTED,
  problem: '',
  entryCount: 0,
  throughTemplate: false,
};
/** A subscriber applies values only at a boot. */
const NEEDS_REBOOT: Progress = {
  ...NOT_CONNECTED,
  progress: NodeProgress.PROBLEM,
  problem: textOf({ code: 'needsReboot' }),
};

export async function progressOf(
  { sequences, onlyThisMember }: journal.GetProgressRequest,
  caller: Caller,
  context: FleetHost,
  { waits, contacts }: Followers,
  fleet: Fleet,
): Promise<journal.GetProgressResponse> {
  if (sequences.length > SEQUENCES_MAX)
    throw invalid(`sequences: at most ${String(SEQUENCES_MAX)} are allowed`);
  const first = sequences.length === 0 ? -1 : Math.min(...sequences);
  if (!onlyThisMember && (sequences.length === 0 || Math.max(...sequences) >= context.journal().entryCount))
    await context.catchUp();
  const last = sequences.length === 0 ? context.journal().entryCount - 1 : Math.max(...sequences);
  const change = { first, last, ...effectOf(context.journal(), sequences) };
  const found = new Map<string, Progress>();
  const unreported = unreportedIn(context.journal(), sequences);
  // A node that waits for its jobs follows the journal, but lacks the commit or the undo of that rollout.
  const isHeld = (nodeId: string): boolean =>
    context
      .journal()
      .rollouts.stagingOf(nodeId)
      .flatMap(({ end, undone }) => end ?? undone ?? [])
      .some((end) => sequences.length === 0 || sequences.includes(end));
  for (const [nodeId, follower] of waits.followers()) {
    const own = progressOfFollower(nodeId, follower, change);
    const ignored = isOutdated(follower) ? unreported?.(nodeId, NEEDS_UPGRADE) : undefined;
    found.set(
      nodeId,
      own.progress === NodeProgress.APPLIED
        ? withProblem(own, isHeld(nodeId) ? textOf({ code: 'busy' }) : ignored)
        : own,
    );
  }
  for (const nodeId of contacts.subscribers()) found.set(nodeId, NEEDS_REBOOT);

  const uptimeMs = Math.round(context.timers.now() - contacts.startedMs);
  if (!onlyThisMember) {
    const answers = await askOthers(context, sequences);
    const reached = reachedNodes(context.journal(), sequences);
    for (const { nodeIds, ...progress } of answers.flatMap((answer) => answer?.groups ?? []))
      for (const nodeId of nodeIds) if (isNewer(progress, found.get(nodeId))) found.set(nodeId, progress);
    for (const [nodeId, { throughTemplate }] of found)
      if (!reached.has(nodeId) && !throughTemplate) found.delete(nodeId);
    const absent = [...reached].filter((nodeId) => !found.has(nodeId));
    const knowsWhoIsOff = [{ uptimeMs }, ...answers].every((each) => (each?.uptimeMs ?? 0) > OFF_AFTER_MS);
    const facts = knowsWhoIsOff && absent.length > 0 ? await fleet.byName() : undefined;
    for (const nodeId of absent) {
      const isOff = facts !== undefined && (facts.get(nodeId)?.contact?.agoMs ?? Infinity) > OFF_AFTER_MS;
      found.set(nodeId, { ...NOT_CONNECTED, ...(isOff && { isOff }) });
    }
    for (const [nodeId, { contact }] of unreported ? await fleet.byName() : []) {
      const own = found.get(nodeId);
      if (own?.entryCount === 0 && lesserClient(contact) !== undefined)
        found.set(nodeId, withProblem(own, unreported?.(nodeId, 'needs pact-node')));
    }
    await creditBoots(found, last, context.journal(), fleet);
  }
  const isReadable = caller.kind === 'member' ? undefined : readableBy(caller, context);
  const groups = new Map<string, journal.NodesInProgress>();
  const filter = outputFilter(caller, context);
  for (const [Node, whole] of found) {
    if (isReadable?.({ scope: { Node } }) === false) continue;
    const each = { ...whole, problem: filter(Node, whole.problem) };
    const key = [each.progress, each.entryCount, each.throughTemplate, each.isOff, each.problem].join();
    const group = groups.get(key) ?? { ...each, nodeIds: [] };
    groups.set(key, group);
    group.nodeIds.push(Node);
  }
  return { groups: [...groups.values()], uptimeMs };
}

const withProblem = (own: Progress, problem: string | undefined): Progress =>
  problem === undefined ? own : { ...own, progress: NodeProgress.PROBLEM, problem };

/** A subscriber has the change if it has booted with it, from any member. */
async function creditBoots(
  found: Map<string, Progress>,
  last: number,
  state: JournalState,
  fleet: Fleet,
): Promise<void> {
  let nodes: Awaited<ReturnType<Fleet['byName']>> | undefined;
  for (const [nodeId, { problem }] of found) {
    if (problem !== NEEDS_REBOOT.problem) continue;
    const entryCount = (nodes ??= await fleet.byName()).get(nodeId)?.contact?.entryCount ?? 0;
    if (entryCount > Math.min(last, state.reports.configVersion(nodeId) ?? -1))
      found.set(nodeId, { ...NOT_CONNECTED, progress: NodeProgress.APPLIED, entryCount });
  }
}

function effectOf(state: JournalState, sequences: readonly number[]): Omit<AwaitedEntries, 'first' | 'last'> {
  const entries = sequences.flatMap((sequence) => state.entry(entrySeq(sequence)) ?? []);
  const deltas = entries.flatMap((entry) =>
    (entry.change?.values ?? [entry]).flatMap((each) => each.state_delta ?? []),
  );
  const names = deltas.flatMap((delta) =>
    DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key }) => `${kind} ${key}`)),
  );
  const changesInputs = entries.some(({ change, entry_type, scope, sequence, state_delta }) => {
    if (change !== undefined) return change.groups.length + change.moves.length > 0;
    if (entry_type !== 'Rollback' || isNodeList(scope)) return state_delta === null;
    return [...itemsIn([state.config.effect(sequence, scope)])].some(isTemplateInput);
  });
  const reachesTemplates = changesInputs || names.some(isTemplateInput);
  // A move or a rollback does not list its items. Nodes with the same scopes share the search for them.
  const byScopes = new Map<string, ReadonlySet<string>>();
  const concerns = (Node: string, name: string): boolean => {
    const key = JSON.stringify([state.assignments(Node).slice(-2), state.inventory.groupsOf(Node)]);
    const items =
      byScopes.get(key) ??
      itemsIn([...deltas, ...entries.map(({ sequence }) => state.config.effect(sequence, { Node }))]);
    byScopes.set(key, items);
    return items.has(name) || (reachesTemplates && isTemplate(state, Node, name));
  };
  return { names: new Set(names), concerns, reachesTemplates };
}

/** An older problem counts against the change only if the change has the same key. One from the node's boot can have any age. */
function progressOfFollower(
  nodeId: string,
  { applied, booted, current, problems, rendered }: Follower,
  { first, last, names, concerns, reachesTemplates }: AwaitedEntries,
): Progress {
  // A node that already lagged before the change must not hold up a change that its templates cannot see.
  const mayFollow = current < last && (reachesTemplates || current >= first - 1);
  const throughTemplate = rendered !== undefined && (mayFollow || rendered >= first);
  const facts = { entryCount: applied + 1, problem: '', throughTemplate };
  if (current < last) return { ...facts, progress: NodeProgress.APPLYING };
  const problem = problems.find(({ since, text }) => {
    const name = nameIn(text);
    const hasUnknownAge = since === booted && first >= 0 && name !== text;
    return names.has(name) || (since >= first && (!hasUnknownAge || concerns(nodeId, name)));
  });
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
  { facts, leaderClient }: FleetHost,
  sequences: number[],
): Promise<readonly (journal.GetProgressResponse | undefined)[]> {
  const { members, nodeId } = facts();
  const request = { sequences, onlyThisMember: true };
  const answers = members
    .filter(({ grpc, id }) => id !== nodeId && grpc !== '')
    .map((member) =>
      leaderClient
        .ask(member, journal.NodeServiceDefinition.getProgress, request, ASK_TIMEOUT_MS)
        .catch(() => undefined),
    );
  return Promise.all(answers);
}

/** Returns the nodes in the scopes of the entries, or all nodes for no entries. Decommissioned nodes do not count. */
function reachedNodes(state: JournalState, sequences: readonly number[]): ReadonlySet<string> {
  const scopesOf = (sequence: number): readonly Scope[] => {
    const entry = state.entry(entrySeq(sequence));
    if (entry === undefined) throw notFound(`there is no entry ${String(sequence)}`);
    if (entry.change === undefined) return scopesIn(entry.scope);
    // The reach of a move includes both virtual clusters, because it needs rights there.
    const moved = entry.change.moves.flatMap(({ nodes }) => nodes.map((Node) => ({ Node })));
    return [...moved, ...state.review.reach({ ...entry.change, moves: [] })];
  };
  const { inventory } = state;
  const scopes = sequences.length === 0 ? ['Global' as const] : sequences.flatMap(scopesOf);
  const nodes = scopes.includes('Global')
    ? inventory.nodes()
    : scopes.flatMap((scope) =>
        scope === 'Global' ? [] : 'Node' in scope ? scope.Node : inventory.nodes(scope.VCluster),
      );
  return new Set(nodes.filter((nodeId) => state.registry.get(nodeId)?.state !== 'Revoked'));
}
