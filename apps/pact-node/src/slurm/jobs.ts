/** The jobs as the controller lists them. */
import { linesOf, type CommandLine, type SlurmClient } from './client.ts';

export interface SlurmJob {
  readonly id: string;
  /** Such as `PENDING` or `RUNNING`. */
  readonly state: string;
  readonly restarts: number;
  readonly user: string;
  /** Its real or latest end, in seconds since 1970. */
  readonly endsAt: number | undefined;
  /** A host list. */
  readonly nodes: string;
  readonly reason: string;
}

/** It omits the job's name, with which a user could add lines. */
export const SQUEUE: CommandLine = [
  'squeue',
  '--all',
  '--local',
  '--noheader',
  '--Format=JobID:|,State:|,RestartCnt:|,UserName:|,EndTime:|,NodeList:|,Reason:|',
];

export const jobsIn = (output: string): readonly SlurmJob[] =>
  linesOf(output).map((line) => {
    const [id = '', state = '', restarts, user = '', end = '', nodes = '', reason = ''] = line.split('|');
    const endsAt = /^\d+$/u.test(end) ? Number(end) : undefined;
    return { id, state, restarts: Number(restarts), user, endsAt, nodes, reason };
  });

/** `filters` are options of squeue. */
export const listJobs = async (
  slurm: SlurmClient,
  ...filters: readonly string[]
): Promise<readonly SlurmJob[]> => jobsIn(await slurm.ask([...SQUEUE, ...filters]));

/** Returns true if the job has work left. */
export const isAlive = ({ state }: SlurmJob): boolean =>
  ['PENDING', 'CONFIGURING', 'RUNNING', 'SUSPENDED'].includes(state);

/** Ignores a failure, because a job can have ended, and each of ours has a short time limit. */
export async function cancelJobs(slurm: SlurmClient, ids: readonly string[]): Promise<void> {
  if (ids.length > 0) await slurm.run(['scancel', '--quiet', ...ids]);
}
