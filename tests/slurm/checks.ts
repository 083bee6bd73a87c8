/** What a change may do to Slurm's jobs. Each check starts with a running and a held job, and Slurm shows whether they survive. */
import assert from 'node:assert/strict';
import { eventually } from '../cluster/processes.ts';
import { ACCOUNTING, CONFIG, file, PARTITION, type SlurmSite } from './site.ts';

const DROPS = /would drop 2 of its jobs/u;
const UNKNOWN = /cannot tell .* --accept-loss unit:slurmctld\.service/u;
const ACCEPT = '--accept-loss unit:slurmctld.service';
const DROP_IN = '/etc/systemd/system/slurmctld.service.d/site.conf';
const KILL = 'systemctl kill --signal';

const renamed = (site: SlurmSite): string => site.config('=long', '=longer');
const added = (site: SlurmSite, lines: string): string => site.config(/$/u, `${lines}\n`);

/** Runs a script in place of a program on the PATH. The units name their programs by path, so they are not affected. */
const shadow = (site: SlurmSite, program: string, script: string): Promise<string> =>
  site.run(`printf '#!/bin/sh\\n%s\\n' '${script}' | install /dev/stdin /usr/local/sbin/${program}`);

export const CHECKS: Readonly<Record<string, (site: SlurmSite) => Promise<void>>> = {
  async 'a file that drops jobs is refused until the loss is accepted'(site) {
    await site.assertRefused(renamed(site), DROPS);
    await site.assertRefused(site.config('spool/slurmctld', 'spool/empty'), DROPS);
    await site.assertRefused(site.config('spool/slurmd', 'spool/typo'), /would lose its running jobs/u);
    await site.apply(site.config());
    await assert.rejects(site.rollOut(renamed(site)), DROPS);
    await site.assertKept();
    await site.apply(renamed(site), ...ACCEPT.split(' '));
    assert.equal(await site.run('squeue -h -t RUNNING,PENDING'), '');
    assert.match(await site.run('cat /var/log/slurm/slurmctld.log'), /Invalid partition|Killing/u);
  },

  async 'good changes pass under jobs'(site) {
    const powerSaving = 'SuspendProgram=/bin/true\nResumeProgram=/bin/true\nSuspendTime=9000';
    await site.assertPasses(added(site, `PartitionName=new Nodes=ALL\n${powerSaving}`));
    await site.assertPasses(added(site, 'SlurmctldPort=6820'), '--accept-loss=port');
    // Without a network, a name from DNS does not resolve.
    await site.run('echo 127.0.0.1 localhost >/etc/few');
    await shadow(site, 'slurmctld', 'mount -n --bind /etc/few /etc/hosts && exec /usr/sbin/slurmctld "$@"');
    await site.assertPasses(site.config('NodeName=n2\n'), '--accept-loss=port');
  },

  async 'the trial writes nothing outside its directory'(site) {
    const folders = '/etc/slurm /tmp /run /run/slurmctld /dev/shm /var/spool/slurmctld /srv/a*b';
    await site.run('mkdir -p /run/slurmctld "/srv/a b"; mount -t tmpfs tmpfs "/srv/a b"');
    await shadow(
      site,
      'slurmctld',
      `for d in ${folders}; do touch "$d/leak"; done; exec /usr/sbin/slurmctld "$@"`,
    );
    const traces = `find ${folders} -name leak -o -name 'pact-slurm-trial*' -o -name '*.socket*' -type s | xargs -r ls -di`;
    const before = await site.run(traces);
    await site.assertRefused(renamed(site), DROPS);
    assert.equal(await site.run(traces), before);
  },

  async 'a trial that fails stops the change'(site) {
    await site.assertRefused(added(site, 'SlurmdTimeot=1'), UNKNOWN);
    for (const [program, script] of [
      ['slurmctld', 'kill -SEGV $$'],
      ['slurmctld', 'exec sleep 1h'],
      ['mount', 'exit 32'],
      ['unshare', 'exit 1'],
    ] as const) {
      await shadow(site, program, script);
      await site.assertRefused(added(site, `# ${script}`), UNKNOWN);
    }
    await site.run(`PATH=/usr/local/sbin:$PATH pact-node apply ${ACCEPT}; grep 'exit 1' ${CONFIG}`);
    // A changed unit stops before the check, which is no outage.
    await site.assertRefused(renamed(site) + file(DROP_IN, '[Service]\nNice=1\n'), UNKNOWN);
  },

  async 'options and included files are checked before the restart'(site) {
    const included = (text: string): string => file('/etc/slurm/test.conf', `${text}\n`);
    const options = (text: string): string => file('/etc/default/slurmctld', `SLURMCTLD_OPTIONS="${text}"\n`);
    await site.assertRefused(options('-c'), /would drop all of its jobs/u);
    await site.assertRefused(options('-f /etc/other.conf'), UNKNOWN);
    await site.assertPasses(options('-v'));
    await site.assertPasses(site.config(PARTITION, 'Include %c.conf') + included(PARTITION));
    await site.assertRefused(included('PartitionName=longer Nodes=n1'), DROPS);
    await site.assertPasses(included(`${PARTITION} MaxTime=9-0`));
    // The refusal leaves a changed unit stopped, and a retry must not take that for an outage.
    await assert.rejects(site.apply(options('-f /etc/other.conf') + file(DROP_IN, '[Service]\nNice=1\n')));
    assert.match(await site.run('pact-node apply 2>&1 || :'), UNKNOWN);
    await site.assertPasses(options('-v'));
  },

  async 'a return to an earlier file and the KillMode of slurmd are checked too'(site) {
    const included = (text: string): string => file('/etc/slurm/test.conf', `${PARTITION}\n${text}\n`);
    await site.apply(site.config(PARTITION, 'Include test.conf') + included(''));
    await site.apply(included('PartitionName=new Nodes=n1'));
    const job = await site.run('sbatch --parsable --hold -D /tmp -p new --wrap true');
    await assert.rejects(site.apply(included('')), /would drop 1 of its jobs/u);
    await site.run(`scancel ${job}`);
    await site.assertPasses(included('# empty'));
    await site.run(`mkdir -p /etc/systemd/system/slurmd.service.d
      printf '[Service]\\nKillMode=control-group\\n' >/etc/systemd/system/slurmd.service.d/kill.conf; systemctl daemon-reload`);
    await site.assertRefused(added(site, '# a comment'), /KillMode=process/u);
  },

  async 'a controller that hangs or is down keeps its jobs, and can be repaired'(site) {
    const breakController = async (): Promise<void> => {
      await site.run(`echo SchedulerType=sched/typo >>${CONFIG}; systemctl restart slurmctld || :`);
      await eventually(() => site.run('systemctl is-failed slurmctld'));
    };
    await site.assertRefused(renamed(site) + file(DROP_IN, '[Service]\nNice=1\n'), DROPS);
    await site.run(`${KILL}=STOP slurmctld`);
    await assert.rejects(site.apply(site.config('=long', '=other')), DROPS);
    await site.run(`${KILL}=CONT slurmctld`);
    await breakController();
    await assert.rejects(site.apply(renamed(site)));
    assert.match(await site.run('journalctl -t pact-node | grep would | tail -n 1'), DROPS);
    await assert.rejects(site.apply(site.config('spool/slurmctld', 'spool/empty')));
    await site.assertPasses(added(site, '# repaired'));
    await breakController();
    await shadow(site, 'unshare', 'exit 1');
    await site.assertPasses(added(site, '# repaired without a trial'));
  },

  async 'a site with accounting gets the same results'(site) {
    await site.startDatabase();
    await site.apply(added(site, ACCOUNTING));
    await site.submit();
    // The controller saves its copy of the accounts every five minutes, and when it stops.
    await site.assertRefused(site.config(PARTITION, ACCOUNTING), /would drop|cannot tell/u);
    await site.run('systemctl restart slurmctld');
    await site.assertKept();
    await site.assertPasses(added(site, `${ACCOUNTING}MaxArraySize=99`));
    await site.assertRefused(site.config(PARTITION, ACCOUNTING), DROPS);
  },
};
