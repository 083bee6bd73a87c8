/** Tests the log lines about refused calls and connections, on all ports. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTcp, type Socket, type TcpNetConnectOpts as TcpOptions } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { status, type Metadata } from '@grpc/grpc-js';
import { journal, newEntryToWire, stream, toJson } from '@pact-journal/journal-proto';
import { aCommit } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { memberUri, nodeUri } from '@pact-journal/journal-auth/internal/tls';
import { Authority, type Issued, type Subject } from '@pact-journal/journal-auth/internal/certs';
import { runHere } from '../../support/server/run-cli.ts';
import { callPath, clientOf, type Ended } from '../../support/server/raw-call.ts';
import { bearer, CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';

const HOUR_MS = 3_600_000;
const ADDRESS = '127.0.0.1';
const { getStatus } = journal.ClusterServiceDefinition;
const { appendEntry } = journal.ConfigServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const { streamBootConfig, subscribeConfigUpdates } = stream.BootConfigServiceDefinition;

let cluster: SecuredCluster;
let strangers: Authority;
const sockets: Socket[] = [];

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    flags: { 'max-streams-per-identity': '2', 'max-connections-per-address': '30' },
  });
  strangers = await Authority.create('strangers', 2);
});
afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await cluster.stop();
});

/** Returns the log lines about refusals for this reason. */
const refusals = (reason: string): readonly Record<string, unknown>[] =>
  cluster.only.log
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter(({ msg, reason: why }) => msg === 'refused a call' && why === reason);

/** Expects a line with these fields, and that the metric has counted the refusal. */
async function logged(reason: string, fields: object): Promise<void> {
  await expect
    .poll(() => refusals(reason))
    .toEqual(expect.arrayContaining([expect.objectContaining({ address: ADDRESS, ...fields })]));
  expect((await cluster.failures())[reason]).toBeGreaterThan(0);
}

async function call(
  { path }: { readonly path: string },
  { message, metadata, identity }: { message?: Uint8Array; metadata?: Metadata; identity?: Partial<Issued> },
): Promise<Ended> {
  const client = clientOf(cluster.only.grpc, cluster.channel(identity));
  try {
    return await callPath(client, path, message, metadata);
  } finally {
    client.close();
  }
}

const past = { notBeforeMs: Date.now() - 2 * HOUR_MS, notAfterMs: Date.now() - HOUR_MS };
const aNode = (over: Partial<Subject> = {}): Subject => ({
  commonName: 'node-1',
  uris: [nodeUri(CLUSTER_ID, 'node-1')],
  usages: ['client'],
  ...over,
});
const aMember = (over: Partial<Subject> = {}): Subject => ({
  commonName: 'member-2',
  uris: [memberUri(CLUSTER_ID, 2)],
  usages: ['client', 'server'],
  ...over,
});

describe('the client port logs', () => {
  it('a call without credentials', async () => {
    await call(getStatus, {});
    await logged('missingCredentials', { method: getStatus.path });
  });

  it('an expired token, with its owner', async () => {
    const claims = { pact_role: ['pact-platform-admin'] };
    const token = await cluster.provider.token(claims, { subject: 'ada', expiresIn: -600 });
    await call(getStatus, { metadata: bearer(token) });
    await logged('tokenExpired', { method: getStatus.path, caller: 'user:ada' });
  });

  it('an expired certificate, with its name', async () => {
    const authority = await cluster.authority('client-ca');
    await call(getStatus, { identity: await authority.issue(aNode(past)) });
    await logged('certificateExpired', { certificate: `URI:${nodeUri(CLUSTER_ID, 'node-1')}` });
  });

  it('a certificate of an unknown authority, whose name cannot forge a log line or a caller', async () => {
    const dns = ['x\nforged'];
    await call(getStatus, { identity: await strangers.issue(aNode({ dns, uris: [] })) });
    await logged('certificateUntrusted', { certificate: expect.stringContaining('forged') });
    expect(refusals('certificateUntrusted')[0]).not.toHaveProperty('caller');
    for (const line of cluster.only.log) expect(line.trimEnd()).not.toContain('\n');
  });

  it('a method that the role does not allow', async () => {
    const { removeMember } = journal.ClusterServiceDefinition;
    await call(removeMember, { metadata: await cluster.as('pact-viewer-ml') });
    const caller = 'user:pact-viewer-ml@example.org';
    await logged('roleInsufficient', { method: removeMember.path, caller });
  });

  it('a compute node that boots or watches as another one', async () => {
    const other = { nodeId: 'node-9', vclusterId: '' };
    const boot = streamBootConfig.requestSerialize({ ...other, lastKnownVersion: undefined });
    await call(streamBootConfig, { message: boot, identity: cluster.identity('node-node-1/client') });
    await logged('scopeForbidden', { method: streamBootConfig.path, caller: 'node:node-1' });
    const watch = subscribeConfigUpdates.requestSerialize({ ...other, fromSequence: 0 });
    await call(subscribeConfigUpdates, { message: watch, identity: cluster.identity('node-node-2/client') });
    await logged('scopeForbidden', { method: subscribeConfigUpdates.path, caller: 'node:node-2' });
  });

  it('an entry of an append stream', async () => {
    const value = toJson(aCommit({ VCluster: 'hpc' }, { kernel: { 'vm.x': '1' } }));
    const command = { $case: 'entry', value } as const;
    const message = appendStream.requestSerialize({ items: [{ correlationId: 1, requestId: '', command }] });
    await call(appendStream, { message, metadata: await cluster.as('pact-ops-ml') });
    await logged('scopeForbidden', { method: appendStream.path, caller: 'user:pact-ops-ml@example.org' });
  });

  it('too many calls of one caller', async () => {
    const client = clientOf(cluster.only.grpc, cluster.channel(cluster.identity('node-node-1/client')));
    const own = { nodeId: 'node-1', vclusterId: '', fromSequence: 0 };
    const message = subscribeConfigUpdates.requestSerialize(own);
    const calls = [1, 2, 3].map(() =>
      callPath(client, subscribeConfigUpdates.path, message, undefined, 1_000),
    );
    await logged('tooManyStreams', { method: subscribeConfigUpdates.path, caller: 'node:node-1' });
    client.close();
    await Promise.all(calls);
  });

  it('a change beyond a quota', async () => {
    const admin = await cluster.as('pact-platform-admin');
    const client = clientOf(cluster.only.grpc, cluster.channel());
    const entry = newEntryToWire({
      ...aCommit({ VCluster: 'ml' }, { kernel: { 'vm.x': '1' } }),
      entry_type: 'PendingApproval',
    });
    const message = appendEntry.requestSerialize({ entry });
    for (let count = 0; count < 1_000; count += 1)
      expect(await callPath(client, appendEntry.path, message, admin)).toMatchObject({ code: status.OK });
    await callPath(client, appendEntry.path, message, admin);
    client.close();
    const caller = 'user:pact-platform-admin@example.org';
    await logged('quotaExceeded', { method: appendEntry.path, caller });
  });

  it('a call that the service itself refuses', async () => {
    await runHere(['policy', 'approve', '0', '--endpoint', cluster.localSocket(1)]);
    await expect.poll(() => refusals('notAllowed')).toMatchObject([{ caller: 'user:root@member-1' }]);
  });

  it('a request that is not a gRPC call', async () => {
    const session = connectHttp2(`https://${cluster.only.grpc}`, {
      ca: readFileSync(cluster.file('server-ca.pem')),
    });
    await once(session.request({ ':path': '/' }).end(), 'response');
    session.close();
    await logged('notGrpc', { method: '(HTTP GET)' });
  });

  it('a client that does not trust this server', async () => {
    await handshake(cluster.only.grpc, { rejectUnauthorized: true, localAddress: '127.0.0.4' });
    await logged('tlsHandshake', { address: '127.0.0.4' });
  });
});

/** Tries a TLS handshake, and resolves when the server or the client has closed the connection. */
async function handshake(
  address: string,
  options: ConnectionOptions & Pick<TcpOptions, 'localAddress'>,
): Promise<Buffer | undefined> {
  const [host = '', port] = address.split(':');
  const socket = connectTls({ host, port: Number(port), rejectUnauthorized: false, ...options });
  let session: Buffer | undefined;
  socket.on('session', (ticket: Buffer) => (session = ticket)).on('error', () => undefined);
  await new Promise((resolve) => socket.resume().once('close', resolve));
  return session;
}

describe('the Raft port logs', () => {
  const method = '(handshake on the Raft port)';

  it('a member whose certificate has expired, once per minute', async () => {
    const authority = await cluster.authority('peer-ca');
    const options = { ...(await authority.issue(aMember(past))), localAddress: '127.0.0.5' };
    for (let attempt = 0; attempt < 5; attempt += 1) await handshake(cluster.only.raft, options);
    const certificate = `URI:${memberUri(CLUSTER_ID, 2)}`;
    const expected = { method, address: '127.0.0.5', certificate, code: 'CERT_HAS_EXPIRED' };
    await logged('peerCertificate', expected);
    expect(refusals('peerCertificate').filter(({ address }) => address === '127.0.0.5')).toHaveLength(1);
    expect((await cluster.failures())['peerCertificate']).toBe(5);
  });

  it('a certificate of an unknown authority', async () => {
    const options = { ...(await strangers.issue(aMember())), localAddress: '127.0.0.6' };
    await handshake(cluster.only.raft, options);
    await logged('peerCertificate', { method, address: '127.0.0.6', certificate: expect.any(String) });
  });

  it('a client without a certificate, even if it resumes its session', async () => {
    const options = { localAddress: '127.0.0.7', ALPNProtocols: ['h2'] };
    const session = await handshake(cluster.only.raft, options);
    await logged('peerCertificate', { method, address: '127.0.0.7' });
    const before = (await cluster.failures())['peerCertificate'] ?? 0;
    await handshake(cluster.only.raft, { ...options, ...(session === undefined ? {} : { session }) });
    await expect.poll(async () => (await cluster.failures())['peerCertificate']).toBe(before + 1);
  });
});

it.each([
  ['client port', 'grpc', '127.0.0.10', 40],
  ['Raft port', 'raft', '127.0.0.11', 300],
  ['metrics port', 'metrics', '127.0.0.12', 200],
] as const)('the %s logs an address with too many connections', async (name, port, address, count) => {
  const [host = '', number] = cluster.only[port].split(':');
  for (let opened = 0; opened < count; opened += 1) {
    const socket = connectTcp({ host, port: Number(number), localAddress: address });
    sockets.push(socket.on('error', () => undefined).resume());
  }
  const method = `(connection to the ${name})`;
  await logged('tooManyConnections', { address, method });
});
