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
import type { TestAccount } from './account.ts';
import type { ClusterView } from './view.ts';
import { cancelPlaceholders, placeholderIn } from '../placeholders.ts';

export interface RunningJob {
  readonly result: 'works';
  readonly node: SlurmNode;
  readonly id: string;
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
const SCRIPT = 'trap go=1 URG; srun --overlap true || exit; until [ "$go" ]; do sleep 0.2 || exit; done';
/** How long the job waits for a CPU on a node that has other jobs. */
const QUEUE_SECONDS = 15;
/** By default, the scheduler looks at each job within a minute. */
const SCHEDULER_SECONDS = 130;

export const placedOn = ({ name, partition }: SlurmNode): readonly string[] => [
  `--nodelist=${name}`,
  `--partition=${partition}`,
];

/** Returns true if more waiting would not start a pending job. */
export const isStuck = ({ reason }: SlurmJob): boolean =>
  /^(?:Partition|Invalid|Bad)|held|PerJob/iu.test(reason);

const isUndecided = ({ state, reason }: SlurmJob): boolean =>
  state === 'PENDING' && ['None', 'Priority'].includes(reason);
const isActive = ({ state }: SlurmJob): boolean => state === 'RUNNING' || state === 'COMPLETING';

/**
 * Returns true if a test job can start soon. An earlier test job or an epilog makes a node look allocated, but ends within seconds.
 * With preemption, a test job could displace a job on a node that is partly in use.
 */
export function hasRoom(
  { settings }: SlurmClient,
  { canPreempt, jobs }: ClusterView,
  { name, state }: SlurmNode,
): boolean {
  if (state === 'idle' || canPreempt) return state === 'idle';
  if (/^(?:mixed-?|planned|completing)$/u.test(state)) return true;
  return (
    state.startsWith('allocated') &&
    jobs.some((job) => job.nodes === name && job.user === settings.account && isActive(job))
  );
}

export async function readJob(slurm: SlurmClient, id: string): Promise<SlurmJob> {
  const [job] = await listJobs(slurm, '--states=all', `--jobs=${id}`);
  if (job === undefined) throw new SlurmError(`Slurm has forgotten job ${id}`);
  return job;
}

/** A prolog or an epilog that fails drains its node. It can also do that itself, with its own reason. */
async function assertInService(slurm: SlurmClient, { name }: SlurmNode, when: string): Promise<void> {
  const drained = (await listNodes(slurm, [name])).filter(isOutOfService);
  if (drained.length > 0) throw new SlurmError(`${when}: ${describeNodes(drained)}`);
}

/** Waits as long as the scheduler has not looked at the job, or no user's job is in its way. */
async function awaitStart(
  slurm: SlurmClient,
  node: SlurmNode,
  id: string,
  isHeld: boolean,
): Promise<SlurmJob> {
  const { clock } = slurm.host;
  const began = clock.uptime();
  const isWorthWaiting = async (job: SlurmJob): Promise<boolean> => {
    if (job.state !== 'PENDING') return false;
    if (job.reason === 'None') return true;
    await assertInService(slurm, node, `while job ${id} waited`);
    if (isStuck(job)) return false;
    const others = await listJobs(slurm, `--nodelist=${node.name}`);
    const waited = clock.uptime() - began;
    return !isHeld && others.some((other) => isAlive(other) && other.user !== slurm.settings.account)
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

/** Queues a placeholder that gets the node's next free CPU, and outlasts this run. Returns its ID. */
export async function queuePlaceholder(account: TestAccount, node: SlurmNode): Promise<string> {
  const { options, script } = await placeholderIn(account.slurm, node.partition);
  const id = await account.submitFirst(script, [...options, ...placedOn(node)]);
  account.keep(id);
  return id;
}

/** This step waits for the prolog, and connects back like an interactive job. */
const runStep = (account: TestAccount, id: string): Promise<string> =>
  account.ask(['srun', `--jobid=${id}`, '--overlap', '--chdir=/', 'true']);

/** Waits until a placeholder has really started. Even a harmless restart of slurmd can requeue a job that is still starting. */
export async function awaitPlaceholder(account: TestAccount, node: SlurmNode, id: string): Promise<void> {
  if ((await awaitStart(account.slurm, node, id, true)).state === 'RUNNING') await runStep(account, id);
}

async function launch(account: TestAccount, view: ClusterView, node: SlurmNode): Promise<JobStart> {
  const { slurm } = account;
  const id = await attempt(account.submitFirst(SCRIPT, placedOn(node)));
  if (id instanceof SlurmError) return { result: 'broken', node, reason: id.message, wasRefused: true };
  const isHeld = view.held.includes(node.name);
  if (isHeld) await cancelPlaceholders(slurm, node.name);
  const job = await awaitStart(slurm, node, id, isHeld);
  if (job.state === 'PENDING') {
    await cancelJobs(slurm, [id]);
    if (job.reason === 'None') throw new SlurmError(`the scheduler ignores job ${id}`);
    if (isStuck(job)) throw new SlurmError(`job ${id} cannot start: ${job.reason}`);
    // On a full node, the placeholder is the first job that runs the new epilog.
    const ending = (await listJobs(slurm, `--nodelist=${node.name}`)).find(
      ({ state, user }) => state === 'COMPLETING' && user === slurm.settings.account,
    );
    if (ending !== undefined)
      throw new SlurmError(`the epilog hangs: job ${ending.id} on ${node.name} is still COMPLETING`);
    return { result: 'unknown', node, reason: `the test job found no free CPU: ${job.reason}` };
  }
  const step = await attempt(runStep(account, id));
  if (!(step instanceof SlurmError)) return { result: 'works', node, id };
  const { state, reason } = await readJob(slurm, id);
  throw new SlurmError(`${step.message}; job ${id} on ${node.name} is ${state} ${reason}`);
}

export async function startJob(account: TestAccount, view: ClusterView, node: SlurmNode): Promise<JobStart> {
  if (!hasRoom(account.slurm, view, node))
    return {
      result: 'unknown',
      node,
      reason: `the node is ${node.state}${isOutOfService(node) ? `: ${node.reason}` : ''}`,
    };
  const start = await attempt(launch(account, view, node));
  return start instanceof SlurmError ? { result: 'broken', node, reason: start.message } : start;
}

/** Keeps users' jobs away from a node whose test job has failed. Only the reason of a rollout is replaced, because `resume` would end that drain. */
export async function drainAfterFailure(slurm: SlurmClient, { name }: SlurmNode): Promise<void> {
  await slurm.retry(slurm.settings.stepSeconds, async () => {
    for (const node of await listNodes(slurm, [name]))
      if (!isClosed(node.state) || isDrainedForRollout(node)) await drainNode(slurm, name, FAILED_JOB_REASON);
  });
}

/** Lets a second job end next to the test job, if the node has a CPU for it. Its epilog must not end the user's other jobs. */
export async function runNeighbor(account: TestAccount, { node }: RunningJob): Promise<void> {
  const { slurm } = account;
  if (!(await listNodes(slurm, [node.name])).some(({ state }) => state.startsWith('mixed'))) return;
  const id = await account.submitFirst('true', placedOn(node));
  await slurm.poll(
    slurm.settings.stepSeconds,
    () => readJob(slurm, id),
    (job) => !isUndecided(job) && !isActive(job),
  );
  await cancelJobs(slurm, [id]);
}

/** A job is COMPLETING until its epilog has ended. If the epilog fails, the job still completes. */
export async function endJob(slurm: SlurmClient, { id, node }: RunningJob): Promise<void> {
  const signal = async (): Promise<SlurmJob> => {
    const job = await readJob(slurm, id);
    if (job.state === 'RUNNING') await slurm.run(['scancel', '--quiet', '--batch', '--signal=URG', id]);
    return job;
  };
  const { state, reason } = await slurm.poll(slurm.settings.stepSeconds, signal, (job) => !isActive(job));
  if (state !== 'COMPLETED') throw new SlurmError(`job ${id} on ${node.name} is ${state} ${reason}`);
  await assertInService(slurm, node, `after job ${id}`);
}
