/** The answers about many compute nodes: the map and the list. They work in short steps, within the caller's rights. */
import { configStateFromWire, fromJson, journal, nodeFromWire } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import { isSiteConfigError, nodesNamed, parseHostList } from '@pact-journal/site-config/internal/host-list';
import { invalid, notFound, readableBy, runWithPauses } from '@pact-journal/journal/internal/member';
import {
  conditionOf,
  CONDITIONS,
  WITHIN_MS,
  type NodeFacts,
  NODES_PER_STEP,
  nodesAfter,
  outputFilter,
  type OutputFilter,
} from '@pact-journal/fleet/internal/server';
import type * as answers from './answers.ts';
import type { ApiSources } from './api-sources.ts';
import type { ServiceCalls } from './calls.ts';
import { fleetMap } from './fleet-map.ts';

const PAGE = 50;
/** A search can name a large group again and again. */
const GROUP_NODES_MAX = 300_000;
/** The signs of a host list. Other texts are parts of names. */
const HOST_LIST = /[@[\],!&^\s]|^=/u;

export async function fleetAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  sources: ApiSources,
): Promise<answers.FleetAnswer> {
  const { nodes, silentMembers } = await selected(calls, parameters, sources);
  const groups = sources.journal().groups();
  const map = fleetMap(nodes, groups, parameters.get('by') ?? '', withinIn(parameters));
  return { ...(await runWithPauses(map)), silent_members: silentMembers };
}

export async function nodesAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  sources: ApiSources,
): Promise<answers.NodesAnswer> {
  const [condition, after, withinMs] = [
    parameters.get('condition'),
    parameters.get('after'),
    withinIn(parameters),
  ];
  if (condition !== null && !CONDITIONS.some((each) => each === condition))
    throw invalid(`condition: must be one of ${CONDITIONS.join(', ')}`);
  const { nodes, filter } = await selected(calls, parameters, sources);
  function* page(): Generator<void, answers.NodeRow[], undefined> {
    const rows: answers.NodeRow[] = [];
    for (const [at, facts] of nodesAfter(nodes, after ?? undefined).entries()) {
      if (at % NODES_PER_STEP === 0) yield;
      const verdict = conditionOf(facts, withinMs, filter);
      if (condition !== null && (verdict.condition !== condition || facts.isDecommissioned)) continue;
      const enrollment = sources.journal().registry.get(facts.summary.node_id);
      const registered = enrollment === undefined ? {} : { enrollment_state: enrollment.state };
      if (
        rows.push({ ...facts.summary, ...registered, ...verdict, heard_ago_ms: facts.contact?.agoMs }) > PAGE
      )
        break;
    }
    return rows;
  }
  const rows = await runWithPauses(page());
  return { nodes: rows.slice(0, PAGE), more: rows.length > PAGE };
}

export async function nodeAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  context: ApiSources,
): Promise<answers.NodeAnswer> {
  const request = { nodeId: parameters.get('node') ?? '' };
  const explained = await calls.unary(journal.FleetServiceDefinition.explainNode, request);
  const { node } = await calls.unary(journal.NodeServiceDefinition.getNode, request);
  const { reason, heardAgoMs, silentMembers, groups, emergencies } = explained;
  const rollout = context.journal().rollouts.of(request.nodeId);
  return {
    ...nodeFromWire(node),
    rollout: rollout && rolloutName(rollout.id),
    condition: CONDITIONS.find((each) => each === explained.condition) ?? 'silent',
    reason,
    since: explained.since,
    heard_ago_ms: heardAgoMs,
    silent_members: silentMembers,
    groups,
    emergencies: emergencies.map(({ startedAt, ...rest }) => ({ ...rest, started_at: startedAt })),
  };
}

/** Returns the JSON of a `ChangeOverview`. */
export async function overviewAnswer(calls: ServiceCalls): Promise<Buffer> {
  return Buffer.from((await calls.unary(journal.RolloutServiceDefinition.getOverview, {})).overview);
}

export async function rolloutsAnswer(
  calls: ServiceCalls,
  _parameters: URLSearchParams,
  context: ApiSources,
): Promise<answers.RolloutsAnswer> {
  const { listRollouts } = journal.RolloutServiceDefinition;
  const request = { ended: 1 };
  await calls.authorize(listRollouts, request);
  // Only the leader knows the progress, and during an upgrade it may not know rollouts at all.
  if (context.journal().rollouts.ids.length === 0) return { rollouts: [] };
  const { rollouts } = await calls.unary(listRollouts, request);
  return { rollouts: rollouts.map((json) => fromJson<answers.RolloutStatus>(json, 'rollouts')) };
}

export async function updatesAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
): Promise<answers.UpdatesAnswer> {
  const responses = await calls.list(journal.UpdateServiceDefinition.listUpdates, {
    nodeIds: [],
    vclusterIds: parameters.getAll('vcluster'),
    onlySecurity: parameters.has('security'),
    limit: PAGE + 1,
  });
  return {
    groups: responses.slice(0, PAGE).map(({ group }) => fromJson<answers.UpdateGroup>(group, 'group')),
    more: responses.length > PAGE,
  };
}

/** Returns the nodes that the caller can read and that match the parameters. */
async function selected(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  context: ApiSources,
): Promise<{
  readonly nodes: readonly NodeFacts[];
  readonly silentMembers: readonly number[];
  readonly filter: OutputFilter;
}> {
  const [vclusterId, state] = [parameters.get('vcluster') ?? undefined, parameters.get('state')];
  const request = { vclusterId, deviatingOnly: false, outdatedOnly: false };
  const caller = await calls.authorize(journal.NodeServiceDefinition.listNodes, request);
  const isReadable = readableBy(caller, context);
  const wantedState = state === null ? undefined : configStateFromWire(state);
  const [onlyDeviating, onlyOutdated] = [parameters.has('deviating'), parameters.has('outdated')];
  const filter = nameFilter(parameters.get('search') ?? '', context.journal(), (VCluster) =>
    isReadable === undefined ? true : isReadable({ scope: { VCluster } }),
  );
  const hasName = await runWithPauses(filter);
  const { nodes, silentMembers } = await context.fleet.all();
  function* matching(): Generator<void, NodeFacts[], undefined> {
    const found: NodeFacts[] = [];
    for (const [at, facts] of nodes.entries()) {
      if (at % NODES_PER_STEP === 0) yield;
      const { node_id: Node, vcluster_id, config_state, deviations, outdated } = facts.summary;
      const matches =
        (vclusterId === undefined || vcluster_id === vclusterId) &&
        (wantedState === undefined || config_state === wantedState) &&
        (!onlyDeviating || deviations > 0) &&
        (!onlyOutdated || outdated === true) &&
        hasName(Node);
      if (matches && isReadable?.({ scope: { Node } }) !== false) found.push(facts);
    }
    return found;
  }
  return { nodes: await runWithPauses(matching()), silentMembers, filter: outputFilter(caller, context) };
}

/** A page repeats its search every few seconds, and parsing 100,000 names cannot be done in steps. */
let parsed: { readonly search: string; readonly names: readonly string[] } | undefined;

/** Accepts the host lists of the command line, or a part of a name. */
function* nameFilter(
  search: string,
  state: JournalState,
  canRead: (vcluster: string) => boolean,
): Generator<void, (nodeId: string) => boolean, undefined> {
  const part = search.toLowerCase();
  if (!HOST_LIST.test(search)) return (nodeId) => nodeId.toLowerCase().includes(part);
  let left = GROUP_NODES_MAX;
  const nodesOf = (name: string): readonly string[] => {
    const group = state.nodeGroups.nodesOf(name);
    if (group.length === 0 && !(state.knowsVCluster(name) && canRead(name)))
      throw notFound(`@${name}: there is no such group or virtual cluster`);
    const nodes = group.length > 0 ? group : [...state.nodesOf(name)];
    if ((left -= nodes.length) < 0)
      throw invalid(
        `search: its groups have more than ${String(GROUP_NODES_MAX)} nodes together: name fewer groups`,
      );
    return nodes;
  };
  const wanted = new Set<string>();
  try {
    if (parsed?.search !== search) parsed = { search, names: parseHostList('search', search) };
    for (const name of parsed.names)
      for (const node of nodesNamed('search', name, nodesOf))
        if (wanted.add(node).size % NODES_PER_STEP === 0) yield;
  } catch (error) {
    throw isSiteConfigError(error) ? invalid(error.message) : error;
  }
  return (nodeId) => wanted.has(nodeId);
}

function withinIn(parameters: URLSearchParams): number {
  const text = parameters.get('within_s');
  if (text === null) return WITHIN_MS;
  if (!/^\d{1,9}$/u.test(text)) throw invalid('within_s: must be a whole number of seconds');
  return 1_000 * Number(text);
}
