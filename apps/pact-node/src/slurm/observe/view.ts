/** Compares Slurm's nodes and jobs with those before the wave. A job whose own program fails is no evidence against a change. */
import { linesOf, SlurmError, type SlurmClient } from '../client.ts';
import { isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import { describeNodes, isOutOfService, isRejected, isSilent, listNodes, type SlurmNode } from '../nodes.ts';
import type { CheckResults } from './results.ts';
import { listPlaceholders } from '../placeholders.ts';

export interface ClusterView {
  readonly nodes: readonly SlurmNode[];
  readonly jobs: readonly SlurmJob[];
  /** The nodes on which a placeholder runs. */
  readonly held: readonly string[];
  readonly canPreempt: boolean;
  /** How long the controller remembers a finished job. 0 means forever. */
  readonly minJobAgeSeconds: number;
  /** The observer's uptime, in seconds. */
  readonly at: number;
}

const SETTLE_SECONDS = 15;
const SUSPECTS_MAX = 200;

export const nodeIn = (view: ClusterView | undefined, name: string): SlurmNode | undefined =>
  view?.nodes.find((node) => node.name === name);

/** A controller that has just restarted needs a moment to hear from the sample. */
export async function takeView(slurm: SlurmClient, sample: readonly string[] = []): Promise<ClusterView> {
  const isUnsettled = (node: SlurmNode): boolean =>
    sample.includes(node.name) && (isSilent(node) || /^(?:unknown|completing)/u.test(node.state));
  const nodes = await slurm.poll(
    SETTLE_SECONDS,
    () => listNodes(slurm),
    (all) => !all.some(isUnsettled),
  );
  const config = await slurm.ask(['scontrol', 'show', 'config']);
  const jobs = await listJobs(slurm, '--states=all');
  const hasOwn = jobs.some(({ state, user }) => state === 'RUNNING' && user === slurm.settings.account);
  return {
    nodes,
    jobs,
    held: hasOwn ? (await listPlaceholders(slurm)).map((job) => job.nodes) : [],
    canPreempt: !/^PreemptMode += OFF/mu.test(config),
    minJobAgeSeconds: Number(/^MinJobAge += (\d+)/mu.exec(config)?.[1] ?? 0),
    at: slurm.host.clock.uptime(),
  };
}

function newlyOut(before: ClusterView, after: ClusterView): readonly SlurmNode[] {
  const served = new Set(
    before.nodes.flatMap((node) =>
      isOutOfService(node) || node.state.startsWith('unknown') ? [] : node.name,
    ),
  );
  return after.nodes.filter((node) => served.has(node.name) && isOutOfService(node));
}

/** Reports the check `scheduler`. */
export function compareNode(
  results: CheckResults,
  before: ClusterView,
  after: ClusterView,
  name: string,
): void {
  const node = nodeIn(after, name);
  if (node === undefined) {
    if (nodeIn(before, name)) results.add('broken', 'scheduler', name, `no partition has ${name}`);
  } else if (isRejected(node)) results.add('broken', 'scheduler', name, describeNodes([node]));
  else if (newlyOut(before, after).includes(node))
    results.add(
      'unknown',
      'scheduler',
      name,
      `a person or a script has drained it since the change: ${describeNodes([node])}`,
    );
  else results.add('works', 'scheduler', name);
}

/** Reports the check `nodes`. Hardware fails at any time, so one node and a further 0.5% can be lost. */
export function compareNodes(results: CheckResults, before: ClusterView, after: ClusterView): void {
  const [drained, limit] = [newlyOut(before, after), 1 + before.nodes.length / 200];
  const rejected = drained.filter(isRejected);
  if (rejected.length > limit)
    results.add('broken', 'nodes', '*', `Slurm has drained or lost ${describeNodes(rejected)}`);
  else if (drained.length > limit)
    results.add('unknown', 'nodes', '*', `a person or a script has drained ${describeNodes(drained)}`);
  else results.add('works', 'nodes', '*');
}

type Fate = 'forgotten' | 'dropped' | 'requeued';

function fateOf(job: SlurmJob, now: SlurmJob | undefined): Fate | undefined {
  if (now === undefined) return 'forgotten';
  if (now.state === 'NODE_FAIL' || (now.state !== 'PENDING' && now.reason === 'PartitionDown'))
    return 'dropped';
  return job.state === 'RUNNING' && (now.state === 'PENDING' || now.restarts > job.restarts)
    ? 'requeued'
    : undefined;
}

/**
 * Throws if Slurm has ended a job although its nodes are fine, or has forgotten it sooner than it forgets a finished one. Users also
 * requeue jobs, so that counts only on the sample or for most jobs at once, and never with preemption.
 */
export async function assertKeepsJobs(
  slurm: SlurmClient,
  before: ClusterView,
  after: ClusterView,
  sample: readonly string[],
): Promise<void> {
  const now = new Map(after.jobs.map((job) => [job.id, job]));
  const counts: Readonly<Record<Fate, boolean>> = {
    dropped: true,
    forgotten: after.minJobAgeSeconds === 0 || after.at - before.at < after.minJobAgeSeconds,
    requeued: !after.canPreempt,
  };
  const jobs = before.jobs.filter((job) => isAlive(job) && job.user !== slurm.settings.account);
  const suspects = jobs.flatMap((job) => {
    const fate = fateOf(job, now.get(job.id));
    return fate !== undefined && counts[fate] ? { ...job, fate } : [];
  });
  const requeued = suspects.filter(({ fate }) => fate === 'requeued').length;
  const isMass = requeued > 2 && 2 * requeued > jobs.filter(({ state }) => state === 'RUNNING').length;
  const broken = new Set(after.nodes.filter(isRejected).map(({ name }) => name));
  const lost: string[] = [];
  for (const { fate, id, nodes } of suspects
    .toSorted((a, b) => a.fate.localeCompare(b.fate))
    .slice(0, SUSPECTS_MAX)) {
    const hosts = /[[,]/u.test(nodes)
      ? linesOf(await slurm.ask(['scontrol', 'show', 'hostnames', nodes]))
      : [nodes];
    const isUsers = fate === 'requeued' && !isMass && !hosts.some((name) => sample.includes(name));
    if (fate === 'forgotten' || (!isUsers && !hosts.some((name) => broken.has(name))))
      lost.push(`${id} (${fate})`);
  }
  if (lost.length > 0) throw new SlurmError(`Slurm has lost jobs: ${lost.slice(0, 10).join(' ')}`);
}
