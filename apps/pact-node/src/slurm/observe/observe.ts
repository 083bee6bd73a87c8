/** The hook `observe`: tests a sample as an ordinary user, and compares Slurm's state with the one before the wave. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { readJson, writeFile } from '../../system/files.ts';
import type { SlurmClient } from '../client.ts';
import type { SlurmNode } from '../nodes.ts';
import { cancelPlaceholders, reservationName } from '../reservation.ts';
import { TestAccount } from './account.ts';
import { LiftedDrains } from './lifted-drains.ts';
import { logIn } from './logins.ts';
import { nodesOf } from './names.ts';
import { CheckResults } from './results.ts';
import { testSample, type SampleNotes } from './sample.ts';
import { compareJobs, compareNode, compareNodes, takeView, type ClusterView } from './view.ts';

export interface ObserveRequest {
  readonly nodes: readonly string[];
  readonly isBefore: boolean;
  /** A directory that lasts from `before` until `after`. */
  readonly folder: string;
  /** Undefined if a person runs the hook. */
  readonly order: ObserverOrder | undefined;
  /** Receives Slurm's reason while a reserved test job waits. */
  readonly onWait?: ((reason: string) => void) | undefined;
}

interface Baseline extends SampleNotes {
  readonly view: ClusterView;
  readonly working: readonly string[];
  readonly broken?: readonly string[];
}

/** Any other name could be an option of ssh. */
const isHostName = (name: string): boolean => /^[a-z\d][\w.-]*$/iu.test(name);

/** Returns the nodes on which a failed test job counts against the change. If a node had no result before, the rest of the sample stands in. */
function suspectsIn(
  { isBefore, nodes, order }: ObserveRequest,
  earlier: Baseline | undefined,
): readonly string[] {
  const { broken = [], working = [] } = earlier ?? {};
  const hasFailedBefore = broken.some((each) => each.startsWith('job '));
  const isSuspect = (name: string): boolean => working.includes(`job ${name}`) || !hasFailedBefore;
  // The test of a revert is repeated before it counts.
  if (isBefore || order?.phase === 'revert') return [];
  return nodes.filter((name) => isSuspect(name) && order?.spared?.includes(name) !== true);
}

async function submitAndCancel(account: TestAccount): Promise<void> {
  await account.ask(['scancel', await account.submit('true', ['--hold'])]);
}

/** Returns undefined if the controller does not respond. */
async function useCluster(
  account: TestAccount,
  results: CheckResults,
  sample: readonly string[],
  earlier: Baseline | undefined,
  request: ObserveRequest,
): Promise<Baseline | undefined> {
  const { onWait = (): void => undefined, order = { slurmNames: {} } } = request;
  const isInSample = (node: SlurmNode): boolean =>
    sample.some((name) => nodesOf(order, name, [node]).length > 0);
  const first = await results.check('controller', '*', takeView(account.slurm, isInSample));
  if (first === undefined) {
    results.add('unknown', 'job', '*', 'the controller does not respond');
    await Promise.all(
      sample.map((name) =>
        logIn(account, results, {
          name,
          mayNeedJob: nodesOf(order, name, earlier?.view.nodes ?? []).length > 0,
          submits: false,
        }),
      ),
    );
    return undefined;
  }
  const drains = new LiftedDrains(account.slurm);
  if (request.order?.phase === 'revert')
    for (const { name } of first.nodes.filter(isInSample)) await cancelPlaceholders(account.slurm, name);
  const { peers = [], reserves, rollout = 0 } = request.order ?? {};
  const reserved = reserves && {
    account,
    drains,
    earlier: request.isBefore ? undefined : (earlier?.view ?? first),
    onWait,
    reservation: reservationName(rollout),
    view: first,
  };
  const test = {
    ...order,
    account,
    earlier,
    peers,
    reserved,
    results,
    suspects: suspectsIn(request, earlier),
    view: first,
  };
  const tested = testSample(test, sample).finally(() => drains.restore());
  const submitted = results.check('submit', '*', submitAndCancel(account));
  // After an abort, the drains must be back before this function ends.
  await Promise.allSettled([tested, submitted]);
  const [notes] = await Promise.all([tested, submitted]);
  // The test jobs can have drained nodes.
  const view = await results.check('controller', '*', takeView(account.slurm));
  return view && { ...notes, view, working: results.working, broken: results.broken };
}

/** Returns the lines `RESULT CHECK NODE REASON`. */
export async function observeSample(slurm: SlurmClient, request: ObserveRequest): Promise<readonly string[]> {
  const { folder, isBefore, nodes } = request;
  const file = `${folder}/slurm-baseline.json`;
  const stored = isBefore ? undefined : (readJson(file) as Baseline | undefined);
  // The fate of the job that has run across the change says nothing about the revert.
  const earlier = stored && request.order?.phase === 'revert' ? { ...stored, witnesses: undefined } : stored;
  const [results, sample] = [new CheckResults(earlier?.working), nodes.filter(isHostName)];
  for (const name of nodes)
    if (!isHostName(name)) results.add('unknown', 'login', name, 'its name is not a host name');
  const now = await TestAccount.use(slurm, (account) =>
    useCluster(account, results, sample, earlier, request),
  );
  if (now === undefined) return results.lines;
  if (isBefore) writeFile(file, JSON.stringify(now));
  const before = (earlier ?? now).view;
  const names = request.order ?? {};
  for (const name of sample) compareNode(results, before, now.view, name, names);
  if (isBefore || earlier !== undefined) {
    compareNodes(results, before, now.view);
    const own = sample.flatMap((name) => nodesOf(names, name, now.view.nodes)).map(({ name }) => name);
    await compareJobs(slurm, results, [before, now.view], own);
  } else
    for (const check of ['nodes', 'queue'])
      results.add('unknown', check, '*', "the observer lacks Slurm's state from before the change");
  return results.lines;
}
