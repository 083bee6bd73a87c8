/** The life of a test job on one compute node. */
import { attempt, SlurmError, type SlurmClient } from '../client.ts';
import { cancelJobs, isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import {
  describeNodes,
  drainNode,
  FAILED_JOB_REASON,
  isClosed,
  isDrainedForRollout,
  isOutOfService,
  listNodes,
  type SlurmNode,
} from '../nodes.ts';
import { cancelPlaceholders } from '../reservation.ts';
import type { TestAccount } from './account.ts';
import type { ClusterView } from './view.ts';

export interface RunningJob {
  readonly result: 'works';
  readonly node: SlurmNode;
  readonly id: string;
  /** A second job that runs next to it. */
  readonly neighbor?: string | undefined;
}

interface FailedStart {
  readonly result: 'broken' | 'unknown';
  readonly node: SlurmNode;
  readonly reason: string;
  /** The controller has not accepted the job, so the node never got it. */
  readonly wasRefused?: true;
}

export type JobStart = RunningJob | FailedStart;

/** Runs a step, and then waits for SIGURG. */
export const SCRIPT =
  'trap go=1 URG; srun --overlap true || exit; until [ "$go" ]; do sleep 0.2 || exit; done';
/** How long the job waits for a CPU on a node that has other jobs. */
export const QUEUE_SECONDS = 15;
/** By default, the scheduler looks at each job within a minute. */
export const SCHEDULER_SECONDS = 130;

const placedOn = ({ name, partitions }: SlurmNode): readonly string[] => [
  `--nodelist=${name}`,
  `--partition=${partitions[0] ?? ''}`,
];

/** Returns true if more waiting would not start a pending job. */
const isStuck = ({ reason }: SlurmJob): boolean => /^(?:Partition|Invalid|Bad)|held|PerJob/iu.test(reason);

const isUndecided = ({ state, reason }: SlurmJob): boolean =>
  state === 'PENDING' && ['None', 'Priority'].includes(reason);
const isActive = ({ state }: SlurmJob): boolean => state === 'RUNNING' || state === 'COMPLETING';

const hasOwnJob = ({ settings }: SlurmClient, { jobs }: ClusterView, { name }: SlurmNode): boolean =>
  jobs.some((job) => job.nodes === name && job.user === settings.account && isActive(job));

/** Returns true if a job takes the next free node, such as one that has just resumed. */
const hasQueue = ({ jobs }: ClusterView): boolean =>
  jobs.some(
    ({ reason, state }) =>
      state === 'PENDING' && /^(?:None|Priority|Resources|ReqNodeNotAvail|Nodes.required)/u.test(reason),
  );

/**
 * Returns true if a test job can start soon without a reservation. An earlier test job or an epilog makes a node look allocated, but
 * ends within seconds. With preemption, a test job could displace a job on a node that is partly in use, or that the queue
 * is about to fill.
 */
export function hasRoom(slurm: SlurmClient, view: ClusterView, node: SlurmNode): boolean {
  const { state } = node;
  if (view.canPreempt) return state === 'idle' && !hasQueue(view);
  if (/^(?:idle|mixed-?|planned|completing)$/u.test(state)) return true;
  return state.startsWith('allocated') && hasOwnJob(slurm, view, node);
}

export async function readJob(slurm: SlurmClient, id: string): Promise<SlurmJob> {
  const [job] = await listJobs(slurm, '--states=all', `--jobs=${id}`);
  if (job === undefined) throw new SlurmError(`Slurm has forgotten job ${id}`);
  return job;
}

/** A prolog or an epilog that fails drains its node. It can also do that itself, with its own reason. */
export async function assertInService(slurm: SlurmClient, { name }: SlurmNode, when: string): Promise<void> {
  const drained = (await listNodes(slurm, [name])).filter(isOutOfService);
  if (drained.length > 0) throw new SlurmError(`${when}: ${describeNodes(drained)}`);
}

/** Waits as long as the scheduler has not looked at the job, or no user's job is in its way. */
async function awaitStart(slurm: SlurmClient, node: SlurmNode, id: string): Promise<SlurmJob> {
  const { clock } = slurm.host;
  const began = clock.uptime();
  const isWorthWaiting = async (job: SlurmJob): Promise<boolean> => {
    if (job.state !== 'PENDING') return false;
    if (job.reason === 'None') return true;
    await assertInService(slurm, node, `while job ${id} waited`);
    if (isStuck(job)) return false;
    const others = await listJobs(slurm, `--nodelist=${node.name}`);
    const waited = clock.uptime() - began;
    return others.some((other) => isAlive(other) && other.user !== slurm.settings.account)
      ? (isUndecided(job) || others.some(({ state }) => state === 'COMPLETING')) && waited < QUEUE_SECONDS
      : waited < QUEUE_SECONDS + slurm.settings.stepSeconds;
  };
  await slurm.poll(
    SCHEDULER_SECONDS,
    async () => isWorthWaiting(await readJob(slurm, id)),
    (waits) => !waits,
  );
  return readJob(slurm, id);
}

/** Runs a step in the job. It waits for the prolog, and connects back like an interactive job. */
export async function assertStep(account: TestAccount, node: SlurmNode, id: string): Promise<void> {
  const step = await attempt(account.ask(['srun', `--jobid=${id}`, '--overlap', '--chdir=/', 'true']));
  if (!(step instanceof SlurmError)) return;
  const { state, reason } = await readJob(account.slurm, id);
  throw new SlurmError(`${step.message}; job ${id} on ${node.name} is ${state} ${reason}`);
}

/** Returns the options for the first partition that admits the account. An owner's partition can come before an open one. */
async function admittedOn(account: TestAccount, node: SlurmNode): Promise<readonly string[]> {
  for (const partition of node.partitions.length > 1 ? node.partitions : []) {
    const options = placedOn({ ...node, partitions: [partition] });
    const trial = await account.slurm.run(
      account.command([...account.sbatch, ...options, '--test-only', '--wrap=true']),
    );
    if (trial.status === 0) return options;
  }
  return placedOn(node);
}

/** Starts a second job next to the test job, if the node has a CPU for it. */
async function startNeighbor(
  account: TestAccount,
  node: SlurmNode,
  options: readonly string[],
): Promise<string | undefined> {
  const { slurm } = account;
  if (!(await listNodes(slurm, [node.name])).some(({ state }) => state.startsWith('mixed'))) return undefined;
  const id = await account.submitFirst(SCRIPT, options);
  const job = await slurm.poll(
    QUEUE_SECONDS,
    () => readJob(slurm, id),
    (each) => !isUndecided(each),
  );
  if (job.state === 'PENDING') return void (await cancelJobs(slurm, [id]));
  await assertStep(account, node, id);
  return id;
}

async function launch(account: TestAccount, view: ClusterView, node: SlurmNode): Promise<JobStart> {
  const { slurm } = account;
  const options = await admittedOn(account, node);
  const id = await attempt(account.submitFirst(SCRIPT, options));
  if (id instanceof SlurmError) return { result: 'broken', node, reason: id.message, wasRefused: true };
  if (hasOwnJob(slurm, view, node)) await cancelPlaceholders(slurm, node.name);
  const job = await awaitStart(slurm, node, id);
  if (job.state === 'PENDING') {
    await cancelJobs(slurm, [id]);
    if (job.reason === 'None') throw new SlurmError(`the scheduler ignores job ${id}`);
    if (isStuck(job)) throw new SlurmError(`job ${id} cannot start: ${job.reason}`);
    const ending = (await listJobs(slurm, `--nodelist=${node.name}`)).find(
      ({ state, user }) => state === 'COMPLETING' && user === slurm.settings.account,
    );
    if (ending !== undefined)
      throw new SlurmError(`the epilog hangs: job ${ending.id} on ${node.name} is still COMPLETING`);
    return { result: 'unknown', node, reason: `the test job found no free CPU: ${job.reason}` };
  }
  await assertStep(account, node, id);
  const neighbor = view.canPreempt ? undefined : await attempt(startNeighbor(account, node, options));
  return { result: 'works', node, id, neighbor: neighbor instanceof SlurmError ? undefined : neighbor };
}

/** Starts a job on a node that users can get too. Throws a `SlurmError` if the node fails to run it. */
export async function startJob(account: TestAccount, view: ClusterView, node: SlurmNode): Promise<JobStart> {
  if (hasRoom(account.slurm, view, node)) return launch(account, view, node);
  if (node.state === 'idle')
    return { result: 'unknown', node, reason: 'it could preempt a job from the queue' };
  return {
    result: 'unknown',
    node,
    reason: `the node is ${node.state}${isOutOfService(node) ? `: ${node.reason}` : ''}`,
  };
}

/** Keeps users' jobs away from a node whose test job has failed. Only the reason of a rollout is replaced, because `resume` would end that drain. */
export async function drainAfterFailure(slurm: SlurmClient, { name }: SlurmNode): Promise<void> {
  await slurm.retry(slurm.settings.stepSeconds, async () => {
    for (const node of await listNodes(slurm, [name]))
      if (!isClosed(node.state) || isDrainedForRollout(node)) await drainNode(slurm, name, FAILED_JOB_REASON);
  });
}

/** A job is COMPLETING until its epilog has ended. If the epilog fails, the job still completes. */
export async function endJob(slurm: SlurmClient, node: SlurmNode, id: string): Promise<void> {
  const signal = async (): Promise<SlurmJob> => {
    const job = await readJob(slurm, id);
    if (job.state === 'RUNNING') await slurm.run(['scancel', '--quiet', '--batch', '--signal=URG', id]);
    return job;
  };
  const { state, reason } = await slurm.poll(slurm.settings.stepSeconds, signal, (job) => !isActive(job));
  if (state !== 'COMPLETED') throw new SlurmError(`job ${id} on ${node.name} is ${state} ${reason}`);
  await assertInService(slurm, node, `after job ${id}`);
}

/** The neighbor ends first. Its epilog must leave the user's other job in working order. */
export async function endJobs(account: TestAccount, { id, neighbor, node }: RunningJob): Promise<void> {
  if (neighbor !== undefined) {
    await endJob(account.slurm, node, neighbor);
    await assertStep(account, node, id).catch((error: unknown) => {
      throw error instanceof SlurmError
        ? new SlurmError(`after job ${neighbor} has ended next to it: ${error.message}`)
        : error;
    });
  }
  await endJob(account.slurm, node, id);
}
