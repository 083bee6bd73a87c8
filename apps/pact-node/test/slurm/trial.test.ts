/** What a trial controller gets. It must judge the real configuration, but reach nothing outside its namespaces. */
import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { expandFile } from '../../src/slurm/guard/config.ts';
import { cannotTell, GuardedMachine, JOB, LONG } from './guarded-machine.ts';

async function trialOf(
  text: string,
  machine = new GuardedMachine(),
): Promise<GuardedMachine['trials'][number]> {
  await machine.propose(LONG + text);
  return machine.trials.at(-1) ?? expect.fail('no trial has run');
}

describe('the configuration of a trial', () => {
  it("has none of the site's hosts, files and programs", async () => {
    const settings = [
      ...['SlurmctldHost', 'SlurmctldLogFile', 'ControlMachine', 'BackupController', 'StateSaveLocation'],
      ...['PrologSlurmctld', 'ResvEpilog', 'SuspendProgram', 'RebootProgram', 'MailProg', 'JobCompLoc'],
      ...['JobSubmitPlugins', 'authinfo', 'AccountingStorageHost'],
    ];
    const text = `${settings.map((name) => `${name}=/site/a\n`).join('')}MaxJobCount=9 MailProg = "/site/b site"\n`;
    const machine = new GuardedMachine();
    machine.host.kernel.hostname = () => 'head.example.org';
    const { input } = await trialOf(text, machine);
    expect(input).not.toContain('site');
    expect(input.match(/\S+/gu)?.slice(0, 4)).toEqual([
      'PartitionName=long',
      'MaxJobCount=9',
      'SlurmctldHost=head(127.0.0.1)',
      'StateSaveLocation=/run/state',
    ]);
  });

  it('can use IPv4', async () => {
    expect((await trialOf('CommunicationParameters=disableipv4\n')).input).toContain(
      'CommunicationParameters=EnableIPv6\n',
    );
  });

  it.each([
    ['A=1 # Include gone\n', 'A=1 \n'],
    ['A=x\\#y\n', 'A=x\\#y\n'],
    ['A=1 \\ \r\nB=2\n', 'A=1 B=2\n'],
    ['A=x\\\\\nB=2\n', 'A=x\\\\\nB=2\n'],
    ['A=include part\n', 'A=include part\n'],
    ['  INCLUDE   part\nInclude /etc/slurm/part\n', 'B=2\nB=2\n'],
    ['ClusterName=Part\nInclude %c\n', 'ClusterName=Part\nB=2\n'],
    ['Include %cpart\n', 'B=2\n'],
  ])('reads %j as Slurm does', async (text, expected) => {
    const { input } = await trialOf(text, new GuardedMachine({ '/etc/slurm/part': 'B=2' }));
    expect(input.slice(0, (LONG + expected).length)).toBe(LONG + expected);
  });

  it.each([
    ['Include new\n', '/etc/slurm/new'],
    ['Include first\nInclude second\n', '/etc/slurm/first'],
  ])('is refused with %j', async (text, path) => {
    expect(await new GuardedMachine().propose(text)).toBe(
      cannotTell('slurmctld', `Slurm could not read ${path}`),
    );
  });

  it.each([
    ['', '/var/spool', 'root'],
    ['SlurmUser=old\nslurmuser = "slurm"\nStateSaveLocation=/state NoSlurmUser=x\n', '/state', 'slurm'],
  ])('with %j, takes the state in %s as %s', async (text, state, user) => {
    const machine = new GuardedMachine();
    machine.settings = 'trial_seconds = 40';
    const { args, timeoutMs } = await trialOf(text, machine);
    expect(args.slice(1)).toEqual(['/etc/slurm', state, user, '40']);
    // The trial must get the time to report its own limit.
    expect(timeoutMs).toBeGreaterThan(40_000);
    expect(readdirSync(`${machine.host.root}/run`)).toEqual(['lock']);
  });
});

it('a configuration with endless includes is refused', async () => {
  const levels = Array.from(
    { length: 20 },
    (_, at) => [`/etc/slurm/${String(at)}`, `Include ${String(at + 1)}\n`.repeat(2)] as const,
  );
  const files = new Map<string, string>(levels);
  expect(expandFile((path) => files.get(path) ?? '', '/etc/slurm', '/etc/slurm/0').missing).toBeDefined();
});

describe('a trial that fails', () => {
  const ACCOUNTING = 'AccountingStorageType=accounting_storage/slurmdbd\nPriorityType=priority/multifactor\n';
  const NEEDS_SLURMDBD = 'fatal: slurmdbd and/or database must be up at slurmctld start time';

  it('is repeated without accounting if it needs slurmdbd', async () => {
    const machine = new GuardedMachine();
    machine.on(/^unshare/u, () =>
      /Accounting|Priority/u.test(machine.trials.at(-1)?.input ?? '') ? [1, '', NEEDS_SLURMDBD] : undefined,
    );
    expect([await machine.propose(LONG + ACCOUNTING), machine.trials.length]).toEqual(['0', 2]);
  });

  it('is not assumed because of a warning about slurmdbd', async () => {
    const machine = new GuardedMachine().on(/^unshare/u, [0, JOB, NEEDS_SLURMDBD]);
    expect([await machine.propose(LONG + ACCOUNTING), machine.trials.length]).toEqual(['0', 1]);
  });

  it.each([
    ['error: first\nerror: second\nfatal: third\n', 'error: second fatal: third', 1],
    [NEEDS_SLURMDBD, NEEDS_SLURMDBD, 2],
  ])('otherwise refuses with the end of its output: %j', async (output, end, count) => {
    const machine = new GuardedMachine().on(/^unshare/u, [3, '', output]);
    expect(await machine.propose(LONG + ACCOUNTING)).toBe(
      cannotTell('slurmctld', `a trial controller has failed with status 3: ${end}`),
    );
    expect(machine.trials).toHaveLength(count);
  });
});

describe('the name services of a trial', () => {
  const [USER, GROUP] = ['slurm:x:64030:77::/:/bin/false\n', 'ops:x:77:\n'];

  it.each([
    ['passwd: files sss # ldap', {}, 'passwd: files sss', false],
    ['  hosts : ldap dns\npasswd: files', {}, 'passwd: files', false],
    ['passwd: nis [NOTFOUND=return] nisplus hesiod', {}, 'passwd: files files files', true],
    ['passwd:compat ldap', {}, 'passwd:files files', true],
    ['passwd: compat\nhosts: ldap', {}, 'passwd: files', true],
    ['passwd: ldap', { '/run/nslcd/socket': '' }, 'passwd: ldap', false],
    ['myhosts: files', {}, 'myhosts: files', false],
  ])('need no network with %j', async (text, files, sources, needsCopy) => {
    const machine = new GuardedMachine({ '/etc/nsswitch.conf': text, ...files })
      .on(/^getent passwd -- slurm$/u, [0, USER])
      .on(/^getent group -- 77$/u, [0, GROUP]);
    const { env = {} } = await trialOf('SlurmUser=slurm\n', machine);
    expect(env['TRIAL_NSSWITCH']?.match(/\S.*\S/gu)).toEqual([sources, 'hosts: files dns']);
    expect([env['TRIAL_PASSWD'], env['TRIAL_GROUP']]).toEqual(needsCopy ? [USER, GROUP] : ['', '']);
  });
});
