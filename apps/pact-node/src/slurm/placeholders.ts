/** A placeholder is a sleeping job of the test account. It waits in the queue for a CPU, and keeps that CPU for the observer's test jobs. */
import type { SlurmClient } from './client.ts';
import { listJobs, type SlurmJob } from './jobs.ts';

const NAME = 'pact-test-placeholder';

const MINUTES_MAX = 15;

/** Returns the arguments of a submission. A placeholder ends by itself if its rollout pauses or its observer dies. */
export async function placeholderIn(
  slurm: SlurmClient,
  partition: string,
): Promise<{ readonly script: string; readonly options: readonly string[] }> {
  const limit = await slurm.ask(['sinfo', '--noheader', `--partition=${partition}`, '--format=%l']);
  // A limit of an hour or more has another format.
  const minutes = Math.min(MINUTES_MAX, Number(/^(\d+):\d+$/mu.exec(limit)?.[1] ?? Infinity));
  return {
    script: `sleep ${String(60 * minutes - 10)}`,
    options: [`--job-name=${NAME}`, `--time=${String(minutes)}`, '--nodes=1'],
  };
}

const filtersOf = ({ settings }: SlurmClient): readonly string[] => [
  `--name=${NAME}`,
  `--user=${settings.account}`,
];

export const listPlaceholders = (slurm: SlurmClient): Promise<readonly SlurmJob[]> =>
  listJobs(slurm, ...filtersOf(slurm), '--states=PENDING,CONFIGURING,RUNNING');

/** Cancels those that run on a node, or else all of them. */
export async function cancelPlaceholders(slurm: SlurmClient, node?: string): Promise<void> {
  await slurm.run([
    'scancel',
    '--quiet',
    ...filtersOf(slurm),
    ...(node === undefined ? [] : [`--nodelist=${node}`]),
  ]);
}
