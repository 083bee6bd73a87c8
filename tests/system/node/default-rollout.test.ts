/** The policy `rollout`, with the commands that an administrator types and nodes that run `pact-node watch`. */
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { Image } from './image.ts';

let cluster: SecuredCluster;

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    nodes: 1,
    computeNodes: ['a1', 'a2', 'c1', 'd1', 'd2', 'h1', 'e1', 'e2', 'e3', 'p1', 't1', 't2'],
  });
});

afterAll(() => cluster.stop());

/** Returns both outputs. */
async function pact(line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await runHere(['--endpoint', cluster.localSocket(1), ...line.split(' ')]);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

const POLICY = 'policy = { rollout = "1,100%", healthy_seconds = 0, max_down = 2, max_failed = "0%" }';
const file = (name: string, text: string, more = ''): string =>
  `files."/etc/${name}" = { content = "${text}\\n"${more} }`;

/** Writes a site with one virtual cluster, and returns the command that applies it. */
function apply(nodes: string, ...lines: readonly string[]): string {
  const path = cluster.file(`${nodes.charAt(0)}.toml`);
  writeFileSync(
    path,
    ['accept_loss = ["login:root"]', `[vclusters.${nodes.charAt(0)}]`, `nodes = "${nodes}"`, ...lines].join(
      '\n',
    ),
  );
  return `apply ${path}`;
}

async function watching(name: string): Promise<Image> {
  const image = new Image(cluster, name, [cluster.node(1)]);
  image.watch();
  await pact(`set files /etc/ready --content yes --node ${name} --now --wait-timeout 1m`);
  return image;
}

it('commits the first site at once, and later reverts a bad change without any flag', async () => {
  const site = (text: string): string => apply('a[1-2]', POLICY, file('motd', text));
  expect(await pact(site('old'))).toContain('no affected node runs pact-node now');
  const nodes = [await watching('a1'), await watching('a2')];
  const texts = (): unknown => nodes.map((node) => node.read('/etc/motd'));
  for (const node of nodes)
    node.put(
      '/etc/pact/hooks/health',
      '#!/bin/sh\necho "slurm:node,users is not checked: no answer"\n! grep bad "${0%/pact/*}/motd"\n',
      0o755,
    );

  expect(await pact(`${site('bad')} --plan`, 6)).toMatch(
    /a rollout in the waves 1,100%.*at most 2 nodes out of service, and 0 set aside.*no node will drain.*loss of login:root/su,
  );
  expect(await pact(`${site('bad')} --wait`, 1)).toContain('was reverted');
  await vi.waitFor(() => expect(texts()).toEqual(['old', 'old']), 60_000);

  const done = await pact(`${site('new')} --wait`);
  expect(done).toContain('slurm:node,users is not checked: no answer');
  expect(done).toContain('[accept-loss: login:root]');
  expect(texts()).toEqual(['new', 'new']);
  expect(await pact(`rollback --change ${String(/as entry (\d+)/u.exec(done)?.[1])} --wait`)).toContain(
    'started rollout-',
  );
  expect(texts()).toEqual(['old', 'old']);
  expect(await pact('set files /etc/x --content x --vcluster a --ttl 1h --wait')).toContain('complete');
  expect(nodes.map((node) => node.read('/etc/x'))).toEqual(['x', 'x']);
  expect(await pact('rollback --vcluster a --to 0 --only files/etc/motd --plan')).toContain(
    'will be a rollout',
  );
  expect(await pact('node reset a1 --plan')).toContain('will be a rollout');
});

it('says that nothing will be reverted without the policy, and follows a policy that comes with the change', async () => {
  expect(await pact(apply('c1', file('motd', 'old')))).not.toContain('reverted');
  const node = await watching('c1');
  expect(await pact(apply('c1', file('motd', 'new')))).toMatch(/nothing will be reverted.*policy\.rollout/u);
  expect(await pact(`${apply('c1', file('motd', 'x'))} --drain`, 2)).toContain('add policy.rollout');
  const lines = [
    'variables.port = { content = "7", together = true }',
    file('motd', '{{variables.port}}', ', template = true'),
  ];
  expect(await pact(`${apply('c1', POLICY, ...lines)} --wait`)).toContain('started rollout-');
  expect(node.read('/etc/motd')).toBe('7');
  expect(await pact(apply('c1', POLICY, ...lines))).toBe('nothing to change\n');
  expect(await pact('set variables port 8 --vcluster c --plan')).toContain(
    'together because of variables port',
  );
});

it('keeps the new output of a template with `drain` from a busy node, and does not call it applied', async () => {
  const template = file('driver', '{{variables.version}}', ', template = true, drain = true');
  const site = (version: string): string =>
    apply('d[1-2]', POLICY, `variables.version = "${version}"`, template);
  await pact(site('1'));
  const [busy, idle] = await Promise.all([watching('d1'), watching('d2')]);
  busy.put('/etc/pact/hooks/jobs', '#!/bin/sh\necho running\n', 0o755);
  expect(await pact(`${site('2')} --plan`, 6)).toContain('will drain because of files /etc/driver');
  expect(await pact(`${site('2')} --wait`)).toContain('d1: waiting for a job');
  await pact('set files /etc/motd --content new --vcluster d --now --wait-timeout 1m');
  expect([busy.read('/etc/driver'), idle.read('/etc/driver')]).toEqual(['1', '2']);
  expect(await pact(`${site('2')} --wait-timeout 1s`, 1)).toContain('d1: the node waits until it is idle');
});

it('reverts a file with `drain` only after the job that has started since', async () => {
  const site = (version: string): string =>
    apply('e[1-3]', POLICY, file('driver', version, ', drain = true'), file('note', version));
  await pact(site('1'));
  const [first, busy, unsure] = await Promise.all([watching('e1'), watching('e2'), watching('e3')]);
  unsure.put('/etc/pact/hooks/jobs', '#!/bin/sh\necho no scheduler; exit 1\n', 0o755);
  busy.put('/etc/pact/hooks/jobs', '#!/bin/sh\necho running\n', 0o755);
  first.put(
    '/etc/pact/hooks/idle',
    '#!/bin/sh\nwhile [ -s "${0%/pact/*}/job" ]; do sleep 0.2; done\n',
    0o755,
  );
  first.put('/etc/pact/hooks/undone', '#!/bin/sh\ncd "${0%/pact/*}" && cp driver seen\n', 0o755);
  const [name] = /rollout-\d+/u.exec(await pact(site('2'))) ?? [''];
  const shows = (line: string, text: string): Promise<void> =>
    vi.waitFor(async () => expect(await pact(line)).toContain(text), { timeout: 60_000, interval: 300 });
  await shows(`rollout status ${name}`, 'waits for running jobs');
  await shows(`rollout status ${name}`, 'no scheduler');

  first.put('/etc/job', '1893456000');
  first.put('/etc/pact/hooks/jobs', '#!/bin/sh\ncat "${0%/pact/*}/job"\n', 0o755);
  await pact(`rollout abort ${name}`);
  await pact('set files /etc/motd --content new --node e1 --now --wait-timeout 1m');
  expect([first.read('/etc/driver'), first.read('/etc/motd')]).toEqual(['2', 'new']);
  expect(await pact(`rollout status ${name}`)).toContain('e1: waits until it is idle');
  await shows(`rollout status ${name} --json`, '2030-01-01T00:00:00');
  expect(await pact(`${site('1')} --wait-timeout 1s`, 1)).toContain('e1: the node waits until it is idle');

  await pact('set files /etc/note --content 3 --vcluster e --now');
  first.put('/etc/job', '');
  await shows(`rollout status ${name}`, 'reverted on 1 of 1');
  expect([first.read('/etc/driver'), first.read('/etc/seen')]).toEqual(['1', '1']);
  const revert = /(\d+) .*reverted after a drain/u.exec(await pact('history files /etc/driver --node e1'));
  expect(await pact(`show ${String(revert?.[1])}`)).toMatch(/files \(1\)\s+~ \/etc\/driver.*-2\s+\+1/su);
});

it('shows why a node cannot drain', async () => {
  await pact(apply('h1', POLICY, file('motd', 'old')));
  const node = await watching('h1');
  node.put('/etc/pact/hooks/idle', '#!/bin/sh\necho no controller >&2; exit 3\n', 0o755);
  const [name] = /rollout-\d+/u.exec(
    await pact(apply('h1', POLICY, file('motd', 'new', ', drain = true'))),
  ) ?? [''];
  await vi.waitFor(
    async () =>
      expect(await pact(`rollout status ${name}`)).toMatch(/cannot drain.*status 3.*no controller/su),
    60_000,
  );
});

it('drains for a package if the same change turns on the management of packages', async () => {
  await pact(apply('p1', POLICY, file('motd', 'old')));
  (await watching('p1')).put('/etc/pact/hooks/jobs', '#!/bin/sh\necho running\n', 0o755);
  const managed = apply(
    'p1',
    POLICY.replace('{', '{ manage_packages = true,'),
    'packages.munge = "0.5.15-2"',
  );
  const [name] = /rollout-\d+/u.exec(await pact(managed)) ?? [''];
  await vi.waitFor(
    async () => expect(await pact(`rollout status ${name}`)).toContain('p1: waiting for a job'),
    { timeout: 60_000, interval: 300 },
  );
});

it('plans from what each node has, also while a rollout has reached only some of them', async () => {
  await pact(apply('t[1-2]', POLICY, 'variables.rack = "r1"'));
  const canary = await watching('t1');
  const template = file('rack', '{{variables.rack}}', ', template = true');
  await pact(
    `${apply('t[1-2]', POLICY, 'variables.rack = "r1"', 'variables.row = "7"', template)} --healthy-for 1h`,
  );
  await vi.waitFor(() => expect(canary.read('/etc/rack')).toBe('r1'), 60_000);

  const variable = 'set variables rack r2 --vcluster t --now';
  expect(await pact(`${variable} --plan`)).toMatch(/^node t1:.*\/etc\/rack.*-r1\s+\+r2/msu);
  await pact(variable);
  await vi.waitFor(() => expect(canary.read('/etc/rack')).toBe('r2'), 60_000);

  const reader = 'set files /etc/row --content row-{{variables.row}} --template --node t1 --now';
  expect(await pact(`${reader} --plan`)).toContain('+row-7');
});
