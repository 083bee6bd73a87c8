/**
 * Refuses a slurm.conf or a restart with which Slurm would drop jobs, because no undo could bring them back. If the guard cannot tell,
 * it refuses too, unless the controller was already down.
 */
import { uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { attempt, SlurmError, succeeds, type SlurmClient } from '../client.ts';
import { isEnabled, isRunning, type SlurmDaemon } from '../machine.ts';
import { readNotes, updateNotes } from '../notes.ts';
import { hasIncludes, readSlurmConfig } from './config.ts';
import { lossOfController } from './controller.ts';
import { lossOfSlurmd } from './slurmd.ts';

export interface GuardRequest {
  /** The path of a new slurm.conf, or a unit that is about to restart. */
  readonly subject: string;
  readonly acceptedLosses: readonly string[];
  /** The units that this change has stopped. */
  readonly restartingUnits: readonly string[];
}

function refuse(daemon: SlurmDaemon, loss: string | SlurmError | undefined): void {
  if (loss === undefined) return;
  const text =
    loss instanceof SlurmError
      ? `cannot tell whether ${daemon}.service would keep its jobs: ${loss.message}. Correct that`
      : loss;
  throw new SlurmError(`${text}, or pass --accept-loss unit:${daemon}.service`);
}

/** An image can lack pgrep, and a daemon can run without its unit. */
const isUp = async (slurm: SlurmClient, daemon: SlurmDaemon): Promise<boolean> =>
  (await attempt(isRunning(slurm, daemon))) === true ||
  succeeds(slurm.ask(['systemctl', '--quiet', 'is-active', daemon]));

async function guardController(
  slurm: SlurmClient,
  candidate: string | undefined,
  isStopped: boolean,
): Promise<readonly string[]> {
  const state = (await isUp(slurm, 'slurmctld')) ? 'running' : isStopped ? 'stopped' : 'down';
  if (state === 'down' && candidate !== undefined && !(await isEnabled(slurm, 'slurmctld'))) return [];
  const loss = await attempt(lossOfController(slurm, state, candidate));
  if (state !== 'down' || !(loss instanceof SlurmError)) {
    refuse('slurmctld', loss);
    return [];
  }
  // The change can be the repair. The hook `health` adds this line to the node's result.
  const warning = uncheckedLine('slurm:jobs', `the controller is down, and ${loss.message}`);
  updateNotes(slurm.host, { unchecked: [...new Set([...(readNotes(slurm.host).unchecked ?? []), warning])] });
  return [warning];
}

/** Returns the warnings, or throws the refusal. */
export async function guardJobs(
  slurm: SlurmClient,
  { subject, acceptedLosses, restartingUnits }: GuardRequest,
): Promise<readonly string[]> {
  const candidate = subject.startsWith('/') ? subject : undefined;
  // The node can write an included file after this one. The check before the restart then covers both.
  if (
    candidate !== undefined &&
    hasIncludes(slurm, candidate) &&
    readSlurmConfig(slurm, candidate) === undefined
  )
    return [];
  const concerns = (unit: string): boolean =>
    (candidate !== undefined || subject === unit) && !acceptedLosses.includes(`unit:${unit}`);
  // A machine that boots has no running jobs.
  if (concerns('slurmd.service') && !slurm.host.isBooting)
    refuse('slurmd', await attempt(lossOfSlurmd(slurm, candidate)));
  return concerns('slurmctld.service')
    ? guardController(slurm, candidate, restartingUnits.includes('slurmctld.service'))
    : [];
}
