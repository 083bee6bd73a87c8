/** NodeService: the states and assignments of compute nodes. */
import {
  configStateFromWire,
  journal,
  nodeDetailToWire,
  nodeToWire,
  reportFromWire,
} from '@pact-journal/journal-proto';
import { deltaSize, type JournalState, type NodeSummary } from '@pact-journal/journal-state';
import { vclustersOf } from '@pact-journal/journal-auth/internal/roles';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { requiredId, unknownNode } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { map, pages, take } from '../rpc/pages.ts';
import { readableBy } from './readable.ts';
import type { WriteReceipt } from '../writes/writer.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { groupCommand, moveOf } from '../submit/commands.ts';

const methods = withLimits(journal.NodeServiceDefinition, {
  assignNodes: { size: 'large', hasManyItems: true },
  setGroup: { size: 'large', hasManyItems: true },
  reportNodes: { size: 'large' },
});
const NODES_PER_MESSAGE = 1_000;

type Reports = ReturnType<typeof reportFromWire>;
/** Returns the commands to store instead of a client's reports. */
export type ReportCheck = (reports: Reports) => Promise<readonly [Reports, Reports?]>;

export function nodeService(
  context: JournalMember,
  checkReports?: ReportCheck,
): Omit<ServiceMethods<typeof methods>, 'getProgress'> {
  const { rpc, writer, journal: state } = context;
  const withEnrollment = (node: NodeSummary): NodeSummary => {
    const enrollment = state().registry.get(node.node_id);
    return enrollment === undefined ? node : { ...node, enrollment_state: enrollment.state };
  };
  return {
    updateNodeState: rpc.write(methods.updateNodeState, async (request, { requestId, author }) => {
      const node_id = requiredId(request.nodeId, 'node_id');
      const command = {
        type: 'UpdateNodeState',
        node_id,
        state: configStateFromWire(request.configState),
      } as const;
      return { receipt: await writer.submit(command, requestId, author?.principal) };
    }),
    reportNodes: rpc.write(methods.reportNodes, async (request, { caller }) => {
      const reports = reportFromWire(request);
      // A member has already checked the reports that it forwards.
      const [first, second] =
        checkReports === undefined || caller.kind === 'member' ? [reports] : await checkReports(reports);
      const receipt = await writer.submit(first, undefined);
      const { index, term } = second === undefined ? receipt : await writer.submit(second, undefined);
      return { receipt: { index, term } };
    }),
    assignNode: rpc.write(methods.assignNode, async (request, { requestId, author }) => {
      const node_id = requiredId(request.nodeId, 'node_id');
      const command = { type: 'AssignNode', node_id, ...moveOf(request, author) } as const;
      return assigned(await writer.submit(command, requestId));
    }),
    assignNodes: rpc.write(methods.assignNodes, async (request, { requestId, author }) => {
      const node_ids = [...new Set(request.nodeIds)].sort();
      const command = { type: 'AssignNodes', node_ids, ...moveOf(request, author) } as const;
      return assigned(await writer.submit(command, requestId));
    }),
    setGroup: rpc.write(methods.setGroup, async (request, { requestId, author }) => {
      const command = groupCommand(request, author);
      return assigned(await writer.submit(command, requestId));
    }),
    listGroups: rpc.stream(methods.listGroups, () => {
      const groups = map(state().groups(), ({ name, nodes, order }) => ({
        name,
        nodeIds: [...nodes],
        order,
      }));
      return map(pages(groups, NODES_PER_MESSAGE), (page) => ({ groups: page }));
    }),
    getNode: rpc.unary(methods.getNode, (request) => {
      const nodeId = requiredId(request.nodeId, 'node_id');
      const config_state = state().nodeState(nodeId);
      if (config_state === undefined) throw unknownNode(nodeId);
      const delta = state().config.ownDelta(nodeId);
      const vcluster_id = state().assignment(nodeId) ?? null;
      const node = { node_id: nodeId, vcluster_id, config_state, deviations: deltaSize(delta.delta) };
      return nodeDetailToWire({ ...withEnrollment(node), ...state().reports.of(nodeId) }, delta);
    }),
    listNodes: rpc.stream(methods.listNodes, (request, caller) => {
      const isReadable = readableBy(caller, context) ?? (() => true);
      const isWanted = filterOf(request);
      const vclusters = request.vclusterId === undefined ? ownVClusters(caller) : [request.vclusterId];
      const nodes = take(
        nodesIn(state(), vclusters, nameFilterOf(request)),
        request.limit ?? Infinity,
        (node) => isWanted(node) && isReadable({ scope: { Node: node.node_id } }),
      );
      const found = map(nodes, (node) => nodeToWire(withEnrollment(node)));
      return map(pages(found, NODES_PER_MESSAGE), (page) => ({ nodes: page }));
    }),
  };
}

/** A search through the nodes of one virtual cluster need not read all others. */
const ownVClusters = (caller: Caller): readonly string[] | undefined =>
  caller.kind === 'user' ? vclustersOf(caller) : undefined;

function* nodesIn(
  state: JournalState,
  vclusters: readonly string[] | undefined,
  hasName: (nodeId: string) => boolean,
): Generator<NodeSummary> {
  if (vclusters === undefined) yield* state.nodes(undefined, hasName);
  else for (const id of new Set(vclusters)) yield* state.nodes(id, hasName);
}

const assigned = ({ sequence, pendingApproval, index, term }: WriteReceipt): journal.AssignNodeResponse => ({
  receipt: { index, term },
  sequence,
  pendingApproval,
});

function nameFilterOf({ after, nameContains }: journal.ListNodesRequest): (nodeId: string) => boolean {
  const contained = nameContains?.toLowerCase() ?? '';
  return (nodeId) => (after === undefined || nodeId > after) && nodeId.toLowerCase().includes(contained);
}

function filterOf(request: journal.ListNodesRequest): (node: NodeSummary) => boolean {
  const wanted = request.configState === undefined ? undefined : configStateFromWire(request.configState);
  return (node) =>
    (wanted === undefined || node.config_state === wanted) &&
    (!request.deviatingOnly || node.deviations > 0) &&
    (!request.outdatedOnly || node.outdated === true);
}
