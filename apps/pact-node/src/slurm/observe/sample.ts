/** Uses the nodes of a sample as a user would. All test jobs start first, so that logins and steps between nodes can use them. */
import { attempt, SlurmError } from '../client.ts';
import { cancelJobs } from '../jobs.ts';
import { describeNodes, isDrainedForRollout, isSetDown, listNodes, type SlurmNode } from '../nodes.ts';
import { TEST_JOB_MINUTES, type TestAccount } from './account.ts';
import { logIn, startStepFrom } from './logins.ts';
import { nodesOf, runsSlurmd, type NamedNodes } from './names.ts';
import {
  cancelLeftovers,
  endWitness,
  startReserved,
  startWitness,
  type ReservedTest,
} from './reserved-jobs.ts';
import type { CheckResults } from './results.ts';
import { drainAfterFailure, endJobs, hasRoom, startJob, type JobStart, type RunningJob } from './test-job.ts';
import type { ClusterView } from './view.ts';

/** What the test after the change takes over from the one before. */
export interface SampleNotes {
  /** The compute nodes that have admitted the account without a job. */
  readonly open: readonly string[];
  /** The node outside the sample that has run a job. */
  readonly helper?: string | undefined;
  /** The jobs that run on reserved canaries across the change, by Slurm's names of those. */
  readonly witnesses?: readonly (readonly [node: string, job: string])[] | undefined;
}

export interface SampleTest extends NamedNodes {
  readonly account: TestAccount;
  readonly results: CheckResults;
  readonly view: ClusterView;
  readonly earlier: SampleNotes | undefined;
  /** The nodes that are drained if their test job fails. */
  readonly suspects: readonly string[];
  /** Only for a proof, whose sample and peers are reserved. */
  readonly reserved: ReservedTest | undefined;
  readonly peers: readonly string[];
}

/** A node by the journal's name, which is also its host name. A helper outside the journal's order has none. */
interface Placed {
  readonly name: string | undefined;
  readonly node: SlurmNode;
  readonly isReserved: boolean;
}

type Started = Placed & { readonly start: JobStart };
type Running = Placed & { readonly start: RunningJob };

/** A node that needs test jobs, and the uptime at which it has got them. */
interface Slot {
  readonly placed: Placed;
  readonly count: 1 | 2;
  started?: Started;
  since: number;
}

/** Half of a job's time limit, so that the checks have the other half. */
const JOB_AGE_SECONDS_MAX = (60 * TEST_JOB_MINUTES) / 2;
const NO_ROOM = 'no other compute node has a free CPU';

/** A controller or a login node needs a job on one compute node, and a step between compute nodes needs two. */
function helperFor(test: SampleTest, compute: readonly SlurmNode[], hasOthers: boolean): Placed | undefined {
  const { account, earlier, peers, reserved, view } = test;
  const [peer] = peers.flatMap((name) => nodesOf(test, name, view.nodes).slice(0, 1));
  if (peer !== undefined) return { name: peers[0], node: peer, isReserved: true };
  const free = view.nodes.filter((node) => hasRoom(account.slurm, view, node));
  const inSample = reserved ? compute.length : free.filter((node) => compute.includes(node)).length;
  if (inSample > 1 || (inSample === 0 && !hasOthers)) return undefined;
  const meritOf = ({ isInDefault, name, state }: SlurmNode): number =>
    4 * Number(name === earlier?.helper) + 2 * Number(isInDefault) + Number(state === 'idle');
  // The first nodes are the likely canaries of other rollouts.
  const node = free
    .filter((each) => !compute.includes(each))
    .sort((a, b) => meritOf(a) - meritOf(b))
    .at(-1);
  return node && { name: undefined, node, isReserved: false };
}

async function reachSlurmd({ account: { slurm } }: SampleTest, { address, port }: SlurmNode): Promise<void> {
  await slurm.ask(['bash', '-c', ': <"/dev/tcp/$0/$1"', address, String(port)]);
}

const hostOf = ({ name, node }: Placed): string => name ?? node.name;

/** Reports a failed check. It is no evidence against the change if a person has ended the jobs on these nodes. */
async function reportFailure(
  { account, results }: SampleTest,
  nodes: readonly SlurmNode[],
  [check, name]: readonly [check: string, name: string],
  reason: string,
): Promise<void> {
  const present = await attempt(
    listNodes(
      account.slurm,
      nodes.map((node) => node.name),
    ),
  );
  const down = present instanceof SlurmError ? [] : present.filter(isSetDown);
  if (down.length === 0) results.add('broken', check, name, reason);
  else results.add('unknown', check, name, `a person or a script has set it down: ${describeNodes(down)}`);
}

/**
 * Reports the check `step`. Each node starts a step on the next one, as the first node of a parallel job does. A node outside
 * the sample also starts one in return, so that every node of the sample has had both roles.
 */
async function stepToPeer(
  test: SampleTest,
  own: Started,
  running: readonly Running[],
  helper: Placed | undefined,
): Promise<void> {
  const { account, results } = test;
  const [{ start }, name] = [own, hostOf(own)];
  const peer = running[(running.findIndex((each) => each.start === start) + 1) % running.length];
  if (peer === undefined || peer.start === start) {
    results.add('unknown', 'step', name, start.result === 'unknown' ? start.reason : NO_ROOM);
    return;
  }
  const step = async (from: string, to: RunningJob): Promise<string | undefined> => {
    const failure = await startStepFrom(account, from, to.id);
    return failure === undefined ? undefined : `srun from ${from} to ${to.node.name}: ${failure}`;
  };
  const failures = await Promise.all([
    step(name, peer.start),
    ...(peer.node === helper?.node && start.result === 'works' ? [step(hostOf(peer), start)] : []),
  ]);
  const failure = failures.find((each) => each !== undefined);
  if (failure === undefined) results.add('works', 'step', name);
  else await reportFailure(test, [own.node, peer.node], ['step', name], failure);
}

/** Returns the node's name if it admits the account without a job. */
async function useComputeNode(
  test: SampleTest,
  own: Started,
  running: readonly Running[],
  helper: Placed | undefined,
): Promise<readonly string[]> {
  const [{ account, earlier, results, view }, name] = [test, hostOf(own)];
  const hasJob = own.start.result === 'works';
  const [isIn] = await Promise.all([
    logIn(account, results, {
      name,
      mayNeedJob: !hasJob && earlier?.open.includes(name) !== true,
      submits: false,
    }),
    results.check('slurmd', name, reachSlurmd(test, own.node)),
  ]);
  if (view.nodes.length > 1) {
    if (isIn) await stepToPeer(test, own, running, helper);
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
  const shortOf = (host: string): string | undefined => host.split('.')[0];
  const isIn = await logIn(account, results, { name, mayNeedJob: false, submits: true });
  if (isIn && job !== undefined && shortOf(name) !== shortOf(account.slurm.host.kernel.hostname()))
    results.addOptional('srun', name, await startStepFrom(account, name, job.id));
}

/** Returns the reason for the result. A waiting job can take the CPU within a second, so this does not wait for the other checks. */
async function afterFailure(
  { account, suspects }: SampleTest,
  placed: Placed,
  reason: string,
): Promise<string> {
  const { node } = placed;
  if (!suspects.includes(hostOf(placed))) return reason;
  const drain = await attempt(drainAfterFailure(account.slurm, node));
  return drain instanceof SlurmError ? `${reason}; cannot drain ${node.name}: ${drain.message}` : reason;
}

/** `count`: 2 for a node of the sample, and 1 for the helper. */
async function launch(test: SampleTest, { isReserved, node }: Placed, count: 1 | 2): Promise<JobStart> {
  const { account, earlier, reserved, view } = test;
  if (!isReserved || reserved === undefined) return startJob(account, view, node);
  for (const [name, id] of earlier?.witnesses ?? [])
    if (name === node.name) await endWitness(reserved, node, id);
  return startReserved(reserved, node, count);
}

async function begin(test: SampleTest, placed: Placed, count: 1 | 2): Promise<Started> {
  const [{ node }, begun] = [placed, await attempt(launch(test, placed, count))];
  const start: JobStart =
    begun instanceof SlurmError ? { result: 'broken', node, reason: begun.message } : begun;
  if (start.result !== 'broken' || start.wasRefused === true) return { ...placed, start };
  return { ...placed, start: { ...start, reason: await afterFailure(test, placed, start.reason) } };
}

/**
 * Starts the jobs of all these nodes. One of them can wait for days, so a job that has used half of its time limit by then is
 * replaced. Its expiry would look like harm.
 */
async function beginAll(
  test: SampleTest,
  wanted: readonly (readonly [Placed, count: 1 | 2])[],
): Promise<readonly Started[]> {
  const { slurm } = test.account;
  const { clock } = slurm.host;
  const slots = wanted.map(([placed, count]): Slot => ({ placed, count, since: -Infinity }));
  const isDue = ({ since, started }: Slot): boolean =>
    started === undefined ||
    (started.start.result === 'works' && clock.uptime() - since > JOB_AGE_SECONDS_MAX);
  const fill = async (slot: Slot): Promise<void> => {
    const old = slot.started?.start;
    if (old?.result === 'works')
      await cancelJobs(slurm, [old.id, ...(old.neighbor === undefined ? [] : [old.neighbor])]);
    // The witness is judged only once.
    const again = old && test.earlier && { ...test, earlier: { ...test.earlier, witnesses: undefined } };
    slot.started = await begin(again ?? test, slot.placed, slot.count);
    slot.since = clock.uptime();
  };
  for (let due = slots; due.length > 0; due = slots.filter(isDue)) await Promise.all(due.map(fill));
  return slots.flatMap(({ started }) => started ?? []);
}

/** Another rollout can have begun to drain the node during the test. */
async function end({ account, reserved }: SampleTest, { isReserved, node, start }: Running): Promise<string> {
  for (const present of isReserved ? await listNodes(account.slurm, [node.name]) : [])
    if (isDrainedForRollout(present)) await reserved?.drains.lift(present);
  await endJobs(account, start);
  return '';
}

/** Ends the jobs, and reports the check `job` for these nodes. */
async function finish(test: SampleTest, started: Started, names: readonly string[]): Promise<void> {
  const { start } = started;
  const ended = start.result === 'works' ? await attempt(end(test, { ...started, start })) : start.reason;
  const hasFailed = ended instanceof SlurmError;
  const reason = hasFailed ? await afterFailure(test, started, ended.message) : ended;
  for (const name of names)
    if (hasFailed || start.result === 'broken')
      await reportFailure(test, [started.node], ['job', name], reason);
    else test.results.add(start.result, 'job', name, reason);
}

/** Reports the compute nodes that Slurm lacks. Their jobs would run elsewhere, and prove nothing. */
async function reportUnknown(test: SampleTest, name: string): Promise<void> {
  test.results.add(
    'unknown',
    'job',
    name,
    `no partition has ${test.slurmNames?.[name]?.join(' or ') ?? name}`,
  );
  await logIn(test.account, test.results, { name, mayNeedJob: true, submits: false });
}

async function leaveWitnesses(
  { reserved, results }: SampleTest,
  compute: readonly Placed[],
): Promise<SampleNotes['witnesses']> {
  if (reserved === undefined || reserved.earlier !== undefined) return undefined;
  const working = compute.filter((each) => results.working.includes(`job ${hostOf(each)}`));
  const ids = await Promise.all(working.map(({ node }) => startWitness(reserved, node)));
  return working.flatMap(({ node }, at) => (ids[at] === undefined ? [] : [[node.name, ids[at]] as const]));
}

export async function testSample(test: SampleTest, sample: readonly string[]): Promise<SampleNotes> {
  const { reserved, results, view } = test;
  const compute = sample.flatMap((name): readonly Placed[] =>
    nodesOf(test, name, view.nodes)
      .slice(0, 1)
      .map((node) => ({ name, node, isReserved: reserved !== undefined })),
  );
  const absent = sample.filter((name) => compute.every((each) => each.name !== name));
  const others = absent.filter((name) => !runsSlurmd(test, name));
  const helper = helperFor(
    test,
    compute.map(({ node }) => node),
    others.length > 0,
  );
  if (reserved !== undefined) await cancelLeftovers(reserved);
  const starts = await beginAll(test, [
    ...compute.map((placed) => [placed, 2] as const),
    ...(helper ? [[helper, 1] as const] : []),
  ]);
  const running = starts.flatMap((each) =>
    each.start.result === 'works' ? { ...each, start: each.start } : [],
  );
  const [open] = await Promise.all([
    Promise.all(starts.slice(0, compute.length).map((each) => useComputeNode(test, each, running, helper))),
    Promise.all(others.map((name) => useOtherNode(test, name, running[0]?.start))),
    Promise.all(absent.filter((name) => runsSlurmd(test, name)).map((name) => reportUnknown(test, name))),
  ]);
  const proxy = (
    running[0] ??
    starts.find(({ start }) => start.result === 'broken') ??
    (helper?.isReserved === true ? starts.at(-1) : undefined)
  )?.start;
  if (proxy === undefined)
    for (const name of others) results.add('unknown', 'job', name, 'no compute node has a free CPU');
  await Promise.all(
    starts.map((each, at) =>
      finish(test, each, [
        ...(at < compute.length ? [hostOf(each)] : []),
        ...(each.start === proxy ? others : []),
      ]),
    ),
  );
  return { open: open.flat(), helper: helper?.node.name, witnesses: await leaveWitnesses(test, compute) };
}
