/** Nodes of the example site fetch their bundles from one member, and the public parts through nginx from another one. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { createHash, hash } from 'node:crypto';
import { once } from 'node:events';
import { chownSync, cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { isInstalled, needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { freePorts } from '../../support/server/test-cluster.ts';
import { admin, Image, run } from '../../system/node/image.ts';

const PROJECT = join(import.meta.dirname, '../../..');
const EXAMPLE = join(PROJECT, 'apps/examples/slurm-site');
const MORE_NODES = `name = "more"
[vclusters.compute]
nodes = "n[001-750]"
[nodes."n[001-750]".network]
eth0.addresses = ["10.2.[1-3].[1-250]/16"]
[vclusters.compute.files]
"/etc/random" = { source = "random" }
`;
const RANDOM_BYTES = 30_000;
const NOBODY = 65_534;
const BOOT_BYTES_MAX = 10_000;

let cluster: SecuredCluster;
let folder: string;
let nginx: ChildProcess | undefined;
let meter: Server;
let ports: { readonly meter: number; readonly cache: number; readonly plain: readonly number[] };
/** What the first member has sent through the meter, with TLS. */
const sent = { bytes: 0, connections: 0 };

const local = (port = 0): string => `127.0.0.1:${String(port)}`;

beforeAll(async () => {
  const first = await freePorts(4);
  ports = { meter: first, cache: first + 1, plain: [first + 2, first + 3] };
  cluster = await SecuredCluster.start({
    nodes: 2,
    days: 3,
    computeNodes: ['cpu001', 'cpu002', 'gpu001'],
    flags: { 'boot-cache': '127.0.0.1' },
    flagsOf: (id) => ({ 'listen-boot-http': local(ports.plain[id - 1]) }),
  });
  folder = mkdtempSync(join(tmpdir(), 'pact-cache-'));
  writeFileSync(join(folder, 'random'), createHash('shake256', { outputLength: RANDOM_BYTES }).digest());
  writeFileSync(join(folder, 'more.toml'), MORE_NODES);
  for (const site of [EXAMPLE, join(folder, 'more.toml')]) await admin(cluster, 'apply', site);
  for (const name of ['compute', 'service']) await admin(cluster, 'policy', 'set', name, '--set', 'rollout=');
  meter = createServer((node) => {
    const member = connect(Number(cluster.node(1).grpc.split(':')[1]), '127.0.0.1');
    sent.connections += 1;
    member.on('data', ({ length }) => (sent.bytes += length));
    for (const socket of [node, member])
      socket.on('error', () => [node, member].map((each) => each.destroy()));
    node.pipe(member).pipe(node);
  }).listen(ports.meter, '127.0.0.1');
  if (isInstalled('nginx')) await startNginx();
});

beforeEach((context) => {
  needs(context, 'curl', 'nginx');
});

afterAll(async () => {
  if (nginx?.kill() === true) await once(nginx, 'exit');
  meter.close();
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

/** Uses the configuration in the guide, with other addresses and paths. */
async function startNginx(): Promise<void> {
  const guide = readFileSync(join(PROJECT, 'docs/guides/pact-node.md'), 'utf8');
  const site = (/```nginx\n([^`]+)```/u.exec(guide)?.[1] ?? '')
    .replace('/var/cache/pact', join(folder, 'cache'))
    .replace(/(?:server 10\.\S+ )+/u, `server ${local(ports.plain[1])}; `)
    .replace('10.0.3.9:9481', local(ports.cache));
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const log = "log_format short '$status $upstream_cache_status'; access_log requests short;";
  const config = `daemon off; pid pid; events {} http { ${paths.join(' ')} ${log} ${site} }`;
  writeFileSync(join(folder, 'nginx.conf'), config);
  const account = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;
  if (account !== undefined) chownSync(folder, NOBODY, NOBODY);
  nginx = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], {
    stdio: 'inherit',
    ...account,
  });
  await vi.waitFor(() => fetch(`http://${local(ports.cache)}/`), 60_000);
}

/** Returns the answers of nginx since the last call. */
function cacheAnswers(): readonly string[] {
  const lines = readFileSync(join(folder, 'requests'), 'utf8').split('\n');
  writeFileSync(join(folder, 'requests'), '');
  return [...new Set(lines)].filter((line) => line !== '');
}

const cachedFiles = (): readonly string[] =>
  readdirSync(join(folder, 'cache')).map((name) => join(folder, 'cache', name));

function imageOf(name: string, caches: string): Image {
  const image = new Image(cluster, name);
  image.put('/etc/pact/node.conf', `MEMBERS="${local(ports.meter)}"\nCACHES="${caches}"\n`);
  return image;
}

const fromBundle = (file: string, path: string): Buffer => execFileSync('tar', ['-xzOf', file, path]);

function partsIn(file: string): readonly { readonly name: string; readonly isPublic: boolean }[] {
  const lines = fromBundle(file, 'header')
    .toString()
    .matchAll(/^part (\S+) \d+ (\S+)$/gmu);
  return Array.from(lines, ([, name = '', access]) => ({ name, isPublic: access === 'public' }));
}

/** Fetches as an initramfs does, checks that the bundle is complete, and keeps it on the disk. */
async function boot(image: Image): Promise<typeof sent & { readonly output: string; readonly file: string }> {
  Object.assign(sent, { bytes: 0, connections: 0 });
  const { code, output } = await image.run('fetch');
  expect(code, output).toBe(0);
  const file = image.at('/etc/pact/state/bundle');
  cpSync(image.at('/run/pact-node/download'), file);
  const names = partsIn(file).map(({ name }) => name);
  expect(names.length).toBeGreaterThan(3);
  expect(names.map((name) => hash('sha256', fromBundle(file, `parts/${name}`)))).toEqual(names);
  return { ...sent, output, file };
}

it('behind a cache, a member sends under 10 KB on one connection, and the cache holds no secret', async () => {
  const boots = [];
  cacheAnswers();
  for (const [name, answer] of [
    ['cpu001', '200 MISS'],
    ['cpu002', '200 HIT'],
  ] as const) {
    boots.push(await boot(imageOf(name, `http://${local(ports.cache)}`)));
    expect(cacheAnswers()).toEqual([answer]);
  }
  boots.push(await boot(imageOf('gpu001', `http://${local(ports.cache)}/`)));
  for (const { bytes, connections, output } of boots) {
    expect({ connections, output }).toEqual({ connections: 1, output: '' });
    expect(bytes).toBeLessThan(BOOT_BYTES_MAX);
  }
  const secret = readFileSync(join(EXAMPLE, 'secrets/munge.key'));
  const file = boots[0]?.file ?? '';
  const holders = partsIn(file).filter(({ name }) => fromBundle(file, `parts/${name}`).includes(secret));
  expect(holders.map(({ isPublic }) => isPublic)).toEqual([false]);
  const url = `http://${local(ports.cache)}/parts/${holders[0]?.name ?? ''}`;
  expect((await fetch(url, { headers: { 'pact-node': 'cpu001' } })).status).toBe(404);
});

it('without a cache, a node gets only the parts that a commit has changed', async () => {
  const image = imageOf('cpu001', '');
  expect((await boot(image)).bytes).toBeGreaterThan(RANDOM_BYTES);
  await admin(cluster, 'set', 'kernel', 'vm.swappiness', '2', '--vcluster', 'compute');
  const { bytes, connections, file } = await boot(image);
  expect(connections).toBe(1);
  expect(bytes).toBeLessThan(RANDOM_BYTES);
  expect(fromBundle(file, 'parts').includes('-vm.swappiness = 2\n')).toBe(true);
  await admin(cluster, 'set', 'network', 'eth0', 'mtu=1500', '--node', 'cpu001');
  expect((await boot(image)).bytes).toBeLessThan(BOOT_BYTES_MAX);
});

it('a node asks a member if the cache is down or poisoned', async () => {
  const cache = `http://${local(ports.cache)}`;
  await boot(imageOf('cpu001', cache));
  // A file of nginx has the headers of the response, and then its body.
  for (const file of cachedFiles()) {
    const stored = readFileSync(file);
    const start = stored.indexOf('\r\n\r\n') + 4;
    gzipSync('poison').copy(stored.fill(0, start), start);
    writeFileSync(file, stored);
  }
  const poisoned = await boot(imageOf('cpu002', cache));
  expect(poisoned.output).toMatch(/^pact-node: asking a member instead of a cache: .* has wrong content\n$/u);
  const down = await boot(imageOf('cpu002', `http://${local(await freePorts(1))}`));
  expect(down.output).toMatch(/^pact-node: asking a member instead of a cache: .*ECONNREFUSED/u);
  expect([poisoned.connections, down.connections]).toEqual([1, 1]);
});

it('a member serves a part only to a cache, and only while it is public', async () => {
  const { file } = await boot(imageOf('cpu001', ''));
  const random = readFileSync(join(folder, 'random'));
  const part = partsIn(file).find(({ name }) => fromBundle(file, `parts/${name}`).includes(random));
  const ask = async (from: string, node: string): Promise<string> => {
    const url = `http://${local(ports.plain[0])}/parts/${part?.name ?? ''}`;
    const format = ['-o', '/dev/null', '-w', '%{http_code} %header{cache-control}'];
    return (
      await run('curl', [
        '-s',
        '--noproxy',
        '*',
        '--interface',
        from,
        '-H',
        `pact-node: ${node}`,
        ...format,
        url,
      ])
    ).output.trim();
  };
  expect(await ask('127.0.0.1', 'cpu001')).toBe('200 public, max-age=31536000, immutable');
  expect([
    await ask('127.0.0.2', 'cpu001'),
    await ask('127.0.0.1', ''),
    await ask('127.0.0.1', 'stranger'),
  ]).toEqual(['403', '400', '404']);
  await admin(
    cluster,
    'set',
    'files',
    '/etc/random',
    '--from',
    join(folder, 'random'),
    '--mode',
    '0600',
    '--vcluster',
    'compute',
  );
  expect(await ask('127.0.0.1', 'cpu001')).toBe('404');
});
