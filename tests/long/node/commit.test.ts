/** `pact-node commit`: a manual change is on the node again after a boot from the clean image. */
import { chmodSync, readlinkSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, run } from '../../system/node/image.ts';

let cluster: SecuredCluster;

beforeEach((context) => {
  needs(context, 'curl');
});

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    nodes: 3,
    computeNodes: ['a1', 'b1', 'c1', 'e1', 'f1', 'g1', 'p1', 'r1'],
    users: true,
  });
});

afterAll(() => cluster.stop());

const pact = (...args: string[]) => admin(cluster, ...args);

async function tokenOf(role: string): Promise<{ PACT_TOKEN: string }> {
  return { PACT_TOKEN: String((await cluster.as(role)).get('authorization')[0]).replace('Bearer ', '') };
}

/** Boots a node from a clean image. It asks the member with this ID, which need not be the leader. */
async function boot(name: string, member: number): Promise<Image> {
  const image = new Image(cluster, name, [cluster.node(member)]);
  image.put('/proc/sys/vm/swappiness', '60\n');
  expect((await image.run('boot')).code).toBe(0);
  return image;
}

it('files, links, deletions and sysctls survive a reboot, with the author and the declared units', async () => {
  await pact('node', 'assign', 'a1', 'a', '--create');
  await pact(
    'set',
    'files',
    '/etc/issue',
    '--content',
    '{{node.name}}',
    '--template',
    '--reload',
    'sshd',
    '--vcluster',
    'a',
  );
  await pact('set', 'files', '/etc/motd', '--content', 'hello', '--vcluster', 'a');
  const image = await boot('a1', 2);
  image.put('/etc/issue', 'by hand {{ kept }}');
  image.put('/etc/new key', 'only for root', 0o600);
  image.put('/proc/sys/vm/swappiness', '5\n');
  symlinkSync('issue', image.at('/etc/issue.net'));
  rmSync(image.at('/etc/motd'));
  const paths = ['/etc/issue', '/etc/new key', '/etc/issue.net', '/etc/motd', '/proc/sys/vm/swappiness'];
  const { code, output } = await image.run(
    'commit',
    [...paths, '-m', 'für "later"'],
    await tokenOf('pact-ops-a'),
  );
  expect(output).toMatch(
    /^\/etc\/issue was a template.*\n\/etc\/new key is stored as a secret\ncommitted \d+ to node a1\n$/u,
  );
  expect(code).toBe(0);

  const next = await boot('a1', 2);
  expect(paths.map((path) => next.read(path))).toEqual([
    'by hand {{ kept }}',
    'only for root',
    'by hand {{ kept }}',
    undefined,
    '5',
  ]);
  expect([readlinkSync(next.at('/etc/issue.net')), statSync(next.at('/etc/new key')).mode & 0o777]).toEqual([
    'issue',
    0o600,
  ]);
  const entry = await pact('show', /\d+/u.exec(output)?.[0] ?? '', '--json');
  for (const part of ['"role":"pact-ops-a"', 'für \\"later\\"', '"reload":["sshd'])
    expect(entry).toContain(part);
});

it('a rollback deletes a committed addition, and reports what has no known former state', async () => {
  await pact('node', 'assign', 'e1', 'e', '--create');
  const image = await boot('e1', 1);
  const paths = ['/etc/sudoers.d/hand', '/etc/fstab', '/proc/sys/vm/swappiness'];
  for (const path of paths) image.put(path, '5\n');
  const { output } = await image.run('commit', [...paths, '-m', 'why'], await tokenOf('pact-ops-e'));
  expect((await image.run('apply')).code).toBe(0);
  await pact('rollback', '--change', /\d+/u.exec(output)?.[0] ?? '');
  const differences = async () =>
    (await image.run('apply')).output.split('\n').filter((line) => line.startsWith('differs'));
  await vi.waitFor(async () => {
    expect(await differences()).toEqual([
      expect.stringContaining('files /etc/fstab (no longer declared'),
      'differs: kernel vm.swappiness (needs reboot)',
    ]);
  }, 60_000);
  expect(image.read('/etc/sudoers.d/hand')).toBeUndefined();
  for (const path of paths.slice(1)) image.put(path, '60\n');
  expect(await differences()).toEqual([]);
});

it('a file in a closed folder is a secret, and a file that has become a secret ends like one', async () => {
  await pact('node', 'assign', 'f1', 'f', '--create');
  const image = await boot('f1', 1);
  const paths = ['/etc/closed/inner/file', '/etc/s3'];
  for (const path of paths) image.put(path, `text of ${path}`);
  chmodSync(image.at('/etc/closed'), 0o700);
  const { output } = await image.run('commit', [...paths, '-m', 'why'], await tokenOf('pact-ops-f'));
  expect(output).toMatch(/^\/etc\/closed\/inner\/file is stored as a secret\ncommitted/u);
  expect((await image.run('apply')).code).toBe(0);
  await pact('set', 'files', '/etc/s3', '--content', 'hidden', '--secret', '--node', 'f1');
  expect((await image.run('apply')).code).toBe(0);
  expect(image.read('/etc/s3')).toBe('hidden');
  await pact('unset', 'files', '/etc/s3', '--node', 'f1');
  expect((await image.run('apply')).code).toBe(0);
  expect(image.read('/etc/s3')).toBeUndefined();
});

it('a certificate alone, another virtual cluster and unusable paths are refused', async () => {
  await pact('node', 'assign', 'b1', 'b', '--create');
  const image = await boot('b1', 1);
  image.put('/etc/app.conf', 'password = hunter2hunter2\n');
  image.put('/etc/plain', 'x');
  const before = await pact('log');
  const refusal = async (path: string, role = 'pact-ops-b') => {
    const { code, output } = await image.run('commit', [path, '-m', 'why'], await tokenOf(role));
    expect(code).toBe(3);
    return output;
  };
  expect(await refusal('/etc/plain', 'pact-ops-a')).toContain('not allowed');
  expect(await refusal('/etc/plain', 'pact-viewer-b')).toContain('not allowed');
  expect(await refusal('/etc/app.conf')).toContain('pass --secret or --no-secret');
  expect(await refusal('/etc/typo')).toContain('neither on the node nor declared');
  expect(await refusal('/etc/pact/node.key')).toContain('cannot be declared');
  expect(await refusal('/etc/pact/version')).toContain('the journal itself creates this file');
  const tls = ['--cacert', image.at('/etc/pact/server-ca.pem'), '--cert', image.at('/etc/pact/node.pem')];
  const url = `https://${cluster.node(1).grpc}/boot/b1/commit`;
  expect(
    (await run('curl', ['-s', ...tls, '--key', image.at('/etc/pact/node.key'), '-d', 'x', url])).output,
  ).toBe('a node cannot commit: use the token of an administrator\n');
  expect(await pact('log')).toBe(before);
});

it('a policy with two people holds the commit until it is approved', async () => {
  await pact('node', 'assign', 'c1', 'c', '--create');
  await pact('policy', 'set', 'c', '--set', 'two_person_approval=true');
  const image = await boot('c1', 3);
  image.put('/etc/issue', 'by hand');
  const { output } = await image.run('commit', ['/etc/issue', '-m', 'why'], await tokenOf('pact-ops-c'));
  const [, id = ''] = /policy approve (\d+)/u.exec(output) ?? expect.fail(output);
  expect((await boot('c1', 1)).read('/etc/issue')).toBeUndefined();
  const token = await cluster.provider.token({ pact_role: ['pact-platform-admin'] }, { subject: 'second' });
  const second = [
    '--endpoint',
    cluster.node(1).grpc,
    '--ca',
    cluster.file('server-ca.pem'),
    '--token',
    token,
  ];
  expect(await runHere([...second, 'policy', 'approve', id])).toMatchObject({ code: 0 });
  const leader = JSON.parse(await pact('status', '--json')) as { leader_id: number };
  expect((await boot('c1', leader.leader_id)).read('/etc/issue')).toBe('by hand');
});

it('secured members share the key of secrets, and an encrypted one survives a reboot', async () => {
  await pact('secret', 'encrypt', cluster.file('secrets.key'));
  await pact('node', 'assign', 'g1', 'g', '--create');
  const image = await boot('g1', 2);
  image.put('/etc/key', 'only for root', 0o600);
  const { code, output } = await image.run('commit', ['/etc/key', '-m', 'key'], await tokenOf('pact-ops-g'));
  expect(code, output).toBe(0);
  expect((await boot('g1', 2)).read('/etc/key')).toBe('only for root');
  expect(await pact('secret', 'status')).toMatch(/contents with key \w+ +[1-9].*without encryption +0/su);
});

it('a certificate is enough to commit what a node prints, through any member', async () => {
  await pact('node', 'assign', 'p1', 'p', '--create');
  await pact('certs', 'issue', 'ada', '--role=pact-ops-p', `--dir=${cluster.folder}`);
  await pact('certs', 'issue', 'vera', '--role=pact-viewer-p', `--dir=${cluster.folder}`);
  const image = await boot('p1', 1);
  const commitAs = (user: string, printed: string, node = 'p1', member = 1) => {
    image.put('/printed', printed);
    return runHere([
      ...['node', 'commit', node, '-f', image.at('/printed')],
      `--endpoint=${cluster.node(member).grpc}`,
      `--ca=${cluster.file('server-ca.pem')}`,
      `--cert=${cluster.file(`user-${user}/client.pem`)}`,
      `--key=${cluster.file(`user-${user}/client.key`)}`,
    ]);
  };
  const content = 'by hand\n'.repeat(20_000);
  image.put('/etc/kept', content);
  const { output } = await image.run('commit', ['/etc/kept', '-m', 'keep it', '--print']);
  expect((await commitAs('vera', output)).code).toBe(4);
  expect((await commitAs('ada', output.slice(0, 1_000))).code).toBe(2);
  expect((await commitAs('ada', output, 'a1')).stderr).toContain('come from node p1');
  for (const member of [1, 2, 3]) {
    const { stdout, stderr } = await commitAs('ada', output, 'p1', member);
    expect(stdout + stderr).toMatch(/^\/etc\/kept\ncommitted \d+ to node p1\n$/u);
  }
  expect(await pact('log', '--node', 'p1')).toMatch(/cert:ada .*keep it/u);
  expect((await boot('p1', 1)).read('/etc/kept')).toBe(content.trimEnd());
});

it('replaces the same file in an open rollout, and names that rollout', async () => {
  await pact('node', 'assign', 'r1', 'r', '--create');
  const image = await boot('r1', 2);
  await pact(
    'set',
    'files',
    '/etc/motd',
    '--content',
    'waiting',
    '--node',
    'r1',
    '--rollout',
    '1',
    '--drain',
  );
  image.put('/etc/motd', 'by hand');
  const { output } = await image.run('commit', ['/etc/motd', '-m', 'newer'], await tokenOf('pact-ops-r'));
  expect(output).toMatch(/^replaces .*motd.* of rollout-\d+.*\ncommitted \d+ to node r1\n$/u);
  expect((await boot('r1', 2)).read('/etc/motd')).toBe('by hand');
});
