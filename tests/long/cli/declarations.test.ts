/** How people declare accounts, commands, edits and packages, and what they see of them. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { OLDEST_RELEASE } from '../../../packages/journal-state/src/parse/rules.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { runHere } from '../../support/server/run-cli.ts';

const KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)} laptop`;
const SITE = [
  'name = "east"',
  '[vclusters.east]',
  'nodes = "e[1-2]"',
  `users.alice = { uid = 5001, groups = ["sudo"], ssh_keys = ["${KEY}"] }`,
  'unix_groups.ops = { gid = 5001, members = "alice, bob" }',
  'users."a.b" = { password = "$6$salt$hidden" }',
  'unix_groups.sudo = { exclusive = true }',
  'remove = { users = ["guest"], packages = ["telnet"] }',
  '[vclusters.east.files]',
  '"/usr/bin/wall" = { mode = "0700" }',
  '"/etc/captured" = { mode = "0600", edit = "none" }',
  '"/etc/sudoers.d/" = { purge = true }',
  `"/etc/ssh/sshd_config" = { lines = [], replaces = '^Port\\s', check = ["sshd", "-tf", "%s"] }`,
  '"/etc/exports" = { block = "/a {{node.name}}", template = true, run = ["exportfs", "-ra"], timeout = 5 }',
  '"/etc/limits" = { lines = ["a"], part = "gpu", run = ["true"], wait_for = "db" }',
  '"/etc/state" = { content = "first", initial = true }',
].join('\n');

let cluster: TestCluster;

const run = (line: string, more: readonly string[] = [], stdin = ''): ReturnType<typeof runHere> =>
  runHere(['--endpoint', cluster.node(1).place.grpc, ...line.split(' '), ...more], { stdin });

async function pact(...args: Parameters<typeof run>): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  expect(code, stderr).toBe(0);
  return stdout + stderr;
}

async function refusal(...args: Parameters<typeof run>): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  expect(code, stdout).not.toBe(0);
  return stdout + stderr;
}

const specOf = async (path: string): Promise<unknown> =>
  (JSON.parse(await pact(`get files ${path} --node n1 --json`)) as { spec: unknown }).spec;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  await pact('node assign n[1-3] ml --create');
  await pact('group set first n1');
});

afterAll(() => cluster.stop());

it('exports a site that changes nothing, and prunes an account', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-export-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await pact('apply -f - --format toml', [], SITE);
  await pact('export', [folder]);
  expect(readFileSync(join(folder, 'site.toml'), 'utf8')).toContain('[vclusters.east.users.alice]');
  expect(await pact('apply --plan', [folder])).toContain('nothing to change');
  for (const format of ['toml', 'yaml', 'json'])
    expect(
      await pact(`apply -f - --plan --format ${format}`, [], await pact(`export --format ${format}`)),
    ).toContain('nothing to change');
  await pact('apply -f - --format toml --prune', [], SITE.replace(/^users.*/mu, ''));
  expect(await refusal('get users alice --node e1')).toContain('has no users alice');
});

it('set changes only the named fields of an account, also of an inherited one', async () => {
  await pact('set users ann --uid 4001 --groups sudo --vcluster ml --ssh-key', [KEY]);
  await pact('set users ann --shell /bin/zsh --group first');
  await pact('set users ann --locked --node n1 --groups', ['']);
  expect(JSON.parse(await pact('file get /etc/pact/users/ann --node n1'))).toEqual({
    uid: 4001,
    locked: true,
    shell: '/bin/zsh',
    ssh_keys: [KEY],
  });
  expect(await refusal('set users ann --system --node n[1-2]')).toContain('differs between these nodes');
  expect(await refusal('set users ben --uid 4001 --node n2')).toContain(
    'uid: 4001 is also the ID of ann in node n2',
  );
  await pact('set users ben --uid 4001 --vcluster east');
  expect(await pact('unset users ann --vcluster ml --plan')).toContain('a home directory stays');
  await pact('set users ann --absent --node n2');
  expect(await refusal('set users ann --locked --node n2')).toContain('is declared as absent');
});

it('set neither turns lines into a whole file, nor the reverse', async () => {
  await pact('set files /etc/a --line a=1 --replaces ^a= --timeout 5 --vcluster ml --check', ['test -s %s']);
  expect(await refusal('set files /etc/a --content b --vcluster ml')).toContain('is declared as lines');
  await pact('set files /etc/a --mode 0600 --vcluster ml --check', ['']);
  expect(await specOf('/etc/a')).toEqual({ edit: 'lines', mode: 0o600, replaces: ['^a='] });
  await pact('set files /etc/b --content b --vcluster ml');
  expect(await refusal('set files /etc/b --line b --node n1')).toContain('is declared as a whole file');
  expect(await refusal('set files /etc/b --line b --group first')).toContain(
    'would lose the declared content',
  );
  expect(await refusal('set files /etc/b --timeout 5 --node n1')).toContain('neither check nor run');
  expect(await refusal('set files /etc/b --node n1 --run', ['a | b'])).toContain('no shell reads');
  await pact('set files /etc/c --purge --node n1');
  await pact('set files /etc/c --no-purge --node n1');
  expect(await specOf('/etc/c')).toEqual({ type: 'directory' });
});

it('sends an accepted loss only with its change, and the ignored signs always', async () => {
  await pact('node assign s[1-2] signs --create');
  const [own, other] = ['s1', 's2'].map((name) => new ScriptedNode(name, cluster.node(1).place.grpc)) as [
    ScriptedNode,
    ScriptedNode,
  ];
  const { sequence } = JSON.parse(
    await pact('set kernel vm.b 1 --node s1 --json --accept-loss port:tcp/22 --accept-loss sudo -m why'),
  ) as { sequence: number };
  expect(await pact(`show ${String(sequence)}`)).toContain('why [accept-loss: port:tcp/22 sudo]');
  await Promise.all([own.fetch(sequence - 1), other.fetch(sequence - 1)]);
  expect([own.header['accept'], other.header['accept']]).toEqual(['port:tcp/22 sudo', undefined]);
  await pact('policy set signs --set ignored_signs=["unit:cron.service"]');
  await own.fetch(sequence);
  expect([own.header['accept'], own.header['ignore']]).toEqual([undefined, 'unit:cron.service']);
  expect(await refusal('set kernel vm.b 2 --node s1 --accept-loss logins')).toContain(
    'the kinds are login, sudo',
  );
  expect(await refusal('policy set signs --set ignored_signs=["logins"]')).toContain('KIND:SUBJECT');
});

it('a rollout carries its accepted losses', async () => {
  await pact('node assign t1 trial --create');
  const node = new ScriptedNode('t1', cluster.node(1).place.grpc);
  await node.fetch();
  node.poll({ 'pact-level': String(OLDEST_RELEASE.level) });
  await vi.waitFor(async () => expect(await pact('node show t1')).toContain('current'), 60_000);
  await pact('set kernel vm.c 1 --vcluster trial --rollout 100% --accept-loss login:ada');
  await vi.waitFor(async () => {
    await node.fetch();
    expect(node.header['accept']).toBe('login:ada');
  }, 60_000);
  await pact('rollout abort');
});

it('an approver sees the commands of a secret file, whichever part changes', async () => {
  await pact('node assign s1 safe --create');
  await pact('set files /etc/s --content hidden1 --secret --vcluster safe --run', ['["a","b c"]']);
  await pact('policy set safe --set two_person_approval=true');
  for (const [change, command] of [
    ['--content hidden2', '["a","b c"] after the change'],
    ['--check ["d","%s"]', '["d","%s"] as a check'],
  ] as const) {
    const { sequence } = JSON.parse(
      (await run(`set files /etc/s --vcluster safe --json ${change}`)).stdout,
    ) as { sequence: number };
    const shown = await pact(`show ${String(sequence)}`);
    expect(shown).toContain(`runs ${command} on s1`);
    expect(shown).toContain('cannot take back what it has done');
    expect(shown).not.toContain('hidden');
  }
  expect(await pact('policy approvals')).toContain('with commands');
});

it('names the shells that recording needs, if a plan or a policy names a group', async () => {
  const limit = 'sh and ksh leave a gap';
  const site = 'name = "east"\n[vclusters.east]\npolicy.record_sessions = ["wheel"]';
  expect(await refusal('apply -f - --format toml --plan', [], site)).toContain(limit);
  expect(await pact('policy set east --create --dry-run --set record_sessions=["wheel"]')).toContain(limit);
  expect(await pact('policy set east --create --dry-run --set record_sessions=true')).not.toContain(limit);
});

it('says what the policy makes of packages, and sends the policy to the nodes', async () => {
  const node = new ScriptedNode('e1', cluster.node(1).place.grpc);
  expect(await pact('set packages ncdu --vcluster east')).toContain(
    'e[1-2]: packages are only compared until the policy has manage_packages=true, from the site or "pact-journal policy set"',
  );
  await node.fetch();
  const { stamp } = node.header;
  expect(await pact('policy set east --set manage_packages=yes --set record_sessions=true')).toContain(
    'up to 1 to install, and 1 to remove',
  );
  await node.fetch();
  expect(node.header).toMatchObject({ packages: 'manage', record: 'root' });
  expect(node.header['stamp']).not.toBe(stamp);
  expect(await pact('set packages sudo --absent --vcluster east --plan')).toMatch(
    /- sudo.*must not be installed.*reaches 2 nodes.*package scripts/su,
  );
  await pact('policy set east --set manage_packages=no --set record_sessions=[]');
  await node.fetch();
  expect(node.header['stamp']).toBe(stamp);
});

it('the plan and the progress name the nodes that cannot carry out an item', async () => {
  const named = (name: string): ScriptedNode => new ScriptedNode(name, cluster.node(1).place.grpc);
  const [present, older] = [named('n1'), named('n2')];
  const sequenceOf = async (line: string): Promise<number> =>
    (JSON.parse(await pact(`${line} --vcluster ml --json`)) as { sequence: number }).sequence;
  const sequences = [
    await sequenceOf('set packages nhc'),
    await sequenceOf('set kernel vm.a 1'),
    await sequenceOf('set gpu 0 A100'),
  ];
  await Promise.all([present.fetch(), older.fetch(), named('n3').request('user-data')]);
  present.poll();
  older.poll({ 'pact-level': '' });
  const client = new JournalClient({ endpoints: [cluster.node(1).place.grpc] });
  onTestFinished(() => client.close());
  const problemsOf = async (sequence: number): Promise<unknown> =>
    Object.fromEntries(
      (await client.changes.progress([sequence])).flatMap(({ nodeIds, problem }) =>
        problem ? nodeIds.map((id) => [id, problem]) : [],
      ),
    );
  await vi.waitFor(async () => {
    expect(await Promise.all(sequences.map(problemsOf))).toEqual([
      { n2: 'packages nhc: needs a newer pact-node', n3: 'packages nhc: needs pact-node' },
      {},
      { n2: 'gpu 0: needs a newer pact-node', n3: 'gpu 0: needs pact-node' },
    ]);
    expect(await pact('set files /etc/d --line d --vcluster ml --plan')).toMatch(
      /only some lines.*\+d\n.*\nn3: an archive or cloud-init cannot edit/su,
    );
  }, 60_000);
});

it.each([
  ['[global.packages]\nnhc = "*"', 'packages are only compared'],
  [
    'vclusters.a = { nodes = "n1", policy.manage_packages = true }\nvclusters.b.nodes = "n2"\nglobal.packages.nhc = "*"',
    'packages are only compared',
  ],
  ['[global.gpu]\n0 = "A100"', 'would not reach'],
  [
    'vclusters.a.nodes = "n1"\nglobal.users.a.uid = 7\nnodes.n1.users.b.uid = 7',
    'users b: uid: 7 is also the ID of a in node n1 (line 3)',
  ],
])('check refuses %j', async (site, cause) => {
  expect(await refusal('check - --format toml --strict', [], site)).toContain(cause);
});

it('check --strict accepts packages that the nodes manage', async () => {
  expect(
    await pact('check - --strict --manage-packages', [], '{"global":{"packages":{"nhc":"*"}}}'),
  ).toContain('is valid');
  const site = `vclusters.a = { nodes = "n1", policy.manage_packages = true, packages.nhc = "*" }
    vclusters.b.nodes = "n2"\nnodes.n1.packages.lmod = "*"`;
  expect(await pact('check - --format toml --strict', [], site)).toContain('is valid');
});

it('sets and removes wait_for and initial, and refuses them where they have no effect', async () => {
  await pact('set files /etc/db --content a --run true --wait-for db,web.socket --initial --node n1');
  await pact('set files /etc/db --content b --node n1');
  expect(await specOf('/etc/db')).toEqual({
    initial: true,
    run: ['true'],
    wait_for: ['db.service', 'web.socket'],
  });
  await pact('set files /etc/db --no-initial --node n1 --run', ['']);
  expect(await specOf('/etc/db')).toBeUndefined();
  for (const [options, text] of [
    ['--content a --wait-for db', /\(the item has no run\)$/mu],
    ['--content a --check false', /must be a command with %s for the new file$/mu],
    ['--line a --initial', 'only a whole content has it'],
    ['--content a --part gpu', 'only lines or a block have it'],
    ['--line a --part a/b', 'a name of letters'],
  ] as const)
    expect(await refusal(`set files /etc/new ${options} --node n1`)).toMatch(text);
  const site = 'global.files."/etc/new" = { content = "a", wait_for = "db" }';
  expect(await refusal('check - --format toml', [], site)).toMatch(/has no run\) \(line 1\)$/mu);
});

it.each(['"hunter2"', '["hunter2"]', '"hunter2', '{ content = "hunter2" }'])(
  'refuses the password %s without quoting it',
  async (value) => {
    const output = await refusal(
      'commit -f - --format toml --node n1',
      [],
      `users.ada = { password = ${value} }`,
    );
    expect(output).toMatch(/users ada: password: expected (?:a|the) hash|unfinished string/u);
    expect(output).not.toContain('hunter2');
  },
);

it('warns that the end of a declaration leaves a former rule of sudo', async () => {
  await pact('set files /etc/sudoers.d/ada --content rule --node n2');
  expect(await pact('unset files /etc/sudoers.d/ada --node n2 --plan')).toContain('needs `absent` to go');
});
