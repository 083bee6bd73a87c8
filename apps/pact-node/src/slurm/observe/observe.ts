/** The hook `observe`: tests a sample as an ordinary user, and compares Slurm's state with the one before the wave. */
import { readJson, writeFile } from '../../system/files.ts';
import type { SlurmClient } from '../client.ts';
import { TestAccount } from './account.ts';
import { logIn } from './logins.ts';
import { CheckResults } from './results.ts';
import { testSample, type SampleNotes } from './sample.ts';
import { compareJobs, compareNode, compareNodes, nodeIn, takeView, type ClusterView } from './view.ts';

export interface ObserveRequest {
  readonly nodes: readonly string[];
  readonly isBefore: boolean;
  /** The rollout has waited for room for this test. */
  readonly awaitsJob: boolean;
  /** A directory that lasts from `before` until `after`. */
  readonly folder: string;
  /** The nodes for which the check `job` is turned off. */
  readonly spared: readonly string[];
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
  { isBefore, nodes, spared }: ObserveRequest,
  earlier: Baseline | undefined,
): readonly string[] {
  const { broken = [], working = [] } = earlier ?? {};
  const hasFailedBefore = broken.some((each) => each.startsWith('job '));
  const isSuspect = (name: string): boolean => working.includes(`job ${name}`) || !hasFailedBefore;
  return isBefore ? [] : nodes.filter((name) => isSuspect(name) && !spared.includes(name));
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
  const first = await results.check('controller', '*', takeView(account.slurm, sample));
  if (first === undefined) {
    results.add('unknown', 'job', '*', 'the controller does not respond');
    await Promise.all(
      sample.map((name) =>
        logIn(account, results, {
          name,
          mayNeedJob: nodeIn(earlier?.view, name) !== undefined,
          submits: false,
        }),
      ),
    );
    return undefined;
  }
  const isLast = request.awaitsJob && !request.isBefore;
  const suspects = suspectsIn(request, earlier);
  const [notes] = await Promise.all([
    testSample({ account, earlier, isLast, results, suspects, view: first }, sample),
    results.check('submit', '*', submitAndCancel(account)),
  ]);
  // The test jobs can have drained nodes.
  const view = await results.check('controller', '*', takeView(account.slurm));
  return view && { ...notes, view, working: results.working, broken: results.broken };
}

/** Returns the lines `RESULT CHECK NODE REASON`. */
export async function observeSample(slurm: SlurmClient, request: ObserveRequest): Promise<readonly string[]> {
  const { folder, isBefore, nodes } = request;
  const file = `${folder}/slurm-baseline.json`;
  const earlier = isBefore ? undefined : (readJson(file) as Baseline | undefined);
  const [results, sample] = [new CheckResults(earlier?.working), nodes.filter(isHostName)];
  for (const name of nodes)
    if (!isHostName(name)) results.add('unknown', 'login', name, 'its name is not a host name');
  const now = await TestAccount.use(slurm, (account) =>
    useCluster(account, results, sample, earlier, request),
  );
  if (now === undefined) return results.lines;
  if (isBefore) writeFile(file, JSON.stringify(now));
  const before = (earlier ?? now).view;
  for (const name of sample) compareNode(results, before, now.view, name);
  if (isBefore || earlier !== undefined) {
    compareNodes(results, before, now.view);
    await compareJobs(slurm, results, [before, now.view], sample);
  } else
    for (const check of ['nodes', 'queue'])
      results.add('unknown', check, '*', "the observer lacks Slurm's state from before the change");
  return results.lines;
}
