/** Programs without TLS use a secured cluster through `pact-journal tunnel`. */
import { createInterface } from 'node:readline';
import { connect as connectHttp2 } from 'node:http2';
import { get } from 'node:https';
import { once } from 'node:events';
import { credentials, status, type ServiceError } from '@grpc/grpc-js';
import { journal, stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere, startCli, type CliProcess } from '../../support/server/run-cli.ts';
import { all } from '../../support/server/calls.ts';
import { FreezingProxy } from '../../support/server/freezing-proxy.ts';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const { path: STATUS } = journal.ClusterServiceDefinition.getStatus;
let cluster: SecuredCluster;
let address: string;
const tunnels: CliProcess[] = [];

/** Starts a tunnel to these members. Returns its port. */
async function startTunnel(members: readonly string[]): Promise<string> {
  const port = String(await freePorts(1));
  const endpoints = members.flatMap((member) => ['--endpoint', member]);
  const listen = `127.0.0.1:${port}`;
  const flags = ['--listen', listen, ...endpoints, '--ca', cluster.file('server-ca.pem')];
  const tunnel = startCli(['tunnel', ...flags]);
  tunnels.push(tunnel);
  const [line] = (await once(createInterface(tunnel.stdout), 'line')) as [string];
  expect(line).toContain(`${listen} forwards to`);
  return port;
}

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3 });
  address = `127.0.0.1:${await startTunnel(cluster.nodes.map(({ grpc }) => grpc))}`;
});
afterAll(async () => {
  for (const tunnel of tunnels) {
    tunnel.kill('SIGTERM');
    await once(tunnel, 'close');
  }
  await cluster.stop();
});

it('/auth/discovery is the same through the tunnel, on the client port and on the metrics port', async () => {
  const [node] = cluster.nodes;
  const expected: unknown = await (await fetch(`http://${node?.metrics ?? ''}/auth/discovery`)).json();
  expect(expected).toMatchObject({ idp_url: cluster.provider.issuer, client_id: 'pact-cli' });
  expect(await (await fetch(`http://${address}/auth/discovery`)).json()).toEqual(expected);

  const [host = '', port] = (node?.grpc ?? '').split(':');
  const request = get({ host, port, path: '/auth/discovery', ...cluster.tls(), agent: false });
  const [response] = (await once(request, 'response')) as [AsyncIterable<Buffer>];
  expect(JSON.parse(await textOf(response))).toEqual(expected);

  const session = connectHttp2(`https://${node?.grpc ?? ''}`, cluster.tls());
  expect(JSON.parse(await textOf(session.request({ ':path': '/auth/discovery' })))).toEqual(expected);
  session.close();
});

it('an agent with its own certificate leaves a member that hangs', async () => {
  const nodes = new journal.NodeServiceClient(cluster.node(1).grpc, cluster.channel());
  const assignment = { nodeId: 'node-1', vclusterId: 'ml', author: undefined, message: undefined };
  const admin = await cluster.as('pact-platform-admin');
  await new Promise<void>((resolve, reject) => {
    nodes.assignNode(assignment, admin, (error) => (error === null ? resolve() : reject(error)));
  });
  nodes.close();
  const proxy = await FreezingProxy.start(cluster.node(1).grpc);
  const port = await startTunnel([proxy.address, cluster.node(2).grpc]);
  // The agent opens one channel at its start, and sends exactly these requests.
  const channel = cluster.channel(cluster.identity('node-node-1/client'));
  const agent = new stream.BootConfigServiceClient(`localhost:${port}`, channel);
  const boot = (): Promise<stream.ConfigChunk[]> =>
    all(agent.streamBootConfig({ nodeId: 'node-1', vclusterId: 'default', lastKnownVersion: undefined }));
  const before = await boot();
  const subscription = agent.subscribeConfigUpdates({
    nodeId: 'node-1',
    vclusterId: 'default',
    fromSequence: 0,
  });
  const lost = once(subscription, 'error') as Promise<[ServiceError]>;
  subscription.resume();
  expect(before.at(-1)?.chunk?.$case).toBe('complete');
  expect(proxy.connections).toBeGreaterThan(0);

  proxy.freeze();
  await expect(boot()).rejects.toMatchObject({ code: status.UNAVAILABLE });
  expect((await lost)[0].code).toBe(status.UNAVAILABLE);
  await vi.waitFor(async () => expect(await boot()).toHaveLength(before.length), 60_000);
  agent.close();
  proxy.close();
});

it('tokens pass through it, and it continues on another member', async () => {
  const metadata = await cluster.as('pact-viewer-ml');
  const client = clientOf(address, credentials.createInsecure());
  expect(await callPath(client, STATUS)).toMatchObject({ reason: 'missingCredentials' });
  expect(await callPath(client, STATUS, undefined, metadata)).toMatchObject({ code: 0 });
  const [first] = cluster.nodes;
  if (first === undefined) throw new Error('a member');
  await first.server.stop();
  await vi.waitFor(
    async () => {
      expect(await callPath(client, STATUS, undefined, metadata)).toMatchObject({ code: 0 });
    },
    { timeout: 60_000, interval: 100 },
  );
  client.close();
});

it.each([
  [['--listen', '0.0.0.0:9443'], 'not a loopback address'],
  [['--cert', 'a', '--key', 'b'], 'every user of this machine'],
])('refuses %j', async (args, reason) => {
  const { code, stderr } = await runHere(['tunnel', ...args]);
  expect([code, stderr]).toEqual([2, expect.stringContaining(reason)]);
});

async function textOf(stream: AsyncIterable<Buffer>): Promise<string> {
  const pieces: Buffer[] = [];
  for await (const piece of stream) pieces.push(piece);
  return String(Buffer.concat(pieces));
}
