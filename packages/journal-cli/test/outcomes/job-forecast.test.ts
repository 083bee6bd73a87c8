/** A plan says whether its change waits for a test job. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runHere } from '../../../../tests/support/server/run-cli.ts';
import { memoryJournal, type MemoryJournal } from '../../../../tests/support/memory-journal.ts';

let journal: MemoryJournal;

beforeEach(async () => void (journal = await memoryJournal()));
afterEach(() => journal.stop());

async function pact(line: string): Promise<void> {
  const { code, stderr } = await journal.run(line);
  expect(code, stderr).toBe(0);
}

it('finds the programs of Slurm through included files, links, variables and PAM', async () => {
  await pact('node assign named1 named --create');
  await pact('policy set named --set observers=["named1"]');
  const set = (path: string, ...words: readonly string[]) =>
    runHere(['--endpoint', journal.endpoint, 'set', 'files', path, ...words, '--vcluster', 'named']);
  for (const [path, ...words] of [
    ['/etc/pact/slurm', '--content', 'account=test'],
    ['/etc/pact/variables/scripts', '--content', '/srv/site'],
    [
      '/etc/slurm/slurm.conf',
      '--template',
      '--content',
      'Include /opt/conf/*\nProlog={{ variables.scripts }}/begin',
    ],
    ['/opt/conf/jobs', '--content', 'Epilog=/opt/current/end'],
    ['/opt/current', '--link', 'v2'],
    ['/etc/pam.d/sshd', '--content', 'account sufficient pam_slurm_adopt.so'],
  ] as const)
    expect(await set(path, ...words)).toMatchObject({ code: 0 });
  const waits = async (path: string): Promise<boolean> =>
    (await set(path, '--content', 'new', '--rollout=1,100%', '--max-failed=1', '--plan')).stdout.includes(
      'only after a test job',
    );
  const paths = [
    '/opt/conf/more',
    '/opt/v2/end',
    '/srv/site/begin',
    '/etc/pam.d/sshd',
    '/opt/v2/other',
    '/srv/site/other',
  ];
  expect(await Promise.all(paths.map(waits))).toEqual([true, true, true, true, false, false]);
  const rules = ['--content', 'new', '--run', 'nft -f /etc/rules', '--rollout=1,100%', '--max-failed=1'];
  expect((await set('/etc/rules', ...rules, '--plan')).stdout).toContain('only after a test job');
});

it('waits for a test job after each update, whatever its packages are', async () => {
  await pact('node assign patched1 patched --create');
  await pact('policy set patched --set observers=["patched1"]');
  await pact('set files /etc/pact/slurm --content affects_jobs=nvidia- --vcluster patched');
  const adopt = (packages: readonly string[], ...flags: readonly string[]) => {
    const content = ['adoptions a', ...packages.map((each) => `debian-13 ${each} a`)].join('\n');
    const words = ['set', 'files', '/etc/pact/updates', '--content', content, '--vcluster', 'patched'];
    return runHere(['--endpoint', journal.endpoint, ...words, ...flags]);
  };
  expect(await adopt(['slurmd 1'])).toMatchObject({ code: 0 });
  const waits = async (packages: readonly string[]): Promise<boolean> =>
    (await adopt(packages, '--rollout=1,100%', '--max-failed=1', '--plan')).stdout.includes(
      'only after a test job',
    );
  const added = ['libmunge2 2', 'nvidia-driver 2', 'openssl 2'].map((line) => ['slurmd 1', line]);
  expect(await Promise.all([['slurmd 2'], [], ...added].map(waits))).toEqual([true, true, true, true, true]);
});

it('warns that a repeated change adds no accepted loss to its rollout', async () => {
  await pact('node assign waiting1 waiting --create');
  const line = 'set files /etc/motd --content new --vcluster waiting --rollout=1,100% --max-failed=1';
  await pact(line);
  const words = `${line} --accept-loss observer:job`.split(' ');
  const { stderr, stdout } = await runHere(['--endpoint', journal.endpoint, ...words]);
  expect(stdout + stderr).toMatch(/^already in rollout-\d+\n.*--accept-loss does not change rollout-\d+/su);
});
