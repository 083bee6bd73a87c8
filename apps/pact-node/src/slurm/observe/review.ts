/** After an undo: judges the repeated test of the canary, names the users' jobs that have failed, and releases those that Slurm has held. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { inBatches } from '../../system/programs.ts';
import { attempt, linesOf, SlurmError, type SlurmClient } from '../client.ts';
import { drainNode, isClosed, isRolloutReason, listNodes, FAILED_JOB_REASON } from '../nodes.ts';
import { hostsIn } from '../reservation.ts';
import { nodesOf } from './names.ts';

type Changed = NonNullable<ObserverOrder['changed']>;

interface UsersJob {
  readonly id: string;
  readonly user: string;
}

interface HeldJob extends UsersJob {
  /** Such as `58_6`. The ID of an array's last task would release all of its tasks. */
  readonly task: string;
}

/** Only a person ends this drain. */
const UNTESTED_REVERT = 'pact-revert: the node has not passed its test';
/** These compare the whole cluster with its state before the change, and a lost job stays lost. */
const LASTING_CHECKS = ['nodes', 'queue'];
const FAILED = 'FAILED,NODE_FAIL,OUT_OF_MEMORY,BOOT_FAIL';
/** Slurm holds a job for these reasons after its launch has failed. */
const LAUNCH_FAILED = /^(?:launch.failed.requeued.held|JobHoldMaxRequeue)/u;
const LIST_LENGTH_MAX = 200;

const workingOn = ({ nodes, working = [] }: ObserverOrder, canary: string): readonly string[] =>
  working[nodes.indexOf(canary)] ?? [];

/** Returns why a canary must not return, or undefined. `lines` are the results of the repeated test. */
export function whyNotReturned(
  order: ObserverOrder,
  canary: string,
  lines: readonly string[],
): string | undefined {
  const working = workingOn(order, canary);
  const results = lines
    .map((line) => line.trim().split(/\s+/u))
    .filter(([, , node]) => node === canary || node === '*');
  const failure = results.find(
    ([result = '', check = '']) =>
      working.includes(check) &&
      !LASTING_CHECKS.includes(check) &&
      (/^broken/iu.test(result) || (check === 'job' && !/^works/iu.test(result))),
  );
  if (failure !== undefined) return `${failure[1] ?? ''}: ${failure.slice(3).join(' ')}`;
  return working.includes('job') && results.every(([, check]) => check !== 'job')
    ? 'job: the test has not run'
    : undefined;
}

/** Drains a canary whose revert has failed its test, because its reservation is about to end. Returns the line for the report. */
export async function judgeRevert(
  slurm: SlurmClient,
  order: ObserverOrder,
  canary: string,
  failure: string | undefined,
): Promise<string> {
  if (failure === undefined)
    return workingOn(order, canary).includes('job')
      ? `works revert ${canary} the revert has passed the test on ${canary}`
      : `unknown revert ${canary} the revert of ${canary} is not tested, because no test job has worked there before the change`;
  const drain = await attempt(
    slurm.retry(slurm.settings.stepSeconds, async () => {
      const nodes = nodesOf(order, canary, await listNodes(slurm));
      for (const { name, reason, state } of nodes)
        if (!isClosed(state) || isRolloutReason(reason) || reason.startsWith(FAILED_JOB_REASON))
          await drainNode(slurm, name, UNTESTED_REVERT);
      return nodes.length === 0 ? '' : ', and stays out of service until you resume it';
    }),
  );
  const fate = drain instanceof SlurmError ? ', and cannot be drained' : drain;
  return `broken revert ${canary} ${canary} has failed the test after its revert${fate}: ${failure}`;
}

/** Returns a list such as `alice 7-9,12; bob 10`. The observer's own log has all of a longer one. */
function describeJobs(jobs: readonly UsersJob[]): string {
  return Array.from(new Set(jobs.map(({ user }) => user)), (user) => {
    const ids = jobs.flatMap((job) => (job.user === user ? Number(job.id) : [])).sort((a, b) => a - b);
    const ranges = ids.flatMap((id, at) => {
      const [isFirst, isLast] = [ids[at - 1] !== id - 1, ids[at + 1] !== id + 1];
      return isFirst ? `,${String(id)}` : isLast ? `-${String(id)}` : [];
    });
    return `${user} ${ranges.join('').slice(1)}`;
  }).join('; ');
}

const counted = ({ length }: readonly UsersJob[]): string =>
  length === 1 ? "1 user's job" : `${String(length)} users' jobs`;

function sentence(jobs: readonly UsersJob[], words: string, log: (text: string) => void): string {
  const list = describeJobs(jobs);
  log(`${counted(jobs)} ${words}: ${list}`);
  const shown =
    list.length > LIST_LENGTH_MAX
      ? `${list.slice(0, LIST_LENGTH_MAX).replace(/[,;][^,;]*$/u, '')} ... (see the observer's log)`
      : list;
  return `${counted(jobs)} ${words}: ${shown}`;
}

const rowsIn = (output: string): readonly (readonly string[])[] =>
  linesOf(output).map((line) => line.split('|'));

const squeue = (
  slurm: SlurmClient,
  states: string,
  fields: string,
  ...options: readonly string[]
): Promise<string> =>
  slurm.ask([
    'squeue',
    '--all',
    '--local',
    '--noheader',
    ...options,
    `--states=${states}`,
    `--Format=JobID:|,UserName:|,${fields}`,
  ]);

/** The controller forgets a finished job after `MinJobAge`, and only the accounting knows it then. */
async function failedJobs(
  slurm: SlurmClient,
  { since }: Changed,
  changed: ReadonlySet<string>,
): Promise<{ readonly jobs: readonly UsersJob[]; readonly isWhole: boolean }> {
  const ageSeconds = Math.ceil(slurm.host.clock.nowMs() / 1_000 - since);
  const keptSeconds = Number(
    /^MinJobAge += (\d+)/mu.exec(await slurm.ask(['scontrol', 'show', 'config']))?.[1],
  );
  const isForgetful = keptSeconds > 0 && ageSeconds > keptSeconds;
  const period = [`--starttime=now-${String(ageSeconds)}`, '--endtime=now', `--state=${FAILED}`];
  const accounted = isForgetful
    ? await attempt(
        slurm.ask([
          'sacct',
          '--allusers',
          '--allocations',
          '--noheader',
          '--parsable2',
          ...period,
          '--format=JobIDRaw,User,End,NodeList',
        ]),
      )
    : '';
  const rows = [
    ...rowsIn(await squeue(slurm, FAILED, 'EndTime:|,NodeList:|')),
    ...rowsIn(accounted instanceof SlurmError ? '' : accounted),
  ];
  const jobs = new Map<string, UsersJob>();
  for (const [id = '', user = '', end, nodes = ''] of rows)
    if (
      user !== slurm.settings.account &&
      Number(end) >= since &&
      !jobs.has(id) &&
      (await hostsIn(slurm, nodes)).some((name) => changed.has(name))
    )
      jobs.set(id, { id, user });
  return { jobs: [...jobs.values()], isWhole: !(accounted instanceof SlurmError) };
}

/** Slurm forgets the nodes of a requeued job, and gives it the time of its requeue as its submission. So only that time tells the cause. */
async function heldJobs(slurm: SlurmClient, { since }: Changed): Promise<readonly HeldJob[]> {
  const pending = rowsIn(await squeue(slurm, 'PENDING', 'JobArrayID:|,SubmitTime:|,Reason:|', '--array'));
  return pending.flatMap(([id = '', user = '', task = '', submitted, reason = '']) =>
    LAUNCH_FAILED.test(reason) && Number(submitted) >= since ? { id, task, user } : [],
  );
}

/** Returns the lines of the checks `failed-jobs` and `held-jobs`. */
export async function reviewJobs(
  slurm: SlurmClient,
  changed: Changed,
  log: (text: string) => void,
): Promise<readonly string[]> {
  const nodes = new Set(await hostsIn(slurm, changed.nodes));
  const [{ isWhole, jobs: failed }, held] = [
    await failedJobs(slurm, changed, nodes),
    await heldJobs(slurm, changed),
  ];
  const failure = await attempt(
    (async (): Promise<void> => {
      for (const batch of inBatches(held.map(({ task }) => task)))
        await slurm.ask(['scontrol', 'release', batch.join()]);
    })(),
  );
  const older = isWhole ? '' : ', as far as Slurm remembers';
  const released =
    failure instanceof SlurmError
      ? 'held after a failed launch, and not released'
      : 'held after a failed launch, and now released';
  return [
    failed.length === 0
      ? `works failed-jobs * no user's job has failed on the changed nodes${older}`
      : `broken failed-jobs * ${sentence(failed, `failed on the changed nodes${older}`, log)}`,
    held.length === 0 ? 'works held-jobs *' : `broken held-jobs * ${sentence(held, released, log)}`,
  ];
}
