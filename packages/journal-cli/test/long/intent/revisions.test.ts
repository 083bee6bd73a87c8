/** A site in Git replaces its own open rollouts. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { committed, completeAll, journal, newest, open, pact, startJournal } from '../../intent/requests.ts';

beforeEach(() => startJournal());

describe('a newer revision of a site', () => {
  const FIRST = '[vclusters.a]\nnodes = "n[1-2]"\nkernel.vm.a = 1\n';
  let folder: string;
  const git = (line: string) =>
    execFileSync(
      'git',
      `-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false ${line}`.split(' '),
      { cwd: folder, stdio: 'pipe' },
    );

  function apply(text: string, flags = ''): Promise<string> {
    writeFileSync(join(folder, 'site.toml'), `name = "s"\n${text}`);
    for (const line of ['add .', 'commit --allow-empty -m next']) git(line);
    return pact(`apply ${folder} ${flags}`);
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'pact-revision-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    git('init');
    await apply(FIRST, '--now');
  });

  describe.each([
    ['a value', FIRST.replace('= 1', '= 2')],
    ['a new file', `${FIRST}files."/etc/new" = { content = "x", drain = true }`],
    [
      'a new node, group and policy field',
      `${FIRST.replace('n[1-2]', 'n[1-3]')}kernel.vm.b = 1\npolicy.max_down = "2"\n[groups.g]\nnodes = "n1"\nkernel.vm.g = 1`,
    ],
    ['a move', `${FIRST.replace('n[1-2]', 'n2')}[vclusters.b]\nnodes = "n1"`],
  ])('takes back %s', (_, second) => {
    test.each([
      ['', ''],
      ['', '--now'],
      ['--rollout 1', '--rollout 1'],
    ])('of "%s" with "%s"', async (strict, flags) => {
      if (strict) await pact('policy set a --set rollout=');
      await apply(second, strict);
      expect(await apply(FIRST, flags)).toContain('that rollout ends');
      await completeAll();
      expect([committed(), journal.state.effectiveItem({ Node: 'n1' }, 'files', '/etc/new')]).toEqual([
        '1',
        undefined,
      ]);
      expect(await pact(`apply ${folder}`)).toContain('nothing to change');
    });
  });

  test('leaves the rest of the rollout, and refuses a stale checkout', async () => {
    await apply(`${FIRST}kernel.vm.b = 1\nkernel.vm.c = 1`);
    expect(await apply(`${FIRST}kernel.vm.b = 1\nkernel.vm.c = 2`, '--now')).toMatch(
      /replaces kernel vm.c .* the rest of it continues.*does not speed up/su,
    );
    expect(await pact('log -n 1')).toContain('partly replaced by entry');
    expect(await pact(`apply ${folder}`)).toBe('already in rollout-5\n');
    await journal.step(5, 'wave', ['n1']);
    expect(await pact(`show ${newest()}`)).not.toContain('vm.c =');
    await apply(`${FIRST}kernel.vm.b = 2\nkernel.vm.c = 2`);
    git('reset --hard HEAD~1');
    expect(await pact(`apply ${folder} --now`, 4)).toContain('git pull');
  });

  test('does not let a stale checkout take back a move', async () => {
    await apply('vclusters.b.nodes = "n1"');
    git('reset --hard HEAD~1');
    expect(await pact(`apply ${folder}`, 4)).toMatch(/node n1.*git pull/u);
  });

  test('commits its strict rollout with --now', async () => {
    await pact('policy set a --set rollout=');
    await apply(`${FIRST}kernel.vm.b = 1`, '--rollout 1');
    await pact(`apply ${folder} --now`);
    expect([committed('vm.b'), open()]).toEqual(['1', []]);
  });

  test.each(['', '--now'])('says that it takes back a lock that was made with "%s"', async (flags) => {
    const user = `${FIRST}users.dave.uid = 2000\n`;
    expect(await apply(user, '--now')).not.toContain('access');
    await apply(`${user}users.dave.locked = true`, flags);
    expect(await apply(user)).toContain('gives access back: the login of dave');
    await apply(`${user}users.dave.locked = true`, flags);
    expect(await apply(`${user}users.dave.shell = "/bin/zsh"`)).toContain('gives access back');
  });
});
