/**
 * Refuses a configuration or a restart with which Slurm would drop jobs, because no undo could bring them back. If the guard cannot tell,
 * it refuses too, unless the controller was already down.
 */
import { uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { attempt, SlurmError, succeeds, type SlurmClient } from '../client.ts';
import { isEnabled, isRunning, type SlurmDaemon } from '../machine.ts';
import { readNotes, updateNotes } from '../notes.ts';
import { readSlurmConfig, type SlurmConfig } from './config.ts';
import { lossOfController } from './controller.ts';
import { lossOfSlurmd } from './slurmd.ts';

export interface ChangeFacts {
  readonly acceptedLosses: readonly string[];
  /** The units that this change has stopped. */
  readonly restartingUnits: readonly string[];
}

export interface GuardRequest extends ChangeFacts {
  /** The path of a new slurm.conf, or a unit that is about to restart. */
  readonly subject: string;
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

/** Returns false if the machine has no controller, or the change accepts its loss. */
export const guardsController = async (
  slurm: SlurmClient,
  { acceptedLosses, restartingUnits }: ChangeFacts,
): Promise<boolean> =>
  !acceptedLosses.includes('unit:slurmctld.service') &&
  (restartingUnits.includes('slurmctld.service') ||
    (await isUp(slurm, 'slurmctld')) ||
    isEnabled(slurm, 'slurmctld'));

async function guardController(
  slurm: SlurmClient,
  candidate: SlurmConfig | undefined,
  { acceptedLosses, restartingUnits }: ChangeFacts,
): Promise<readonly string[]> {
  if (acceptedLosses.includes('unit:slurmctld.service')) return [];
  const isStopped = restartingUnits.includes('slurmctld.service');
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

async function guardSlurmd(
  slurm: SlurmClient,
  candidate: SlurmConfig | undefined,
  { acceptedLosses }: ChangeFacts,
): Promise<void> {
  // A machine that boots has no running jobs.
  if (acceptedLosses.includes('unit:slurmd.service') || slurm.host.isBooting) return;
  refuse('slurmd', await attempt(lossOfSlurmd(slurm, candidate)));
}

/** Checks a configuration that is not in place yet. Returns the warnings, or throws the refusal. */
export async function guardCandidate(
  slurm: SlurmClient,
  candidate: SlurmConfig,
  facts: ChangeFacts & { readonly concernsSlurmd: boolean },
): Promise<readonly string[]> {
  // slurmd does not start with a missing file, and its jobs survive that.
  if (facts.concernsSlurmd && candidate.missing === undefined) await guardSlurmd(slurm, candidate, facts);
  return guardController(slurm, candidate, facts);
}

/** Returns the warnings, or throws the refusal. */
export async function guardJobs(slurm: SlurmClient, request: GuardRequest): Promise<readonly string[]> {
  const { subject } = request;
  if (subject.startsWith('/'))
    return guardCandidate(slurm, readSlurmConfig(slurm, subject), { ...request, concernsSlurmd: true });
  if (subject === 'slurmd.service') await guardSlurmd(slurm, undefined, request);
  return subject === 'slurmctld.service' ? guardController(slurm, undefined, request) : [];
}
