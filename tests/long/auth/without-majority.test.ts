/** Known nodes enroll, boot and report after a power cut, while only a minority of the members runs. */
import { generateKeyPairSync, sign, X509Certificate, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { initCerts } from '@pact-journal/journal-auth';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { newKeyRequest } from '../../support/server/enrolling.ts';
import { protection } from '../../support/server/secured-cluster.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const [VOTER, OTHER_VOTER, LEARNER] = [1, 2, 3];
const folder = mkdtempSync(join(tmpdir(), 'pact-without-majority-'));
let cluster: TestCluster;

interface Identity {
  readonly cert: string;
  readonly key: string;
}

/** A key in software stands for the one in a TPM. */
interface Machine {
  readonly mac: string;
  readonly address: string;
  readonly tpm?: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
}

const newTpm = (): NonNullable<Machine['tpm']> => generateKeyPairSync('ec', { namedCurve: 'P-256' });
const MACHINES = {
  board: { mac: '02:00:00:00:00:01', address: '127.0.9.1', tpm: newTpm() },
  plain: { mac: '02:00:00:00:00:02', address: '127.0.9.2' },
  stolen: { mac: '02:00:00:00:00:03', address: '127.0.9.3', tpm: newTpm() },
  fresh: { mac: '02:00:00:00:00:04', address: '127.0.9.4' },
};

interface Request {
  readonly identity?: Identity;
  readonly headers?: IncomingHttpHeaders;
  readonly body?: Buffer | string;
  readonly from?: { readonly localAddress: string; readonly localPort: number };
}

/** Returns the status and the body. */
async function send(member: number, path: string, request: Request): Promise<readonly [number, string]> {
  const { body, from, headers, identity } = request;
  const ca = readFileSync(join(folder, 'server-ca.pem'));
  const session = connect(`https://${cluster.node(member).place.grpc}`, { ca, ...identity, ...from });
  try {
    await once(session, 'connect');
    const stream = session.request({
      ':method': body === undefined ? 'GET' : 'POST',
      ':path': path,
      ...headers,
    });
    if (body !== undefined) stream.end(body);
    const [response] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    return [Number(response[':status']), await text(stream)];
  } finally {
    session.close();
  }
}

const isRoot = process.getuid?.() === 0;
/** A closed connection keeps its port for a minute, also into the next run. */
let privilegedPort = 600 + (Math.floor(Date.now() / 5_000) % 20) * 20;

/** Returns the identity, or the status and the code of the refusal. */
async function tryToEnroll(member: number, { address, mac, tpm }: Machine): Promise<Identity | string> {
  const { csr, key } = await newKeyRequest();
  const ask = (more: IncomingHttpHeaders): ReturnType<typeof send> => {
    const from = { localAddress: address, localPort: isRoot && !tpm ? (privilegedPort += 1) : 0 };
    return send(member, '/boot/enroll', { body: csr, from, headers: { 'mac-address': mac, ...more } });
  };
  const named = tpm && {
    'tpm-key': tpm.publicKey.export({ format: 'der', type: 'spki' }).toString('base64'),
  };
  let [status, body] = await ask({ ...named });
  const [, challenge] = /^TPM_CHALLENGE: sign (\w+)/u.exec(body) ?? [];
  if (tpm !== undefined && challenge !== undefined) {
    const signature = sign('sha256', Buffer.from(challenge), tpm.privateKey).toString('base64');
    [status, body] = await ask({ ...named, 'tpm-signature': signature });
  }
  return status === 200 ? { cert: body, key } : `${String(status)} ${body}`;
}

async function enroll(member: number, machine: Machine): Promise<Identity> {
  const result = await tryToEnroll(member, machine);
  return typeof result === 'string' ? expect.fail(result) : result;
}

const boot = async (member: number, identity: Identity): Promise<number> =>
  (await send(member, '/boot/self/bundle', { identity }))[0];

const serialOf = ({ cert }: Identity): string => new X509Certificate(cert).serialNumber.toLowerCase();

async function administer(member: number, ...args: readonly string[]): Promise<string> {
  const socket = `unix:${localSocketPath(cluster.node(member).place.dataDir)}`;
  const result = await runHere(['--endpoint', socket, ...args]);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

async function start(...ids: readonly number[]): Promise<void> {
  const flagsOf = (id: number): string[] =>
    Object.entries(protection(folder, id)).map(([name, value]) => `--${name}=${value}`);
  await Promise.all(ids.map((id) => cluster.startNode(id, { flags: flagsOf(id) }).ready()));
}

const eventually = (check: () => unknown): Promise<unknown> =>
  vi.waitFor(check, { timeout: 60_000, interval: 100 });

let beforeCut: Identity;
let replaced: Identity;
let newest: Identity;

beforeAll(async () => {
  await initCerts({ folder, clusterId: 'pact', members: [1, 2, 3], hosts: [], nodes: [], days: 2 });
  cluster = await TestCluster.prepare({ nodes: 2, learners: 1 });
  await start(VOTER, OTHER_VOTER, LEARNER);
  await cluster.leader();
  const lines = Object.entries(MACHINES).map(([name, { mac }]) => `${name} ${mac}\n`);
  writeFileSync(join(folder, 'nodes'), lines.join(''));
  const site = '[vclusters.cpu]\nnodes = "board,plain"\n[nodes.plain.network]\neth0 = "ip=127.0.9.2/24"\n';
  writeFileSync(join(folder, 'site.toml'), site);
  await administer(VOTER, 'apply', join(folder, 'site.toml'));
  await administer(VOTER, 'node', 'register', '-f', join(folder, 'nodes'));
  // The members that return first have never issued a certificate.
  beforeCut = await enroll(OTHER_VOTER, MACHINES.board);
  for (const machine of [MACHINES.plain, MACHINES.stolen]) await enroll(OTHER_VOTER, machine);
  await eventually(() => {
    for (const { dataDir } of cluster.places)
      expect(existsSync(join(dataDir, 'node-authority.pem'))).toBe(true);
  });
  // A member stores its commit index with the next entry, so these make the earlier ones certain.
  for (const value of ['1', '2'])
    await administer(VOTER, 'set', 'kernel', 'vm.swappiness', value, '--vcluster=cpu');
  await eventually(async () => {
    for (const member of [VOTER, LEARNER])
      expect(await administer(member, 'log', '--json')).toContain('"value":"2"');
  });
  await cluster.stopAll('SIGKILL');
  await start(VOTER, LEARNER);
});

afterAll(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

it('a node with a disk boots and renews its certificate', async () => {
  expect([await boot(VOTER, beforeCut), await boot(LEARNER, beforeCut)]).toEqual([200, 200]);
  const { csr, key } = await newKeyRequest();
  const [status, cert] = await send(LEARNER, '/boot/renew', { identity: beforeCut, body: csr });
  expect([status, await boot(LEARNER, { cert, key })]).toEqual([200, 200]);
});

it('a diskless node enrolls with its TPM at a learner, and boots and reports at each member', async () => {
  replaced = await enroll(LEARNER, MACHINES.board);
  newest = await enroll(LEARNER, MACHINES.board);
  expect([await boot(LEARNER, newest), await boot(VOTER, newest)]).toEqual([200, 200]);
  const report = { identity: newest, body: 'files /etc/motd' };
  expect(await send(LEARNER, '/boot/self/report', report)).toEqual([202, '']);
});

it('a diskless node enrolls from its declared address, but only as root', async () => {
  if (isRoot) expect(await boot(VOTER, await enroll(VOTER, MACHINES.plain))).toBe(200);
  else expect(await tryToEnroll(VOTER, MACHINES.plain)).toMatch(/^503 /u);
});

it('other machines, replaced certificates and new nodes are refused', async () => {
  const results = await Promise.all([
    tryToEnroll(LEARNER, { ...MACHINES.board, tpm: newTpm() }),
    tryToEnroll(LEARNER, { ...MACHINES.plain, address: '127.0.9.99' }),
    tryToEnroll(LEARNER, MACHINES.fresh),
    boot(LEARNER, beforeCut),
    boot(VOTER, beforeCut),
  ]);
  const unavailable: unknown = expect.stringMatching(/^503 /u);
  expect(results).toEqual([unavailable, expect.stringMatching(/^403 WRONG_ADDRESS/u), unavailable, 401, 401]);
});

it('the records reach the journal when the majority returns, but do not undo a decommission', async () => {
  const ofStolen = await enroll(LEARNER, MACHINES.stolen);
  const { pid } = cluster.node(LEARNER);
  process.kill(pid, 'SIGSTOP');
  try {
    await start(OTHER_VOTER);
    await eventually(async () => expect((await cluster.node(VOTER).http('/ready')).status).toBe(200));
    await administer(VOTER, 'node', 'decommission', 'stolen', '--force');
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await eventually(async () => {
    const audit = await administer(OTHER_VOTER, 'op', 'list', '--json');
    expect(audit).toMatch(new RegExp(`${serialOf(ofStolen)}, TPM key \\w+, invalid by now`, 'u'));
    expect(audit.split(serialOf(newest))).toHaveLength(2);
    expect(await administer(OTHER_VOTER, 'node', 'list', '--state=Drifted')).toContain('board');
  });
  // Both members have forwarded this record.
  const operations = await administer(OTHER_VOTER, 'op', 'list', '--json');
  expect(operations.split(serialOf(replaced))).toHaveLength(2);
  expect([await boot(OTHER_VOTER, newest), await boot(OTHER_VOTER, beforeCut)]).toEqual([200, 401]);
  expect(await boot(OTHER_VOTER, ofStolen)).toBe(403);
  await eventually(async () => expect(await boot(LEARNER, ofStolen)).toBe(403));
});
