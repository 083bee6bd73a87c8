/** The decisions of the restart guard. A recorded queue stands for the result of a trial, and `pnpm test:long slurm` runs real ones. */
import { describe, expect, it } from 'vitest';
import { SQUEUE } from '../../src/slurm/jobs.ts';
import { ReplayedNode, VERSIONS, type SceneName } from './replay.ts';

const [CONFIG, CANDIDATE] = ['/etc/slurm/slurm.conf', '/etc/slurm/new'];
const FILES = { [CONFIG]: '', [CANDIDATE]: 'SlurmUser=changed', '/var/spool/job_state': '' };
const UNKNOWN = /^1 cannot tell .* --accept-loss unit:slurm(?:ctl)?d\.service$/u;
const DROPS = /^1 the controller would drop 1 of its jobs/u;
const PASSES = /^0$/u;

interface Case {
  readonly scene?: SceneName;
  readonly fails?: RegExp;
  readonly losesJob?: true;
  /** The running job ends during the trial. */
  readonly endsJob?: true;
  readonly unit?: string;
  readonly variables?: NodeJS.ProcessEnv;
}

describe.each(VERSIONS)('with Slurm %s', (version) => {
  it.each<[string, Case, RegExp]>([
    ['the jobs survive', {}, PASSES],
    ['the saved jobs of a silent controller survive', { fails: /^squeue/u }, PASSES],
    ['the machine is no controller', { scene: 'noController', fails: /^systemctl|^unshare/u }, PASSES],
    ['the missing job has just ended', { losesJob: true, endsJob: true }, PASSES],
    ['a job is lost', { losesJob: true }, DROPS],
    ['a silent controller loses a job', { losesJob: true, fails: /^squeue/u }, DROPS],
    ['a dead controller loses a job', { losesJob: true, scene: 'noController' }, DROPS],
    ['the trial fails', { fails: /^unshare/u }, UNKNOWN],
    ['squeue and the trial fail', { fails: /^squeue|^unshare/u }, UNKNOWN],
    ['pgrep fails', { fails: /^pgrep/u }, UNKNOWN],
    ['scontrol fails under running steps', { fails: /^scontrol/u }, UNKNOWN],
    ['slurmd restarts', { unit: 'slurmd.service' }, PASSES],
    ['the controller restarts', { unit: 'slurmctld.service' }, PASSES],
    ['its options are unknown', { unit: 'slurmctld.service', fails: / systemd-run /u }, UNKNOWN],
    ['a repair has no trial', { scene: 'noController', fails: /^unshare/u }, /^0 slurm:jobs is not checked/u],
    [
      'the change has stopped the controller',
      {
        scene: 'noController',
        fails: /^unshare/u,
        variables: { PACT_RESTARTING_UNITS: 'slurmctld.service' },
      },
      UNKNOWN,
    ],
    [
      'another loss is accepted',
      { losesJob: true, variables: { PACT_ACCEPTED_LOSSES: 'unit unit:slurmd.service' } },
      DROPS,
    ],
    [
      'the loss is accepted',
      { losesJob: true, variables: { PACT_ACCEPTED_LOSSES: 'unit:slurmctld.service' } },
      PASSES,
    ],
  ])('%s', async (_, { endsJob, fails, losesJob, scene = 'busy', unit, variables }, expected) => {
    const node = new ReplayedNode(version, FILES);
    node.scene = scene;
    node.respond = (line) => {
      if (fails?.test(line) === true) return [127, ''];
      if (!line.startsWith('unshare')) return undefined;
      if (endsJob) node.scene = 'drained';
      return node.recorded(
        losesJob && line.includes('/var/spool changed') ? 'drained' : 'busy',
        SQUEUE.join(' '),
      );
    };
    expect(await node.hook('restart', variables, unit ?? CANDIDATE)).toMatch(expected);
  });
});

it.each([
  ['/spool/%n', PASSES],
  ['/previous', UNKNOWN],
])('a stale socket refuses only a spool directory without a live step: %s', async (folder, expected) => {
  const node = new ReplayedNode('24.11', {
    ...FILES,
    [CANDIDATE]: `SlurmdSpoolDir=${folder}`,
    '/proc/net/unix': '0: 00000002 00000000 00010000 0001 01 7 /spool/n1/n1_1.4294967291\n',
  });
  node.respond = (line) => {
    if (line === 'scontrol listpids') return [1, '', 'Unable to connect to slurmstepd: Connection refused'];
    return /^(?:pgrep -ax|systemctl)/u.test(line) ? [1, ''] : undefined;
  };
  expect(await node.hook('restart', {}, CANDIDATE)).toMatch(expected);
});
