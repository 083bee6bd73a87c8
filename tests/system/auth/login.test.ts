/** People log in at a real OpenID provider with `pact-journal login`. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { Login } from '@pact-journal/journal-cli/internal/commands';
import { runHere, startCli, type CliResult } from '../../support/server/run-cli.ts';
import { browse } from '../../support/server/browser.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';

let cluster: SecuredCluster;
let folder: string;
let file: string;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
});
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'pact-login-'));
  file = join(folder, 'pact-journal', 'logins.json');
  return () => rm(folder, { recursive: true });
});
afterAll(async () => {
  await cluster.stop();
});

const env = () => ({ XDG_CONFIG_HOME: folder, DISPLAY: '', WAYLAND_DISPLAY: '' });
const journal = () => ['--endpoint', cluster.only.grpc, '--ca', cluster.file('server-ca.pem')];
const run = (...args: readonly string[]): Promise<CliResult> =>
  runHere([...args, ...journal()], { env: env() });

/** Runs `login`, and logs in with the browser at the address that it prints. */
async function login(name: string, ...flags: readonly string[]): Promise<void> {
  const command = startCli(['login', ...flags, ...journal()], { env: env() });
  const closed = once(command, 'close');
  const lines: string[] = [];
  for await (const line of createInterface(command.stderr)) {
    lines.push(line);
    if (line.startsWith('http')) await browse(line, name);
  }
  expect([await closed, lines.at(-1)]).toEqual([[0, null], `logged in; the token is in ${file}`]);
}

const saved = async (): Promise<readonly Login[]> =>
  JSON.parse(await readFile(file, 'utf8')) as readonly Login[];

it.each([[[]], [['--device']]])('commands use the token of login %j until logout', async (flags) => {
  expect((await run('log')).code).toBe(4);
  await login('pact-viewer-ml', ...flags);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(await run('log')).toMatchObject({ code: 0, stderr: '' });
  expect((await run('snapshot')).stderr).toContain('pact-viewer-ml (pact-viewer-ml) is not allowed');
  expect(await run('logout')).toMatchObject({ code: 0, stderr: 'logged out\n' });
  expect((await run('log')).code).toBe(4);
});

it('an expired token is renewed, until the provider ends the login', async () => {
  await login('pact-viewer-ml');
  const [first] = await saved();
  if (first === undefined) throw new Error('a login');
  await writeFile(file, JSON.stringify([{ ...first, access_token: 'old', expires_at_ms: 0 }]));
  expect(await run('log')).toMatchObject({ code: 0 });
  expect((await saved())[0]?.expires_at_ms).toBeGreaterThan(Date.now());
  await writeFile(file, JSON.stringify([{ ...first, refresh_token: 'revoked', expires_at_ms: 0 }]));
  const { code, stderr } = await run('log');
  expect([code, stderr]).toEqual([4, expect.stringContaining('run pact-journal login')]);
});

it('another server does not get the token', async () => {
  await login('pact-viewer-ml');
  const [first] = await saved();
  await writeFile(file, JSON.stringify([{ ...first, endpoints: ['elsewhere:9443'] }]));
  expect((await run('log')).code).toBe(4);
});

it('a refused login shows the reason of the provider in the terminal and in the browser', async () => {
  const command = startCli(['login', ...journal()], { env: env() });
  const closed = once(command, 'close');
  let [page, last] = ['', ''];
  for await (const line of createInterface(command.stderr)) {
    last = line;
    if (!line.startsWith('http')) continue;
    const { origin, searchParams: sent } = new URL(line);
    const refusal = { error: 'invalid_target', error_description: 'unknown resource', iss: origin };
    const answer = new URLSearchParams({ ...refusal, state: sent.get('state') ?? '' });
    page = await (await fetch(`${sent.get('redirect_uri') ?? ''}?${String(answer)}`)).text();
  }
  expect(await closed).toEqual([4, null]);
  expect(last).toMatch(/cannot log in at http:.*: invalid_target: unknown resource$/u);
  expect(page).toBe('The login failed: invalid_target: unknown resource\n');
});

it('a login without a usable provider says what is wrong', async () => {
  let issuer = '';
  // One server is the journal and its provider.
  const answer: RequestListener = ({ url, headers }, response) => {
    const journal = { idp_url: issuer, client_id: 'pact-cli', scopes: [], issuer };
    const provider = { issuer: `http://${headers.host ?? ''}/` };
    response.end(JSON.stringify(url === '/auth/discovery' ? journal : provider));
  };
  const [cert, key] = ['pem', 'key'].map((end) => readFileSync(cluster.file(`member-1/server.${end}`)));
  const [plain = '', secured = ''] = await Promise.all(
    [createServer(answer), createTlsServer({ cert, key }, answer)].map(async (server) => {
      onTestFinished(() => void server.close());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    }),
  );
  const closed = `127.0.0.1:${String(await freePorts(1))}`;
  for (const [configured, expected] of [
    [`http://${closed}`, `connect ECONNREFUSED ${closed}`],
    [`https://${secured}`, 'set NODE_EXTRA_CA_CERTS to the file of this authority'],
    [`http://${plain}`, `the provider is "http://${plain}/": set auth.issuer to this text`],
  ] as const) {
    issuer = configured;
    const { code, stderr } = await runHere(['login', '--endpoint', plain], { env: env() });
    expect([code, stderr]).toEqual([4, expect.stringContaining(expected)]);
  }
});
