/** Which parts of Slurm run on this machine, and under which names. */
import { failureOf, inBatches } from '../system/programs.ts';
import { linesOf, SlurmError, succeeds, type SlurmClient } from './client.ts';
import { isClosed, isTransientReason } from './nodes.ts';

export type SlurmDaemon = 'slurmd' | 'slurmctld';

export interface OwnNode {
  readonly name: string;
  readonly hostname: string;
  /** The parts of its state, such as `IDLE` and `DRAIN`. */
  readonly flags: readonly string[];
  /** It accepts no jobs, for any reason. */
  readonly isClosed: boolean;
  /** Empty for a node that is in service. */
  readonly reason: string;
  readonly isReasonSinceBoot: boolean;
  /** The reason looks like one of the controller, but another user has written it. */
  readonly isImitation: boolean;
  /** `scontrol reboot nextstate=STATE` has set its state after the reboot. In Slurm 22.05, ASAP implies that. */
  readonly hasNextState: boolean;
}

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

async function nodeIn(
  line: string,
  name: string,
  slurmUser: () => Promise<string | undefined>,
): Promise<OwnNode> {
  const flags = / State=(\S+)/u.exec(line)?.[1]?.split('+') ?? [];
  const [, reason = '', author, time] = / Reason=(.*?)(?: \[(\S*)@([^\s\]]*)\]|$)/u.exec(line) ?? [];
  return {
    name,
    hostname: / NodeHostName=(\S+)/u.exec(line)?.[1] ?? '',
    flags,
    isClosed: flags.some(isClosed),
    reason: flags.some(isClosed) ? reason.trim() : '',
    isImitation:
      flags.some(isClosed) && isTransientReason(reason) && ((await slurmUser()) ?? author) !== author,
    hasNextState: / NextState=(?:RESUME|DOWN)/u.test(line),
    isReasonSinceBoot: Number(time) >= Number(/ BootTime=(\d+)/u.exec(line)?.[1]),
  };
}

/** Unlike sinfo, this also finds a node that is in no partition. */
async function showNodes(slurm: SlurmClient, ...args: readonly string[]): Promise<readonly OwnNode[]> {
  const result = await slurm.run(['scontrol', '--all', '--oneliner', 'show', 'node', ...args]);
  if (result.status !== 0 && !/^Node \S+ not found/mu.test(result.output))
    throw new SlurmError(`cannot ask Slurm for its nodes: ${failureOf(result)}`);
  let config: Promise<string> | undefined;
  const slurmUser = async (): Promise<string | undefined> =>
    /^SlurmUser += ([^\s(]+)/mu.exec(await (config ??= slurm.ask(['scontrol', 'show', 'config'])))?.[1];
  return Promise.all(
    Array.from(result.stdout.matchAll(/^NodeName=(\S+).*/gmu), ([line, found = '']) =>
      nodeIn(line, found, slurmUser),
    ),
  );
}

/** Returns the nodes that a person has taken out of service, among those whose reason looks like one of Slurm. */
export async function closedByPeople(
  slurm: SlurmClient,
  names: readonly string[],
): Promise<ReadonlySet<string>> {
  const closed = new Set<string>();
  for (const batch of inBatches(names))
    for (const { flags, isImitation, name } of await showNodes(slurm, batch.join()))
      if (isImitation || flags.includes('FAIL')) closed.add(name);
  return closed;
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
  const ownAmong = (nodes: readonly OwnNode[]): readonly OwnNode[] =>
    [short, full, ...aliases, 'localhost']
      .map((name) => nodes.filter(({ hostname }) => hostname === name))
      .find((found) => found.length > 0) ?? [];
  const listed = ownAmong(all);
  if (listed.length > 0 || !(await isRunning(slurm, 'slurmd'))) return listed;
  // Slurm hides a node in the state FUTURE, even with --all.
  const hidden = ownAmong(await showNodes(slurm, '--future'));
  if (hidden.length === 0) throw new SlurmError(`slurmd runs, but Slurm has no node for ${full}`);
  return hidden;
}
