/** Finds out whether a restarted slurmd would lose its running jobs. */
import { readText } from '../../system/files.ts';
import { failureOf } from '../../system/programs.ts';
import { SlurmError, type SlurmClient } from '../client.ts';
import { givenNames, stepProcesses } from '../machine.ts';
import { readSlurmConfig, type SlurmConfig } from './config.ts';
import { clearsState } from './options.ts';

/** From this status on, a program has timed out, has not started, or was killed. */
const TIMED_OUT = 124;

/** Returns true if a process has an open socket in the file's spool directory. */
function hasLiveSocket(slurm: SlurmClient, config: SlurmConfig, name: string | undefined): boolean {
  const { kernel } = slurm.host;
  const short = kernel.hostname().replace(/\..*/u, '');
  const folder = config.spoolFolder.replaceAll('%h', short).replaceAll('%n', name ?? short);
  return readText(`${kernel.proc}/net/unix`)?.includes(` ${folder}/`) === true;
}

/** slurmd finds its steps in the same way as scontrol does. If it cannot parse the file, it does not start, and the jobs survive. */
async function findsSteps(slurm: SlurmClient, config: SlurmConfig): Promise<boolean> {
  const [name] = await givenNames(slurm);
  const result = await slurm.run(['scontrol', 'listpids', ...(name === undefined ? [] : ['*', name])], {
    variables: { SLURM_CONF: config.path },
    timeoutMs: 10_000,
  });
  const { output, status } = result;
  // Slurm 24.11 lists nothing if a step that has ended has left its socket behind.
  if (output.includes('Unable to connect to slurmstepd') && hasLiveSocket(slurm, config, name)) return true;
  if (/^-?\d+ +-?\d+ |fatal: Unable to process configuration/mu.test(output)) return true;
  // scontrol has not looked for the steps, so Slurm's own error is the cause.
  if (output.includes('fatal: ') || status >= TIMED_OUT) throw new SlurmError(failureOf(result));
  return false;
}

async function lossWithFile(slurm: SlurmClient, config: SlurmConfig): Promise<string | undefined> {
  const isSafe = async (): Promise<boolean> =>
    (await stepProcesses(slurm)).length === 0 || findsSteps(slurm, config);
  // A step has no process for a moment when it begins or ends.
  if (await slurm.poll(3, isSafe, Boolean)) return undefined;
  if (!(await findsSteps(slurm, readSlurmConfig(slurm))))
    throw new SlurmError('scontrol listpids does not find them');
  return 'slurmd would lose its running jobs, for example because SlurmdSpoolDir changes: pass --drain';
}

/** Unless Slurm moves the steps to other control groups, they belong to slurmd's unit. */
async function stopEndsSteps(slurm: SlurmClient, steps: readonly string[]): Promise<boolean> {
  const mode = await slurm.ask(['systemctl', 'show', '--property=KillMode', '--value', 'slurmd']);
  const isInUnit = (pid: string): boolean =>
    /^(?:0:|\d+:name=systemd):.*\/slurmd\.service(?:\/|$)/mu.test(
      readText(`${slurm.host.kernel.proc}/${pid}/cgroup`) ?? '',
    );
  return !['process', 'none'].includes(mode.trim()) && steps.some(isInUnit);
}

/** Returns the loss with a new slurm.conf, or with a restart if there is no `candidate`. Throws a `SlurmError` if it cannot tell. */
export async function lossOfSlurmd(
  slurm: SlurmClient,
  candidate: SlurmConfig | undefined,
): Promise<string | undefined> {
  if (candidate !== undefined) return lossWithFile(slurm, candidate);
  const steps = await stepProcesses(slurm);
  if (steps.length === 0) return undefined;
  if (await clearsState(slurm, 'slurmd'))
    return 'with the option -c, slurmd would end its running jobs: pass --drain';
  if (await stopEndsSteps(slurm, steps))
    return 'systemd would end the running jobs together with slurmd: set KillMode=process in its unit';
  const config = readSlurmConfig(slurm);
  return config.hasIncludes ? lossWithFile(slurm, config) : undefined;
}
