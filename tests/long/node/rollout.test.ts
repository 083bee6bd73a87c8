/** Staged rollouts with three secured members, and nodes that run `pact-node watch`. */
import { createHash } from 'node:crypto';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { runHere, startCli } from '../../support/server/run-cli.ts';
import { filesWith } from '../../system/secrets/disk-search.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, run } from '../../system/node/image.ts';

const PATIENCE_MS = 60_000;
/** A busy machine must not make a node look silent. */
const QUICK = ['--healthy-for', '0s', '--silent-after', '10m'];

let cluster: SecuredCluster;

beforeEach((context) => {
  needs(context, 'curl');
});

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    nodes: 3,
    computeNodes: ['a1', 'a2', 'b1', 'b2', 'c1', 'c2', 'd1', 'e1', 'f1', 'g1', 'g2', 'o1', 'q1', 'q2', 'r1'],
  });
});

afterAll(() => cluster.stop());

const pact = (...args: string[]) => admin(cluster, ...args);
const attempt = (...args: string[]) => runHere(['--endpoint', cluster.localSocket(1), ...args]);
const status = async () => JSON.parse(await pact('rollout', 'status', '--json')) as RolloutStatus;

async function access(role: string): Promise<readonly string[]> {
  const token = String((await cluster.as(role)).get('authorization')[0]).replace('Bearer ', '');
  return ['--endpoint', cluster.node(2).grpc, '--ca', cluster.file('server-ca.pem'), '--token', token];
}

const as = async (role: string, ...args: string[]) => runHere([...(await access(role)), ...args]);

/** Starts the two nodes of a virtual cluster, on different members. */
async function watching(vcluster: string): Promise<readonly [Image, Image]> {
  await pact('node', 'assign', `${vcluster}[1-2]`, vcluster, '--create');
  const image = (at: number): Image => new Image(cluster, `${vcluster}${String(at)}`, [cluster.node(at + 1)]);
  const images = [image(1), image(2)] as const;
  for (const each of images) each.watch();
  await pact('set', 'files', '/etc/motd', '--content', 'old', '--vcluster', vcluster, '--wait-timeout', '1m');
  return images;
}

/** Returns the text of a node's archive on each member. */
function archives(node: string, path: string): Promise<readonly string[]> {
  const script = `curl -sf --cacert "$1" --cert "$2.pem" --key "$2.key" "$3" | tar -xO --wildcards "*$4"`;
  const files = [cluster.file('server-ca.pem'), cluster.file(`node-${node}/client`)];
  return Promise.all(
    cluster.nodes.map(async ({ grpc }) =>
      (await run('sh', ['-c', script, 'sh', ...files, `https://${grpc}/boot/self.tar`, path])).output.trim(),
    ),
  );
}

it('a failed health hook undoes a required rollout at its first node, and the status has the output', async () => {
  const [first, second] = await watching('a');
  const health =
    '#!/bin/sh\n! grep bad "${0%/pact/*}/motd" || { printf "\\033[1m$(seq 999)"; echo "NHC: \'no\' $"; exit 3; }\n';
  first.put('/etc/pact/hooks/health', health, 0o755);
  await pact('policy', 'set', 'a', '--set', 'required_rollout=1,100%');
  const set = (text: string) => ['set', 'files', '/etc/motd', '--content', text, '--vcluster', 'a'];
  expect((await attempt(...set('bad'))).stderr).toContain('requires a rollout with the waves 1,100%');
  expect(await pact(...set('bad'), '--rollout', '1', '--dry-run')).toContain('dry run');
  expect((await as('pact-ops-b', ...set('bad'), '--rollout', '1')).code).toBe(4);

  const { code, stdout } = await as('pact-ops-a', ...set('bad'), '--rollout', '1', ...QUICK, '--wait');
  expect([code, stdout]).toEqual([
    1,
    expect.stringContaining('a1: failed: the hook health has ended with status 3\n'),
  ]);
  expect(stdout).toContain("999NHC: 'no' $");
  const entry = await pact('show', String((await status()).ended_by), '--json');
  expect(JSON.parse(entry)).toMatchObject({
    entry_type: 'Rollback',
    scope: { Node: 'a1' },
    rollout: {
      failures: [
        {
          nodes: ['a1'],
          output: expect.stringMatching(/^the hook .* 3 \(output: sha256:\w{64}\)$/u) as string,
        },
      ],
    },
  });
  expect((await as('pact-ops-b', 'rollout', 'status')).stdout).toBe('no rollouts\n');
  await vi.waitFor(() => expect(first.read('/etc/motd')).toBe('old'), PATIENCE_MS);

  expect(await pact(...set('good'), '--rollout', '1', ...QUICK, '--wait')).toContain('a[1-2]: passed');
  expect([first.read('/etc/motd'), second.read('/etc/motd')]).toEqual(['good', 'good']);
  await pact('rollback', '--change', String((await status()).ended_by));
  await pact('policy', 'set', 'a', '--set', 'required_rollout=');
  await pact(...set('plain'));
});

it('the reader of one node does not get the output of a node in another virtual cluster', async () => {
  const images = [
    new Image(cluster, 'd1', [cluster.node(1)]),
    new Image(cluster, 'e1', [cluster.node(1)]),
  ] as const;
  for (const name of ['d', 'e']) await pact('node', 'assign', `${name}1`, name, '--create');
  for (const each of images) each.watch();
  images[1].put('/etc/pact/hooks/health', '#!/bin/sh\necho swordfish; exit 1\n', 0o755);
  const set = ['set', 'files', '/etc/motd', '--node', 'd1,e1', '--content'];
  await pact(...set, 'old', '--wait-timeout', '1m');
  expect((await attempt(...set, 'new', '--rollout', '1', ...QUICK, '--wait')).stdout).toContain('swordfish');
  const read = async (line: string) =>
    (await as('pact-ops-d', ...line.split(' '), '--node', 'd1', '--json')).stdout;
  for (const line of ['log', 'log --inherited', 'history files /etc/motd'])
    await vi.waitFor(async () => {
      const last = (await read(line)).trim().split('\n').at(-1);
      expect(last).toContain('undone: wave 2 failed');
      expect(last).not.toMatch(/swordfish|"e1"/u);
    }, PATIENCE_MS);
  expect(await read('history files /etc/motd --own')).not.toContain('swordfish');
  expect(await read('log --inherited --grep swordfish')).toBe('');
});

it('each path gives a node the version of its wave, also for templates that read other nodes', async () => {
  const [first, second] = await watching('b');
  const template = '{% for n in nodes %}{{ n.name }}={{ n.variables.rack | default: "none" }};{% endfor %}';
  await pact('set', 'files', '/etc/racks', '--content', template, '--template', '--vcluster', 'b', '--wait');
  const idle = '#!/bin/sh\ntouch "$0.began"\nuntil [ -e "$0.over" ]; do sleep 0.1; done\n';
  first.put('/etc/pact/hooks/idle', idle, 0o755);
  first.put('/etc/pact/hooks/resume', '#!/bin/sh\n[ -e "$0.works" ] && touch "$0.done"\n', 0o755);
  const [old, changed] = ['b1=none;b2=none;', 'b1=7;b2=none;'];
  const variable = ['set', 'files', '/etc/pact/variables/rack', '--content', '7'];
  await pact(...variable, '--node', 'b1', '--rollout', '1', ...QUICK);
  await vi.waitFor(() => expect(first.read('/etc/pact/hooks/idle.began')).toBe(''), PATIENCE_MS);
  const { name } = await status();
  await pact('rollout', 'pause');
  expect(await pact(...variable, '--node', 'b1', '--now', '--plan')).toContain(`of ${name} by`);
  expect((await as('pact-ops-a', 'rollout', 'abort', name)).code).toBe(4);
  await vi.waitFor(
    async () => expect(await archives('b1', 'etc/racks')).toEqual([changed, changed, changed]),
    PATIENCE_MS,
  );
  expect(await archives('b2', 'etc/racks')).toEqual([old, old, old]);
  expect((await pact('file', 'get', '/etc/racks', '--node', 'b1')).trim()).toBe(changed);
  expect(first.read('/etc/racks')).toBe(old);

  first.put('/etc/pact/hooks/idle.over', '');
  await vi.waitFor(
    async () => expect(await pact('rollout', 'status')).toContain('b1: checking: the hook resume fails'),
    PATIENCE_MS,
  );
  first.put('/etc/pact/hooks/resume.works', '');
  await vi.waitFor(
    async () => expect(await pact('rollout', 'status')).toContain('b1: passed\n  b2: pending'),
    PATIENCE_MS,
  );
  expect([
    first.read('/etc/racks'),
    first.read('/etc/pact/hooks/resume.done'),
    second.read('/etc/racks'),
  ]).toEqual([changed, '', old]);
  await pact('rollout', 'resume', name);
  await pact('rollout', 'status', name, '--wait');
  expect(second.read('/etc/racks')).toBe(changed);
});

it('boots and subscriptions follow the wave and its undoing, and a silent node fails', async () => {
  const [first] = await watching('c');
  first.put('/etc/pact/hooks/idle', '#!/bin/sh\ntouch "$0.began"\nexec sleep 600\n', 0o755);
  const booted = async (node: string) =>
    (JSON.parse((await as('pact-ops-c', 'boot', node, '--json')).stdout) as { config: { packages: object } })
      .config.packages;
  const start = ['set', 'packages', 'nhc', '1.4', '--rollout', '1'];
  const { sequence } = JSON.parse(await pact(...start, '--vcluster', 'c', ...QUICK, '--json')) as {
    sequence: number;
  };
  await vi.waitFor(async () => expect(await booted('c1')).toEqual({ nhc: { value: '1.4' } }), PATIENCE_MS);
  expect(await booted('c2')).toEqual({});
  expect(await pact('rollout', 'abort', '-m', 'too slow')).toContain('reverted');
  await vi.waitFor(async () => expect(await booted('c1')).toEqual({}), PATIENCE_MS);
  const watcher = startCli([
    ...(await access('pact-ops-c')),
    'watch',
    '--node',
    'c1',
    '--from',
    String(sequence),
    '--json',
  ]);
  onTestFinished(() => void watcher.kill());
  let updates = '';
  watcher.stdout.on('data', (text: Buffer) => (updates += text.toString()));
  await vi.waitFor(
    () => expect(updates).toMatch(/^.*"Add","key":"nhc".*\n.*"Remove","key":"nhc".*\n$/u),
    PATIENCE_MS,
  );

  await pact(...start, '--node', 'c1', '--silent-after', '5s');
  await vi.waitFor(async () => expect((await status()).wave).toBe(1), PATIENCE_MS);
  await first.stop();
  expect((await attempt('rollout', 'status', '--wait')).stdout).toContain('c1: failed: silent for 5 s');
});

it('output that quotes a secret stays out of the entries, is encrypted, and is erased with the secret', async () => {
  await pact('secret', 'encrypt', cluster.file('1.key'));
  await pact('node', 'assign', 'f1', 'f', '--create');
  const image = new Image(cluster, 'f1');
  image.put('/etc/pact/hooks/health', '#!/bin/sh\ncat "${0%/pact/*}/db.env"; exit 2\n', 0o755);
  image.watch();
  const set = 'set files /etc/db.env --content quietmeadows --secret --vcluster f --rollout 1 --wait';
  expect((await attempt(...set.split(' '), ...QUICK)).stdout).toContain('quietmeadows');
  expect((await as('pact-viewer-f', 'rollout', 'status')).stdout).toMatch(
    /status 2 \(only administrators .*\)\n$/u,
  );
  expect(await pact('log', '--json')).not.toContain('quietmeadows');
  expect(cluster.nodes.flatMap(({ log }) => log).join()).not.toContain('quietmeadows');
  expect(filesWith('quietmeadows', ...cluster.nodes.map(({ id }) => cluster.dataDir(id)))).toEqual([]);

  await pact(
    'secret',
    'erase',
    `sha256:${createHash('sha256').update('quietmeadows\n').digest('hex')}`,
    '--yes',
  );
  expect(await pact('rollout', 'status')).toContain('status 2 (the output was erased)');
  expect(await pact('rollout', 'status', '--all')).toContain('swordfish');
});

/** Notes each run, and waits after the wave until the test lets it finish. */
const OBSERVE = `#!/bin/sh
cd "\${0%/pact/*}" && echo "$PACT_PHASE $*" >>runs
[ "$PACT_PHASE" = after ] || exec echo "works motd $1"
until [ -e finish ]; do sleep 0.1; done
[ -e killed ] || { touch killed && kill -KILL $$; }
printf 'working\\r\\033[31mbroken\\033[0m motd %s it has a typo' "$1"
`;

it('takes a report only from the observer, and compares it under a new leader', async () => {
  const [node] = await watching('g');
  const observer = new Image(cluster, 'o1');
  observer.put('/etc/pact/hooks/observe', OBSERVE, 0o755);
  await pact('node', 'assign', 'o1', 'o', '--create');
  await pact('policy', 'set', 'g', '--set', 'observers=["o1"]', '--set', 'rollout=1');
  const change = ['set', 'files', '/etc/motd', '--content', 'new', '--vcluster', 'g', ...QUICK];
  expect((await attempt(...change, '--plan')).stdout).toContain(
    'observer is not checked: o1 is not connected',
  );
  observer.watch();
  await pact('set', 'files', '/etc/ready', '--content', 'yes', '--node', 'o1', '--wait-timeout', '1m');
  expect((await attempt(...change, '--plan')).stdout).toContain('o1 will test a sample of each wave');
  await pact(...change);
  await vi.waitFor(() => expect(observer.read('/etc/runs')).toBe('before g1 g2\nafter g1'), PATIENCE_MS);

  const header = (await run('tar', ['-xOf', observer.at('/etc/pact/state/bundle'), 'header'])).output;
  const report = `${String((await status()).sequence + 4)} ${String(/^stamp (.*)/mu.exec(header)?.[1])}\nworks motd g1\n`;
  const sendAsNode = (name: string) =>
    run('curl', [
      ...['-sw', '%{http_code}', '--cacert', cluster.file('server-ca.pem'), '--data-binary', report],
      ...['--cert', node.at('/etc/pact/node.pem'), '--key', node.at('/etc/pact/node.key')],
      `https://${cluster.node(1).grpc}/boot/${name}/observed`,
    ]);
  expect((await sendAsNode('self')).output).toBe('closed\n200');
  expect((await sendAsNode('o1')).output).toMatch(/403$/u);

  await cluster.restart((JSON.parse(await pact('status', '--json')) as { leader_id: number }).leader_id);
  observer.put('/etc/finish', '');
  await vi.waitFor(() => expect(node.read('/etc/motd')).toBe('old'), PATIENCE_MS);
  expect(await pact('rollout', 'status')).toMatch(
    /g1: failed: observer:motd: it worked from o1 .* it has a typo/u,
  );
  // Only the kill has repeated the hook.
  expect(observer.read('/etc/runs')).toBe('before g1 g2\nafter g1\nafter g1');
});

it('pauses for required checks that the node does not have', async () => {
  await watching('q');
  await pact('policy', 'set', 'q', '--set', 'required_checks=["mount:/home"]', '--set', 'rollout=1');
  await pact('set', 'files', '/etc/motd', '--content', 'new', '--vcluster', 'q', ...QUICK);
  await vi.waitFor(
    async () =>
      expect(await pact('rollout', 'status')).toContain('the required check mount:/home is unknown'),
    PATIENCE_MS,
  );
});
