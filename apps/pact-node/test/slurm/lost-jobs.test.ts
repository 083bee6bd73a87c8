/** When the guard sees a loss of jobs, and when it cannot tell. */
import { rmSync, symlinkSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import { ACCOUNT, OK, OUTAGE } from './cluster.ts';
import { cannotTell, CONFIG, DROPS, GuardedMachine, JOB, LONG, NO } from './guarded-machine.ts';
import type { Printed } from './replay.ts';

const REFUSED = `1 ${DROPS}`;
const MISSING = cannotTell('slurmctld', 'Slurm could not read /etc/slurm/gone');
const STOPPED = { PACT_RESTARTING_UNITS: 'munge.service slurmctld.service' };

describe('a controller that responds', () => {
  it('needs one trial if its jobs survive', async () => {
    const machine = new GuardedMachine();
    expect([await machine.propose(LONG), machine.trials.length]).toEqual(['0', 1]);
  });

  it.each([{ user: ACCOUNT }, { state: 'COMPLETING' }])(
    'needs no trial for a job with %j',
    async (details) => {
      const machine = new GuardedMachine();
      Object.assign(machine.jobs[0] ?? {}, details);
      expect([await machine.propose(''), machine.trials]).toEqual(['0', []]);
    },
  );

  it.each([
    ['RUNNING', 'PENDING', REFUSED],
    ['RUNNING', 'NODE_FAIL', REFUSED],
    ['PENDING', 'PENDING', '0'],
    ['PENDING', 'RUNNING', '0'],
  ])('judges a %s job that is %s after the trial', async (state, after, expected) => {
    const machine = new GuardedMachine().on(/^unshare/u, [0, JOB.replace('RUNNING', after)]);
    Object.assign(machine.jobs[0] ?? {}, { state });
    expect(await machine.propose('')).toBe(expected);
  });

  it.each([
    ['only the new files', ['changed'], /^1 the controller would refuse new jobs for long, short, because/u],
    ['the present files too', ['changed', LONG], /^0$/u],
  ])('asks for a new job, which it refuses with %s', async (_, refusing, expected) => {
    const machine = new GuardedMachine();
    machine.on(/^unshare/u, () => {
      const refuses = refusing.some((text) => machine.trials.at(-1)?.input.includes(text));
      return [0, `${JOB}\n${refuses ? 'refusing short\nrefusing long\n' : ''}`];
    });
    expect(await machine.propose('changed')).toMatch(expected);
  });

  it.each([
    ['the present files do not start', (trial: number) => (trial === 2 ? OUTAGE : undefined)],
    ['the first trial lacks a job that has just begun', (trial: number) => (trial === 1 ? OK : undefined)],
  ])('still reports a refused job if %s', async (_, outcomeOf) => {
    const machine = new GuardedMachine();
    machine.on(/^unshare/u, () => {
      const refusal = machine.trials.at(-1)?.input.includes('changed') === true ? 'refusing long\n' : '';
      return outcomeOf(machine.trials.length) ?? [0, `${JOB}\n${refusal}`];
    });
    expect(await machine.propose('changed')).toMatch(/^1 the controller would refuse new jobs for long,/u);
  });

  it('gets time to save a job that has just begun', async () => {
    const machine = new GuardedMachine();
    machine.on(/^unshare/u, () => (machine.now < 5 ? OK : undefined));
    expect(await machine.propose(LONG)).toBe('0');
  });

  it('does not lose a job that ends during the trial', async () => {
    const machine = new GuardedMachine();
    machine.addJob('n1', { endsAt: 2 });
    expect(await machine.propose('')).toBe(REFUSED);
  });

  it('still has its jobs if it falls silent during the trial', async () => {
    const machine = new GuardedMachine();
    machine.on(/^squeue/u, () => (machine.trials.length > 0 ? OUTAGE : undefined));
    expect(await machine.propose('')).toBe(REFUSED);
  });

  it('counts all lost jobs, and names the first five', async () => {
    const machine = new GuardedMachine();
    for (let count = 0; count < 6; count += 1) machine.addJob('n1');
    expect(await machine.propose('')).toContain('drop 7 of its jobs (101 102 103 104 105):');
  });

  it.each<[string, RegExp, Printed]>([
    ['without its unit', /is-active slurmctld/u, [3, '']],
    ['without pgrep', /^pgrep -ax slurmctld/u, [127, '']],
  ])('is guarded %s', async (_, pattern, printed) => {
    const machine = new GuardedMachine()
      .on(/^systemctl --quiet is-active slurmctld$/u, OK)
      .on(pattern, printed);
    expect(await machine.propose('')).toBe(REFUSED);
  });

  it.each([
    ['unit:slurmd.service', REFUSED],
    ['unit:slurmd.service unit:slurmctld.service', '0'],
  ])('loses a job only if the change accepts that: %s', async (PACT_ACCEPTED_LOSSES, expected) => {
    expect(await new GuardedMachine().propose('', { PACT_ACCEPTED_LOSSES })).toBe(expected);
  });
});

describe('a controller that does not respond', () => {
  const MOVED = `${LONG}StateSaveLocation=/moved\n`;
  const NOT_FOUND =
    '1 the controller would not find its saved jobs: keep StateSaveLocation, copy the state there, or pass --accept-loss unit:slurmctld.service';

  const stopped = (files = {}): GuardedMachine => new GuardedMachine(files).stopController();
  function withoutState(files = {}): GuardedMachine {
    const machine = stopped(files);
    rmSync(`${machine.host.root}/var/spool/job_state`);
    return machine;
  }

  it.each([
    [LONG, '0'],
    ['', REFUSED],
    [MOVED, REFUSED],
    ['Include gone\n', MISSING],
  ])('is judged by its saved jobs: %j', async (text, expected) => {
    const silent = new GuardedMachine().on(/^squeue/u, OUTAGE);
    expect([
      await silent.propose(text),
      await stopped()
        .on(/^squeue/u, OK)
        .propose(text, STOPPED),
    ]).toEqual([expected, expected]);
  });

  it('does not lose a job that was pending anyway', async () => {
    const machine = stopped().on(/^unshare/u, [0, JOB.replace('RUNNING', 'PENDING')]);
    expect(await machine.propose(LONG, STOPPED)).toBe('0');
  });

  it('accepts any file if it has saved no job', async () => {
    const machine = stopped({ [CONFIG]: '' });
    expect(await machine.propose('Include gone\n', STOPPED)).toBe('0');
  });

  it.each([
    [LONG, '0'],
    [MOVED, NOT_FOUND],
    [`${MOVED}Include gone\n`, MISSING],
  ])('must keep its state, even if its present file is broken: %j', async (text, expected) => {
    expect(await stopped({ [CONFIG]: 'Include old\n' }).propose(text, STOPPED)).toBe(expected);
  });

  it('finds a state that only its own user can read', async () => {
    const machine = withoutState({ [CONFIG]: 'SlurmUser=slurm\nInclude old\n' })
      .on(/^id -g -- slurm$/u, [0, '64030\n'])
      .on(/^setpriv --reuid=slurm --regid=64030 --init-groups test -e \/var\/spool\/job_state$/u, OK);
    expect(await machine.propose(MOVED)).toBe(NOT_FOUND);
  });

  it.each([
    ['NODE_FAIL', '2000', REFUSED],
    ['FAILED', '2001', REFUSED],
    ['COMPLETING', '2001', REFUSED],
    ['COMPLETED', '2001', '0'],
    ['FAILED', '1999', '0'],
    ['FAILED', 'NONE', '0'],
  ])('judges a job that is %s since %s, after a trial at 2000', async (state, end, expected) => {
    const machine = stopped({ [CONFIG]: 'Include old\n' }).on(/^unshare/u, [
      0,
      `101|${state}|0|alice|${end}|n1|None|`,
    ]);
    machine.host.clock.nowMs = () => 2_000_500;
    expect(await machine.propose(LONG)).toBe(expected);
  });

  it('needs no trial if it is new', async () => {
    const machine = withoutState();
    expect([await machine.propose('Include gone\n'), machine.trials]).toEqual(['0', []]);
  });

  it('must show its state if it has run', async () => {
    expect(await withoutState().propose(LONG, STOPPED)).toBe(
      cannotTell('slurmctld', 'neither squeue nor StateSaveLocation shows the jobs'),
    );
    const unused = withoutState({ '/var/spool/clustername': 'test' });
    expect([await unused.propose(LONG, STOPPED), unused.trials.length]).toEqual(['0', 1]);
  });

  it('is guarded only if it is enabled, or about to start', async () => {
    expect(await stopped().propose('')).toBe(REFUSED);
    const disabled = stopped().on(/is-enabled/u, NO);
    expect([await disabled.propose(''), await disabled.propose('', STOPPED)]).toEqual(['0', REFUSED]);
    disabled.on(/ systemd-run /u, [0, 'slurmctld -c -f \n']);
    expect(await disabled.hook('restart', {}, 'slurmctld.service')).toMatch(/^1 with the option -c/u);
  });

  it('can be repaired without a trial, but the result says so once', async () => {
    const machine = stopped().on(/^unshare/u, [1, '', 'Operation not permitted']);
    await machine.hook('health', { PACT_PHASE: 'before' });
    const warning = await machine.propose(LONG);
    expect(warning).toMatch(
      /^0 slurm:jobs is not checked.*the controller is down, and a trial .* not permitted$/u,
    );
    await machine.propose(LONG);
    expect(await machine.hook('health', { PACT_PHASE: 'watch' })).toBe(warning);
  });

  it('keeps the earlier warnings of a repair', async () => {
    const machine = stopped().on(/^unshare|show partitions/u, NO);
    await machine.hook('health', { PACT_PHASE: 'before' });
    await machine.propose(LONG);
    expect(await machine.hook('health', { PACT_PHASE: 'watch' })).toMatch(
      /^0 slurm:controller.*\nslurm:jobs /u,
    );
  });
});

describe('a restart of the controller', () => {
  const CLEARS =
    '1 with the option -c, the controller would drop all of its jobs: remove it, or pass --accept-loss unit:slurmctld.service';
  const OTHER = cannotTell('slurmctld', `it would read /etc/other.conf instead of ${CONFIG}`);
  const restart = (machine: GuardedMachine): Promise<string> =>
    machine.hook('restart', {}, 'slurmctld.service');

  it.each([
    ['-c -f ', CLEARS],
    ['-Dvcv -f ', CLEARS],
    ['-L/var/log/ctl -f ', '0'],
    ['-Lc -f ', '0'],
    [`-f ${CONFIG}`, '0'],
    ['-f /etc/linked/slurm.conf', '0'],
    ['-f /etc/other.conf', OTHER],
    ['-Df/etc/other.conf -f ', OTHER],
  ])('with the options %j', async (options, expected) => {
    const machine = new GuardedMachine({ '/etc/other.conf': '' }).on(/ systemd-run /u, [
      0,
      `/usr/sbin/slurmctld ${options}\n`,
    ]);
    symlinkSync('slurm', `${machine.host.root}/etc/linked`);
    expect(await restart(machine)).toBe(expected);
  });

  it('is refused if the unit shows no command', async () => {
    expect(await restart(new GuardedMachine().on(/^systemctl show/u, OK))).toBe(
      cannotTell('slurmctld', 'cannot read its options'),
    );
  });

  it('needs a trial only if slurm.conf includes files, which a person can have changed', async () => {
    const machine = new GuardedMachine({ '/etc/slurm/part': '' });
    expect([await restart(machine), machine.trials]).toEqual(['0', []]);
    machine.write(CONFIG, 'Include part\n');
    expect(await restart(machine)).toBe(REFUSED);
    machine.write(CONFIG, 'Include gone\n');
    expect(await restart(machine)).toBe(MISSING);
    rmSync(machine.host.root + CONFIG);
    expect(await restart(machine)).toBe(cannotTell('slurmctld', `Slurm could not read ${CONFIG}`));
  });

  it('that is down needs only one trial', async () => {
    const machine = new GuardedMachine({
      [CONFIG]: 'Include part\n',
      '/etc/slurm/part': LONG,
    }).stopController();
    expect([await restart(machine), machine.trials.length]).toEqual(['0', 1]);
  });

  it('is the only restart that concerns its jobs', async () => {
    const machine = new GuardedMachine();
    expect([await machine.hook('restart', {}, 'munge.service'), machine.calls]).toEqual(['0', []]);
  });
});

describe('slurmd', () => {
  const LOSES =
    '1 slurmd would lose its running jobs, for example because SlurmdSpoolDir changes: pass --drain, or pass --accept-loss unit:slurmd.service';
  const DUPLICATE = 'scontrol: fatal: Duplicated NodeName n1 in the config file';
  const STALE: Printed = [1, '', 'Unable to connect to slurmstepd: Connection refused'];
  const restart = (machine: GuardedMachine): Promise<string> => machine.hook('restart', {}, 'slurmd.service');

  /** `scontrol listpids` prints this with each file but the present one. */
  function listing(printed: Printed, files = {}): GuardedMachine {
    const machine = new GuardedMachine(files);
    return machine.on(/^scontrol listpids/u, () =>
      (machine.runs.at(-1)?.options.env?.['SLURM_CONF'] ?? CONFIG) === CONFIG ? undefined : printed,
    );
  }

  it.each<[Printed, string]>([
    [[0, 'PID      JOBID\n380      17       batch\n'], '0'],
    [[0, '-1       17       extern\n'], '0'],
    [[1, '', 'scontrol: fatal: Unable to process configuration file'], '0'],
    [[1, '', 'No job steps exist on this node.'], LOSES],
    [[1, '', 'error: 2 17 steps are missing'], LOSES],
    [STALE, LOSES],
    [[1, '', DUPLICATE], cannotTell('slurmd', DUPLICATE)],
    [[124, ''], cannotTell('slurmd', 'the program has timed out')],
  ])('judges a file with which scontrol prints %j', async (printed, expected) => {
    expect(await listing(printed).propose(LONG)).toBe(expected);
  });

  it('cannot tell if the present file shows no step either', async () => {
    expect(await new GuardedMachine().on(/listpids/u, NO).propose(LONG)).toBe(
      cannotTell('slurmd', 'scontrol listpids does not find them'),
    );
  });

  it.each<[string, Printed, string, string]>([
    ['', STALE, '/var/spool/slurmd', '0'],
    ['', NO, '/var/spool/slurmd', LOSES],
    ['', STALE, '/spool', LOSES],
    ['SlurmdSpoolDir=/s/%h/%n', STALE, '/s/n1/gpu7', '0'],
    ['SlurmdSpoolDir=/s', STALE, '/spool', LOSES],
  ])('with %j and %j, judges a live socket in %s', async (setting, printed, folder, expected) => {
    const machine = listing(printed, { '/proc/net/unix': `0: 00000002 01 7 ${folder}/gpu7_1.0\n` }).on(
      /^pgrep -ax slurmd$/u,
      [0, '233 slurmd -N gpu7\n'],
    );
    machine.on(/listpids/u, () => (machine.calls.at(-1) === 'scontrol listpids * gpu7' ? undefined : NO));
    machine.on(/listpids/u, () =>
      machine.runs.at(-1)?.options.env?.['SLURM_CONF'] === CONFIG ? [0, '380 1 batch'] : undefined,
    );
    machine.host.kernel.hostname = () => 'n1.example.org';
    expect(await machine.propose(LONG + setting)).toBe(expected);
  });

  it('loses nothing if its last step ends, the machine boots, or the change accepts it', async () => {
    const [ending, machine] = [listing(NO), listing(NO)];
    ending.on(/^pgrep -f/u, () => (ending.now > 1 ? NO : undefined));
    expect(await ending.propose(LONG)).toBe('0');
    expect(await machine.propose(LONG, { PACT_ACCEPTED_LOSSES: 'unit:slurmd.service' })).toBe('0');
    const booting = new SlurmHooks({ ...machine.host, isBooting: true }, '');
    expect(await booting.run('restart', ['/etc/slurm/new'], {})).toMatchObject({ status: 0 });
  });

  it('must not restart with -c while it has steps', async () => {
    const machine = new GuardedMachine().on(/ systemd-run /u, [0, 'slurmd -c -f \n']);
    expect(await restart(machine)).toMatch(
      /^1 with the option -c, slurmd would end its running jobs: pass --drain/u,
    );
    expect(await restart(machine.on(/^pgrep -f/u, NO))).toBe('0');
  });

  it.each([
    ['control-group', '0::/system.slice/slurmd.service', true],
    ['mixed', '3:cpu:/\n11:name=systemd:/system.slice/slurmd.service/job\n', true],
    ['control-group', '0::/system.slice/slurmstepd.scope', false],
    ['control-group', '0::/system.slice/slurmd.service.d', false],
    ['control-group', '10:cpu:/system.slice/slurmd.service', false],
    ['process', '0::/system.slice/slurmd.service', false],
    ['none', '0::/system.slice/slurmd.service', false],
  ])('with KillMode=%s and a step in %j, a restart is refused: %s', async (mode, cgroup, isRefused) => {
    const machine = new GuardedMachine({ '/proc/367/cgroup': cgroup })
      .on(/^pgrep -f/u, [0, '366\n367\n'])
      .on(/^systemctl show --property=KillMode --value slurmd$/u, [0, `${mode}\n`]);
    expect(await restart(machine)).toMatch(
      isRefused ? /^1 systemd would end .* set KillMode=process/u : /^0$/u,
    );
  });

  it('must find its steps before a restart only if slurm.conf includes files', async () => {
    const machine = new GuardedMachine({ '/etc/slurm/part': '' }).on(/listpids/u, NO);
    expect(await restart(machine)).toBe('0');
    machine.write(CONFIG, 'Include part\n');
    expect(await restart(machine)).toMatch(/^1 cannot tell whether slurmd/u);
  });

  it('leaves a missing file to the guard of the controller', async () => {
    expect(await listing(NO).propose('Include gone\n')).toBe(MISSING);
  });
});
