/** `pact-node` takes turns with `pact-report` and with the previous release, and a node without a level still boots. */
import { execFileSync } from 'node:child_process';
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { admin, Image, PACT_NODE, run, type Result } from '../../system/node/image.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

/** Its `pact-node` sends no `pact-level`. */
const VERSION_0_6 = 'dcf1aca5';
const PROJECT = join(import.meta.dirname, '../../..');
const DEPLOY = 'apps/journal-server/deploy';
const RELEASE = process.env['PACT_RELEASE_DIRECTORY'] ?? '';
const MAC = '02:00:00:00:00:01';
const WANTS = '/etc/systemd/system/multi-user.target.wants';

let cluster: SecuredCluster;

const PROGRAMS = {
  'pact-node': (image: Image) => image.run('apply'),
  'pact-report': (image: Image) => report(PROJECT, image),
  'the released pact-report': (image: Image) => report(RELEASE, image),
};
type Program = keyof typeof PROGRAMS;

/** The programs that apply the first version, the second one, and their end. */
const ORDERS: readonly (readonly [Program, Program, Program])[] = (
  ['pact-report', 'the released pact-report'] as const
).flatMap((other) => [
  ['pact-node', other, 'pact-node'] as const,
  ['pact-node', other, other] as const,
  [other, 'pact-node', other] as const,
]);
const CASES = ORDERS.map((order, at) => ({ order, title: order.join(', '), node: `n${String(at)}` }));

beforeEach((context) => {
  needs(context, 'curl', 'openssl', 'systemctl');
});
beforeAll(async () => {
  cluster = await SecuredCluster.start({
    computeNodes: [...CASES.map(({ node }) => node), 'mixed1', 'mixed2', 'outdated1'],
    days: 3,
  });
});
afterAll(async () => {
  await cluster.stop();
});

function report(checkout: string, { root }: Image): Promise<Result> {
  const files = { cacert: 'server-ca.pem', cert: 'node.pem', key: 'node.key' };
  const tls = Object.entries(files).flatMap(([option, file]) => [`--${option}`, `${root}/etc/pact/${file}`]);
  return run('sh', [
    join(checkout, DEPLOY, 'pact-report.sh'),
    '--apply',
    '--root',
    root,
    ...tls,
    `https://${cluster.only.grpc}`,
  ]);
}

const declared = (version: string): readonly string[] => [
  `files /etc/motd --content ${version}`,
  `files /opt/new/file --content ${version}`,
  `files /etc/only-${version} --content ${version}`,
  `files /etc/localtime --link zone-${version}`,
  `files /etc/key --content secret-${version} --secret`,
  `kernel vm.swappiness ${version}`,
  'services off enabled',
  'services on disabled',
  'services other masked',
];

function newImage(node: string): Image {
  const image = new Image(cluster, node);
  for (const name of ['motd', 'key', 'only-2']) image.put(`/etc/${name}`, `${name} of the image`, 0o640);
  image.put('/proc/sys/vm/swappiness', '60\n');
  for (const unit of ['on', 'off', 'other'])
    image.put(
      `/usr/lib/systemd/system/${unit}.service`,
      '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n',
    );
  mkdirSync(image.at(WANTS), { recursive: true });
  symlinkSync('/usr/lib/systemd/system/on.service', image.at(`${WANTS}/on.service`));
  symlinkSync('UTC', image.at('/etc/localtime'));
  return image;
}

/** Describes each path, except those that every configured node has. */
function treeOf(image: Image): Record<string, string> {
  const paths = readdirSync(image.root, { recursive: true, encoding: 'utf8' }).map((path) => `/${path}`);
  const describe = (path: string): string => {
    const stats = lstatSync(image.at(path));
    if (stats.isSymbolicLink()) return readlinkSync(image.at(path));
    return `${(stats.mode & 0o7777).toString(8)} ${stats.isFile() ? String(image.read(path)) : 'folder'}`;
  };
  const compared = paths.filter((path) => !/^\/(?:run|etc\/pact|etc\/hostname)/u.test(path));
  return Object.fromEntries(compared.map((path) => [path, describe(path)]));
}

it.each(CASES)('the former state returns after $title', async ({ order: [first, second, last], node }) => {
  await admin(cluster, 'node', 'assign', node, node, '--create');
  const image = newImage(node);
  const before = treeOf(image);
  const apply = async (program: Program): Promise<void> => {
    const { code, output } = await PROGRAMS[program](image);
    expect(code, `${program}: ${output}`).toBe(0);
  };
  for (const [version, program] of Object.entries({ 1: first, 2: second })) {
    for (const value of declared(version))
      await admin(cluster, 'set', ...value.split(' '), '--vcluster', node);
    await apply(program);
    expect(treeOf(image)).toMatchObject({
      '/etc/motd': `644 ${version}`,
      '/etc/localtime': `zone-${version}`,
      '/etc/key': `600 secret-${version}`,
      '/proc/sys/vm/swappiness': `644 ${version}`,
      '/etc/systemd/system/other.service': '/dev/null',
    });
    expect(readdirSync(image.at(WANTS))).toEqual(['off.service']);
  }
  for (const value of ['files /etc/only-1', ...declared('2')])
    await admin(cluster, 'unset', ...value.split(' ', 2), '--vcluster', node);
  await apply(last);
  await apply('pact-node');
  expect(treeOf(image)).toEqual(before);
});

/** Returns an image without a certificate. */
function disklessImage(): Image {
  const image = newImage('n0');
  rmSync(image.at('/etc/pact/node.pem'));
  image.put('/sys/class/net/eth0/address', `${MAC}\n`);
  image.put('/sys/class/net/eth0/device', '');
  return image;
}

it('the released pact-node enrolls, and takes turns with the present one', async () => {
  await admin(cluster, 'node', 'register', 'turns', '--mac', MAC);
  await admin(cluster, 'node', 'assign', 'turns', 'turns', '--create');
  const image = disklessImage();
  const released = join(RELEASE, DEPLOY, 'pact-node/pact-node');
  for (const [at, program] of [released, PACT_NODE, released, PACT_NODE].entries()) {
    const text = 'line\n'.repeat(5_000) + String(at);
    await admin(cluster, 'set', 'files', '/etc/motd', '--content', text, '--vcluster', 'turns');
    const { code, output } = await run('sh', [program, 'apply', '--root', image.root]);
    expect([code, output.includes('enrolled'), output.includes('patch')], output).toEqual([
      0,
      at === 0,
      false,
    ]);
    expect(image.read('/etc/motd')).toBe(text);
  }
});

it('a pact-node without a level boots and gets commits, and a rollout names it', async () => {
  const checkout = mkdtempSync(join(tmpdir(), 'pact-shell-'));
  onTestFinished(() => rmSync(checkout, { recursive: true }));
  const input = execFileSync('git', ['archive', VERSION_0_6, `${DEPLOY}/pact-node`], { cwd: PROJECT });
  execFileSync('tar', ['-xC', checkout], { input });
  const program = join(checkout, DEPLOY, 'pact-node/pact-node');
  const set = (words: string) =>
    admin(cluster, ...`set files /etc/motd --vcluster outdated --content ${words}`.split(' '));

  await admin(cluster, 'node', 'assign', 'outdated1', 'outdated', '--create');
  await set('booted');
  const image = new Image(cluster, 'outdated1');
  const { code, output } = await run('sh', [program, 'boot', '--root', image.root]);
  expect([code, image.read('/etc/motd')], output).toEqual([0, 'booted']);
  image.watch(program);
  await expect
    .poll(() => set('planned --rollout 1 --plan').catch(String), { timeout: 60_000 })
    .toContain('outdated1: needs a newer pact-node');
  await set('committed --wait');
  expect(image.read('/etc/motd')).toBe('committed');

  await admin(cluster, 'policy', 'set', 'outdated', '--set', 'rollout=1,100%');
  await expect(set('refused --wait')).rejects.toThrow('install pact-node 0.21 or newer');
  expect(image.read('/etc/motd')).toBe('committed');
});

it('the released pact-node takes part in the rollouts of the policy', async () => {
  await admin(cluster, 'node', 'assign', 'mixed[1-2]', 'mixed', '--create');
  const [released, present] = [new Image(cluster, 'mixed1'), new Image(cluster, 'mixed2')];
  released.put('/etc/pact/hooks/health', '#!/bin/sh\n! grep bad "${0%/pact/*}/motd"\n', 0o755);
  released.watch(join(RELEASE, DEPLOY, 'pact-node/pact-node'));
  present.watch();
  const set = (...words: string[]) =>
    admin(
      cluster,
      'set',
      'files',
      '/etc/motd',
      '--vcluster',
      'mixed',
      '--wait-timeout',
      '2m',
      '--content',
      ...words,
    );
  await set('old');
  await admin(cluster, 'policy', 'set', 'mixed', '--set', 'rollout=1,100%', '--set', 'healthy_seconds=0');
  expect(await set('good')).toContain('mixed[1-2]: passed');
  await expect(set('bad', '--max-failed', '0')).rejects.toThrow('was reverted');
  expect([released.read('/etc/motd'), present.read('/etc/motd')]).toEqual(['good', 'good']);
  await set('together', '--together');
  await expect.poll(() => released.read('/etc/motd')).toBe('together');
});
