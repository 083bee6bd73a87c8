/** Compares Slurm's nodes and jobs with those before the wave. A job whose own program fails is no evidence against a change. */
import { inBatches } from '../../system/programs.ts';
import { attempt, SlurmError, type SlurmClient } from '../client.ts';
import { isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import {
  describeNodes,
  FAILED_JOB_REASON,
  isOutOfService,
  isRejected,
  isSetDown,
  isSilent,
  listNodes,
  type SlurmNode,
} from '../nodes.ts';
import { nodesOf, type NamedNodes } from './names.ts';
import type { CheckResults } from './results.ts';
import { hostsIn } from '../reservation.ts';

export interface ClusterView {
  readonly nodes: readonly SlurmNode[];
  readonly jobs: readonly SlurmJob[];
  readonly canPreempt: boolean;
  /** A job that asks for no memory gets all of its node's. */
  readonly givesAllMemory: boolean;
  /** How long the controller remembers a finished job. 0 means forever. */
  readonly minJobAgeSeconds: number;
  /** The observer's uptime, in seconds. */
  readonly at: number;
}

const SETTLE_SECONDS = 15;
const SUSPECTS_MAX = 200;

/** A controller that has just restarted needs a moment to hear from the sample. */
export async function takeView(
  slurm: SlurmClient,
  isInSample: (node: SlurmNode) => boolean = () => false,
): Promise<ClusterView> {
  const isUnsettled = (node: SlurmNode): boolean =>
    (isSilent(node) || /^(?:unknown|completing)/u.test(node.state)) && isInSample(node);
  const nodes = await slurm.poll(
    SETTLE_SECONDS,
    () => listNodes(slurm),
    (all) => !all.some(isUnsettled),
  );
  const config = await slurm.ask(['scontrol', 'show', 'config']);
  const jobs = await listJobs(slurm, '--states=all');
  return {
    nodes,
    jobs,
    canPreempt: !/^PreemptMode += OFF/mu.test(config),
    givesAllMemory:
      /^SelectTypeParameters += \S*MEMORY/mu.test(config) && /^DefMemPerNode += UNLIMITED/mu.test(config),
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
  names: NamedNodes,
): void {
  const [node] = nodesOf(names, name, after.nodes);
  if (node === undefined) {
    if (nodesOf(names, name, before.nodes).length > 0)
      results.add('broken', 'scheduler', name, `no partition has ${name}`);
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

/** Returns the present jobs by their IDs. squeue merges a requeued task into the line of its array, so a missing job is looked up again. */
async function withMergedTasks(
  slurm: SlurmClient,
  earlier: readonly SlurmJob[],
  listed: readonly SlurmJob[],
): Promise<ReadonlyMap<string, SlurmJob>> {
  const now = new Map(listed.map((job) => [job.id, job]));
  const missing = earlier.flatMap(({ id }) => (now.has(id) ? [] : id));
  for (const batch of inBatches(missing)) {
    // squeue fails for a single ID that it does not know.
    const found = await attempt(listJobs(slurm, '--states=all', '--array', `--jobs=${batch.join()}`));
    if (found instanceof SlurmError && !found.message.includes('Invalid job id')) throw found;
    for (const job of found instanceof SlurmError ? [] : found) now.set(job.id, job);
  }
  return now;
}

/**
 * Reports the check `queue`. It is broken if Slurm has ended a job although its nodes are fine, or has forgotten it sooner than it
 * forgets a finished one. Slurm does not tell who has requeued a job: its user or its exit code can do that too. So requeued jobs only
 * make the result unknown, if they ran on the sample or are the majority. `sample` has Slurm's names.
 */
export async function compareJobs(
  slurm: SlurmClient,
  results: CheckResults,
  [before, after]: readonly [ClusterView, ClusterView],
  sample: readonly string[],
): Promise<void> {
  const jobs = before.jobs.filter((job) => isAlive(job) && job.user !== slurm.settings.account);
  const now = await withMergedTasks(slurm, jobs, after.jobs);
  const counts: Readonly<Record<Fate, boolean>> = {
    dropped: true,
    forgotten: after.minJobAgeSeconds === 0 || after.at - before.at < after.minJobAgeSeconds,
    requeued: !after.canPreempt,
  };
  const suspects = jobs.flatMap((job) => {
    const fate = fateOf(job, now.get(job.id));
    return fate !== undefined && counts[fate] ? { ...job, fate } : [];
  });
  const requeued = suspects.filter(({ fate }) => fate === 'requeued').length;
  const isMass = requeued > 2 && 2 * requeued > jobs.filter(({ state }) => state === 'RUNNING').length;
  const broken = new Set(
    after.nodes.filter((node) => isRejected(node) || isSetDown(node)).map(({ name }) => name),
  );
  const [lost, doubtful]: [string[], string[]] = [[], []];
  const isCertain = (job: (typeof suspects)[number]): boolean => job.fate !== 'requeued';
  for (const job of suspects
    .toSorted((a, b) => Number(isCertain(b)) - Number(isCertain(a)))
    .slice(0, SUSPECTS_MAX)) {
    const { fate, id, nodes } = job;
    const hosts = await hostsIn(slurm, nodes);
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
