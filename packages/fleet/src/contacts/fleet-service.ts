/** FleetService: how the compute nodes are doing. */
import { journal } from '@pact-journal/journal-proto';
import { DELTA_KINDS, type JournalState, type Scope } from '@pact-journal/journal-state';
import {
  byPath,
  readableBy,
  requiredId,
  runWithPauses,
  unknownNode,
  type Readable,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { FleetFeature, FleetHost } from '../host.ts';
import { outputFilter, type OutputFilter } from '../requests/node-output.ts';
import { conditionOf, type NodeCondition } from './condition.ts';
import type { Contacts } from './contacts.ts';
import { NODES_PER_STEP, nodesAfter, Fleet, type FleetFacts } from './fleet.ts';
import { waitingSince } from './waiting-since.ts';

const methods = journal.FleetServiceDefinition;
const NODES_PER_MESSAGE = 10_000;

/** Returns what the scheduler reports about a node, if that needs attention. */
type SchedulerNote = (nodeId: string, filter: OutputFilter) => string | undefined;

/** The condition describes the node's configuration, so a drain only adds to its reason. */
const withNote = ({ reason }: NodeCondition, note: string | undefined): string =>
  [reason, note].filter(Boolean).join('; ');

export function fleetFeature(
  member: FleetHost,
  contacts: Contacts,
  noteOf: SchedulerNote,
): FleetFeature & { readonly fleet: Fleet } {
  const fleet = new Fleet({ ...member, contacts });
  return { fleet, methods: byPath(methods, fleetService(member, fleet, contacts, noteOf)) };
}

function fleetService(
  context: FleetHost,
  fleet: Fleet,
  contacts: Pick<Contacts, 'list'>,
  noteOf: SchedulerNote,
): ServiceMethods<typeof methods> {
  const { rpc, journal: state } = context;
  return {
    listConditions: rpc.unary(methods.listConditions, async (request, { caller }) =>
      runWithPauses(
        conditions(state(), await fleet.all(), request, readableBy(caller, context), {
          filter: outputFilter(caller, context),
          noteOf,
        }),
      ),
    ),
    explainNode: rpc.unary(methods.explainNode, async (request, { caller }) => {
      const nodeId = requiredId(request.nodeId, 'node_id');
      const config_state = state().nodeState(nodeId);
      if (config_state === undefined) throw unknownNode(nodeId);
      const vcluster_id = state().assignment(nodeId) ?? null;
      const summary = { node_id: nodeId, vcluster_id, config_state, deviations: 0 };
      const { facts, silentMembers } = await fleet.one({ ...summary, ...state().reports.of(nodeId) });
      const includesNode = (scope: Scope): boolean =>
        scope === 'Global' || ('Node' in scope ? scope.Node === nodeId : scope.VCluster === vcluster_id);
      const verdict = conditionOf(facts, undefined, outputFilter(caller, context));
      return {
        ...verdict,
        reason: withNote(verdict, noteOf(nodeId, outputFilter(caller, context))),
        since: waitingSince(state(), facts, verdict),
        heardAgoMs: facts.contact?.agoMs,
        silentMembers: [...silentMembers],
        groups: [...state().inventory.groupsOf(nodeId)],
        emergencies: state()
          .emergencies(context.now())
          .filter(({ scope }) => includesNode(scope))
          .map(({ sequence, started_at, author, reason }) => ({
            sequence,
            startedAt: started_at,
            author: author.principal,
            reason: reason ?? '',
          })),
        keys: [...specialKeys(state(), nodeId)],
      };
    }),
    listContacts: rpc.unary(methods.listContacts, (request) => contacts.list(request)),
  };
}

function* conditions(
  state: JournalState,
  { nodes, silentMembers }: FleetFacts,
  { nodeIds, withinMs, after }: journal.ListConditionsRequest,
  isReadable: Readable | undefined,
  { filter, noteOf }: { readonly filter: OutputFilter; readonly noteOf: SchedulerNote },
): Generator<void, journal.ListConditionsResponse, undefined> {
  const wanted = nodeIds.length === 0 ? undefined : new Set(nodeIds);
  const found = new Map<string, journal.NodesInCondition>();
  let [count, next]: [number, string | undefined] = [0, undefined];
  for (const [at, facts] of nodesAfter(nodes, after).entries()) {
    if (at % NODES_PER_STEP === 0) yield;
    const Node = facts.summary.node_id;
    if (facts.isDecommissioned || wanted?.has(Node) === false || isReadable?.({ scope: { Node } }) === false)
      continue;
    const verdict = conditionOf(facts, withinMs, filter);
    const reason = withNote(verdict, noteOf(Node, filter));
    const key = `${verdict.condition} ${reason}`;
    const same: journal.NodesInCondition = found.get(key) ?? { ...verdict, reason, nodeIds: [] };
    found.set(key, same);
    const since = waitingSince(state, facts, verdict);
    if (since !== undefined && since <= (same.since ?? since)) same.since = since;
    same.nodeIds.push(Node);
    if ((count += 1) < NODES_PER_MESSAGE) continue;
    next = Node;
    break;
  }
  return { nodes: [...found.values()], silentMembers: [...silentMembers], next };
}

function* specialKeys(state: JournalState, nodeId: string): Generator<journal.SpecialKey> {
  const config = state.effectiveConfig({ Node: nodeId });
  const originOf = state.inventory.origins({ Node: nodeId });
  for (const kind of DELTA_KINDS) {
    for (const [key, { set_by: setBy }] of config[kind]) {
      const [origin = '', expiresAt] = [originOf(kind, key), state.expiresAt(setBy)];
      if (expiresAt !== undefined || origin === 'node' || origin.startsWith('group '))
        yield { kind, key, origin, setBy, expiresAt };
    }
  }
}
