/** The decisions of the example site's restart guard, with scripts in place of Slurm. `npm run test:slurm` uses the real one. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

type Strings = Readonly<Record<string, string>>;

const GUARD = readFileSync(join(import.meta.dirname, '../slurm-site/files/slurm-keeps-jobs.sh'), 'utf8');
/** A controller with one job, which survives. `unshare` stands for the whole trial. */
const CONTROLLER: Strings = {
  pgrep: '[ "$2" = slurmctld ]',
  squeue: 'echo 1 RUNNING',
  unshare: 'echo 1 RUNNING',
  scontrol: 'false',
  systemctl: '[ "$1" != show ] || echo slurmctld',
  'systemd-run': 'echo slurmctld',
  sleep: 'true',
};
const NO_TRIAL: Strings = { unshare: 'false' };
const DOWN: Strings = { pgrep: 'false', squeue: 'false' };
const LOSES_JOB: Strings = { unshare: 'case "$*" in */slurm.conf*) echo 1 RUNNING; esac' };
const UNKNOWN = /^1 cannot tell .* --accept-loss unit:slurm(?:ctl)?d\.service$/u;
const DROPS = /^1 the controller would drop 1 of its jobs/u;

/** Returns the exit status and the output for a new file, or for a unit. All paths are in a temporary folder. */
function guard(programs: Strings, variables: Strings = {}, unit?: string): string {
  const root = mkdtempSync(join(tmpdir(), 'pact-guard-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['etc/slurm', 'run']) mkdirSync(join(root, folder), { recursive: true });
  for (const name of ['etc/slurm/slurm.conf', 'etc/slurm/new', 'job_state'])
    writeFileSync(join(root, name), `StateSaveLocation=${root}\n`);
  for (const [name, script] of Object.entries({ ...CONTROLLER, ...programs }))
    writeFileSync(join(root, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  writeFileSync(join(root, 'guard'), GUARD.replaceAll(/\/etc\/slurm|\/run\//gu, `${root}$&`));
  const { status, stdout, stderr } = spawnSync('bash', [`${root}/guard`, unit ?? `${root}/etc/slurm/new`], {
    env: { ...variables, PATH: `${root}:/usr/bin:/bin` },
    encoding: 'utf8',
  });
  return `${String(status)} ${stdout}${stderr}`.trim();
}

it.each<[string, Strings]>([
  ['the jobs survive', {}],
  ['there are no jobs', { ...NO_TRIAL, squeue: 'true' }],
  ['the saved jobs of a silent controller survive', { squeue: 'false' }],
  ['the machine is no controller', { ...NO_TRIAL, ...DOWN, systemctl: 'false' }],
  ['the missing job has just ended', { ...LOSES_JOB, squeue: '! mkdir "$0.ran" 2>&- || echo 1 RUNNING' }],
])('passes a file if %s', (_, programs) => {
  expect(guard(programs)).toBe('0');
});

it.each<[string, Strings]>([
  ['responds', {}],
  ['does not respond', { squeue: 'false' }],
  ['stops responding', { squeue: 'mkdir "$0.ran" 2>&- && echo 1 RUNNING' }],
  ['is down', DOWN],
])('refuses a file that drops a job of a controller that %s', (_, programs) => {
  expect(guard({ ...LOSES_JOB, ...programs })).toMatch(DROPS);
});

it.each<[string, Strings]>([
  ['the trial', NO_TRIAL],
  ['squeue and the trial', { ...NO_TRIAL, squeue: 'false' }],
  ['pgrep', { ...NO_TRIAL, pgrep: 'exit 127', systemctl: 'echo active' }],
  ['scontrol under running steps', { pgrep: '[ "$1" = -f ]' }],
])('refuses a file after a failure of %s', (_, programs) => {
  expect(guard(programs)).toMatch(UNKNOWN);
});

it.each(['systemctl', 'systemd-run'])('refuses a restart if %s cannot show the options', (program) => {
  expect(guard({ [program]: 'false' }, {}, 'slurmctld.service')).toMatch(UNKNOWN);
  expect(guard({ [program]: 'false', squeue: 'true' }, {}, 'slurmctld.service')).toBe('0');
});

it('allows an unchecked repair only if the controller was down before the change', () => {
  expect(guard({ ...DOWN, ...NO_TRIAL })).toMatch(/^0 slurm:jobs is not checked/u);
  expect(guard({ ...DOWN, ...NO_TRIAL }, { PACT_RESTARTING_UNITS: 'slurmctld.service' })).toMatch(UNKNOWN);
});

it('yields only to an accepted loss of exactly that unit', () => {
  expect(guard(LOSES_JOB, { PACT_ACCEPTED_LOSSES: 'unit unit:slurmd.service' })).toMatch(DROPS);
  expect(guard(LOSES_JOB, { PACT_ACCEPTED_LOSSES: 'port unit:slurmctld.service' })).toBe('0');
});
