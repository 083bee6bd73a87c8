/** Finds the jobs that a restarted controller would drop. Each function returns the loss, and throws a `SlurmError` if it cannot tell. */
import { bestEffort, exists } from '../../system/files.ts';
import { attempt, SlurmError, succeeds, type SlurmClient } from '../client.ts';
import { isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import { hasIncludes, readSlurmConfig } from './config.ts';
import { clearsState } from './options.ts';
import { runTrial } from './trial.ts';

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

async function compareWithQueue(slurm: SlurmClient, path: string, queue: Jobs): Promise<string | undefined> {
  if (lost(queue, (await runTrial(slurm, path)).kept).length === 0) return undefined;
  // A job can also be missing because it has just begun or ended.
  await slurm.sleep(SAVE_SECONDS);
  const { kept } = await runTrial(slurm, path);
  const ended = new Set(lost(queue, (await queueOf(slurm)) ?? queue));
  return describeLoss(lost(queue, kept).filter((job) => !ended.has(job)));
}

async function hasSaved(slurm: SlurmClient, path: string, name = 'job_state'): Promise<boolean> {
  const config = readSlurmConfig(slurm, path);
  if (config === undefined) return false;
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
  path: string,
  state: ControllerState,
): Promise<string | undefined> {
  const { configPath } = slurm;
  const hadJobs = await hasSaved(slurm, configPath);
  const present = hadJobs && path !== configPath ? await attempt(runTrial(slurm, configPath)) : undefined;
  const saved = present instanceof SlurmError ? undefined : present?.kept;
  if (saved?.length === 0) return undefined;
  if (saved === undefined && !(await hasSaved(slurm, path))) {
    if (hadJobs)
      return 'the controller would not find its saved jobs: keep StateSaveLocation, copy the state there';
    // A new controller has no state yet.
    if (state === 'down') return undefined;
    // A controller creates this file when it starts, and job_state only when it has something to save.
    if (!(await hasSaved(slurm, path, 'clustername')))
      throw new SlurmError('neither squeue nor StateSaveLocation shows the jobs');
  }
  const { dropped, kept } = await runTrial(slurm, path);
  return describeLoss([...lost(saved ?? [], kept), ...dropped]);
}

/** Checks a new slurm.conf. Without `candidate`, it checks a restart, which also reads the options and the included files. */
export async function lossOfController(
  slurm: SlurmClient,
  state: ControllerState,
  candidate: string | undefined,
): Promise<string | undefined> {
  const queue = state === 'running' ? await queueOf(slurm) : undefined;
  if (queue?.length === 0) return undefined;
  const path = candidate ?? slurm.configPath;
  if (candidate === undefined) {
    if (await clearsState(slurm, 'slurmctld'))
      return 'with the option -c, the controller would drop all of its jobs: remove it';
    if (readSlurmConfig(slurm, path) !== undefined && !hasIncludes(slurm, path)) return undefined;
  }
  return queue === undefined ? compareWithState(slurm, path, state) : compareWithQueue(slurm, path, queue);
}
