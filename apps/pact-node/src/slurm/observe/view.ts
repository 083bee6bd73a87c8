/** Compares Slurm's nodes and jobs with those before the wave. A job whose own program fails is no evidence against a change. */
import { linesOf, type SlurmClient } from '../client.ts';
import { isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import {
  describeNodes,
  FAILED_JOB_REASON,
  isOutOfService,
  isRejected,
  isSilent,
  listNodes,
  type SlurmNode,
} from '../nodes.ts';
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
  else if (node.reason === FAILED_JOB_REASON && isOutOfService(node))
    results.add('unknown', 'scheduler', name, describeNodes([node]));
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
  // A user can cancel a job that waits for its partition.
  const hasLostPartition =
    now.reason === 'PartitionDown' && job.reason !== now.reason && now.state !== 'PENDING';
  if (now.state === 'NODE_FAIL' || hasLostPartition) return 'dropped';
  return job.state === 'RUNNING' && (now.state === 'PENDING' || now.restarts > job.restarts)
    ? 'requeued'
    : undefined;
}

/**
 * Reports the check `queue`. It is broken if Slurm has ended a job although its nodes are fine, or has forgotten it sooner than it
 * forgets a finished one. Slurm does not tell who has requeued a job: its user or its exit code can do that too. So only a requeued
 * placeholder on the sample is evidence. Users' jobs make the result unknown, if they ran on the sample or are the majority.
 */
export async function compareJobs(
  slurm: SlurmClient,
  results: CheckResults,
  [before, after]: readonly [ClusterView, ClusterView],
  sample: readonly string[],
): Promise<void> {
  const now = new Map(after.jobs.map((job) => [job.id, job]));
  const counts: Readonly<Record<Fate, boolean>> = {
    dropped: true,
    forgotten: after.minJobAgeSeconds === 0 || after.at - before.at < after.minJobAgeSeconds,
    requeued: !after.canPreempt,
  };
  const isOwn = ({ user }: SlurmJob): boolean => user === slurm.settings.account;
  const jobs = before.jobs.filter((job) => isAlive(job) && (!isOwn(job) || sample.includes(job.nodes)));
  const suspects = jobs.flatMap((job) => {
    const fate = fateOf(job, now.get(job.id));
    return fate !== undefined && counts[fate] ? { ...job, fate } : [];
  });
  const requeued = suspects.filter(({ fate }) => fate === 'requeued').length;
  const isMass = requeued > 2 && 2 * requeued > jobs.filter(({ state }) => state === 'RUNNING').length;
  const broken = new Set(after.nodes.filter(isRejected).map(({ name }) => name));
  const [lost, doubtful]: [string[], string[]] = [[], []];
  const isCertain = (job: (typeof suspects)[number]): boolean => job.fate !== 'requeued' || isOwn(job);
  for (const job of suspects
    .toSorted((a, b) => Number(isCertain(b)) - Number(isCertain(a)))
    .slice(0, SUSPECTS_MAX)) {
    const { fate, id, nodes } = job;
    const hosts = /[[,]/u.test(nodes)
      ? linesOf(await slurm.ask(['scontrol', 'show', 'hostnames', nodes]))
      : [nodes];
    if (fate !== 'forgotten' && hosts.some((name) => broken.has(name))) continue;
    if (isCertain(job)) lost.push(`${id} (${fate})`);
    else if (isMass || hosts.some((name) => sample.includes(name))) doubtful.push(id);
  }
  const listed = (ids: readonly string[]): string => ids.slice(0, 10).join(' ');
  if (lost.length > 0) results.add('broken', 'queue', '*', `Slurm has lost jobs: ${listed(lost)}`);
  else if (doubtful.length > 0)
    results.add('unknown', 'queue', '*', `Slurm or their users have requeued jobs: ${listed(doubtful)}`);
  else results.add('works', 'queue', '*');
}
