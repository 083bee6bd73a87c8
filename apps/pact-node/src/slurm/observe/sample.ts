/** Uses the nodes of a sample as a user would. All test jobs start first, so that logins and steps between nodes can use them. */
import { attempt, SlurmError } from '../client.ts';
import type { SlurmNode } from '../nodes.ts';
import type { TestAccount } from './account.ts';
import { logIn, startStepFrom } from './logins.ts';
import type { CheckResults } from './results.ts';
import {
  awaitPlaceholder,
  drainAfterFailure,
  endJob,
  hasRoom,
  queuePlaceholder,
  runNeighbor,
  startJob,
  type JobStart,
  type RunningJob,
} from './test-job.ts';
import { nodeIn, type ClusterView } from './view.ts';

/** What the test after the change takes over from the one before. */
export interface SampleNotes {
  /** The compute nodes that have admitted the account without a job. */
  readonly open: readonly string[];
  /** The node outside the sample that has run a job. */
  readonly helper?: string | undefined;
}

export interface SampleTest {
  readonly account: TestAccount;
  readonly results: CheckResults;
  readonly view: ClusterView;
  /** This test ends a proof, so it does not hand its CPUs back to placeholders. */
  readonly isLast: boolean;
  readonly earlier: SampleNotes | undefined;
  /** The nodes that are drained if their test job fails. */
  readonly suspects: readonly string[];
}

const NO_ROOM = 'no other compute node has a free CPU';

/** A controller or a login node needs a job on one compute node, and a step between compute nodes needs two. */
function helperFor(
  { account, earlier, view }: SampleTest,
  compute: readonly SlurmNode[],
  hasOthers: boolean,
): SlurmNode | undefined {
  const free = view.nodes.filter((node) => hasRoom(account.slurm, view, node));
  const inSample = free.filter((node) => compute.includes(node)).length;
  if (inSample > 1 || (inSample === 0 && !hasOthers)) return undefined;
  const meritOf = ({ isInDefault, name, state }: SlurmNode): number =>
    8 * Number(view.held.includes(name)) +
    4 * Number(name === earlier?.helper) +
    2 * Number(isInDefault) +
    Number(state === 'idle');
  // The first nodes are the likely canaries of other rollouts.
  return free
    .filter((node) => !compute.includes(node))
    .sort((a, b) => meritOf(a) - meritOf(b))
    .at(-1);
}

async function reachSlurmd({ account: { slurm } }: SampleTest, { address, port }: SlurmNode): Promise<void> {
  await slurm.ask(['bash', '-c', ': <"/dev/tcp/$0/$1"', address, String(port)]);
}

/**
 * Reports the check `step`. Each node starts a step on the next one, as the first node of a parallel job does. A node outside
 * the sample also starts one in return, so that every node of the sample has had both roles.
 */
async function stepToPeer(
  { account, results }: SampleTest,
  start: JobStart,
  running: readonly RunningJob[],
  helper: SlurmNode | undefined,
): Promise<void> {
  const { name } = start.node;
  const peer = running[(running.findIndex((job) => job === start) + 1) % running.length];
  if (peer === undefined || peer === start) {
    results.add('unknown', 'step', name, start.result === 'unknown' ? start.reason : NO_ROOM);
    return;
  }
  const step = async (from: string, to: RunningJob): Promise<string | undefined> => {
    const failure = await startStepFrom(account, from, to.id);
    return failure === undefined ? undefined : `srun from ${from} to ${to.node.name}: ${failure}`;
  };
  const failures = await Promise.all([
    step(name, peer),
    ...(peer.node === helper && start.result === 'works' ? [step(peer.node.name, start)] : []),
  ]);
  const failure = failures.find((each) => each !== undefined);
  results.add(failure === undefined ? 'works' : 'broken', 'step', name, failure);
}

/** Returns the node's name if it admits the account without a job. */
async function useComputeNode(
  test: SampleTest,
  start: JobStart,
  running: readonly RunningJob[],
  helper: SlurmNode | undefined,
): Promise<readonly string[]> {
  const [{ account, earlier, results, view }, { name }] = [test, start.node];
  const hasJob = start.result === 'works';
  const [isIn] = await Promise.all([
    logIn(account, results, {
      name,
      mayNeedJob: !hasJob && earlier?.open.includes(name) !== true,
      submits: false,
    }),
    results.check('slurmd', name, reachSlurmd(test, start.node)),
    hasJob && !view.canPreempt ? attempt(runNeighbor(account, start)) : Promise.resolve(),
  ]);
  if (view.nodes.length > 1) {
    if (isIn) await stepToPeer(test, start, running, helper);
    else results.add('unknown', 'step', name, 'it needs a login');
  }
  return isIn && !hasJob ? [name] : [];
}

/** Users start interactive jobs on every login node, and not only on this observer. */
async function useOtherNode(
  { account, results }: SampleTest,
  name: string,
  job: RunningJob | undefined,
): Promise<void> {
  const isIn = await logIn(account, results, { name, mayNeedJob: false, submits: true });
  if (isIn && job !== undefined && name !== account.slurm.host.kernel.hostname().split('.')[0])
    results.addOptional('srun', name, await startStepFrom(account, name, job.id));
}

/** Returns the reason for the result. A waiting job can take the CPU within a second, so this does not wait for the other checks. */
async function afterFailure(
  { account, suspects }: SampleTest,
  node: SlurmNode,
  reason: string,
): Promise<string> {
  if (!suspects.includes(node.name)) return reason;
  const drain = await attempt(drainAfterFailure(account.slurm, node));
  return drain instanceof SlurmError ? `${reason}; cannot drain ${node.name}: ${drain.message}` : reason;
}

async function begin(test: SampleTest, node: SlurmNode): Promise<JobStart> {
  const start = await startJob(test.account, test.view, node);
  if (start.result !== 'broken' || start.wasRefused === true) return start;
  return { ...start, reason: await afterFailure(test, node, start.reason) };
}

/** Ends the job, and reports the check `job` for these nodes. */
async function finish(test: SampleTest, start: JobStart, names: readonly string[]): Promise<void> {
  const { account, isLast, results, view } = test;
  const keepsCpu = start.result === 'works' && !isLast && view.held.includes(start.node.name);
  const placeholder = keepsCpu ? await attempt(queuePlaceholder(account, start.node)) : undefined;
  const end =
    start.result === 'works' ? await attempt(endJob(account.slurm, start).then(() => '')) : start.reason;
  if (typeof placeholder === 'string' && end === '' && names.includes(start.node.name))
    await attempt(awaitPlaceholder(account, start.node, placeholder));
  const hasFailed = end instanceof SlurmError;
  const reason = hasFailed ? await afterFailure(test, start.node, end.message) : end;
  for (const name of names) results.add(hasFailed ? 'broken' : start.result, 'job', name, reason);
}

export async function testSample(test: SampleTest, sample: readonly string[]): Promise<SampleNotes> {
  const { results, view } = test;
  const compute = sample.flatMap((name) => nodeIn(view, name) ?? []);
  const others = sample.filter((name) => nodeIn(view, name) === undefined);
  const helper = helperFor(test, compute, others.length > 0);
  const starts = await Promise.all(
    [...compute, ...(helper ? [helper] : [])].map((node) => begin(test, node)),
  );
  const running = starts.filter((start) => start.result === 'works');
  const [open] = await Promise.all([
    Promise.all(starts.slice(0, compute.length).map((start) => useComputeNode(test, start, running, helper))),
    Promise.all(others.map((name) => useOtherNode(test, name, running[0]))),
  ]);
  const proxy = running[0] ?? starts.find(({ result }) => result === 'broken');
  if (proxy === undefined)
    for (const name of others) results.add('unknown', 'job', name, 'no compute node has a free CPU');
  await Promise.all(
    starts.map((start) =>
      finish(test, start, [
        ...(start.node === helper ? [] : [start.node.name]),
        ...(start === proxy ? others : []),
      ]),
    ),
  );
  return { open: open.flat(), helper: helper?.name };
}
