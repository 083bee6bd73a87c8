/** The commands answer in the words of a site file, although the journal stores variables and accounts as files. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { SITE_KINDS } from '@pact-journal/journal-state/internal/effect';
import { aCommit } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere } from '../../../packages/journal-cli/test/run-cli.ts';

const STORAGE = /\/etc\/pact\/(?:users|groups|variables)|sha256:/u;
const folder = mkdtempSync(join(tmpdir(), 'pact-words-'));
const site = join(folder, 'site');
let journal: RunningJournal;
let applied = '';

const run = (line: string, ...more: string[]) => runHere([...line.split(' '), ...more], { env: journal.env });

async function done(line: string, ...more: string[]) {
  const { code, stdout, stderr } = await run(line, ...more);
  expect(code, `${line}: ${stderr}`).toBe(0);
  return stdout;
}

const committed = async (line: string, ...more: string[]) =>
  Number(/^committed (\d+)/u.exec(await done(line, ...more))?.[1]);

function file(name: string, text: string) {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

beforeAll(async () => {
  journal = await startJournal();
  await done('init', site);
  applied = await done('apply', site, '-m', 'first');
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

test('apply prints a summary that fits on a screen', async () => {
  const lines = applied.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(20);
  expect(lines).toContain('users (4): hpcuser, munge, pact-test, slurm');
  expect(lines.at(-1)).toMatch(/^committed \d+ \(\d+ scopes\)$/u);
  const keys = Array.from({ length: 30 }, (_, at) => `v${String(at)} = "${String(at)}"\n`).join('');
  expect(await done('apply --full', file('many.toml', `[nodes.gpu002.variables]\n${keys}`))).toContain(
    '  + v29 = 29\n',
  );
});

test('no reading command shows the storage, after a change of each kind', async () => {
  const changes = {
    variables: ['domain', 'hpc.example.org'],
    users: ['hpcuser', '--groups', 'ops'],
    unix_groups: ['ops', '--gid', '3000'],
    mounts: ['/home', '--options', 'hard'],
    files: ['/etc/profile.d/site-modules.sh', '--content', 'true'],
    network: ['ib0', 'mtu=2044'],
    services: ['chronyd', 'disabled'],
    kernel: ['vm.swappiness', '5'],
    packages: ['jq'],
    gpu: ['0', 'healthy'],
  };
  expect(Object.keys(changes)).toEqual(SITE_KINDS);
  const lines = [
    'log',
    'log --patch',
    'timeline',
    'blame cpu001',
    'boot cpu001 --full',
    'node list',
    'group show gpu',
    'policy approvals',
  ];
  for (const [kind, [key = '', ...value]] of Object.entries(changes)) {
    const planned = await run(`set ${kind} ${key} --node cpu001 --plan`, ...value);
    expect(planned.stdout + planned.stderr, kind).not.toMatch(STORAGE);
    expect(planned.stdout).toContain(`${kind} (`);
    expect(await done(`set ${kind} ${key} --node cpu001 --markdown`, ...value)).not.toMatch(STORAGE);
    const sequence = await committed(`set ${kind} ${key} --node cpu001`, ...value);
    expect(await done(`log --kind ${kind} -n 1`)).toMatch(new RegExp(`^ +${String(sequence)} `, 'u'));
    lines.push(
      `show ${String(sequence)}`,
      `history ${kind} ${key}`,
      `history ${kind} ${key} --node cpu001`,
      `history ${kind} ${key} --node cpu001 --own`,
    );
    if (kind !== 'files') lines.push(`get ${kind} ${key} --node cpu001`);
  }
  lines.push(
    'show 2 --full',
    'node show cpu001',
    'node status',
    'diff 2 --node cpu001',
    'diff --node cpu001 --with-node gpu001',
    'promote cpu001 --plan',
    'rollback --to 2 --node cpu001 --plan',
  );
  for (const line of lines) {
    const { code, stdout, stderr } = await run(line);
    expect(code, `${line}: ${stderr}`).toBe(0);
    // An entry and an overlay have hashes of their own.
    expect((stdout + stderr).replaceAll(/^(?:hash|overlay):? .*/gmu, ''), line).not.toMatch(STORAGE);
  }
  for (const line of ['export', 'export --node cpu001', 'export --node cpu001 --effective'])
    expect(await done(line), line).not.toMatch(/\/etc\/pact\/(?:users|groups|variables)/u);
  expect(await done('blame cpu001')).toMatch(
    / variables domain = hpc.example.org\n[^]* users hpcuser uid=2000 groups=ops /u,
  );
  expect(await done('get files /etc/pact/variables/domain --node cpu001')).toMatch(/^sha256:\w{64}\n$/u);
});

test('a user has fields, and one command says who gave a user sudo', async () => {
  await done('set users oncall --uid 2005 --groups ops --global');
  const sequence = await committed('set users oncall --groups ops,sudo --global --author bob');
  await done('set users oncall --groups ops,sudo,adm --global');
  expect(await done('get users oncall --node gpu001')).toBe('uid=2005 groups=ops,sudo,adm\n');
  for (const scope of [['--global'], []])
    expect(await done('history users oncall', ...scope)).toContain('~ oncall groups: ops -> ops, sudo\n');
  expect(await done('log --grep groups=SUDO --patch')).toMatch(
    new RegExp(
      `^ +${String(sequence)} .* bob .*\n.*\n +users \\(1\\)\n +~ oncall groups: ops -> ops, sudo\n +reaches .*\n$`,
      'u',
    ),
  );
  expect(await done('log --grep groups=sudo')).toMatch(new RegExp(`^ +${String(sequence)} .*\n$`, 'u'));
  expect(failureLine(await run('get users oncal --global'))).toBe(
    'global has no users oncal: did you mean oncall?',
  );
});

test('a variable has its value, and a file its diff', async () => {
  await done('set variables ntp --syntax json --global', '["a","b"]');
  await done('set variables ntp --global', 'a \u001B[31m<b>');
  expect(await done('get variables ntp --global')).toBe('a \u001B[31m<b>\n');
  for (const line of ['history variables ntp', 'blame --global --kind variables', 'log -p -n 1']) {
    expect(await done(line)).toContain('[31m<b>');
    expect(await done(line)).not.toContain('\u001B');
  }
  await done('set variables ntp {{node.name}} --template --global');
  expect(await done('blame --global --kind variables')).toContain('ntp = {{node.name}} (template)\n');
  await done('unset variables ntp --global');
  expect((await run('get variables ntp --global')).code).toBe(4);
  await done('set files /etc/lines --global --content', 'one\ntwo');
  await done('set files /etc/lines --global --content', 'one\nthree');
  expect(await done('history files /etc/lines -n 1')).toMatch(
    /~ \/etc\/lines\n +@@ .*\n +one\n +-two\n +\+three\n$/u,
  );
});

test('every command counts a change in the same way', async () => {
  for (const [change, key, count] of [
    ['--content a', 'files /etc/new', '+1'],
    ['--content b', 'files /etc/new', '~1'],
    ['--gid 3001', 'unix_groups new', '+1'],
    ['--members ada', 'unix_groups new', '~1'],
  ] as const) {
    expect(await done(`set ${key} ${change} --global --plan`)).toContain(`would change ${count} on`);
    expect(await done(`set ${key} ${change} --global`)).toContain(`: ${count}\n`);
    for (const line of ['log -n 1', `history ${key} -n 1`, `history ${key} -n 1 --node cpu002`])
      expect((await done(line)).split('\n')[0], line).toContain(` ${count}`);
  }
});

test('promote counts a value that overrides a global one as changed', async () => {
  await done('set kernel vm.promoted 1 --global');
  await done('node assign p1 promoted --create');
  await done('set kernel vm.promoted 2 --node p1');
  expect(await done('promote p1 --plan')).toMatch(/^would commit to vcluster \S+: ~1$/mu);
  expect(await done('promote p1 --commit')).toMatch(/^committed \d+ to vcluster \S+: ~1\n.*: -1\n$/u);
});

test('no answer and no search has a secret', async () => {
  await done('set variables token hunter2 --secret --global');
  const sequence = await committed('set variables token hunter3 --secret --global');
  for (const line of [
    'blame cpu001',
    'history variables token',
    'log --patch',
    `show ${String(sequence)}`,
    'export',
    'boot cpu001',
    'get variables token --global',
    'set variables token hunter4 --secret --global --plan',
  ]) {
    const { stdout, stderr } = await run(line);
    expect(stdout + stderr, line).not.toContain('hunter');
  }
  expect(await done('blame cpu001')).toContain('variables token = (secret)\n');
  expect(await done('log --grep hunter')).toBe('');
  await done(
    'commit --node cpu005 -f',
    file('remove.toml', 'remove.variables = ["domain"]\nremove.users = ["munge"]\n'),
    '--force',
  );
  const exported = await done('export');
  expect(exported).not.toMatch(/\/etc\/pact\/(?:users|groups|variables)/u);
  expect(await done('apply --plan --force', file('exported.toml', exported))).toBe('nothing to change\n');
  await done('unset variables domain --node cpu005');
});

test('the history of a node has its manual changes', async () => {
  const client = new JournalClient({ endpoints: journal.endpoints });
  onTestFinished(() => client.close());
  await client.append({
    ...aCommit({ Node: 'cpu003' }, { kernel: { 'vm.swappiness': '99' } }),
    entry_type: 'DriftDetected',
  });
  expect(await done('history kernel vm.swappiness --node cpu003')).toMatch(
    /\+ vm.swappiness = 1\n.*DriftDetected .*kernel vm.swappiness/u,
  );
  expect(await done('history kernel vm.zone_reclaim_mode --node cpu003')).not.toContain('DriftDetected');
});

test('the history has a lasting manual change once, and again when it returns', async () => {
  const client = new JournalClient({ endpoints: journal.endpoints });
  onTestFinished(() => client.close());
  const [a, other, b] = [{ 'vm.a': '1' }, { 'vm.a': '2' }, { 'vm.b': '1' }];
  const sequences: number[] = [];
  for (const kernel of [a, { ...a, ...b }, { ...other, ...b }, b, a, a]) {
    const report = { ...aCommit({ Node: 'cpu006' }, { kernel }), entry_type: 'DriftDetected' } as const;
    sequences.push((await client.append(report)).sequence);
  }
  const shown = (await done('history kernel vm.a --node cpu006')).matchAll(/\(entry (\d+)\)/gu);
  expect(Array.from(shown, ([, entry]) => sequences.indexOf(Number(entry)))).toEqual([0, 2, 4, 5]);
});

test('a report names its keys, and invents no value', async () => {
  const client = new JournalClient({ endpoints: journal.endpoints });
  onTestFinished(() => client.close());
  const { sequence } = await client.append({
    ...aCommit(
      { Node: 'cpu003' },
      { files: { '/etc/pact/users/hpcuser': { action: 'Modify', value: null } } },
    ),
    entry_type: 'DriftDetected',
  });
  expect(await done(`show ${String(sequence)}`)).toMatch(
    /\n\nusers hpcuser differs from its declaration\n$/u,
  );
});

test('a short text is not found in a hash', async () => {
  const sequence = String(await committed('set files /etc/hashed --content plain --global'));
  const hash = (await done('get files /etc/hashed --global')).trim();
  expect(await done(`log --from ${sequence} --grep ${hash.slice(7, 11)}`)).toBe('');
  expect(await done(`log --from ${sequence} --grep ${hash.slice(7, 19)}`)).toContain(`${sequence} `);
});

test('edit shows one kind, as a site declares it', async () => {
  const editor = file('editor', `#!/bin/sh\ncp "$1" ${folder}/seen\nsed -i s/example/other/ "$1"\n`);
  chmodSync(editor, 0o755);
  vi.stubEnv('VISUAL', editor);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await done('edit variables --node cpu004')).toMatch(/: ~2\n$/u);
  expect(readFileSync(join(folder, 'seen'), 'utf8')).toMatch(/\[variables\]\ncluster = "example"\n/u);
  expect(readFileSync(join(folder, 'seen'), 'utf8')).not.toMatch(/kernel|hpcuser|\/etc\/hosts/u);
  expect(await done('get variables cluster --node cpu004')).toBe('other\n');
});

describe('help', () => {
  test.each(SITE_KINDS)('of set %s has an example that works', async (kind) => {
    const [, example = ''] =
      /Examples:\n {2}pact-journal (.*)\n/u.exec(await done(`set ${kind} --help`)) ?? [];
    const line = example.replace('ml-training', 'service').replace('motd.txt', file('motd.txt', 'hello\n'));
    expect(await done(`${line} --plan`)).toContain(`${kind} (`);
  });

  test('and completion have only the options of a kind', async () => {
    const [users, files] = [await done('set users --help'), await done('set files --help')];
    expect([users, files].map((text) => [text.includes('--uid'), text.includes('--mode')])).toEqual([
      [true, false],
      [false, true],
    ]);
    expect(await done('set --help')).not.toMatch(/--uid|--mode/u);
    expect(await done('completion bash')).toMatch(
      /'\/set'\) words='variables users [^]*'\/set\/users'\) words='(?!.*--mode).*--uid/u,
    );
  });

  test.each(['policy', 'rollout'])('of %s begins with its commands', async (name) => {
    expect(await done(`${name} --help`)).toMatch(/Commands:[^]*\nOptions:[^]*Global Options:/u);
  });
});

describe('the policy in a site', () => {
  const policyOf = async (name: string) => JSON.parse(await done(`policy get ${name} --json`)) as object;
  const lab = (policy: string, value = 1) =>
    file(
      'lab.toml',
      `[vclusters.lab]\nnodes = "lab[1-4]"\nkernel.vm.swappiness = ${String(value)}\n${policy}`,
    );

  test('has every field, and export gives it back', async () => {
    const declared = `[vclusters.lab.policy]
manage_packages = true
drift_sensitivity = 1.5
base_commit_window_seconds = 600
enforcement_mode = "warn"
ignored_signs = ["sudo"]
role_bindings = [{ role = "support", principals = ["ann"], allowed_actions = ["read"] }]
`;
    await done('apply', lab(declared));
    const policy = await policyOf('lab');
    expect(policy).toMatchObject({
      manage_packages: true,
      drift_sensitivity: 1.5,
      base_commit_window_seconds: 600,
      role_bindings: [{ role: 'support' }],
    });
    await done('apply --prune', lab(''));
    expect(await policyOf('lab')).toEqual(policy);

    await done('export --secrets', join(folder, 'exported'));
    expect(await done('apply --plan', join(folder, 'exported'))).toBe('nothing to change\n');
    await done('policy set lab --set manage_packages=false --set role_bindings=[] --set drift_sensitivity=3');
    await done('apply', join(folder, 'exported'));
    expect(await policyOf('lab')).toMatchObject({
      manage_packages: true,
      drift_sensitivity: 1.5,
      role_bindings: [{ role: 'support' }],
    });
    expect(failureLine(await run('apply', lab('policy.manage_package = true')))).toContain('manage_package');
  });

  test('is printed as the site declares it', async () => {
    const { stdout } = await run(
      'apply --plan --create',
      file(
        'new.toml',
        '[vclusters.new.policy]\nrecord_sessions = true\nmanage_packages = true\nignored_signs = ["sudo"]\nrequired_rollout = "1"\n',
      ),
    );
    expect(/^policy of new: (.*)$/mu.exec(stdout)?.[1]?.split(', ').sort()).toEqual([
      'ignored_signs: [] -> ["sudo"]',
      'manage_packages: false -> true',
      'record_sessions: false -> true',
      'required_rollout: "" -> "1"',
    ]);
    expect(stdout).toContain('with this policy, the nodes of new install and remove the declared packages');
  });

  test('starts its rules after the values of the same site, and then needs their approvals', async () => {
    expect(
      await done('apply', lab('policy.two_person_approval = true\npolicy.required_rollout = "1,100%"', 2)),
    ).toContain('committed');
    expect(await done('get kernel vm.swappiness --node lab1')).toBe('2\n');
    const { stdout, stderr } = await run('apply', lab('policy.two_person_approval = false', 2));
    expect(stdout + stderr).toContain('policy approve');
    expect(await policyOf('lab')).toMatchObject({ two_person_approval: true, required_rollout: '1,100%' });
  });
});
