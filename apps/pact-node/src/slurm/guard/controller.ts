/** Finds the jobs that a restarted controller would drop or refuse. Each function returns the loss, and throws a `SlurmError` if it cannot tell. */
import { bestEffort, exists } from '../../system/files.ts';
import { attempt, SlurmError, succeeds, type SlurmClient } from '../client.ts';
import { isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import { readSlurmConfig, type SlurmConfig } from './config.ts';
import { clearsState } from './options.ts';
import { missingError, runTrial, type TrialJobs } from './trial.ts';

type Jobs = readonly SlurmJob[];

/** `stopped`: by this change. `down`: already before it. */
export type ControllerState = 'running' | 'stopped' | 'down';

/** The controller saves a change of its jobs within this time. */
const SAVE_SECONDS = 6;

/** Returns the jobs that `after` lacks, or has put back into the queue. */
function lost(before: Jobs, after: Jobs): Jobs {
  const states = new Map(after.map(({ id, state }) => [id, state]));
  return before.filter(
    ({ id, state }) => !states.has(id) || (state !== 'PENDING' && states.get(id) === 'PENDING'),
  );
}

function describeLoss(jobs: Jobs): string | undefined {
  const ids = [...new Set(jobs.map(({ id }) => id))];
  if (ids.length === 0) return undefined;
  return `the controller would drop ${String(ids.length)} of its jobs (${ids.slice(0, 5).join(' ')}): keep their partitions and nodes until they end, cancel them`;
}

/** Returns undefined if the controller does not respond. An observer's jobs are no loss. */
async function queueOf(slurm: SlurmClient): Promise<Jobs | undefined> {
  const jobs = await attempt(listJobs(slurm));
  return jobs instanceof SlurmError
    ? undefined
    : jobs.filter((job) => isAlive(job) && job.user !== slurm.settings.account);
}

/** A partition can also refuse the default options on purpose, so only a difference from the present files counts. */
async function newRefusals(slurm: SlurmClient, { refusing }: TrialJobs): Promise<string | undefined> {
  if (refusing.length === 0) return undefined;
  const present = await attempt(runTrial(slurm, readSlurmConfig(slurm)));
  const names = refusing.filter((name) => present instanceof SlurmError || !present.refusing.includes(name));
  if (names.length === 0) return undefined;
  return `the controller would refuse new jobs for ${names.slice(0, 5).join(', ')}, because no node would fit: correct the nodes or the topology`;
}

async function compareWithQueue(
  slurm: SlurmClient,
  config: SlurmConfig,
  queue: Jobs,
): Promise<string | undefined> {
  const first = await runTrial(slurm, config);
  if (lost(queue, first.kept).length === 0) return newRefusals(slurm, first);
  // A job can also be missing because it has just begun or ended.
  await slurm.sleep(SAVE_SECONDS);
  const second = await runTrial(slurm, config);
  const ended = new Set(lost(queue, (await queueOf(slurm)) ?? queue));
  return (
    describeLoss(lost(queue, second.kept).filter((job) => !ended.has(job))) ?? newRefusals(slurm, second)
  );
}

async function hasSaved(slurm: SlurmClient, config: SlurmConfig, name = 'job_state'): Promise<boolean> {
  const file = `${config.stateFolder}/${name}`;
  if (bestEffort(() => exists(slurm.host.root + file)) === true) return true;
  // Slurm's own user can read the state even with root_squash.
  const group = (await slurm.run(['id', '-g', '--', config.user])).stdout.trim();
  return succeeds(
    slurm.ask(['setpriv', `--reuid=${config.user}`, `--regid=${group}`, '--init-groups', 'test', '-e', file]),
  );
}

/** A controller that is down or does not respond still has its saved jobs. */
async function compareWithState(
  slurm: SlurmClient,
  config: SlurmConfig,
  state: ControllerState,
): Promise<string | undefined> {
  const former = readSlurmConfig(slurm);
  const hadJobs = await hasSaved(slurm, former);
  const present = hadJobs && config.path !== former.path ? await attempt(runTrial(slurm, former)) : undefined;
  const saved = present instanceof SlurmError ? undefined : present?.kept;
  if (saved?.length === 0) return undefined;
  if (saved === undefined && !(await hasSaved(slurm, config))) {
    if (hadJobs && config.missing !== undefined) throw missingError(config.missing);
    if (hadJobs)
      return 'the controller would not find its saved jobs: keep StateSaveLocation, copy the state there';
    // A new controller has no state yet.
    if (state === 'down') return undefined;
    // A controller creates this file when it starts, and job_state only when it has something to save.
    if (!(await hasSaved(slurm, config, 'clustername')))
      throw new SlurmError('neither squeue nor StateSaveLocation shows the jobs');
  }
  const { dropped, kept } = await runTrial(slurm, config);
  return describeLoss([...lost(saved ?? [], kept), ...dropped]);
}

/** Checks a new configuration. Without `candidate`, it checks a restart, which also reads the options and the included files. */
export async function lossOfController(
  slurm: SlurmClient,
  state: ControllerState,
  candidate: SlurmConfig | undefined,
): Promise<string | undefined> {
  const queue = state === 'running' ? await queueOf(slurm) : undefined;
  if (queue?.length === 0) return undefined;
  const config = candidate ?? readSlurmConfig(slurm);
  if (candidate === undefined) {
    if (await clearsState(slurm, 'slurmctld'))
      return 'with the option -c, the controller would drop all of its jobs: remove it';
    if (config.missing === undefined && !config.hasIncludes) return undefined;
  }
  return queue === undefined
    ? compareWithState(slurm, config, state)
    : compareWithQueue(slurm, config, queue);
}
