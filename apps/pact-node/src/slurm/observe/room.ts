/** Waits in the queue until a test job can run. Slurm itself chooses the node, so it is the one that is free first. */
import { foldNames } from '@pact-journal/journal-state/internal/items';
import { attempt } from '../client.ts';
import { DRAIN_REASON, isOutOfService, listNodes, type SlurmNode } from '../nodes.ts';
import { listPlaceholders, PLACEHOLDER } from '../placeholders.ts';
import type { TestAccount } from './account.ts';
import { isStuck, placedOn, queuePlaceholder, readJob } from './test-job.ts';
import { nodeIn, takeView, type ClusterView } from './view.ts';

/** How long the check `step` waits for a second node. */
const PEER_SECONDS = 120;
/** A wait can take hours, and must survive a restart of the controller. */
const OUTAGE_SECONDS = 120;

const takesJobs = (node: SlurmNode): boolean => !isOutOfService(node) && node.reason !== DRAIN_REASON;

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

/** Returns the one of these nodes on which a placeholder runs. Returns undefined if none can start, or the time is over. */
async function claim(
  account: TestAccount,
  view: ClusterView,
  nodes: readonly SlurmNode[],
  seconds: number,
): Promise<string | undefined> {
  const [{ slurm }, first] = [account, nodes.find(({ isInDefault }) => isInDefault) ?? nodes[0]];
  if (first === undefined) return undefined;
  const wanted = nodes.filter(({ partition }) => partition === first.partition);
  let id: string | undefined;
  const look = async (): Promise<{ readonly node?: string } | undefined> => {
    const jobs = await slurm.retry(OUTAGE_SECONDS, () => listPlaceholders(slurm));
    const running = jobs.find(
      (job) => job.state === 'RUNNING' && nodes.some(({ name }) => name === job.nodes),
    );
    if (running !== undefined) {
      account.keep(running.id);
      return { node: running.nodes };
    }
    const own = jobs.find((job) => job.id === id);
    if (own !== undefined && isStuck(own)) return {};
    if (
      !(
        await slurm.retry(OUTAGE_SECONDS, () =>
          listNodes(
            slurm,
            wanted.map(({ name }) => name),
          ),
        )
      ).some((node) => !isOutOfService(node))
    )
      return {};
    if (own !== undefined) return undefined;
    // A drain or the undo of another rollout can cancel it. If it has ended in another way, the test job will show why.
    if (id !== undefined && (await readJob(slurm, id)).state !== 'CANCELLED') return {};
    id = await account.submitFirst(PLACEHOLDER.script, [
      ...PLACEHOLDER.options,
      ...placedOnAny(view, first, wanted),
    ]);
    return undefined;
  };
  return (await slurm.poll(seconds, look, Boolean))?.node;
}

/** Returns the compute node that has room for the test of one of the candidates. If there is none, the test reports the reason. */
export async function awaitRoom(
  account: TestAccount,
  candidates: readonly string[],
  isBefore: boolean,
): Promise<string | undefined> {
  const view = await takeView(account.slurm, candidates);
  const compute = candidates.flatMap((name) => nodeIn(view, name) ?? []);
  // Any compute node can run the job for a controller or a login node.
  const wanted = (compute.length > 0 ? compute : view.nodes).filter(takesJobs);
  const idle = wanted.find(({ state }) => state === 'idle');
  // With preemption, a job at the head of the queue could displace a user's job.
  if (view.canPreempt || (idle !== undefined && !hasQueue(view))) return idle?.name;
  const drained = compute.find(({ reason }) => reason === DRAIN_REASON);
  if (wanted.length === 0 && drained !== undefined && isBefore) {
    // This one starts when the node resumes.
    if (hasQueue(view)) await queuePlaceholder(account, drained);
    return drained.name;
  }
  const node = await claim(account, view, wanted, Infinity);
  if (node !== undefined && compute.length > 0 && hasQueue(view))
    await attempt(
      claim(
        account,
        view,
        view.nodes.filter((each) => each.name !== node && takesJobs(each)),
        PEER_SECONDS,
      ),
    );
  return node;
}
