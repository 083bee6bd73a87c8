/** The package inventories of compute nodes: `POST /boot/NODE/updates`, and the methods that list and share them. Begin here. */
import { status } from '@grpc/grpc-js';
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal, toJson } from '@pact-journal/journal-proto';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import {
  byPath,
  invalid,
  readableBy,
  unknownNode,
  withLimits,
  withPauses,
} from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { FleetFeature, FleetHost, NodeRequest } from '../../host.ts';
import { answerAs, type HttpResponse } from '../../requests/http-response.ts';
import { nodeOf } from '../../requests/node-paths.ts';
import { SharedTable } from '../table-sharing.ts';
import { InventoryTable } from './inventory-table.ts';
import { INVENTORY_BYTES_MAX, isDigest, parseInventory, recentInventory, statusOf } from './inventory.ts';
import { securityBacklog, type SecurityBacklog } from './security-backlog.ts';
import { packageGroups, updateGroups, type AskedNode } from './update-states.ts';

const methods = withLimits(journal.UpdateServiceDefinition, {
  listUpdates: { size: 'large' },
  shareInventories: { size: 'large' },
});
/** A report needs the same rights as this method. */
const { path } = journal.NodeServiceDefinition.reportNodes;

/** What the metrics read. */
export interface UpdateFacts {
  hasReported(nodeId: string): boolean;
  backlog(): Steps<SecurityBacklog>;
}

/** Returns true if the node's last inventory came from a root file system in memory. */
type IsDiskless = (nodeId: string) => boolean;

export function updatesFeature(member: FleetHost): FleetFeature & {
  readonly inventories: SharedTable;
  readonly updates: UpdateFacts;
  readonly isDiskless: IsDiskless;
} {
  const { access, clock, rpc } = member;
  const table = new InventoryTable();
  const inventories = new SharedTable(member, {
    table,
    pages: (nodeIds) => table.pages(nodeIds),
    receive: (page) => table.mergePage(page),
    nodesPerStep: 5_000,
    method: methods.shareInventories,
    file: 'updates.jsonl',
    // Unlike hardware facts, each report changes the file, because its time counts.
    savingPatience: 6,
    afterLoss: 'the nodes report their packages again within a day',
  });

  async function store(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
    const caller = access.callerOf(request.identity);
    access.authorize(caller, path, { nodes: [{ nodeId }], differences: [] }, request);
    if (caller.kind === 'user')
      throw new RpcError(status.PERMISSION_DENIED, 'only the node can report: use its certificate');
    const body = await request.body(INVENTORY_BYTES_MAX);
    const inventory = isDigest(body) ? recentInventory(body) : parseInventory(body);
    if (inventory === undefined) return [200, { 'content-type': 'text/plain' }, [Buffer.from('send\n')]];
    const isKnown = (): boolean => member.journal().nodeState(nodeId) !== undefined;
    if (!isKnown()) await member.lag.catchUp();
    if (!isKnown()) throw unknownNode(nodeId);
    table.report(nodeId, inventory, clock.now());
    await inventories.shareNow(nodeId);
    return [204, {}, []];
  }

  return {
    inventories,
    isDiskless(nodeId) {
      const row = table.get(nodeId);
      return row !== undefined && statusOf(row).imageLacks !== undefined;
    },
    updates: {
      hasReported: (nodeId) => table.get(nodeId) !== undefined,
      *backlog() {
        const nodes = yield* askedNodes(member, table, journal.ListUpdatesRequest.create());
        return yield* securityBacklog(nodes, clock.now());
      },
    },
    methods: byPath(methods, {
      listUpdates: rpc.stream(methods.listUpdates, (request, caller) =>
        withPauses(responses(member, table, request, caller)),
      ),
      shareInventories: rpc.unary(methods.shareInventories, ({ page }) => {
        try {
          table.mergePage(page);
        } catch (error) {
          throw invalid(`page: ${reasonOf(error)}`);
        }
        return {};
      }),
    }),
    routes: {
      POST: (request) => {
        const nodeId = nodeOf(request, '/updates');
        return nodeId !== undefined && answerAs(path, request, store(request, nodeId), member);
      },
    },
    start: () => inventories.start(member.signal),
    stop: () => inventories.save(),
  };
}

function* askedNodes(
  member: FleetHost,
  table: InventoryTable,
  { nodeIds, vclusterIds }: journal.ListUpdatesRequest,
  caller?: Caller,
): Steps<readonly AskedNode[]> {
  const [state, isReadable] = [member.journal(), caller && readableBy(caller, member)];
  const [named, vclusters] = [new Set(nodeIds), new Set<string | null>(vclusterIds)];
  const nodes: AskedNode[] = [];
  for (const { node_id: Node, vcluster_id: vcluster, drift } of state.nodes()) {
    yield;
    if ((named.size > 0 && !named.has(Node)) || (vclusters.size > 0 && !vclusters.has(vcluster))) continue;
    if (state.registry.get(Node)?.state === 'Revoked' || isReadable?.({ scope: { Node } }) === false)
      continue;
    const differing = (drift && state.entry(drift.sequence)?.state_delta?.files) ?? [];
    const lacksAdopted = differing.some(({ key }) => key === UPDATES_PATH);
    nodes.push({ nodeId: Node, vcluster, row: table.get(Node), lacksAdopted });
  }
  return nodes;
}

/** Yields undefined when the caller can pause. */
function* responses(
  member: FleetHost,
  table: InventoryTable,
  request: journal.ListUpdatesRequest,
  caller: Caller,
): Generator<journal.ListUpdatesResponse | undefined> {
  const [nowMs, { entryCount }] = [Math.floor(member.clock.now()), member.journal()];
  function* groups(): Generator<object | void, void, undefined> {
    const nodes = yield* askedNodes(member, table, request, caller);
    if (request.packageName === undefined) return yield* updateGroups(nodes, request.onlySecurity, nowMs);
    const peers =
      request.nodeIds.length === 0
        ? nodes
        : yield* askedNodes(member, table, { ...request, nodeIds: [] }, caller);
    yield* packageGroups(nodes, request.packageName, peers, nowMs);
  }
  let left = request.limit ?? Infinity;
  for (const group of groups()) {
    if (left === 0) return;
    if (group !== undefined) left -= 1;
    yield group === undefined ? undefined : { group: toJson(group), nowMs, entryCount };
  }
}
