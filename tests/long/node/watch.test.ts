/** Commits reach nodes that run `pact-node watch`, and `--wait` tells when they have. */
import { mkdirSync } from 'node:fs';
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
  const computeNodes = ['a1', 'a2', 'a3', 'b1', 'b2', 'c1', 'd1', 'e1', 'f1', 'g1'];
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes });
});

afterAll(() => cluster.stop());

const pact = (...args: string[]) => admin(cluster, ...args);
const attempt = (...args: string[]) => runHere(['--endpoint', cluster.localSocket(1), ...args]);

/** Starts a node in the virtual cluster with the first letter of its name. */
async function watching(name: string, members = cluster.nodes): Promise<Image> {
  await pact('node', 'assign', name, name.charAt(0), '--create');
  const image = new Image(cluster, name, members);
  image.watch();
  await vi.waitFor(async () => expect(await pact('node', 'show', name)).toContain('Committed'), 60_000);
  return image;
}

it('--wait counts the nodes of all members, and names the others with their reasons', async () => {
  const [first, second] = [await watching('a1', [cluster.node(2)]), await watching('a2', [cluster.node(3)])];
  expect(await pact('set', 'files', '/etc/motd', '--content', 'one', '--vcluster', 'a', '--wait')).toContain(
    'applied on 2 of 2\n',
  );
  expect([first.read('/etc/motd'), second.read('/etc/motd')]).toEqual(['one', 'one']);

  mkdirSync(second.at('/etc/issue'));
  await pact('node', 'assign', 'a3', 'a', '--create');
  const { code, stdout } = await attempt(
    'set',
    'files',
    '/etc/issue',
    '--content',
    'x',
    '--vcluster',
    'a',
    '--wait',
  );
  expect(stdout).toContain(
    'applied on 1 of 3\n  a2: files /etc/issue: failed: the path is a directory\n  a3: not connected\n',
  );
  expect(code).toBe(1);

  const again = ['set', 'files', '/etc/issue', '--content', 'x', '--mode', '0644', '--node', 'a2'];
  expect((await attempt(...again, '--wait-timeout', '5s')).stdout).toContain('applied on 0 of 1');

  // The problem of a2 is older than this change.
  expect(
    await pact('set', 'files', '/etc/motd', '--content', 'two', '--node', 'a2', '--wait', '--json'),
  ).toContain('{"applied":1,"total":1,"others":[]}');
});

it('a node follows a template when only another node changes', async () => {
  const image = await watching('b1');
  const template =
    '{% for n in nodes %}{{ n.name }} {% if n.address %}{{ n.address }}{% endif %};{% endfor %}';
  await pact('set', 'files', '/etc/hosts', '--content', template, '--template', '--vcluster', 'b', '--wait');
  await watching('b2');
  expect(await pact('set', 'network', 'eth0', 'ip=10.0.0.2/24', '--node', 'b2', '--wait')).toContain(
    '2 of 2',
  );
  expect(image.read('/etc/hosts')).toBe('b1 ;b2 10.0.0.2;');

  // Without a change, it waits for all nodes that the caller can read.
  const [token] = (await cluster.as('pact-ops-b')).get('authorization');
  const asOperator = ['--endpoint', cluster.node(1).grpc, '--ca', cluster.file('server-ca.pem')];
  image.put('/site.toml', '[vclusters.b]\nnodes = "b[1-2]"\n');
  const { stdout } = await runHere([
    ...asOperator,
    '--token',
    String(token).replace('Bearer ', ''),
    'apply',
    image.at('/site.toml'),
    '--wait',
  ]);
  expect(stdout).toBe('nothing to change\napplied on 2 of 2\n');

  // A node that lags does not hold up a change that its template cannot see.
  await image.stop();
  await pact('set', 'files', '/etc/motd', '--content', 'late', '--node', 'b1');
  const unrelated = ['set', 'files', '/etc/motd', '--content', 'x', '--node', 'b2', '--wait-timeout', '10s'];
  expect(await pact(...unrelated)).toContain('applied on 1 of 1');
  const [, before = ''] =
    /committed (\d+)/u.exec(await pact('set', 'files', '/etc/a', '--content', 'x', '--node', 'b2')) ?? [];
  await pact('set', 'files', '/etc/b', '--content', 'x', '--node', 'b2');
  expect(await pact('rollback', '--node', 'b2', '--to', before, '--wait-timeout', '10s')).toContain(
    'applied on 1 of 1',
  );
});

it('manual changes stay until the policy enforces, and an emergency holds commits back', async () => {
  const image = await watching('c1');
  const set = (path: string) => ['set', 'files', path, '--content', 'declared', '--vcluster', 'c', '--wait'];
  await pact(...set('/etc/a'));
  image.put('/etc/a', 'manual');
  await pact(...set('/etc/b'));
  expect(image.read('/etc/a')).toBe('manual');
  await vi.waitFor(async () => expect(await pact('node', 'show', 'c1')).toContain('files /etc/a'), 60_000);

  await pact('emergency', 'start', '--node', 'c1', '-m', 'a repair');
  await pact('policy', 'set', 'c', '--set', 'enforcement_mode=enforce');
  expect((await attempt(...set('/etc/c'))).stdout).toContain('c1: the node has an emergency');
  expect([image.read('/etc/a'), image.read('/etc/c')]).toEqual(['manual', undefined]);
  await pact('emergency', 'end', '--node', 'c1');
  await vi.waitFor(
    () => expect([image.read('/etc/a'), image.read('/etc/c')]).toEqual(['declared', 'declared']),
    60_000,
  );
});

it('an emergency that begins right after a boot protects a repair', async () => {
  await pact('node', 'assign', 'f1', 'f', '--create');
  await pact('set', 'files', '/etc/a', '--content', 'declared', '--vcluster', 'f');
  await pact('policy', 'set', 'f', '--set', 'enforcement_mode=enforce');
  const image = new Image(cluster, 'f1', [cluster.node(1)]);
  await image.run('boot');
  const booted = image.read('/etc/pact/state/bundle');
  await pact('emergency', 'start', '--node', 'f1', '-m', 'a repair');
  image.put('/etc/a', 'manual');
  image.watch();
  await vi.waitUntil(() => image.read('/etc/pact/state/bundle') !== booted, 60_000);
  expect(image.read('/etc/a')).toBe('manual');
});

it('a value that reaches no other node arrives, and so do its rollback and its end', async () => {
  const [image, path] = [await watching('g1'), '/proc/sys/vm/swappiness'];
  image.put(path, '60\n');
  const change = async (command: string, value: string): Promise<string> => {
    const output = await pact(...command.split(' '), '--node', 'g1', '--wait');
    expect(image.read(path)).toBe(value);
    return /\d+/u.exec(output)?.[0] ?? '';
  };
  const first = await change('set kernel vm.swappiness 1', '1');
  await change('set kernel vm.swappiness 2', '2');
  await change(`rollback --to ${first}`, '1');
  await change('set kernel vm.swappiness 3 --ttl 1h', '3');
  await change('unset kernel vm.swappiness', '60');
});

it('a node moves to another member when its own one stops', async () => {
  const image = await watching('d1', [cluster.node(2), cluster.node(3)]);
  for (const id of [2, 3]) {
    await cluster.restart(id);
    await pact(
      'set',
      'files',
      '/etc/motd',
      '--content',
      String(id),
      '--vcluster',
      'd',
      '--wait-timeout',
      '1m',
    );
    expect(image.read('/etc/motd')).toBe(String(id));
  }
});

it('only the node itself can wait, and only administrators get the secrets in its bundle too', async () => {
  await pact('node', 'assign', 'e1', 'e', '--create');
  const get = async (...credentials: string[]) => {
    const url = `https://${cluster.node(1).grpc}/boot/e1/changes`;
    const options = [
      '-s',
      '-o',
      '/dev/null',
      '-w',
      '%{http_code}',
      '--cacert',
      cluster.file('server-ca.pem'),
    ];
    return (await run('curl', [...options, ...credentials, url])).output;
  };
  const node = (name: string) =>
    ['pem', 'key'].flatMap((part, at) => [
      at === 0 ? '--cert' : '--key',
      cluster.file(`node-${name}/client.${part}`),
    ]);
  const user = async (role: string) => [
    '-H',
    `authorization: ${String((await cluster.as(role)).get('authorization')[0])}`,
  ];
  const callers = [node('e1'), node('a1'), await user('pact-platform-admin'), await user('pact-ops-e'), []];
  expect(await Promise.all(callers.map((each) => get(...each)))).toEqual(['412', '403', '403', '403', '401']);
  await pact('set', 'files', '/etc/key', '--content', 'the secret of e', '--secret', '--vcluster', 'e');
  const search = 'curl -sf "$@" | gzip -cdf | grep -ac "the secret of e"';
  const url = `https://${cluster.node(1).grpc}/boot/e1/bundle`;
  const found = callers.map((each) =>
    run('sh', ['-c', search, 'sh', '--cacert', cluster.file('server-ca.pem'), ...each, url]),
  );
  expect((await Promise.all(found)).map(({ output }) => Number(output))).toEqual([1, 0, 1, 0, 0]);
});
