/** The records of `pact-node`: `POST /boot/NODE/records`. After one parallel command, all nodes send at the same time. */
import { status } from '@grpc/grpc-js';
import { isReserved } from '@pact-journal/journal-auth/internal/access';
import { journal } from '@pact-journal/journal-proto';
import { parseActivityBatch, type ActivityBatch } from '@pact-journal/journal-state/internal/history';
import { RpcError } from '@pact-journal/rpc-server';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { TOO_DEEP, tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { invalid } from '@pact-journal/journal/internal/member';
import type { RegistryWriter } from '../enrollment/registry-writer.ts';
import type { FleetHost, NodeRequest } from '../host.ts';
import { answerAs, type HttpResponse } from '../requests/http-response.ts';
import { nodeOf } from '../requests/node-paths.ts';
import { sleep } from '../timers.ts';

/** The batches of one command. */
interface Shipment {
  readonly batches: ActivityBatch[];
  readonly committed: Promise<void>;
  sizeBytes: number;
}

/** The same rights are necessary as for this method. */
const { path } = journal.NodeServiceDefinition.reportNodes;
const BODY_BYTES_MAX = 128 * 1024;
/** A larger command would delay the commits of others. */
const COMMAND_BYTES_MAX = 192 * 1024;
const COLLECT_MS = 100;
const SHIPMENTS_MAX = 128;

function parseBatch(node_id: string, body: string): ActivityBatch {
  if (/[,[\]]/u.test(node_id)) throw invalid('the path has a list of nodes: send the records of one node');
  if (tooDeepAt(body) !== undefined) throw invalid(`the body ${TOO_DEEP}`);
  try {
    const batch = parseActivityBatch({ ...(JSON.parse(body) as object), node_id }, 'batch');
    // A key comment can be any text, also the name of the journal or of a certificate.
    const records = batch.records.map((record) =>
      isReserved(record.person ?? '') ? { ...record, person: `"${String(record.person)}"` } : record,
    );
    return parseActivityBatch({ ...batch, records }, 'batch');
  } catch (error) {
    throw invalid(reasonOf(error));
  }
}

export class HttpRecords {
  readonly #member: FleetHost;
  readonly #writer: RegistryWriter;
  /** The commands that are not proposed yet. */
  readonly #shipments: Shipment[] = [];
  readonly #waiting = new Set<string>();
  #last: Promise<void> | undefined;

  constructor(member: FleetHost, writer: RegistryWriter) {
    this.#member = member;
    this.#writer = writer;
  }

  /** Answers with 204 when the audit log contains the records. Until then, the node keeps them. */
  serve(request: NodeRequest): boolean {
    const nodeId = nodeOf(request, '/records');
    const counted = journal.AuditServiceDefinition.recordOperation.path;
    return nodeId !== undefined && answerAs(counted, request, this.#store(request, nodeId), this.#member);
  }

  async #store(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
    const { access, journal: state } = this.#member;
    const caller = access.callerOf(request.identity);
    access.authorize(caller, path, { nodes: [{ nodeId }], differences: [] }, request);
    if (caller.kind === 'user')
      throw new RpcError(status.PERMISSION_DENIED, 'only the node can send records: use its certificate');
    const body = await request.body(BODY_BYTES_MAX);
    const batch = parseBatch(nodeId, String(body));
    if (!state().audit.hasRoomFor(nodeId))
      throw new RpcError(
        status.RESOURCE_EXHAUSTED,
        'this node has used up its quota of records for this month',
      );
    if (this.#waiting.has(nodeId) || this.#shipments.length >= SHIPMENTS_MAX)
      throw new RpcError(status.RESOURCE_EXHAUSTED, 'earlier records still wait: try again');
    this.#waiting.add(nodeId);
    await this.#add(batch, Buffer.byteLength(JSON.stringify(batch))).finally(() =>
      this.#waiting.delete(nodeId),
    );
    return [204, {}, []];
  }

  /** Commands follow each other. If one fails, so do those that wait behind it. */
  #add(batch: ActivityBatch, sizeBytes: number): Promise<void> {
    let shipment = this.#shipments.at(-1);
    if (shipment === undefined || shipment.sizeBytes + sizeBytes > COMMAND_BYTES_MAX) {
      const batches: ActivityBatch[] = [];
      const committed: Promise<void> = Promise.all([this.#last, sleep(this.#member.timers, COLLECT_MS)])
        .finally(() => this.#shipments.shift())
        .then(() => this.#writer.submit({ type: 'RecordActivity', batches }))
        .finally(() => {
          if (this.#last === committed) this.#last = undefined;
        });
      this.#last = committed;
      this.#shipments.push((shipment = { batches, committed, sizeBytes: 0 }));
    }
    shipment.batches.push(batch);
    shipment.sizeBytes += sizeBytes;
    return shipment.committed;
  }
}
