/** Two administrators work on the example site, each in a clone of one Git repository. */
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { memoryJournal, type MemoryJournal } from '../../support/memory-journal.ts';

const MAIN = join(import.meta.dirname, '../../../apps/journal-server/src/cli/main.ts');

let journal: MemoryJournal;
let [folder, ann, bob] = ['', '', ''];

const git = (cwd: string, line: string): string =>
  execFileSync(
    'git',
    `-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false ${line}`.split(' '),
    { cwd, encoding: 'utf8', stdio: 'pipe' },
  );

async function done(line: string, code = 0): Promise<string> {
  const result = await journal.run(line);
  expect(result.code, `${line}: ${result.stdout}${result.stderr}`).toBe(code);
  return result.stdout + result.stderr;
}

function edit(site: string, from: string, to: string, commits = true): void {
  const text = readFileSync(join(site, 'site.toml'), 'utf8');
  expect(text).toContain(from);
  writeFileSync(join(site, 'site.toml'), text.replace(from, to));
  if (commits) git(site, 'commit -am edit');
}

const valueOf = (kind: 'files' | 'kernel', key: string): unknown =>
  journal.state.effectiveItem({ Node: 'cpu001' }, kind, key)?.value;

beforeEach(async () => {
  journal = await memoryJournal();
  folder = mkdtempSync(join(tmpdir(), 'pact-git-'));
  [ann, bob] = [join(folder, 'ann'), join(folder, 'bob')];
  await done(`init ${ann}`);
  for (const line of ['init', 'add .', 'commit -m first', `clone . ${bob}`]) git(ann, line);
  expect(await done(`apply ${bob}`, 2)).toContain(
    'munge.key does not exist, and the journal has no secret to keep',
  );
  await done(`apply ${ann} --author ann`);
});
afterEach(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

test('an outdated clone undoes neither a newer commit nor a newer secret', async () => {
  cpSync(join(ann, 'secrets'), join(bob, 'secrets'), { recursive: true });
  edit(ann, 'uid = 2000', 'locked = true, uid = 2000');
  appendFileSync(join(ann, 'secrets/munge.key'), 'new');
  await done(`apply ${ann} --author ann`);
  const key = valueOf('files', '/etc/munge/munge.key');
  edit(bob, 'swappiness = 1', 'swappiness = 2');
  for (const flag of ['', '--plan'])
    expect(await done(`apply ${bob} ${flag}`, 4)).toMatch(
      /hpcuser \(global\), which entry 3 by ann .*git pull/u,
    );
  git(bob, 'pull --rebase');
  expect(await done(`apply ${bob}`)).toContain('munge.key is an old secret');
  expect([valueOf('kernel', 'vm.swappiness'), valueOf('files', '/etc/munge/munge.key')]).toEqual(['2', key]);
  for (const line of ['log', 'show 4', 'blame --node cpu001'])
    expect(await done(line)).toContain(git(bob, 'rev-parse HEAD').slice(0, 8));
  await done(`apply ${bob} --restore-secrets`);
  expect(valueOf('files', '/etc/munge/munge.key')).not.toBe(key);
});

test('uncommitted edits are protected until a clone has pulled them', async () => {
  edit(ann, 'swappiness = 1', 'swappiness = 2', false);
  await done(`apply ${ann}`);
  expect(await done('log')).toContain('-dirty');
  expect(await done(`apply ${bob}`, 4)).toContain('uncommitted edits');
  git(ann, 'commit -am later');
  git(bob, 'pull');
  edit(bob, 'swappiness = 2', 'swappiness = 3');
  await done(`apply ${bob}`);
});

test('a squash merge contains its branch, but not a later revert on that branch', async () => {
  git(ann, 'checkout -b topic');
  edit(ann, 'swappiness = 1', 'swappiness = 2');
  edit(ann, 'swappiness = 2', 'swappiness = 3');
  await done(`apply ${ann}`);
  for (const line of ['fetch', 'merge --squash origin/topic', 'commit -m squashed']) git(bob, line);
  edit(bob, 'swappiness = 3', 'swappiness = 4');
  await done(`apply ${bob} --plan`, 6);
  edit(ann, 'swappiness = 3', 'swappiness = 1');
  await done(`apply ${ann}`);
  git(bob, 'fetch');
  await done(`apply ${bob}`, 4);
});

test('an urgent set stays until the site has it, and a site without the setting only warns', async () => {
  await done('set kernel vm.swappiness 5 --vcluster compute --author cem');
  expect(await done(`apply ${bob}`, 4)).toContain('entry 3 by cem');
  for (const [from, to] of [
    ['1', '5'],
    ['5', '6'],
  ] as const) {
    edit(bob, `swappiness = ${from}`, `swappiness = ${to}`);
    await done(`apply ${bob}`);
  }
  await done('set kernel vm.swappiness 7 --vcluster compute --ttl 1h');
  expect(await done(`apply ${bob}`)).toMatch(/nothing to commit[^]*until its TTL ends/u);
  edit(bob, 'on_conflict = "refuse"', '');
  expect(await done(`apply ${bob}`)).toContain('this site overwrites kernel vm.swappiness');
  await done(`apply ${ann} --overwrite`);
  expect(valueOf('kernel', 'vm.swappiness')).toBe('1');
});

test('git revert removes values, nodes, groups and policies, and leaves the work of others', async () => {
  await done('set kernel vm.manual 1 --vcluster compute');
  await done('node assign spare compute --create');
  const before = await done('export');
  edit(
    bob,
    'nodes = "ctl1,login1"',
    'nodes = "ctl1,login[1-2]"\npolicy.regulated = true\nusers.eve.groups = "sudo"\n[groups.new]\nnodes = "login2"',
  );
  await done(`apply ${bob}`);
  await done('set users eve --shell /bin/sh --vcluster service');
  git(bob, 'revert --no-edit HEAD');
  expect(await done(`apply ${bob}`, 4)).toContain('users eve');
  await done(`apply ${bob} --overwrite`);
  expect(await done('export')).toBe(before);
  expect([journal.state.policy('service').regulated, journal.state.assignment('login2')]).toEqual([
    false,
    undefined,
  ]);
  expect(await done(`apply ${bob} --plan`)).toContain('nothing to change');
});

test('the recipe for CI works in a clone without secrets', async () => {
  const guide = readFileSync(join(import.meta.dirname, '../../../docs/guides/site-file.md'), 'utf8');
  // This journal has no nodes to wait for. tests/long/rollouts/unfinished.test.ts tests that part of the recipe.
  const recipe = /## Pull requests[^]*?```sh\n([^]*?)```/u.exec(guide)?.[1]?.replace(' --wait', '') ?? '';
  const key = valueOf('files', '/etc/munge/munge.key');
  edit(bob, 'swappiness = 1', 'swappiness = 2');
  const script = `pact-journal() { "${process.execPath}" --conditions=@pact-journal/source "${MAIN}" "$@"; }\n${recipe}`;
  await promisify(execFile)('bash', ['-ec', script], {
    cwd: bob,
    env: { ...process.env, PACT_ENDPOINT: journal.endpoint },
  });
  expect(readFileSync(join(bob, 'plan.md'), 'utf8')).toContain('vm.swappiness');
  expect([valueOf('kernel', 'vm.swappiness'), valueOf('files', '/etc/munge/munge.key')]).toEqual(['2', key]);
});
