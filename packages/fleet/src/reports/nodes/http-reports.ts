/** Reports of nodes without an agent over HTTP: `POST /boot/NODE/report`. */
import { status } from '@grpc/grpc-js';
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import {
  DELTA_KINDS,
  entrySeq,
  toDifferences,
  type DeltaKind,
  type NodeReport,
} from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { Contacts } from '../../contacts/contacts.ts';
import type { FleetHost, NodeRequest } from '../../host.ts';
import { answerAs, type HttpResponse } from '../../requests/http-response.ts';
import { nodeIn } from '../../requests/node-paths.ts';
import type { Hardware } from '../hardware/hardware.ts';
import { checkReport, type VersionSources } from './abandoned-versions.ts';
import type { ReportQueue } from './report-queue.ts';

/** The same rights are necessary as for this method. */
const { path } = journal.NodeServiceDefinition.reportNodes;

interface Receivers {
  readonly queue: ReportQueue;
  readonly versions: VersionSources;
  readonly hardware: Pick<Hardware, 'report'>;
  readonly contacts: Pick<Contacts, 'reported'>;
}

/** The largest report that the journal accepts fits. */
const BODY_BYTES_MAX = 32 * 1024;

/** Answers the request when the journal contains the report, or with 202 if it must wait for a majority. Other paths get 404. */
export function serveReport(request: NodeRequest, member: FleetHost, receivers: Receivers): true {
  return answerAs(path, request, store(request, member, receivers), member);
}

async function store(
  request: NodeRequest,
  { access }: FleetHost,
  { contacts, hardware, queue, versions }: Receivers,
): Promise<HttpResponse> {
  const caller = access.callerOf(request.identity);
  const nodeId = nodeIn(request.path, '/report', caller.kind === 'node' ? caller.nodeId : undefined);
  if (nodeId === undefined)
    throw new RpcError(status.NOT_FOUND, `there is no such path: use POST ${BOOT_PATHS}NODE/report`);
  access.authorize(caller, path, { nodes: [{ nodeId }], differences: [] }, request);
  if (caller.kind === 'user')
    throw new RpcError(status.PERMISSION_DENIED, 'only the node can report: use its certificate');
  contacts.reported(nodeId);
  const report = parseReport(nodeId, String(await request.body(BODY_BYTES_MAX)));
  const outcome = await queue.store(
    await checkReport(versions, report, request.header(HEADERS.compared) ?? ''),
  );
  const facts = request.header(HEADERS.facts);
  if (facts !== undefined && !hardware.report(nodeId, facts, request.header(HEADERS.slurm)))
    throw new RpcError(
      status.INVALID_ARGUMENT,
      'the header pact-facts lacks a fact, or has an impossible number',
    );
  return [outcome === 'committed' ? 204 : 202, {}, []];
}

/** Parses lines such as `version 120` and `files /etc/motd`. */
function parseReport(node_id: string, text: string): NodeReport {
  let booted_version: NodeReport['booted_version'] = null;
  const differences: [DeltaKind, string][] = [];
  for (const [at, line] of text.split('\n').entries()) {
    if (line === '') continue;
    const [, name = '', rest = ''] = /^(\S+) (.+)$/u.exec(line) ?? [];
    const kind = DELTA_KINDS.find((each) => each === name);
    if (kind !== undefined) differences.push([kind, rest]);
    else if (name === 'version' && /^\d{1,15}$/u.test(rest)) booted_version = entrySeq(Number(rest));
    else {
      const expected = `"version NUMBER", or a kind (${DELTA_KINDS.join(', ')}) and a key`;
      throw new RpcError(
        status.INVALID_ARGUMENT,
        `line ${String(at + 1)} of the report: must be ${expected}`,
      );
    }
  }
  return { node_id, booted_version, differences: toDifferences(differences) };
}
