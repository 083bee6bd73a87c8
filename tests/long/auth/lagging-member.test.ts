/** Each request reaches a follower before the commit that it needs. No test waits for the follower. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { status, type Metadata } from '@grpc/grpc-js';
import { journal, policy, stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { call, endOf } from '../../support/server/calls.ts';
import {
  EnrollmentClient,
  hardware,
  newKeyRequest,
  type KeyRequest,
} from '../../support/server/enrolling.ts';
import { followerDelay } from '../../../packages/raft-core/test/follower-delay.ts';
import { bearer, SecuredCluster, type SecuredNode } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';

let cluster: SecuredCluster;
let leader: SecuredNode;
let follower: SecuredNode;
let admin: Metadata;
let plainPorts: number;
const clients: { close(): void }[] = [];

const tokenOf = (subject: string) =>
  cluster.provider.token({ pact_role: ['pact-platform-admin'] }, { subject });

beforeAll(async () => {
  plainPorts = await freePorts(4);
  cluster = await SecuredCluster.start({
    nodes: 3,
    computeNodes: ['r1', 'r2', 'r3', 'b1', 'b2', 'stranger'],
    flagsOf: (id) => ({ 'listen-boot-http': `127.0.0.1:${String(plainPorts + id)}` }),
  });
  const { leader_id } = (await (await fetch(`http://${cluster.only.metrics}/ready`)).json()) as {
    leader_id: number;
  };
  [leader, follower] = [cluster.node(leader_id), cluster.node((leader_id % 3) + 1)];
  admin = bearer(await tokenOf('ada'));
  await pact('set kernel vm.swappiness 10 --vcluster v');
  await pact('node assign r1 v');
  followerDelay.ms = 700;
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

async function pact(line: string): Promise<string> {
  const target = [
    '--endpoint',
    leader.grpc,
    '--ca',
    cluster.file('server-ca.pem'),
    '--token',
    await tokenOf('ada'),
  ];
  const { code, stdout, stderr } = await runHere([...line.split(' '), ...target]);
  expect(code, stderr).toBe(0);
  return stdout;
}

const headersOf = (metadata: Metadata) => metadata.getMap() as Record<string, string>;

function kept<Client extends { close(): void }>(client: Client): Client {
  clients.push(client);
  return client;
}

async function http(
  member: SecuredNode,
  identity: object,
  path: string,
  body?: Uint8Array | string,
  headers = {},
) {
  const session = connect(`https://${member.grpc}`, cluster.tls(identity));
  const request = session.request({
    ':path': path,
    ':method': body === undefined ? 'GET' : 'POST',
    ...headers,
  });
  request.end(body);
  const [response] = (await once(request, 'response')) as [{ ':status': number }];
  const result = { code: response[':status'], text: await text(request) };
  session.close();
  return result;
}

const nodeOf = (name: string) => cluster.identity(`node-${name}/client`);
const boot = async (member: SecuredNode, identity: object) =>
  (await http(member, identity, '/boot/self.tar')).code;
const report = async (member: SecuredNode, name: string, lines: string) =>
  (await http(member, nodeOf(name), '/boot/self/report', lines)).code;
const stateOf = async (name: string) =>
  (JSON.parse(await pact(`node show ${name} --json`)) as { config_state: string }).config_state;
const registry = (member: SecuredNode) => kept(new EnrollmentClient(member.grpc, cluster.channel(), admin));
const register = (nodeId: string, mac: string) =>
  registry(leader).call('registerNode', { nodeId, hardwareIdentity: hardware(mac) });

async function enroll(member: SecuredNode, mac: string, { csr, key }: KeyRequest) {
  const response = await http(member, {}, '/boot/enroll', csr, { 'mac-address': hardware(mac).macAddress });
  return { code: response.code, identity: { cert: response.text, key } };
}

describe('a follower that lags', () => {
  it('accepts the very first certificate of the cluster', async () => {
    await register('e1', '01');
    const { identity } = await enroll(leader, '01', await newKeyRequest());
    expect(await boot(follower, identity)).toBe(200);
  });

  it('stores the report that ends a drift', async () => {
    expect(await report(leader, 'r1', 'files /etc/y\n')).toBe(204);
    expect(await report(follower, 'r1', '')).toBe(204);
    expect(await stateOf('r1')).not.toBe('Drifted');
  });

  it('stores the report of a new node', async () => {
    await pact('node assign r2 v --create');
    expect(await report(follower, 'r2', 'files /etc/y\n')).toBe(204);
    expect(await stateOf('r2')).toBe('Drifted');
  });

  it('answers a report without a body after it has caught up', async () => {
    await pact('node assign r3 v --create');
    const session = kept(connect(`https://${follower.grpc}`, cluster.tls(nodeOf('r3'))));
    const request = session.request({ ':path': '/boot/self/report', ':method': 'POST' });
    request.end().resume();
    expect((await once(request, 'response', { signal: AbortSignal.timeout(20_000) }))[0]).toMatchObject({
      ':status': 204,
    });
  });

  it('boots a new node in every way, and counts no refusal', async () => {
    const before = await cluster.failures(follower.id);
    await pact('node assign b1 w --create');
    await pact('set network eth0 ip=127.0.0.1/8 --node b1');
    const client = kept(new stream.BootConfigServiceClient(follower.grpc, cluster.channel(nodeOf('b1'))));
    const grpc = (vclusterId: string) => endOf(client.streamBootConfig({ nodeId: 'b1', vclusterId }));
    const codes = await Promise.all([
      grpc(''),
      grpc('w'),
      ...['.tar.zst', '.cpio.gz', '/bundle', '/changes'].map(
        async (ending) => (await http(follower, nodeOf('b1'), `/boot/self${ending}`)).code,
      ),
      fetch(`http://127.0.0.1:${String(plainPorts + follower.id)}/boot/self.tar`).then((it) => it.status),
    ]);
    expect(codes).toEqual([status.OK, status.OK, 200, 200, 200, 412, 200]);
    expect(await cluster.failures(follower.id)).toEqual(before);
  });

  it('shows a new node to the viewer of its virtual cluster, and to no other', async () => {
    const client = kept(new journal.NodeServiceClient(follower.grpc, cluster.channel()));
    const readers = [admin, await cluster.as('pact-viewer-v'), await cluster.as('pact-viewer-w')];
    await pact('node assign b2 v --create');
    const results = await Promise.allSettled(
      readers.map((reader) => call(client, client.getNode.bind(client), { nodeId: 'b2' }, headersOf(reader))),
    );
    expect(results).toMatchObject([
      { status: 'fulfilled' },
      { status: 'fulfilled' },
      { reason: { code: status.PERMISSION_DENIED } },
    ]);
  });

  it('hides a new entry from the viewer of another virtual cluster', async () => {
    const client = kept(new journal.ConfigServiceClient(follower.grpc, cluster.channel()));
    const other = await cluster.as('pact-viewer-w');
    const { sequence } = JSON.parse(await pact('set kernel vm.swappiness 3 --vcluster v --json')) as {
      sequence: number;
    };
    await expect(
      call(client, client.getEntry.bind(client), { sequence }, headersOf(other)),
    ).rejects.toMatchObject({
      code: status.PERMISSION_DENIED,
    });
  });

  it('takes the decision on a new approval', async () => {
    await pact('policy set w --set two_person_approval=true');
    const { sequence } = JSON.parse(await pact('set kernel vm.swappiness 1 --vcluster w --json')) as {
      sequence: number;
    };
    const client = kept(new policy.PolicyServiceClient(follower.grpc, cluster.channel()));
    const request = { approvalId: String(sequence), decision: 'approved', approver: undefined };
    const decided = await call(
      client,
      client.decideApproval.bind(client),
      request,
      headersOf(bearer(await tokenOf('bob'))),
    );
    expect(decided.success).toBe(true);
  });

  it('still refuses a node that does not exist', async () => {
    expect(await boot(follower, nodeOf('stranger'))).toBe(404);
  });
});

describe('an enrollment whose response was lost', () => {
  it('can be repeated at any member over HTTP and gRPC, and the first certificate stays valid', async () => {
    await register('e2', '02');
    await registry(follower).call('inspectNode', { nodeId: 'e2' });
    const request = await newKeyRequest();
    const first = await enroll(leader, '02', request);
    for (const member of [follower, leader]) {
      const again = await enroll(member, '02', request);
      expect(again.code, again.identity.cert).toBe(200);
      expect(await boot(leader, again.identity)).toBe(200);
    }
    const { certSerial } = await registry(follower).call('enroll', {
      hardwareIdentity: hardware('02'),
      csr: request.csr,
    });
    expect(certSerial).toBe(new X509Certificate(first.identity.cert).serialNumber.toLowerCase());
    expect(await boot(follower, first.identity)).toBe(200);
  });

  it('gives nothing to another key, or to a revoked node', async () => {
    await register('e3', '03');
    const request = await newKeyRequest();
    expect((await enroll(follower, '03', request)).code).toBe(200);
    expect((await enroll(follower, '03', await newKeyRequest())).code).toBe(409);
    await registry(leader).call('decommissionNode', { nodeId: 'e3', force: true });
    expect((await enroll(follower, '03', request)).code).toBe(403);
  });
});

it('without a majority, a member boots known nodes, holds reports, and tells other nodes to retry', async () => {
  for (const member of cluster.nodes) if (member !== follower) await member.server.stop();
  const codes = await Promise.all([
    boot(follower, nodeOf('r1')),
    report(follower, 'r1', ''),
    boot(follower, nodeOf('stranger')),
  ]);
  expect(codes).toEqual([200, 202, 503]);
});
