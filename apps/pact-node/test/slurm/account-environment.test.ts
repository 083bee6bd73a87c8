/** The environment of the test account's programs, with a real shell. */
import { execFileSync, spawnSync } from 'node:child_process';
import { userInfo } from 'node:os';
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { expect, it } from 'vitest';
import { SlurmClient, type CommandLine } from '../../src/slurm/client.ts';
import { TestAccount } from '../../src/slurm/observe/account.ts';
import { modelHost } from '../model-host.ts';

/** Only root can run setpriv, so `words` take its place. */
async function commandFor(account: string, ...words: CommandLine): Promise<readonly string[]> {
  const settings = { ...parseSlurmSettings(''), account, config: '/opt/slurm.conf' };
  const slurm = new SlurmClient(
    modelHost({}, () => '100'),
    settings,
  );
  const line = await TestAccount.use(slurm, (user) => Promise.resolve(user.command(words)));
  return [...line.slice(0, line.indexOf('setpriv')), ...words];
}

it("has the account's login variables and Slurm's location, but nothing of root", async () => {
  const { username, homedir, shell } = userInfo();
  const [program = '', ...args] = await commandFor(username, 'env');
  const printed = execFileSync(program, args, { encoding: 'utf8', env: { ...process.env, SECRET: '1' } });
  expect(printed.trim().split('\n').sort()).toEqual([
    `HOME=${homedir}`,
    `LOGNAME=${username}`,
    `PATH=${process.env['PATH'] ?? ''}`,
    `SHELL=${shell ?? ''}`,
    'SLURM_CONF=/opt/slurm.conf',
    `USER=${username}`,
  ]);
});

it('runs nothing for an unknown account', async () => {
  const [program = '', ...args] = await commandFor('pact-unknown', 'echo', 'ran');
  expect(spawnSync(program, args, { encoding: 'utf8' })).toMatchObject({
    status: 1,
    stdout: '',
    stderr: 'the account pact-unknown is unknown\n',
  });
});
