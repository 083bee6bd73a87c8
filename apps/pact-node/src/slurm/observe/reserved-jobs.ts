/** Starts test jobs in a reservation. They wait as long as waiting can help, and preempt no job. */
import { failureOf } from '../../system/programs.ts';
import { attempt, SlurmError, type SlurmClient } from '../client.ts';
import { cancelJobs, isAlive, listJobs, type SlurmJob } from '../jobs.ts';
import { canLift, isDrainedForRollout, isOutOfService, listNodes, type SlurmNode } from '../nodes.ts';
import { PLACEHOLDER } from '../reservation.ts';
import { TEST_JOB, type TestAccount } from './account.ts';
import type { LiftedDrains } from './lifted-drains.ts';
import { QUEUE_IS_FULL } from './results.ts';
import {
  assertInService,
  assertStep,
  endJob,
  QUEUE_SECONDS,
  readJob,
  SCHEDULER_SECONDS,
  SCRIPT,
  type JobStart,
} from './test-job.ts';
import type { ClusterView } from './view.ts';

export interface ReservedTest {
  readonly account: TestAccount;
  readonly view: ClusterView;
  readonly reservation: string;
  readonly drains: LiftedDrains;
  /** The state from before the change, unless this test comes before it. */
  readonly earlier: ClusterView | undefined;
  /** Receives Slurm's reason for a wait. */
  readonly onWait: (reason: string) => void;
}

/** Why a job has not started. */
interface Obstacle {
  readonly reason: string;
  /** Slurm has refused the job itself, so the node never got it. */
  readonly wasRefused?: true;
}

/** These end when a user's job on the node does. */
const NODE_IS_BUSY = /^(?:Resources|Priority|ReqNodeNotAvail|Nodes.required)/u;
/** These end when other jobs do, anywhere. Waiting cures no other reason, such as `PartitionDown` or `QOSMinGRES`. */
const CLUSTER_IS_BUSY = /^(?:Licenses|(?:Assoc|QOS)Grp(?!.*(?:Minutes|Wall)))/u;
const PAUSE_SECONDS_MAX = 60;

/** Without a default, a job gets all memory of its node, and leaves no room for a second one. */
const memoryOptions = ({ account, view }: ReservedTest): readonly string[] =>
  view.givesAllMemory && !account.slurm.settings.jobOptions.some((each) => each.startsWith('--mem'))
    ? ['--mem=256M']
    : [];

/** Returns the options for the first partition that admits the account, and in which the job would displace no other one. */
async function placeOn(
  test: ReservedTest,
  { name, partitions }: SlurmNode,
): Promise<readonly string[] | Obstacle> {
  const { account, reservation, view } = test;
  const optionsIn = (partition: string): readonly string[] => [
    `--reservation=${reservation}`,
    `--nodelist=${name}`,
    `--partition=${partition}`,
    ...memoryOptions(test),
  ];
  if (partitions.length === 1 && !view.canPreempt) return optionsIn(partitions.join());
  let obstacle: Obstacle | undefined;
  for (const partition of partitions) {
    const trial = await account.slurm.run(
      account.command([...account.sbatch, ...optionsIn(partition), '--test-only', '--wrap=true']),
    );
    if (trial.status !== 0) obstacle ??= { reason: failureOf(trial), wasRefused: true };
    else if (trial.output.includes('Preempts:')) obstacle = { reason: 'Resources' };
    else return optionsIn(partition);
  }
  return obstacle ?? { reason: `no partition has ${name}` };
}

/** Returns the ID of a running job. Throws a `SlurmError` if the node has failed to start it. */
async function submitAndStart(
  test: ReservedTest,
  node: SlurmNode,
  further: readonly string[],
): Promise<string | Obstacle> {
  const { account } = test;
  const { slurm } = account;
  const options = await placeOn(test, node);
  if ('reason' in options) return options;
  const id = await account.submitFirst(SCRIPT, [...options, ...further]).catch((error: unknown): Obstacle => {
    if (error instanceof SlurmError) return { reason: error.message, wasRefused: true };
    throw error;
  });
  if (typeof id !== 'string') return id;
  const deadline = slurm.host.clock.uptime() + QUEUE_SECONDS;
  const look = async (): Promise<SlurmJob> => {
    const job = await readJob(slurm, id);
    if (job.state === 'PENDING' && job.reason !== 'None')
      await assertInService(slurm, node, `while job ${id} waited`);
    return job;
  };
  const { reason, state } = await slurm.poll(
    SCHEDULER_SECONDS,
    look,
    (job) =>
      job.state !== 'PENDING' ||
      /held/iu.test(job.reason) ||
      (job.reason !== 'None' && slurm.host.clock.uptime() > deadline),
  );
  if (state !== 'PENDING') return assertStep(account, node, id).then(() => id);
  await cancelJobs(slurm, [id]);
  if (/launch.failed/iu.test(reason)) throw new SlurmError(`job ${id} on ${node.name} is ${state} ${reason}`);
  return { reason: reason === 'None' ? 'the scheduler ignores it' : reason };
}

/** Slurm refuses the memory limit if the node has less, as with the default `RealMemory=1`. The job then gets all memory. */
async function startOne(
  test: ReservedTest,
  node: SlurmNode,
  further: readonly string[] = [],
): Promise<string | Obstacle> {
  const started = await submitAndStart(test, node, further);
  if (typeof started === 'string' || started.wasRefused !== true || memoryOptions(test).length === 0)
    return started;
  return submitAndStart({ ...test, view: { ...test.view, givesAllMemory: false } }, node, further);
}

const usersJobs = ({ settings }: SlurmClient, jobs: readonly SlurmJob[]): readonly SlurmJob[] =>
  jobs.filter((job) => isAlive(job) && job.user !== settings.account);

/** Returns the running jobs. A node that has room for only one job even without users' jobs runs none of theirs side by side either. */
async function startAll(
  test: ReservedTest,
  node: SlurmNode,
  count: 1 | 2,
): Promise<readonly string[] | Obstacle> {
  const { slurm } = test.account;
  const first = await startOne(test, node);
  if (typeof first !== 'string') return first;
  const isAlone = async (): Promise<boolean> =>
    (await listJobs(slurm, `--nodelist=${node.name}`)).every(({ id }) => id === first);
  const isFull = async (): Promise<boolean> =>
    (await listNodes(slurm, [node.name])).some(({ state }) => state.startsWith('allocated'));
  if (count === 1 || ((await isAlone()) && (await isFull()))) return [first];
  const second = await startOne(test, node);
  if (typeof second === 'string') return [first, second];
  if (second.reason === 'Resources' && (await isAlone())) return [first];
  await cancelJobs(slurm, [first]);
  return second;
}

/** A drain for a wrong configuration is lifted only if it is older than the change, which can be its repair. */
function mayLift({ earlier, view }: ReservedTest, node: SlurmNode): boolean {
  const wasOut = (earlier ?? view).nodes.some((each) => each.name === node.name && isOutOfService(each));
  return isDrainedForRollout(node) || (canLift(node) && wasOut);
}

/** An observer that was restarted during a test has left its jobs, which would keep the CPUs until their time limit. */
export async function cancelLeftovers({ account: { slurm }, reservation }: ReservedTest): Promise<void> {
  const filters = [`--name=${TEST_JOB}`, `--user=${slurm.settings.account}`, `--reservation=${reservation}`];
  await slurm.run(['scancel', '--quiet', ...filters]);
}

/** Starts one job, or two that run side by side. */
export async function startReserved(test: ReservedTest, node: SlurmNode, count: 1 | 2): Promise<JobStart> {
  const { account, drains, earlier, onWait } = test;
  const { slurm } = account;
  /** Since when each job has been in its epilog. */
  const ending = new Map<string, number>();
  for (let round = 1; ; round += 1) {
    const [present = node] = await listNodes(slurm, [node.name]);
    if (mayLift(test, present)) await drains.lift(present);
    else if (isOutOfService(present))
      return { result: 'unknown', node, reason: `the node is ${present.state}` };
    const started = await startAll(test, present, count);
    if (!('reason' in started)) return { result: 'works', node, id: started[0] ?? '', neighbor: started[1] };
    const [jobs, now] = [await listJobs(slurm, `--nodelist=${node.name}`), slurm.host.clock.uptime()];
    const completing = jobs.filter(({ state }) => state === 'COMPLETING');
    // A user's job can be slow to end for its own reasons.
    const own = completing.flatMap(({ id, user }) => (user === slurm.settings.account ? id : []));
    const hanging = own.find((id) => now - (ending.get(id) ?? now) > slurm.settings.stepSeconds);
    if (hanging !== undefined)
      throw new SlurmError(`the epilog hangs: job ${hanging} on ${node.name} is still COMPLETING`);
    for (const id of own) ending.set(id, ending.get(id) ?? now);
    const { reason, wasRefused } = started;
    // The jobs can have ended just now, so the node gets another attempt without them.
    const isBusy = usersJobs(slurm, jobs).length + completing.length > 0 || round === 1;
    const isTemporary = CLUSTER_IS_BUSY.test(reason) || QUEUE_IS_FULL.test(reason);
    if (!isTemporary && !(NODE_IS_BUSY.test(reason) && isBusy)) {
      const result = earlier === undefined || NODE_IS_BUSY.test(reason) ? 'unknown' : 'broken';
      return {
        result,
        node,
        reason: `the test job cannot start: ${reason}`,
        ...(wasRefused && { wasRefused }),
      };
    }
    onWait(reason);
    await drains.restore(node.name);
    await slurm.sleep(Math.min(PAUSE_SECONDS_MAX, 2 * round));
  }
}

/** Leaves a job on the canary that runs across the change, as users' jobs do on the later nodes. Returns its ID if it has started. */
export async function startWitness(test: ReservedTest, node: SlurmNode): Promise<string | undefined> {
  const id = await attempt(startOne(test, node, [`--job-name=${PLACEHOLDER}`]));
  if (typeof id !== 'string') return undefined;
  test.account.keep(id);
  return id;
}

/** Throws a `SlurmError` if the change has harmed that job. A drain cancels it, and a long wave can outlast its time limit. */
export async function endWitness(test: ReservedTest, node: SlurmNode, id: string): Promise<void> {
  const { account, drains, view } = test;
  const job = view.jobs.find((each) => each.id === id);
  if (job === undefined) return;
  // A requeued job is COMPLETING too, until its epilog has ended.
  if (job.restarts === 0 && ['CANCELLED', 'TIMEOUT', 'COMPLETING', 'COMPLETED'].includes(job.state)) return;
  if (job.state !== 'RUNNING' || job.restarts > 0) {
    await cancelJobs(account.slurm, [id]);
    const fate = job.restarts > 0 ? 'was requeued' : `is ${job.state}`;
    throw new SlurmError(`job ${id} has run on ${node.name} during the change, and ${fate}`);
  }
  if (mayLift(test, node)) await drains.lift(node);
  // A person can have drained the node. The check `scheduler` tells that from a drain by Slurm.
  else if (isOutOfService(node)) return cancelJobs(account.slurm, [id]);
  await endJob(account.slurm, node, id);
}
