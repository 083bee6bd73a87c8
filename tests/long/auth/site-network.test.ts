/** Tests services with the authority of a site, behind a proxy. Also tests how a member gets a new certificate. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initCerts } from '@pact-journal/journal-auth';
import { exportJWK, generateKeyPair } from 'jose';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { runCli, runHere } from '../../support/server/run-cli.ts';
import { S3_ENVIRONMENT } from '../../support/server/s3-server.ts';
import { protection } from '../../support/server/secured-cluster.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-site-'));
const folder = join(directory, 'certs');
const plan = { clusterId: 'pact', members: [1], hosts: [], nodes: [], days: 365 };
const authority = join(folder, 'server-ca.pem');
const files = protection(folder, 1);
const servers: Server[] = [];
/** The targets of the proxy's tunnels. */
const tunnels: string[] = [];
let site: string;
let proxy: string;

async function listen(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

beforeAll(async () => {
  await initCerts({ folder, ...plan });
  const keys = [{ ...(await exportJWK((await generateKeyPair('ES256')).publicKey)), kid: '1', alg: 'ES256' }];
  const tls = { cert: readFileSync(files['tls-cert'] ?? ''), key: readFileSync(files['tls-key'] ?? '') };
  // One server stands for all services. A bucket that denies access proves the connection too.
  const port = await listen(
    createTlsServer(tls, ({ url = '' }, response) => {
      if (url.startsWith('/bucket')) response.writeHead(403).end();
      else response.end(JSON.stringify({ issuer: site, jwks_uri: `${site}/keys`, keys }));
    }),
  );
  site = `https://localhost:${String(port)}`;
  const tunneling = createServer().on('connect', ({ url = '' }, client) => {
    tunnels.push(url);
    const service = connect(port, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const side of [client, service]) side.on('error', () => undefined);
    client.pipe(service).pipe(client);
  });
  proxy = `http://127.0.0.1:${String(await listen(tunneling))}`;
});

afterEach(() => void vi.unstubAllEnvs());

afterAll(() => {
  for (const server of servers) server.close();
  rmSync(directory, { recursive: true });
});

const check = (parameters = ''): readonly string[] => [
  ...['config', 'check', '--data-dir', directory, '--loki-url', site, '--tracing-otlp-url', site],
  ...['--auth-issuer', site, '--backup-url', `s3://bucket?endpoint=${site}&path-style=true${parameters}`],
];
const ONLY_DENIED = /^warning: backup\.url: .*access denied.*\nthe configuration is valid\n$/u;
const environment = (more: Record<string, string>): Record<string, string> => ({
  ...S3_ENVIRONMENT,
  https_proxy: '',
  no_proxy: 'other',
  ...more,
});

function stub(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(environment(variables))) vi.stubEnv(name, value);
}

test('each service names its setting for an unknown authority, and NO_PROXY bypasses the proxy', async () => {
  stub({ HTTPS_PROXY: proxy, no_proxy: 'localhost' });
  const { stderr } = await runHere(check());
  for (const setting of ['auth.issuer_ca', 'ca=FILE in the URL or AWS_CA_BUNDLE', 'loki.ca', 'tracing.ca'])
    expect(stderr).toContain(`set ${setting} to the authority`);
  expect(tunnels).toEqual([]);
});

test('each service is reached through HTTPS_PROXY, with its own authority', async () => {
  stub({ HTTPS_PROXY: proxy });
  const flags = ['--auth-issuer-ca', '--loki-ca', '--tracing-ca'].flatMap((flag) => [flag, authority]);
  expect((await runHere([...check(`&ca=${authority}`), ...flags])).stderr).toMatch(ONLY_DENIED);
  expect(new Set(tunnels)).toEqual(new Set([new URL(site).host]));
  stub({ HTTPS_PROXY: site.replace('https', 'http'), AWS_CA_BUNDLE: authority });
  const { stderr } = await runHere([...check(), ...flags]);
  expect(stderr.match(/through the proxy localhost/gu)).toHaveLength(4);
});

test('each service trusts the authorities of the system', async () => {
  const env = environment({ SSL_CERT_FILE: authority, no_proxy: '*' });
  expect((await runCli(check(), { env })).stderr).toMatch(ONLY_DENIED);
});

test('SIGHUP makes a service read its certificates again', async () => {
  const flags = Object.entries(files).flatMap(([flag, path]) => [`--${flag}`, path]);
  const cluster = await TestCluster.start({ flags: [...flags, '--tls-reload-interval', '1h'] });
  onTestFinished(() => cluster.stop());
  const node = cluster.node(1);
  for (const file of [files['tls-cert'], files['tls-key']]) rmSync(file ?? '');
  await initCerts({ folder, ...plan });
  process.kill(node.pid, 'SIGHUP');
  await expect.poll(() => node.log).toContain('using the new certificates');
  expect((await node.http('/ready')).status).toBe(200);
});
