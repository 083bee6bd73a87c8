/** A node that a change cuts off from the members goes back by itself. `pnpm test:long cluster` has the firewalls. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, PACT_NODE } from '../../system/node/image.ts';

const CONFIG = '/etc/pact/node.conf';
const NOWHERE = 'MEMBERS="127.0.0.1:1"\nFALLBACK_SECONDS=0';
const NODES = Array.from({ length: 8 }, (_, at) => `n${String(at)}`);
const unused = [...NODES];
const SLOW = { timeout: 50_000 };

let cluster: SecuredCluster;
let name: string;
let image: Image;
let good: string;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: NODES });
});

afterAll(() => cluster.stop());

beforeEach(async () => {
  name = unused.shift() ?? '';
  await admin(cluster, 'node', 'assign', name, name, '--create');
  image = new Image(cluster, name);
  good = `${String(image.read(CONFIG))}\nCONFIRM_SECONDS=1`;
  image.put(CONFIG, good);
  expect((await image.run('apply')).code).toBe(0);
});

const set = (path: string, content: string, ...options: string[]) =>
  runHere([
    '--endpoint',
    cluster.localSocket(1),
    'set',
    'files',
    path,
    '--content',
    content,
    '--vcluster',
    name,
    ...options,
  ]);

async function watching() {
  const child = spawn('sh', [PACT_NODE, 'watch', '--root', image.root]);
  const closed = once(child, 'close');
  let log = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text: Buffer) => (log += text.toString()));
  const kill = async () => {
    child.kill('SIGKILL');
    await closed;
  };
  onTestFinished(kill);
  expect((await set('/etc/started', String(child.pid), '--wait', '--wait-timeout', '40s')).code).toBe(0);
  return { log: () => log, kill };
}

/** Passes new connections on to the member, or leaves them without an answer. */
async function gate() {
  const state = { mode: 'open', arrivals: 0 };
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    state.arrivals += 1;
    sockets.push(socket.on('error', () => undefined));
    if (state.mode !== 'open') return;
    const member = connect(Number(cluster.only.grpc.split(':')[1]), '127.0.0.1').on('error', () => undefined);
    sockets.push(member);
    socket.pipe(member).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  image.put(CONFIG, `MEMBERS=127.0.0.1:${String(port)}\nCONFIRM_SECONDS=1\n`);
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { state, server, port };
}

it.each([
  ['other members', NOWHERE],
  ['wrong settings', 'MEMBERS = 10.0.0.1'],
])('a commit with %s is held back, later commits arrive, and a repair ends it', async (_, settings) => {
  const { log } = await watching();
  const cut = await set(CONFIG, settings, '--wait');
  expect(cut.stdout).toMatch(/applied on 0 of 1\n.*has cut the node off/u);
  expect(image.read(CONFIG)).toBe(good);
  const attempts = () => log().split(`applied: files ${CONFIG}`).length;
  const before = attempts();
  expect((await set('/etc/motd', 'unrelated', '--wait')).code).toBe(0);
  expect([image.read('/etc/motd'), image.read(CONFIG), attempts()]).toEqual(['unrelated', good, before]);
  expect((await image.run('diff')).output).toContain(`differs: files ${CONFIG} (held back)`);

  expect((await set(CONFIG, `${good}\n# repaired`, '--wait')).code).toBe(0);
  expect(image.read(CONFIG)).toContain('repaired');
  expect(await image.run('diff')).toEqual({ code: 0, output: '' });
});

it('a lockout fails its rollout, and the node confirms the undo', async () => {
  await watching();
  const { stdout } = await set(CONFIG, NOWHERE, '--rollout', '1', '--wait');
  expect(stdout).toContain('has cut the node off');
  expect(stdout).toContain('reverted on 1 of 1');
  expect(image.read(CONFIG)).toBe(good);
});

it('a change that takes effect only at a later attempt is on trial then', async () => {
  image.put(CONFIG, `${good}\n[ ! -f "$root/etc/members" ] || . "$root/etc/members"\n`);
  image.put('/etc/members/obstacle', '');
  const { log } = await watching();
  await set('/etc/members', NOWHERE);
  await expect.poll(log).toContain('the path is a directory');
  rmSync(image.at('/etc/members'), { recursive: true });
  await expect.poll(log, SLOW).toContain('has cut this node off');
  expect(image.read('/etc/members')).toBeUndefined();
});

it('a disk that reboots before it has gone back starts without the change', async () => {
  good = good.replace('SECONDS=1', 'SECONDS=600');
  image.put(CONFIG, good);
  const { kill } = await watching();
  await set(CONFIG, NOWHERE);
  await expect.poll(() => image.read(CONFIG)).toBe(NOWHERE);
  await kill();
  expect((await image.run('boot')).code).toBe(0);
  expect(image.read(CONFIG)).toBe(good);
});

it('in an outage, the node goes back once, and then keeps the change', async () => {
  const { server, port } = await gate();
  const { log } = await watching();
  server.close();
  await set('/etc/motd', 'kept');
  await expect.poll(log, SLOW).toContain('cannot report');
  server.listen(port, '127.0.0.1');
  expect((await set('/etc/issue', 'later', '--wait', '--wait-timeout', '40s')).code).toBe(0);
  expect(log().match(/^\w+(?=: files \/etc\/motd)/gmu)).toEqual(['applied', 'restored', 'applied']);
  expect(image.read('/etc/motd')).toBe('kept');
});

it('a busy member counts as reached', async () => {
  const { state } = await gate();
  const { log } = await watching();
  Object.assign(state, { mode: 'busy', arrivals: 0 });
  // After a change of files alone, the present connection would be enough.
  await admin(cluster, 'set', 'kernel', 'vm.swappiness', '7', '--vcluster', name);
  await expect.poll(() => state.arrivals, SLOW).toBeGreaterThan(2);
  expect(log()).not.toContain('going back');
  expect(image.read('/etc/sysctl.d/90-pact.conf')).toContain('vm.swappiness');
});

it('an abort ends an idle hook that ignores signals, and the node follows commits again', async () => {
  image.put(
    '/etc/pact/hooks/idle',
    `#!/bin/sh\ntrap '' TERM\necho $$ >'${image.at('/idle')}'\nsleep 200\n`,
    0o755,
  );
  image.put('/etc/pact/hooks/resume', `#!/bin/sh\necho yes >'${image.at('/resumed')}'\n`, 0o755);
  image.put('/etc/pact/hooks/recover', `#!/bin/sh\necho yes >'${image.at('/recovered')}'\n`, 0o755);
  await watching();
  await set('/etc/motd', 'never', '--rollout', '1');
  await expect.poll(() => image.read('/idle')).toMatch(/\d/u);
  expect([image.read('/recovered'), image.read('/resumed')]).toEqual(['yes', undefined]);
  await admin(cluster, 'rollout', 'abort');
  expect((await set('/etc/issue', 'later', '--wait')).code).toBe(0);
  expect([image.read('/resumed'), image.read('/etc/motd')]).toEqual(['yes', undefined]);
  expect(() => process.kill(Number(image.read('/idle')), 0)).toThrow('ESRCH');
});
