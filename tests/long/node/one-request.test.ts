/** Changes during open rollouts, with real nodes and roles. Each command goes through a follower. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { Image } from '../../system/node/image.ts';

const ROLES = {
  ann: 'pact-platform-admin',
  bob: 'pact-platform-admin',
  otto: 'pact-ops-e',
  vera: 'pact-viewer-e',
};
const POLICY = '--set rollout=1,100% --set healthy_seconds=0';

let cluster: SecuredCluster;
let follower = 1;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: ['a1', 'c1', 'd1'] });
  for (const name of 'acdef') await pact(`node assign ${name}1 ${name} --create`);
  follower = ((JSON.parse(await pact('status --json')) as { leader_id: number }).leader_id % 3) + 1;
});
afterAll(() => cluster.stop());

async function pact(line: string, subject: keyof typeof ROLES = 'ann', status = 0): Promise<string> {
  const token = await cluster.provider.token({ pact_role: ROLES[subject] }, { subject });
  const connection = [
    '--endpoint',
    cluster.node(follower).grpc,
    '--ca',
    cluster.file('server-ca.pem'),
    '--token',
    token,
  ];
  const { code, stdout, stderr } = await runHere([...connection, ...line.split(' ')]);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

const nameIn = (output: string): string => /started (rollout-\d+)/u.exec(output)?.[1] ?? output;

/** Starts a node whose job never ends. */
async function busy(name: string): Promise<Image> {
  const image = new Image(cluster, name, [cluster.node(1)]);
  image.put('/etc/pact/hooks/idle', '#!/bin/sh\nwhile [ -e "$0" ]; do sleep 1; done\n', 0o755);
  image.put('/etc/pact/hooks/jobs', '#!/bin/sh\necho unlimited\n', 0o755);
  image.watch();
  await vi.waitFor(
    async () =>
      expect(await pact(`set files /etc/x --content x --node ${name} --plan`)).toContain('will be a rollout'),
    { timeout: 60_000, interval: 500 },
  );
  return image;
}

it('rolls out an approved change if its node has started since the request', async () => {
  await pact(`policy set a ${POLICY} --set two_person_approval=true`);
  const request = await pact('set files /etc/motd --content new --node a1');
  expect(request).not.toContain('at once');
  const node = await busy('a1');
  const approve = /policy approve \d+/u.exec(request)?.[0] ?? '';
  await pact(approve, 'ann', 4);
  const approval = await pact(approve, 'bob');
  expect(approval).toMatch(/will be a rollout.*a1: expected as canar/su);
  await pact(`rollout status ${nameIn(approval)} --wait`);
  expect(node.read('/etc/motd')).toBe('new');
});

it('locks an account at once, while a change of its shell waits for a job', async () => {
  await pact(`policy set c ${POLICY}`);
  await pact('set users dave --uid 2000 --vcluster c');
  const node = await busy('c1');
  const shell = nameIn(await pact('set users dave --shell /bin/zsh --vcluster c --drain'));
  expect(await pact('set users dave --locked --vcluster c --plan', 'bob')).toMatch(
    /expected to take about \d min.*removes access.*--now/su,
  );
  await pact('set users dave --locked --vcluster c --now', 'bob');
  await vi.waitFor(() => expect(node.read('/etc/pact/users/dave')).toContain('"locked": true'), 60_000);
  await vi.waitFor(
    async () => expect(await pact(`rollout status ${shell}`)).toMatch(/running.*phases: 1 /su),
    { timeout: 60_000, interval: 500 },
  );
  await pact(`rollout abort ${shell}`);
  expect(await pact('get users dave --node c1')).toContain('locked');
});

it('applies a git revert while the change waits for a job', async () => {
  const cwd = cluster.file('site');
  const git = (line: string): unknown =>
    execFileSync(
      'git',
      `-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false ${line}`.split(' '),
      { cwd, stdio: 'pipe' },
    );
  const apply = (content: string): Promise<string> => {
    writeFileSync(
      `${cwd}/site.toml`,
      `name = "s"\nvclusters.d.files."/etc/driver" = { content = "${content}", drain = true }`,
    );
    for (const line of ['init', 'add .', 'commit -m next']) git(line);
    return pact(`apply ${cwd}`);
  };
  mkdirSync(cwd);
  await pact(`policy set d ${POLICY}`);
  await apply('old');
  const node = await busy('d1');
  const unwanted = nameIn(await apply('new'));
  git('revert --no-edit HEAD');
  expect(await pact(`apply ${cwd} --wait-timeout 1m`, 'bob')).toContain(
    `replaces files /etc/driver (vcluster d) of ${unwanted} by ann`,
  );
  expect(await pact(`rollout status ${unwanted}`)).toContain('reverted by entry');
  expect(node.read('/etc/driver')).toBe('old');
});

it('lets an operator replace only the own part of a rollout, and hides the rest', async () => {
  const site = cluster.file('both.toml');
  const start = async (key: string, flags: string): Promise<string> => {
    writeFileSync(site, `vclusters.e.kernel.vm.${key} = 1\nvclusters.f.kernel.vm.hidden_${key} = 1`);
    return nameIn(await pact(`apply ${site} --rollout 1 ${flags}`));
  };
  const [divisible, together] = [await start('a', '--drain'), await start('b', '--together')];
  const set = (key: string): string => `set kernel vm.${key} 2 --vcluster e --now`;
  expect(await pact(`${set('b')} --plan --json`, 'vera')).not.toMatch(/hidden|ann/u);
  await pact(set('a'), 'vera', 4);
  expect(await pact(`${set('a')} --author forged`, 'otto')).toContain(
    `replaces kernel vm.a (vcluster e) of ${divisible}; the rest`,
  );
  expect(await pact('blame --vcluster e')).toContain('otto');
  expect(await pact('log --json', 'otto')).not.toMatch(/hidden|forged/u);
  expect(await pact(set('b'), 'otto', 4)).toContain(`would end all of ${together}`);
  expect(await pact(set('b'), 'bob')).toContain('vm.hidden_b');
});
