/** The paths below `/api/`, from which the console reads its data. */
import {
  entryTypeToWire,
  fromJson,
  journal,
  operationFromWire,
  operationTypeToWire,
  overlayInfoFromWire,
  policy,
  policyFromWire,
  scopeToWire,
  timestampFromWire,
  type BlamedItem,
} from '@pact-journal/journal-proto';
import { entryTypesLike, timelineOf } from '@pact-journal/journal-state/internal/history';
import type {
  AdminOperationType,
  ConfigEntry,
  EmergencyStatus,
  EntryType,
  Scope,
  StateDelta,
  StateSummary,
} from '@pact-journal/journal-state';
import type { MethodDefinition } from '@grpc/grpc-js';
import { noAnswerReason } from '@pact-journal/rpc-server/internal/network';
import { invalid, readableBy } from '@pact-journal/journal/internal/member';
import type * as answers from './answers.ts';
import type { ApiSources } from './api-sources.ts';
import type { ServiceCalls } from './calls.ts';
import { SIMULATED_GROUP } from './demo.ts';
import {
  fleetAnswer,
  nodeAnswer,
  nodesAnswer,
  overviewAnswer,
  rolloutsAnswer,
  updatesAnswer,
} from './fleet-api.ts';
import { findEntries, timelineAnswer } from './timeline-api.ts';
import { contentAnswer, contentsOf, groupAnswer, hasName } from './values-api.ts';
import { SITE_KINDS, siteKey } from '@pact-journal/journal-state/internal/effect';

const cluster = journal.ClusterServiceDefinition;
const nodes = journal.NodeServiceDefinition;
const query = journal.JournalQueryServiceDefinition;

/** Time limit for another member, in milliseconds. */
const MEMBER_TIMEOUT_MS = 1_000;
const PAGE = 50;
/** A page of entries with many nodes is shorter. */
const PAGE_SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** Keys of one configuration on a page. */
const ITEMS_PER_PAGE = 200;
const CHANGES_MAX = 200;
/** The entries that change configurations. */
const CHANGING: readonly EntryType[] = ['Commit', 'Rollback', 'AutoConverge', 'BootConfig'];
const WITH_INHERITED = { kinds: [], inherited: true, onlyInherited: false };

/** Returns the answer, or its JSON in a `Buffer`. */
type Route = (calls: ServiceCalls, parameters: URLSearchParams, sources: ApiSources) => Promise<object>;

export const API_ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['/api/cluster', clusterAnswer],
  ['/api/pulse', pulseAnswer],
  ['/api/authors', (calls) => calls.unary(journal.IdentityServiceDefinition.listAuthorNames, {})],
  ['/api/entries', entriesAnswer],
  ['/api/diff', diffAnswer],
  ['/api/effect', effectAnswer],
  ['/api/vclusters', vclustersAnswer],
  ['/api/fleet', fleetAnswer],
  ['/api/nodes', nodesAnswer],
  ['/api/node', nodeAnswer],
  ['/api/overview', overviewAnswer],
  ['/api/rollouts', rolloutsAnswer],
  ['/api/updates', updatesAnswer],
  ['/api/config', configAnswer],
  ['/api/content', contentAnswer],
  ['/api/group', groupAnswer],
  ['/api/changes', changesAnswer],
  ['/api/boots', bootsAnswer],
  ['/api/operations', operationsAnswer],
  ['/api/timeline', timelineAnswer],
]);

async function clusterAnswer(
  calls: ServiceCalls,
  _parameters: URLSearchParams,
  sources: ApiSources,
): Promise<answers.ClusterAnswer> {
  const status = await calls.unary(cluster.getStatus, {});
  const statuses = await askMembers(sources.leaderClient, status, cluster.getStatus, status);
  const responding = [...statuses.values()].flatMap((each) => (each instanceof Error ? [] : [each]));
  // A removed member is not in the list, but its alarms matter too.
  const reporting = statuses.has(status.nodeId) ? responding : [...responding, status];
  return {
    member_id: status.nodeId,
    cluster_id: status.clusterId,
    leader_id: status.leaderId,
    term: status.term,
    commit_index: status.commitIndex,
    entries: status.entries,
    head_hash: status.headHash,
    insecure: status.insecure,
    members: status.members.map((member) => memberAnswer(member, statuses.get(member.id))),
    alarms: reporting.flatMap(({ alarms }) =>
      alarms.map(({ code, message, since, nodeId }) => ({
        code,
        message,
        since: timestampFromWire(since, 'since'),
        member_id: nodeId,
      })),
    ),
    ...(sources.group.isDuplicate()
      ? { emergencies: [], approvals: [], nodes: [] }
      : { ...(await waitingForPeople(calls)), nodes: await readableSummaries(calls, sources) }),
  };
}

async function pulseAnswer(
  calls: ServiceCalls,
  _parameters: URLSearchParams,
  context: ApiSources,
): Promise<answers.PulseAnswer> {
  const { nodeId, leaderId, members } = await calls.unary(cluster.getStatus, {});
  return {
    member_id: nodeId,
    leader_id: leaderId,
    lag_ms: members.find(({ id }) => id === nodeId)?.lagMs ?? 0,
    members: members.map(({ id, metrics }) => ({ id, metrics })),
    history: context.facts().groupId,
    is_demo: context.journal().nodeGroups.nodesOf(SIMULATED_GROUP).length > 0,
  };
}

async function waitingForPeople(
  calls: ServiceCalls,
): Promise<Pick<answers.ClusterAnswer, 'emergencies' | 'approvals'>> {
  const listed = await calls.list(query.listEmergencies, { staleOnly: false });
  const emergencies = listed.flatMap((answer) => answer.emergencies);
  const { approvals } = await calls.unary(policy.PolicyServiceDefinition.listPendingApprovals, {});
  return {
    emergencies: emergencies.map((json) => fromJson<EmergencyStatus>(json, 'emergencies')),
    approvals: approvals
      .filter(({ status }) => status === 'pending')
      .map(({ approvalId, action, scope, requester, createdAt, expiresAt }) => ({
        ...{ id: approvalId, action, scope, requester },
        created_at: timestampFromWire(createdAt, 'created_at'),
        expires_at: timestampFromWire(expiresAt, 'expires_at'),
      })),
  };
}

interface MemberList {
  readonly nodeId: number;
  readonly members: readonly { readonly id: number; readonly grpc: string }[];
}

/** Asks all members of a list, except the one that answers. The value is an error for members that do not respond. */
async function askMembers<Response extends object>(
  leaderClient: ApiSources['leaderClient'],
  { nodeId, members }: MemberList,
  method: MethodDefinition<object, Response>,
  own: Response,
): Promise<ReadonlyMap<number, Response | Error>> {
  const asked = members.map(async (member) => {
    if (member.id === nodeId) return [member.id, own] as const;
    const answer = await leaderClient
      .ask(member, method, {}, MEMBER_TIMEOUT_MS)
      .catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))));
    return [member.id, answer] as const;
  });
  return new Map<number, Response | Error>(await Promise.all(asked));
}

function memberAnswer(
  { id, role, grpc, metrics, version, lagEntries, lagMs, promoting }: journal.MemberStatus,
  answer: journal.GetStatusResponse | Error | undefined,
): answers.MemberAnswer {
  const own = answer instanceof Error ? undefined : answer;
  return {
    id,
    role,
    reachable: own?.nodeId === id,
    no_answer_reason: answer instanceof Error ? noAnswerReason(answer, grpc) : undefined,
    grpc,
    metrics,
    version: own?.version ?? version,
    promoting,
    lag_entries: lagEntries,
    lag_ms: lagMs,
    uptime_ms: own?.uptimeMs,
    disk:
      own?.disk === undefined
        ? undefined
        : {
            used_bytes: own.disk.usedBytes,
            free_bytes: own.disk.freeBytes,
            total_bytes: own.disk.totalBytes,
          },
  };
}

/** Returns the number of nodes per virtual cluster and state, for the virtual clusters that the caller can read. */
async function readableSummaries(calls: ServiceCalls, context: ApiSources): Promise<readonly StateSummary[]> {
  const caller = await calls.authorize(nodes.listNodes, { deviatingOnly: false, outdatedOnly: false });
  const isReadable = readableBy(caller, context);
  if (isReadable === undefined) return context.summaries();
  return context
    .summaries()
    .filter(({ vcluster_id: VCluster }) => VCluster !== null && isReadable({ scope: { VCluster } }));
}

/** Passes the JSON of the entries on, because parsing a long list of nodes would block the member. */
async function entriesAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  sources: ApiSources,
): Promise<answers.EntriesAnswer | Buffer> {
  const before = numberIn(parameters, 'before');
  if (before === 0) return { entries: [], more: false };
  const scope = scopeIn(parameters);
  const [ofChange, onlyChanges, state] = [
    numberIn(parameters, 'change'),
    parameters.has('only_changes'),
    sources.journal(),
  ];
  const view = { ofChange, onlyChanges, withoutSteps: parameters.has('without_steps') };
  const entry =
    onlyChanges && ofChange !== undefined && ofChange < state.entryCount
      ? state.review.changes.idOf(ofChange)
      : numberIn(parameters, 'entry');
  const filter = {
    scope: scope && scopeToWire(scope),
    entryTypes: parameters.getAll('type').map((type) => entryTypeToWire(type as EntryType)),
    author: parameters.get('author') ?? undefined,
    since: parameters.get('since') ?? undefined,
    toSequence: entry ?? (before === undefined ? undefined : before - 1),
    fromSequence: entry ?? numberIn(parameters, 'from'),
    limit: PAGE + 1,
  };
  const [text, until] = [parameters.get('text') ?? undefined, parameters.get('until') ?? undefined];
  const found = await calls.list(query.searchEntries, { ...WITH_INHERITED, ...view, filter, text, until });
  const newestFirst = found.flatMap((page) => page.entries).reverse();
  const entries: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const json of newestFirst.slice(0, PAGE)) {
    sizeBytes += json.length;
    if (sizeBytes > PAGE_SIZE_BYTES_MAX && entries.length > 0) break;
    entries.push(json);
  }
  return Buffer.concat([
    Buffer.from('{"entries":['),
    ...entries.flatMap((json, at) => (at === 0 ? [json] : [Buffer.from(','), json])),
    Buffer.from(`],"more":${String(newestFirst.length > entries.length)}}\n`),
  ]);
}

/** Returns what an entry has changed in the configuration of a scope. */
async function diffAnswer(calls: ServiceCalls, parameters: URLSearchParams): Promise<answers.DiffAnswer> {
  const [scope, sequence] = [scopeIn(parameters), numberIn(parameters, 'sequence')];
  if (scope === undefined || sequence === undefined || sequence === 0)
    throw invalid('sequence: must be a number from 1, with global, vcluster or node');
  const wire = scopeToWire(scope);
  const { delta } = await calls.unary(query.diff, {
    leftScope: wire,
    leftAsOf: sequence - 1,
    rightScope: wire,
    rightAsOf: sequence,
  });
  return { delta: fromJson<StateDelta>(delta, 'delta') };
}

async function effectAnswer(calls: ServiceCalls, parameters: URLSearchParams): Promise<answers.EffectAnswer> {
  const sequence = numberIn(parameters, 'sequence');
  if (sequence === undefined) throw invalid('sequence: is missing');
  const request = journal.DescribeEffectRequest.create({ sequence });
  const { effect } = await calls.unary(journal.ChangeServiceDefinition.describeEffect, request);
  const found = fromJson<answers.EffectAnswer['effect']>(effect, 'effect');
  return {
    effect: found,
    contents: await contentsOf(
      calls,
      found.parts.flatMap(({ items }) => items),
    ),
  };
}

async function vclustersAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  sources: ApiSources,
): Promise<answers.VClustersAnswer> {
  const listed = await calls.list(journal.OverlayServiceDefinition.listOverlays, {});
  const search = (parameters.get('search') ?? '').toLowerCase();
  const found = listed
    .flatMap(({ overlays }) => overlays)
    .filter(({ vclusterId }) => vclusterId.toLowerCase().includes(search));
  const first = numberIn(parameters, 'first') ?? 0;
  const summaries = await readableSummaries(calls, sources);
  const vclusters = found.slice(first, first + PAGE).map(async (overlay) => {
    const { vclusterId } = overlay;
    return {
      ...overlayInfoFromWire(overlay),
      nodes: summaries.find((each) => each.vcluster_id === vclusterId)?.nodes ?? 0,
      policy: policyFromWire(
        await calls.unary(policy.PolicyServiceDefinition.getEffectivePolicy, { vclusterId }),
      ),
    };
  });
  return { vclusters: await Promise.all(vclusters), total: found.length };
}

async function configAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
  context: ApiSources,
): Promise<answers.ConfigAnswer> {
  const [scope, asOf] = [scopeIn(parameters) ?? 'Global', numberIn(parameters, 'as_of')];
  const found = await calls.list(query.getEffectiveConfig, { scope: scopeToWire(scope), asOf });
  const search = (parameters.get('search') ?? '').toLowerCase();
  const state = context.journal();
  const originOf = state.inventory.origins(scope);
  const withOrigin = (item: BlamedItem): answers.ConfigItem =>
    asOf === undefined
      ? { ...item, origin: originOf(item.kind, item.key), expires_at: state.expiresAt(item.set_by) }
      : item;
  const isSpecial = ({ origin = '', expires_at: end }: answers.ConfigItem): boolean =>
    end !== undefined || origin === 'node' || origin.startsWith('group ');
  const items = found
    .flatMap((page) => page.items.map((json) => withOrigin(fromJson<BlamedItem>(json, 'items'))))
    .filter((item) => hasName(item, search))
    .filter((item) => !parameters.has('special') || isSpecial(item));
  const first = numberIn(parameters, 'first') ?? 0;
  const placeOf = (item: BlamedItem): number => SITE_KINDS.indexOf(siteKey(item).kind);
  const page = items.sort((a, b) => placeOf(a) - placeOf(b)).slice(first, first + ITEMS_PER_PAGE);
  return { items: page, total: items.length, contents: await contentsOf(calls, page) };
}

/** Returns the entries that changed the configuration of a scope, also in wider scopes. */
async function changesAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
): Promise<answers.ChangesAnswer> {
  const scope = scopeIn(parameters) ?? 'Global';
  const filter = { scope: scopeToWire(scope), entryTypes: CHANGING.map(entryTypeToWire), limit: CHANGES_MAX };
  const found = await calls.list(query.searchEntries, { ...WITH_INHERITED, filter, withoutNodeLists: true });
  return {
    changes: found
      .flatMap((page) => page.entries.map((json) => fromJson<ConfigEntry>(json, 'entries')))
      .map(({ author, entry_type, message, scope: of, sequence, timestamp }) => ({
        author,
        entry_type,
        scope: of,
        sequence,
        timestamp,
        ...(message === undefined ? {} : { message }),
      })),
  };
}

async function bootsAnswer(
  calls: ServiceCalls,
  _parameters: URLSearchParams,
  { leaderClient, facts }: ApiSources,
): Promise<answers.BootsAnswer> {
  const own = await calls.unary(cluster.getBootLoad, {});
  const loads = await askMembers(leaderClient, facts(), cluster.getBootLoad, own);
  return {
    now_ms: Date.now(),
    period_ms: own.periodMs,
    members: [...loads].map(([id, answer]) => {
      const load = answer instanceof Error ? undefined : answer;
      return {
        id,
        reachable: load !== undefined,
        active: load?.active ?? 0,
        subscribers: load?.subscribers ?? 0,
        refused: load?.refused ?? 0,
        periods: (load?.periods ?? []).map(({ startMs, boots, failed, active, p50Ms, p99Ms }) => ({
          start_ms: startMs,
          boots,
          failed,
          active,
          p50_ms: p50Ms,
          p99_ms: p99Ms,
        })),
      };
    }),
  };
}

async function operationsAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
): Promise<answers.OperationsAnswer> {
  const before = numberIn(parameters, 'before');
  if (before === 0) return { operations: [], more: false };
  const scope = scopeIn(parameters);
  const [author, since, until, text] = ['author', 'since', 'until', 'text'].map(
    (name) => parameters.get(name) ?? undefined,
  );
  const found = await calls.list(query.searchOperations, {
    ...{ author, since, until, text, scope: scope && scopeToWire(scope), nodeIds: [] },
    operationId: parameters.get('id') ?? undefined,
    operationTypes: parameters.getAll('type').map(operationTypeIn),
    ...{ to: before === undefined ? undefined : before - 1, limit: PAGE + 1 },
  });
  const operations = found
    .flatMap((page) => page.operations.map((each) => operationFromWire(each)))
    .reverse();
  const archived = found
    .findLast((page) => page.archived.length > 0)
    ?.archived.map(({ end, timestamp, url }) => ({ end, timestamp, url }));
  const entryTypes = entryTypesLike(parameters.get('type') ?? undefined).map(entryTypeToWire);
  const filter = { author, since, entryTypes, scope: scope && scopeToWire(scope), limit: PAGE };
  const hasEntries = before === undefined && !parameters.has('id') && entryTypes.length > 0;
  const entries = hasEntries ? await findEntries(calls, { filter, until, text, inherited: true }) : [];
  return {
    operations: operations.slice(0, PAGE),
    ...(entries.length > 0 && { entries: timelineOf(entries, []).toReversed() }),
    more: operations.length > PAGE,
    ...(archived && { archived }),
  };
}

function operationTypeIn(text: string): journal.OperationType {
  const types: readonly AdminOperationType[] = ['Exec', 'ShellStart', 'ShellEnd', 'Enrollment'];
  const type = types.find((each) => each === text);
  if (type === undefined) throw invalid(`type: must be one of ${types.join(', ')}`);
  return operationTypeToWire(type);
}

function scopeIn(parameters: URLSearchParams): Scope | undefined {
  const [vcluster, node] = [parameters.get('vcluster'), parameters.get('node')];
  if (node !== null) return { Node: node };
  if (vcluster !== null) return { VCluster: vcluster };
  return parameters.has('global') ? 'Global' : undefined;
}

function numberIn(parameters: URLSearchParams, name: string): number | undefined {
  const text = parameters.get(name);
  if (text === null) return undefined;
  if (!/^\d{1,15}$/u.test(text)) throw invalid(`${name}: must be a whole number from 0`);
  return Number(text);
}
