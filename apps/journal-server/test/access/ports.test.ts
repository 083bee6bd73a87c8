/** @isolated What each caller gets from each port of a secured member. One member runs in this process for all tests. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { createServer, request, type IncomingMessage } from 'node:http';
import { request as requestWithTls, type RequestOptions } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Client, credentials, Metadata, status, type MethodDefinition } from '@grpc/grpc-js';
import { initCerts } from '@pact-journal/journal-auth';
import { CertsFolder, issueUser, userAuthority } from '@pact-journal/journal-auth/internal/certs';
import { enrollment, journal, newEntryToWire } from '@pact-journal/journal-proto';
import { aCommit } from '@pact-journal/journal-state/testing';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { pino } from 'pino';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePlaces, protection } from '../../../../tests/launcher/flags.ts';
import { startHere } from '../../../../tests/launcher/in-process.ts';
import { API_ROUTES } from '../../src/server/console/api.ts';

const SECRET = 'quiet-meadow-of-the-site';
const MAC = '02:00:00:00:00:01';
const secrets = journal.SecretServiceDefinition;

const { privateKey, publicKey } = await generateKeyPair('ES256');
const keys = [await exportJWK(publicKey)];
const provider = createServer((_, response) =>
  response.end(JSON.stringify({ issuer, jwks_uri: issuer, keys })),
);
await once(provider.listen(0, '127.0.0.1'), 'listening');
const issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;

async function headersOf(role: string) {
  const token = await new SignJWT({ iss: issuer, aud: 'pact-journal', sub: 'ada', pact_role: role })
    .setExpirationTime('1h')
    .setProtectedHeader({ alg: 'ES256' })
    .sign(privateKey);
  return { authorization: `Bearer ${token}` };
}
const ADMIN = await headersOf('pact-platform-admin');
const VIEWER = await headersOf('pact-viewer-lab');

const folder = await mkdtemp(join(tmpdir(), 'pact-ports-'));
await initCerts({ folder, clusterId: 'site', members: [1], hosts: [], nodes: ['lab2'], days: 1 });
const certs = new CertsFolder(folder);
const user = {
  clusterId: 'site',
  name: 'bob',
  roles: ['pact-platform-admin'],
  days: 1,
  keepsExisting: false,
};
await issueUser(certs, await userAuthority(certs, 'site'), user);
const ca = await readFile(join(folder, 'server-ca.pem'));
const [place = expect.unreachable(), { grpc: plainPort } = expect.unreachable()] = await freePlaces(
  folder,
  2,
);
const flags = {
  ...protection(folder, 1),
  'cluster-id': 'site',
  'tls-user-ca': join(folder, 'user-ca.pem'),
  'auth-issuer': issuer,
  'listen-boot-http': plainPort,
  'boot-cache': ['192.0.2.0/24'],
  'max-workers': '0',
};
const server = await startHere(place, flags, pino({ level: 'silent' }));
const client = new Client(place.grpc, credentials.createSsl(ca), {
  'grpc.ssl_target_name_override': 'localhost',
});
afterAll(async () => {
  client.close();
  await server.stop();
  provider.close().closeAllConnections();
  await rm(folder, { recursive: true });
});

function call<Request, Response>(
  method: MethodDefinition<Request, Response>,
  fields: Partial<NoInfer<Request>>,
  headers: Readonly<Record<string, string>> = ADMIN,
  connection = client,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    connection.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      { ...method.requestDeserialize(Buffer.alloc(0)), ...fields },
      Metadata.fromHttp2Headers(headers),
      (error, response) =>
        response === undefined ? reject(error ?? new Error('no response')) : resolve(response),
    );
  });
}

/** Returns the status, followed by the body. */
async function http(url: string, options: RequestOptions = {}): Promise<string> {
  const sent = (url.startsWith('https') ? requestWithTls : request)(url, { ca, agent: false, ...options });
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage];
  return `${String(response.statusCode)} ${await text(response)}`;
}

/** Until the test ends, each new connection seems to come from another machine. */
function comeFromElsewhere(): void {
  const disguise = (message: unknown) =>
    Object.defineProperty((message as { socket: Socket }).socket, 'remoteAddress', { value: '192.0.2.1' });
  subscribe('net.server.socket', disguise);
  onTestFinished(() => void unsubscribe('net.server.socket', disguise));
}

const commit = (...entry: Parameters<typeof aCommit>) =>
  call(journal.ConfigServiceDefinition.appendEntry, { entry: newEntryToWire(aCommit(...entry)) });
const store = async (content: string, secret = false) =>
  (await call(journal.FileServiceDefinition.storeContent, { content: Buffer.from(content), secret })).hash;

for (const [at, nodeId] of ['lab1', 'lab2', 'vault1'].entries()) {
  await call(journal.NodeServiceDefinition.assignNode, { nodeId, vclusterId: nodeId.slice(0, -1) });
  const eth0 = `ip=127.0.1.${String(at + 1)}/24 mac=02:00:00:00:00:0${String(at + 1)}`;
  await commit({ Node: nodeId }, { network: { eth0 } });
}
const hash = await store(SECRET, true);
await commit({ VCluster: 'lab' }, { files: { '/etc/key': hash, '/etc/motd': await store('welcome') } });

describe('the client port', () => {
  it('refuses a call without credentials, and a call beyond the role', async () => {
    const { createSnapshot } = journal.ClusterServiceDefinition;
    await expect(call(createSnapshot, {}, {})).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
    await expect(call(createSnapshot, {}, VIEWER)).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  });

  it('accepts the certificate of a user, until the user is revoked', async () => {
    const cert = await readFile(join(folder, 'user-bob/client.pem'));
    const key = await readFile(join(folder, 'user-bob/client.key'));
    const bob = new Client(place.grpc, credentials.createSsl(ca, key, cert), {
      'grpc.ssl_target_name_override': 'localhost',
    });
    onTestFinished(() => bob.close());
    const boot = () => http(`https://${place.grpc}/boot/lab1.tar`, { cert, key });
    const listMembers = () => call(journal.ClusterServiceDefinition.listMembers, {}, {}, bob);
    expect(await boot()).toMatch(/^200/u);
    await listMembers();
    await call(journal.UserServiceDefinition.revokeUser, { name: 'bob' });
    expect(await boot()).toMatch(/^40[13].*revoked/isu);
    await expect(listMembers()).rejects.toThrow();
  });

  it('gives a node its own secrets, until it is decommissioned', async () => {
    const cert = await readFile(join(folder, 'node-lab2/client.pem'));
    const key = await readFile(join(folder, 'node-lab2/client.key'));
    const boot = (name: string) => http(`https://${place.grpc}/boot/${name}.tar`, { cert, key });
    expect(await boot('self')).toContain(SECRET);
    expect(await boot('lab1')).toMatch(/^403/u);
    await call(enrollment.EnrollmentServiceDefinition.decommissionNode, { nodeId: 'lab2', force: true });
    expect(await boot('self')).toMatch(/^403 NODE_REVOKED/u);
  });
});

it('only the user of the service can reach the local socket, which needs no token', async () => {
  expect((await stat(dirname(localSocketPath(place.dataDir)))).mode & 0o777).toBe(0o700);
});

describe('the port for boots without TLS', () => {
  /** By default, the request comes from the address of lab1. */
  const boot = (path: string, options?: RequestOptions) =>
    http(`http://${plainPort}${path}`, { localAddress: '127.0.1.1', ...options });

  it.each(['lab1', 'self', MAC])('gives the address of a node its public files as %s', async (name) => {
    const archive = await boot(`/boot/${name}.tar`);
    expect(archive).toContain('welcome');
    expect(archive).not.toContain(SECRET);
  });

  it.each([
    ['another node', '127.0.1.3', ['lab1', MAC]],
    ['an unknown machine', '127.0.1.9', ['lab1', 'self', MAC]],
  ])('gives %s nothing of a node', async (_, localAddress, names) => {
    for (const name of names)
      expect(await boot(`/boot/${name}.tar`, { localAddress }), name).toMatch(/^403/u);
  });

  it('accepts no reports from a node, and gives it no parts, which are for caches', async () => {
    expect(await boot('/boot/lab1/report', { method: 'POST' })).toMatch(/^403/u);
    expect(await boot('/parts/0', { headers: { 'pact-node': 'lab1' } })).toMatch(/^403/u);
  });
});

describe('the metrics port', () => {
  const read = (path: string, headers = {}) => http(`http://${place.metrics}${path}`, { headers });

  it('describes the cluster only to this machine, and takes tokens from others only with TLS', async () => {
    expect(await read('/discovery')).toMatch(/^200/u);
    comeFromElsewhere();
    for (const path of ['/discovery', '/metrics']) expect(await read(path), path).toMatch(/^403/u);
    expect(await read('/api/cluster', ADMIN)).toMatch(/^308/u);
  });

  it('gives the console no data without a token, and none to another web site', async () => {
    for (const path of API_ROUTES.keys())
      expect(await read(`${path}?node=lab1&sequence=1`), path).toMatch(/^401/u);
    expect(await read('/api/cluster', { ...ADMIN, 'sec-fetch-site': 'cross-site' })).toMatch(/^403/u);
  });

  it("shows in the console only the viewer's virtual cluster", async () => {
    for (const path of ['cluster', 'nodes', 'fleet', 'vclusters', 'entries']) {
      expect(await read(`/api/${path}`, ADMIN), path).toContain('vault');
      expect(await read(`/api/${path}`, VIEWER), path).toMatch(/^200(?!.*vault).*lab/su);
    }
    for (const path of ['node', 'config', 'timeline', 'changes'])
      expect(await read(`/api/${path}?node=vault1`, VIEWER), path).toMatch(/^403/u);
    expect(await read('/api/nodes?search=@vault', VIEWER)).toMatch(/^404/u);
  });

  it('shows no secret in the console, not even to an administrator', async () => {
    expect(await read(`/api/content?hash=${hash}`, ADMIN)).toContain('The content is secret');
  });
});

describe('with a key for secrets', () => {
  /** Returns true if a file of the member contains the string, as it is or in base64. */
  async function isOnDisk(content: string): Promise<boolean> {
    const forms = [content, Buffer.from(content).toString('base64')];
    for (const name of await readdir(place.dataDir, { recursive: true })) {
      const bytes = await readFile(join(place.dataDir, name)).catch(() => Buffer.alloc(0));
      if (forms.some((form) => bytes.includes(form))) return true;
    }
    return false;
  }

  const useKey = () => call(secrets.useSecretKey, { key: Buffer.alloc(32, 7) });

  it('the earlier secrets leave the disk, and new ones never reach it in plain', async () => {
    expect(await isOnDisk(SECRET)).toBe(true);
    await useKey();
    await store('river-stone-of-the-site', true);
    const successor = Buffer.from('next-value-of-the-file');
    await call(journal.FileServiceDefinition.storeContent, { content: successor, path: '/etc/key' });
    expect([await isOnDisk('river-stone-of-the-site'), await isOnDisk(String(successor))]).toEqual([
      false,
      false,
    ]);
    await expect.poll(() => isOnDisk(SECRET), { interval: 500 }).toBe(false);
  });

  it('no user can read the key, neither with a call nor from its file', async () => {
    const { keyId } = await useKey();
    await expect(call(secrets.getSecretKey, { keyId })).rejects.toThrow('only members');
    await expect(call(journal.MemberServiceDefinition.getHoldings, {})).rejects.toThrow('only members');
    expect((await stat(join(place.dataDir, 'secret-keys', `${keyId}.key`))).mode & 0o777).toBe(0o600);
  });
});
