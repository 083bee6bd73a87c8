/** Which parts of Slurm run on this machine, and under which names. */
import { failureOf } from '../system/programs.ts';
import { linesOf, SlurmError, succeeds, type SlurmClient } from './client.ts';
import { DRAIN_REASON } from './nodes.ts';

export type SlurmDaemon = 'slurmd' | 'slurmctld';

export interface OwnNode {
  readonly name: string;
  readonly hostname: string;
  /** It is drained or down, for any reason. */
  readonly isClosed: boolean;
  readonly isDrainedForRollout: boolean;
}

const CLOSED = / State=\S*(?:DRAIN|(?<!_)DOWN)/u;

/** Throws if pgrep itself fails. */
async function processes(slurm: SlurmClient, ...args: readonly string[]): Promise<readonly string[]> {
  const result = await slurm.run(['pgrep', ...args]);
  if (result.status > 1) throw new SlurmError(`cannot list the processes: ${failureOf(result)}`);
  return linesOf(result.stdout);
}

export const isRunning = async (slurm: SlurmClient, daemon: SlurmDaemon): Promise<boolean> =>
  (await processes(slurm, '-ax', daemon)).length > 0;

export const isEnabled = (slurm: SlurmClient, daemon: SlurmDaemon): Promise<boolean> =>
  succeeds(slurm.ask(['systemctl', '--quiet', 'is-enabled', daemon]));

export const isComputeNode = async (slurm: SlurmClient): Promise<boolean> =>
  (await isRunning(slurm, 'slurmd')) || isEnabled(slurm, 'slurmd');

/** Returns the process IDs of the running job steps. */
export const stepProcesses = (slurm: SlurmClient): Promise<readonly string[]> =>
  processes(slurm, '-f', String.raw`^slurmstepd: \[([0-9]|s[0-9A-Z]{13})`);

/** Returns the names from `slurmd -N NAME`. */
export const givenNames = async (slurm: SlurmClient): Promise<readonly string[]> =>
  (await processes(slurm, '-ax', 'slurmd')).flatMap((line) => / -[A-Za-z]*N *(\S+)/u.exec(line)?.[1] ?? []);

/** Unlike sinfo, this also finds a node that is in no partition. */
async function showNodes(slurm: SlurmClient, ...name: readonly string[]): Promise<readonly OwnNode[]> {
  const result = await slurm.run(['scontrol', '--all', '--oneliner', 'show', 'node', ...name]);
  if (result.status !== 0 && !/^Node \S+ not found/mu.test(result.output))
    throw new SlurmError(`cannot ask Slurm for its nodes: ${failureOf(result)}`);
  return Array.from(result.stdout.matchAll(/^NodeName=(\S+).*/gmu), ([line, found = '']) => ({
    name: found,
    hostname: / NodeHostName=(\S+)/u.exec(line)?.[1] ?? '',
    isClosed: CLOSED.test(line),
    isDrainedForRollout: CLOSED.test(line) && / Reason=(.*?)(?: \[|$)/u.exec(line)?.[1] === DRAIN_REASON,
  }));
}

/** Returns Slurm's nodes on this machine. Throws if Slurm does not respond, or has no node for a running slurmd. */
export async function ownNodes(slurm: SlurmClient): Promise<readonly OwnNode[]> {
  if (!(await isComputeNode(slurm))) return [];
  const full = slurm.host.kernel.hostname();
  const [short, given] = [full.replace(/\..*/u, ''), await givenNames(slurm)];
  // The list of all nodes is long, so the usual name comes first.
  const usual = await showNodes(slurm, given.join() || short);
  if (usual.some(({ hostname }) => given.length > 0 || hostname === short)) return usual;
  const all = await showNodes(slurm);
  const aliases =
    (await slurm.run(['getent', 'hosts', full], { timeoutMs: 10_000 })).stdout.match(/\S+/gu) ?? [];
  for (const name of [short, full, ...aliases, 'localhost']) {
    const found = all.filter(({ hostname }) => hostname === name);
    if (found.length > 0) return found;
  }
  if (await isRunning(slurm, 'slurmd'))
    throw new SlurmError(`slurmd runs, but Slurm has no node for ${full}`);
  return [];
}
