/** pact-node gets, keeps and renews its certificate, with the real programs and a real server. */
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { faketimeLibrary, needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const FETCH_ONCE = fileURLToPath(new URL('../../../apps/pact-node/test/fetch-once.ts', import.meta.url));

let cluster: SecuredCluster;
let count = 0;

beforeEach((context) => {
  needs(context, 'faketime');
});
beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: ['site-1'] });
});
afterAll(() => cluster.stop());

async function administer(...args: readonly string[]): Promise<void> {
  expect(await runHere(['--endpoint', cluster.localSocket(1), ...args])).toMatchObject({ code: 0 });
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'pact-identity-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
  });
  return folder;
}

function write(root: string, path: string, content: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
}

/** Returns the root of a machine that has started from the image. */
function machine(mac: string): string {
  const root = newFolder();
  write(root, 'etc/pact/node.conf', `MEMBERS="${cluster.only.grpc}"\n`);
  cpSync(cluster.file('server-ca.pem'), join(root, 'etc/pact/server-ca.pem'));
  write(root, 'sys/class/net/lo/address', '00:00:00:00:00:00\n');
  write(root, 'sys/class/net/enp1s0/address', `0a${mac.slice(2)}\n`);
  write(root, 'sys/class/net/enp2s0/address', `${mac}\n`);
  return root;
}

async function register(name: string, mac: string): Promise<void> {
  const folder = newFolder();
  write(folder, 'nodes', `${name} ${mac}\n`);
  await administer('node', 'register', '-f', join(folder, 'nodes'));
}

async function registered(): Promise<{ readonly name: string; readonly mac: string; readonly root: string }> {
  count += 1;
  const [name, mac] = [`n${String(count)}`, `02:00:00:00:00:${String(count).padStart(2, '0')}`];
  await register(name, mac);
  return { name, mac, root: machine(mac) };
}

/** Returns the exit status and the messages. */
async function fetchAs(root: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const args = ['--conditions=@pact-journal/source', FETCH_ONCE, root];
  const child = spawn(process.execPath, args, { env: { ...process.env, ...env } });
  const [messages] = await Promise.all([text(child.stderr), once(child, 'close')]);
  return `${String(child.exitCode)} ${messages}`.trim();
}

const serialIn = (root: string): string =>
  new X509Certificate(readFileSync(join(root, 'etc/pact/node.pem'))).serialNumber;
const withClock = (FAKETIME: string): NodeJS.ProcessEnv => ({ LD_PRELOAD: faketimeLibrary, FAKETIME });

it('a node enrolls once with any of its interfaces, also if several processes start together', async () => {
  const { name, root } = await registered();
  const results = await Promise.all([1, 2, 3].map(() => fetchAs(root)));
  expect(results.sort()).toEqual(['0', '0', `0 pact-node: enrolled as ${name}`]);
});

it('an unknown machine prints the addresses to register', async () => {
  expect(await fetchAs(machine('02:00:00:00:99:99'))).toMatch(/^3 .*NODE_NOT_ENROLLED.* 02:00:00:00:99:99$/u);
});

it('a node keeps a certificate from certs init', async () => {
  await administer('node', 'assign', 'site-1', 'cpu', '--create');
  const root = machine('02:00:00:00:99:98');
  const { cert, key } = cluster.identity('node-site-1/client');
  write(root, 'etc/pact/node.pem', cert);
  write(root, 'etc/pact/node.key', key);
  expect(await fetchAs(root)).toBe('0');
});

it('a node renews its certificate after a day', async () => {
  const { root } = await registered();
  await fetchAs(root);
  const first = serialIn(root);
  expect([await fetchAs(root, withClock('+23h')), serialIn(root)]).toEqual(['0', first]);
  expect(await fetchAs(root, withClock('+25h'))).toBe('0');
  expect(serialIn(root)).not.toBe(first);
});

it('a node finishes a replacement that was killed between the key and the certificate', async () => {
  const { root } = await registered();
  await fetchAs(root);
  const old = readFileSync(join(root, 'etc/pact/node.pem'), 'utf8');
  await fetchAs(root, withClock('+25h'));
  const renewed = serialIn(root);
  renameSync(join(root, 'etc/pact/node.pem'), join(root, 'etc/pact/state/next.pem'));
  write(root, 'etc/pact/node.pem', old);
  expect([await fetchAs(root), serialIn(root)]).toEqual(['0', renewed]);
});

it('a node enrolls again when its certificate is refused', async () => {
  const { mac, name, root } = await registered();
  await fetchAs(root);
  await administer('node', 'decommission', name, '--force');
  await register(name, mac);
  expect(await fetchAs(root)).toBe(`0 pact-node: enrolled as ${name}`);
});

it('a machine ignores the certificate in a copy of another disk', async () => {
  const [original, copy] = [await registered(), await registered()];
  await fetchAs(original.root);
  cpSync(join(original.root, 'etc'), join(copy.root, 'etc'), { recursive: true });
  expect(await fetchAs(copy.root)).toBe(`0 pact-node: enrolled as ${copy.name}`);
});

describe('with the clock in 1970', () => {
  const past = withClock('@1970-01-01 00:00:10');

  it('a node enrolls and gets its files', async () => {
    expect(await fetchAs((await registered()).root, past)).toMatch(
      /^0 .*clock is in the past.*\n.*enrolled/u,
    );
  });

  it('a node still refuses a member of another authority, or with another name', async () => {
    const [first, second] = [(await registered()).root, (await registered()).root];
    cpSync(cluster.file('client-ca.pem'), join(first, 'etc/pact/server-ca.pem'));
    write(
      second,
      'etc/pact/node.conf',
      `MEMBERS="other.localhost:${cluster.only.grpc.split(':')[1] ?? ''}"\n`,
    );
    for (const root of [first, second])
      expect(await fetchAs(root, past)).toMatch(/^3 .*cannot verify its certificate/u);
  });
});

async function newTpm(): Promise<NodeJS.ProcessEnv> {
  const folder = newFolder();
  const socket = join(folder, 'tpm');
  const child = spawn('swtpm', [
    ...['socket', '--tpm2', '--tpmstate', `dir=${folder}`, '--flags', 'not-need-init,startup-clear'],
    ...['--server', `type=unixio,path=${socket}`, '--ctrl', `type=unixio,path=${socket}.ctrl`],
  ]);
  onTestFinished(async () => {
    child.kill();
    await once(child, 'close');
  });
  await vi.waitUntil(() => existsSync(socket) && existsSync(`${socket}.ctrl`), 60_000);
  return { TPM2TOOLS_TCTI: `swtpm:path=${socket}` };
}

it('with a TPM, only this board gets in, and at once, until the node is registered again', async (context) => {
  needs(context, 'swtpm', 'tpm2_sign');
  const [own, other] = [await newTpm(), await newTpm()];
  const { mac, name, root } = await registered();
  const enrolled = `0 pact-node: enrolled as ${name}`;
  expect(await fetchAs(root, own)).toBe(enrolled);
  for (const env of [{}, other]) expect(await fetchAs(machine(mac), env)).toMatch(/^3 .*WRONG_TPM/u);
  expect(await fetchAs(root, own)).toBe('0');
  expect(await fetchAs(machine(mac), own)).toBe(enrolled);
  await administer('node', 'decommission', name, '--force');
  await register(name, mac);
  expect(await fetchAs(machine(mac), other)).toBe(enrolled);
});

it.for([false, true])('a node enrolls and fetches on one connection (TPM: %s)', async (hasTpm, context) => {
  if (hasTpm) needs(context, 'swtpm', 'tpm2_sign');
  const { name, root } = await registered();
  let connections = 0;
  const relay = createServer((socket) => {
    connections += 1;
    const member = connect(Number(cluster.only.grpc.split(':')[1]), '127.0.0.1');
    for (const each of [socket, member]) each.on('error', () => undefined);
    socket.pipe(member).pipe(socket);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void relay.close());
  await once(relay, 'listening');
  write(root, 'etc/pact/node.conf', `MEMBERS="127.0.0.1:${(relay.address() as AddressInfo).port}"\n`);
  expect(await fetchAs(root, hasTpm ? await newTpm() : {})).toBe(`0 pact-node: enrolled as ${name}`);
  expect(connections).toBe(1);
});
