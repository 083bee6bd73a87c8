/** Tokens expire, keys change, and the OpenID provider fails for a while. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeJwt } from 'jose';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { Login } from '@pact-journal/journal-cli/internal/commands';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { browse } from '../../support/server/browser.ts';
import { AUDIENCE, signingKey, type OpenIdProvider } from '../../support/server/openid-provider.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const ADMIN = { pact_role: 'pact-platform-admin' };
const WAIT = { timeout: 60_000, interval: 200 };

let cluster: SecuredCluster;
let provider: OpenIdProvider;
let folder: string;
let value = 0;

const run = (line: string, onOutput: (text: string) => void = () => undefined): Promise<CliResult> =>
  runHere(line.split(' '), {
    env: {
      XDG_CONFIG_HOME: folder,
      PACT_ENDPOINT: cluster.only.grpc,
      PACT_CA: cluster.file('server-ca.pem'),
    },
    onOutput,
  });
const withToken = async (line: string): Promise<CliResult> =>
  run(`${line} --token ${await provider.token(ADMIN, { expiresIn: 600 + value })}`);
const nextCommit = (): string =>
  `set kernel vm.swappiness ${String((value += 1))} --vcluster ml -m change-${String(value)}`;
const login = (): Promise<CliResult> =>
  run('login', (text) => {
    if (text.startsWith('http')) void browse(text.trim(), 'pact-platform-admin');
  });
const loginsFile = (): string => join(folder, 'pact-journal', 'logins.json');
const saved = async (): Promise<Login | undefined> =>
  (JSON.parse(await readFile(loginsFile(), 'utf8')) as Login[])[0];
const refuse = (response: ServerResponse): void => void response.writeHead(503).end();

beforeAll(async () => {
  cluster = await SecuredCluster.start({ flags: { 'auth-clock-skew': '0s' }, days: 365 });
  ({ provider } = cluster);
  folder = await mkdtemp(join(tmpdir(), 'pact-renewal-'));
  expect(await withToken('node assign node-1 ml --create')).toMatchObject({ code: 0 });
});

afterEach(() => {
  provider.fault = undefined;
  Object.assign(provider.issued, { audience: AUDIENCE, seconds: 3_600 });
});

afterAll(async () => {
  await cluster.stop();
  await rm(folder, { recursive: true });
});

describe('a login', { timeout: 120_000 }, () => {
  it('fails if the token has another audience', async () => {
    provider.issued.audience = 'account';
    const { code, stderr } = await login();
    expect([code, stderr]).toEqual([
      4,
      expect.stringContaining('is "account", but this journal needs "pact-journal"'),
    ]);
    await expect(saved()).rejects.toThrow('ENOENT');
  });

  it('is renewed once for commands that start at the same time', async () => {
    expect(await login()).toMatchObject({ code: 0 });
    await writeFile(loginsFile(), JSON.stringify([{ ...(await saved()), expires_at_ms: 0 }]));
    let renewals = 0;
    provider.fault = ({ req }, proceed) => {
      if (req.method === 'POST') renewals += 1;
      proceed();
    };
    const results = await Promise.all([1, 2, 3, 4].map(() => run('log')));
    expect([results.map(({ code }) => code), renewals]).toEqual([[0, 0, 0, 0], 1]);
  });

  it('does not count on a renewed token for longer than the server accepts it', async () => {
    const { access_token = '', expires_at_ms } = (await saved()) ?? {};
    expect(expires_at_ms).toBeLessThanOrEqual(Number(decodeJwt(access_token).exp) * 1_000);
  });

  it('works without the provider until its token expires', async () => {
    await writeFile(
      loginsFile(),
      JSON.stringify([{ ...(await saved()), expires_at_ms: Date.now() + 29_000 }]),
    );
    provider.fault = refuse;
    expect(await run(nextCommit())).toMatchObject({ code: 0 });
  });

  it('lets watch outlast its token and an outage of the provider, until the logout', async () => {
    provider.issued.seconds = 4;
    expect(await login()).toMatchObject({ code: 0 });
    const first = value + 1;
    const { sequence } = JSON.parse((await withToken(`${nextCommit()} --json`)).stdout) as {
      sequence: number;
    };
    let output = '';
    const watching = run(`watch --vcluster ml --from ${String(sequence)}`, (text) => (output += text));
    await expect.poll(() => output, WAIT).toContain(`change-${String(first)}`);
    provider.fault = refuse;
    await expect.poll(() => output, WAIT).toContain('cannot renew your login');
    await withToken(nextCommit());
    provider.fault = undefined;
    await expect.poll(() => output, WAIT).toContain(`change-${String(value)}`);
    await run('logout');
    const { code, stdout, stderr } = await watching;
    expect(stdout.match(/change-\d+/gu)).toEqual([first, value].map((each) => `change-${String(each)}`));
    expect([code, stderr]).toEqual([4, expect.stringContaining('run pact-journal login')]);
  });

  it('of the web page can be renewed', async () => {
    await login();
    const body = new URLSearchParams({ refresh_token: (await saved())?.refresh_token ?? '' });
    const api = `http://${cluster.only.metrics}/api`;
    const tokens = (await (await fetch(`${api}/login`, { method: 'POST', body })).json()) as Login;
    const headers = { authorization: `Bearer ${tokens.access_token}` };
    expect((await fetch(`${api}/pulse`, { headers })).status).toBe(200);
  });
});

it('all calls with a new key wait for one request', async () => {
  provider.rotate(await signingKey('second'), provider.key);
  const before = provider.keyRequests;
  const tokens = await Promise.all(
    Array.from({ length: 10 }, (_, jti) => provider.token({ ...ADMIN, jti: String(jti) })),
  );
  const results = await Promise.all(tokens.map((token) => run(`whoami --token ${token}`)));
  expect(results.map(({ stderr }) => stderr).join('')).toBe('');
  // The regular renewal can add one.
  expect(provider.keyRequests - before).toBeLessThanOrEqual(2);
});

const begin = (response: ServerResponse): ServerResponse => {
  response.writeHead(200, { 'content-type': 'application/json' }).write('{"issuer":');
  return response;
};

it.each<[string, (response: ServerResponse) => void]>([
  ['hangs', () => undefined],
  [
    'answers slowly',
    (response) => {
      const timer = setInterval(() => response.write(' '), 200);
      begin(response).once('close', () => clearInterval(timer));
    },
  ],
  ['stops in the middle of a response', (response) => void begin(response).socket?.end()],
  ['refuses for a while', refuse],
])('while the provider %s, commits and boots work and an alarm names it', async (what, fault) => {
  provider.fault = fault;
  // A member that starts asks for the keys at once.
  await cluster.restart(1);
  const work = async (): Promise<void> => {
    expect(await withToken(nextCommit())).toMatchObject({ code: 0, stderr: '' });
    const nodeToken = await provider.token({ pact_node_id: 'node-1', jti: String(value) });
    expect(await run(`boot node-1 --token ${nodeToken}`)).toMatchObject({ code: 0 });
  };
  const status = async (): Promise<string> => (await withToken('status')).stdout;
  await work();
  const key = await signingKey(what, 'ES256');
  const ofNewKey = await provider.token(ADMIN, { key });
  await expect.poll(status, WAIT).toContain(`the OpenID provider ${provider.issuer} is unavailable`);
  await work();

  provider.rotate(provider.key, key);
  provider.fault = undefined;
  await expect.poll(async () => (await run(`whoami --token ${ofNewKey}`)).code, WAIT).toBe(0);
  expect(await status()).not.toContain('OpenID provider');
});
