/** Waits in the queue until a test job can run. Slurm itself chooses the node, so it is the one that is free first. */
import { foldNames } from '@pact-journal/journal-state/internal/items';
import { attempt, SlurmError } from '../client.ts';
import { cancelJobs, type SlurmJob } from '../jobs.ts';
import { isDrainedForRollout, isOutOfService, listNodes, type SlurmNode } from '../nodes.ts';
import { listPlaceholders, placeholderIn } from '../placeholders.ts';
import type { TestAccount } from './account.ts';
import { isStuck, placedOn, queuePlaceholder, readJob } from './test-job.ts';
import { nodeIn, takeView, type ClusterView } from './view.ts';

export interface RoomRequest {
  readonly candidates: readonly string[];
  readonly isBefore: boolean;
  /** The check `step` needs a CPU on a second compute node. */
  readonly needsPeer: boolean;
}

/** While a placeholder waits for the second node, the one on the first node is replaced this often, before it can end. */
const RENEW_SECONDS = 180;
/** A wait can take hours, and must survive a restart of the controller. */
const OUTAGE_SECONDS = 120;

const isIdle = ({ state }: SlurmNode): boolean => state === 'idle';
const takesJobs = (node: SlurmNode): boolean => !isOutOfService(node) && !isDrainedForRollout(node);

/** Returns true if a user's job would take the next free CPU. */
const hasQueue = ({ jobs }: ClusterView): boolean =>
  jobs.some(
    ({ state, reason }) =>
      state === 'PENDING' && /^(?:None|Resources|Priority|ReqNodeNotAvail|Nodes.required)/u.test(reason),
  );

/** A job can ask for one of several nodes only by excluding the others. */
function placedOnAny(view: ClusterView, first: SlurmNode, wanted: readonly SlurmNode[]): readonly string[] {
  if (wanted.length === 1) return placedOn(first);
  const isWanted = new Set(wanted);
  const others = view.nodes.flatMap((node) => (isWanted.has(node) ? [] : node.name));
  return [
    `--partition=${first.partition}`,
    ...(others.length === 0 ? [] : [`--exclude=${foldNames(others)}`]),
  ];
}

/**
 * Returns the placeholder that runs on one of these nodes, `never` if none can start, or `late` if the time is over.
 * The job `replaced` ends once its successor is in the queue.
 */
async function claim(
  account: TestAccount,
  view: ClusterView,
  nodes: readonly SlurmNode[],
  seconds: number,
  replaced?: SlurmJob,
): Promise<SlurmJob | 'late' | 'never'> {
  const [{ slurm }, first] = [account, nodes.find(({ isInDefault }) => isInDefault) ?? nodes[0]];
  if (first === undefined) return 'never';
  const wanted = nodes.filter(({ partition }) => partition === first.partition);
  const names = wanted.map(({ name }) => name);
  let id: string | undefined;
  const look = async (): Promise<SlurmJob | 'late' | 'never'> => {
    const jobs = await slurm.retry(OUTAGE_SECONDS, () => listPlaceholders(slurm));
    const running = jobs.find(
      (job) =>
        job.state === 'RUNNING' && job.id !== replaced?.id && nodes.some(({ name }) => name === job.nodes),
    );
    if (running !== undefined) return running;
    const own = jobs.find((job) => job.id === id);
    if (own !== undefined && isStuck(own)) throw new SlurmError(`job ${own.id} cannot start: ${own.reason}`);
    if ((await slurm.retry(OUTAGE_SECONDS, () => listNodes(slurm, names))).every(isOutOfService))
      return 'never';
    if (own !== undefined) return 'late';
    // A drain or the undo of another rollout can cancel it. If it has ended in another way, the test job will show why.
    if (id !== undefined && (await readJob(slurm, id)).state !== 'CANCELLED') return 'never';
    const { options, script } = await placeholderIn(slurm, first.partition);
    id = await account.submitFirst(script, [...options, ...placedOnAny(view, first, wanted)]);
    if (replaced !== undefined) await cancelJobs(slurm, [replaced.id]);
    return 'late';
  };
  const result = await slurm.poll(seconds, look, (each) => each !== 'late');
  if (typeof result !== 'string') account.keep(result.id);
  else if (id !== undefined) await cancelJobs(slurm, [id]);
  return result;
}

/** Keeps the CPU of the placeholder `first` until another node has one too, or one of them cannot get any. */
async function claimPeer(account: TestAccount, view: ClusterView, first: SlurmJob): Promise<void> {
  const own = view.nodes.filter(({ name }) => name === first.nodes);
  const others = view.nodes.filter((node) => node.name !== first.nodes && takesJobs(node));
  let held: SlurmJob | string = first;
  while (typeof held !== 'string' && (await claim(account, view, others, RENEW_SECONDS)) === 'late')
    held = await claim(account, view, own, Infinity, held);
}

/** Returns the compute node that has room for the test of one of the candidates. Throws if Slurm refuses a placeholder for them. */
export async function awaitRoom(
  account: TestAccount,
  { candidates, isBefore, needsPeer }: RoomRequest,
): Promise<string | undefined> {
  const view = await takeView(account.slurm, candidates);
  const compute = candidates.flatMap((name) => nodeIn(view, name) ?? []);
  // Any compute node can run the job for a controller or a login node.
  const wanted = (compute.length > 0 ? compute : view.nodes).filter(takesJobs);
  const needsTwo = needsPeer && compute.length > 0 && view.nodes.length > 1;
  const idle = wanted.find(isIdle);
  const hasEnough =
    idle !== undefined && !hasQueue(view) && (!needsTwo || view.nodes.filter(isIdle).length > 1);
  // With preemption, a job at the head of the queue could displace a user's job.
  if (view.canPreempt || hasEnough) return idle?.name;
  const drained = compute.find(isDrainedForRollout);
  if (wanted.length === 0 && drained !== undefined && isBefore) {
    // This one starts when the node resumes.
    if (hasQueue(view)) await queuePlaceholder(account, drained);
    return drained.name;
  }
  const first = await claim(account, view, wanted, Infinity);
  if (typeof first === 'string') return undefined;
  if (needsTwo) await attempt(claimPeer(account, view, first));
  return first.nodes;
}
