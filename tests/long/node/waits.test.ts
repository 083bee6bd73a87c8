/** The answer to a wait carries the next bundle. The node's own code reads it, and a plain download is the judge. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { NodeView } from '@pact-journal/fleet/internal/server';
import { readBundle, storedEnvelope, type Download } from '../../../apps/pact-node/src/bundle/read.ts';
import { bundleWishes, download } from '../../../apps/pact-node/src/journal/download.ts';
import { Security } from '../../../packages/journal-auth/src/security.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from '../../system/node/image.ts';

const NODES = ['n1', 'n2'];
const confirmed = vi.spyOn(NodeView.prototype, 'confirm');
const sessions = new Map<string, ClientHttp2Session>();
let cluster: SecuredCluster;

vi.setConfig({ testTimeout: 120_000 });

const pact = (...args: string[]) => admin(cluster, ...args);

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: [...NODES, 'real'] });
  for (const [at, name] of NODES.entries()) {
    await pact('node', 'assign', name, 'a', '--create');
    await pact('set', 'network', 'eth0', `ip=10.0.0.${at + 1}/8`, '--node', name);
    await pact('set', 'files', '/etc/key', '--content', `key of ${name}`, '--secret', '--node', name);
    sessions.set(
      name,
      connect(`https://${cluster.only.grpc}`, cluster.tls(cluster.identity(`node-${name}/client`))),
    );
  }
  await pact('set', 'files', '/etc/motd', '--content', 'first', '--vcluster', 'a');
});

afterAll(async () => {
  for (const session of sessions.values()) session.destroy();
  await cluster.stop();
});

async function ask(name: string, path: string, sent: object = {}) {
  const stream = (sessions.get(name) ?? expect.unreachable()).request({ ':path': path, ...sent });
  const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
  return { status: Number(headers[':status']), headers, body: await buffer(stream) };
}

const whole = (name: string): Promise<Download> => download(({ path }) => ask(name, path), undefined, []);

/** Resolves when the member holds the wait. */
async function beginWait(name: string, stored: Download, answer: object = { 'pact-answer': 'bundle' }) {
  confirmed.mockClear();
  const headers = {
    ...bundleWishes(storedEnvelope(stored), false),
    'if-match': stored.bundle.header.stamp,
    ...answer,
  };
  const answered = ask(name, '/boot/self/changes', headers);
  await vi.waitUntil(() => confirmed.mock.calls.some(([node]) => node === name), {
    timeout: 60_000,
    interval: 2,
  });
  return { answered };
}

it('each change arrives in the answer to the wait, and a node keeps its own items only if they are unchanged', async () => {
  const changes: [isKept: boolean, ...string[]][] = [
    [true, 'set', 'kernel', 'vm.swappiness', '$', '--vcluster', 'a'],
    [true, 'set', 'files', '/etc/motd', '--content', '$', '--vcluster', 'a'],
    [true, 'set', 'packages', 'vim', '$', '--vcluster', 'a'],
    [false, 'set', 'network', 'eth1', 'ip=dhcp mtu=14$', '--vcluster', 'a'],
    [false, 'set', 'files', '/etc/key', '--content', 'key $', '--secret', '--node', 'n[1-2]'],
    [false, 'set', 'files', '/etc/name', '--content', '{{node.name}} $', '--template', '--vcluster', 'a'],
  ];
  const stored = await Promise.all(NODES.map(whole));
  for (let step = 0; step < 18; step += 1) {
    const [isKept, ...command] =
      changes[hash('sha256', String(step), 'buffer').readUInt8() % changes.length] ?? [];
    const waits = [];
    for (const [at, name] of NODES.entries()) waits.push(await beginWait(name, stored[at] as Download));
    await pact(...command.map((word) => word.replace('$', String(10 + step))));
    for (const [at, name] of NODES.entries()) {
      const answer = await (waits[at]?.answered ?? expect.unreachable());
      expect([answer.status, gunzipSync(answer.body).includes('patches/kept')], command.join(' ')).toEqual([
        200,
        isKept,
      ]);
      const read = vi.fn(async () => answer);
      const { bytes } = (stored[at] = await download(read, stored[at], []));
      expect(read).toHaveBeenCalledOnce();
      expect(readBundle(bytes)).toEqual((await whole(name)).bundle);
    }
  }
});

it('a node with outdated own items gets all of them, although its stamp is current', async () => {
  await pact('set', 'files', '/etc/open', '--content', 'later a secret', '--node', 'n1');
  const old = await whole('n1');
  await pact('set', 'files', '/etc/closed', '--content', 'later a secret', '--secret', '--node', 'n2');
  const { bundle: present } = await whole('n1');
  expect([present.header.stamp, present.header.tag === old.bundle.header.tag]).toEqual([
    old.bundle.header.stamp,
    false,
  ]);
  const { answered } = await beginWait('n1', old);
  await pact('set', 'kernel', 'vm.swappiness', '2', '--vcluster', 'a');
  expect((await download(() => answered, old, [])).bundle).toEqual((await whole('n1')).bundle);
});

it('pact-node needs no second request for a change', async () => {
  await pact('node', 'assign', 'real', 'b', '--create');
  await pact('set', 'files', '/etc/motd', '--content', 'first', '--vcluster', 'b');
  const image = new Image(cluster, 'real');
  image.watch();
  await vi.waitUntil(() => confirmed.mock.calls.some(([node]) => node === 'real'), 60_000);
  const requests = vi.spyOn(NodeView.prototype, 'bundle');
  await pact('set', 'files', '/etc/motd', '--content', 'second', '--vcluster', 'b');
  await expect.poll(() => image.read('/etc/motd'), { timeout: 60_000 }).toBe('second');
  expect(requests.mock.calls.map(([, , { path }]) => path)).toEqual(['/boot/self/changes']);
  await image.stop();
});

it('a node that does not ask for the bundle, and one whose certificate was replaced during its wait, are only told of the change', async () => {
  const plain = await beginWait('n1', await whole('n1'), {});
  const replaced = await beginWait('n2', await whole('n2'));
  vi.spyOn(Security.prototype, 'isCurrent').mockReturnValueOnce(false);
  await pact('set', 'kernel', 'vm.swappiness', '1', '--vcluster', 'a');
  for (const { answered } of [plain, replaced])
    expect(await answered).toMatchObject({ status: 412, body: Buffer.of() });
});
