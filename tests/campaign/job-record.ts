/**
 * Judges the users' jobs during one rollout, only from what Slurm has written down.
 *
 * Slurm records each attempt of a job, so a requeued job has several lines. A job is harmed if an attempt has failed, if
 * Slurm has held it, or if a job of no user has preempted it. An exit code that the job has chosen, a user's own command,
 * and preemption by another user are no harm. Harm to an attempt that ran on a canary before the change is excused.
 */
import { workingNodesIn, type NodeName } from './nodes.ts';

/** A job of the queue that fails by itself exits with this status. */
export const OWN_EXIT_CODE = 42;
const USERS: readonly string[] = ['alice', 'hpcuser', 'olga'];

export interface Evidence {
  /** The lines of `jobcomp/filetxt`. */
  readonly record: string;
  /** The controller's log, which says for which job it has preempted another one. */
  readonly log: string;
  /** The users of the jobs that have not ended, by their IDs. */
  readonly queued: ReadonlyMap<string, string>;
  /** The IDs of the users' jobs that `squeue` has shown as held at some time. */
  readonly held: ReadonlySet<string>;
  /** The IDs of the jobs that their own users have cancelled. */
  readonly cancelled: ReadonlySet<string>;
  /** When each canary got the change, in milliseconds since 1970. */
  readonly canaries: ReadonlyMap<NodeName, number>;
}

/** `requeued` is for a job that Slurm will run again without a person. */
export type Fate = 'completed' | 'requeued' | 'failed' | 'held' | 'preempted' | 'excused';

export interface UserJob {
  readonly id: string;
  readonly name: string;
  readonly fate: Fate;
  /** Slurm's facts about the attempt that has decided the fate. */
  readonly details: string;
}

type Attempt = Readonly<Partial<Record<string, string>>>;

const HARMS: readonly Fate[] = ['failed', 'held', 'preempted'];
/** A job has the first of these fates that one of its attempts has. */
const PRECEDENCE: readonly Fate[] = ['preempted', 'held', 'failed', 'excused', 'requeued', 'completed'];
const REQUEUED = /^(?:PENDING|REQUEUED)$/u;
const PREEMPTION = /preempted JobId=(?:\S+\()?(\d+)\)? .* for JobId=(?:\S+\()?(\d+)/gu;

export const isHarmed = ({ fate }: UserJob): boolean => HARMS.includes(fate);

const userOf = ({ UserId = '' }: Attempt): string => UserId.replace(/\(.*/u, '');

function parse(record: string): readonly Attempt[] {
  return (record.match(/^JobId=.*/gmu) ?? []).map((line) =>
    Object.fromEntries(Array.from(line.matchAll(/(\w+)=(\S*)/gu), ([, key = '', value]) => [key, value])),
  );
}

/** Slurm's times are whole seconds, so an attempt from the second of the change counts as earlier. */
function ranOnCanary({ NodeList = '', StartTime }: Attempt, { canaries }: Evidence): boolean {
  const startedMs = Date.parse(`${StartTime}Z`);
  return workingNodesIn(NodeList).some((node) => startedMs <= (canaries.get(node) ?? -Infinity));
}

function fateOf(attempt: Attempt, evidence: Evidence): Fate {
  const { JobId = '', JobState = '', ExitCode } = attempt;
  if (JobState === 'COMPLETED' || ExitCode === `${OWN_EXIT_CODE}:0`) return 'completed';
  if (JobState === 'CANCELLED' && evidence.cancelled.has(JobId)) return 'completed';
  const isHeld = evidence.held.has(JobId);
  if (JobState === 'PREEMPTED' || (REQUEUED.test(JobState) && !isHeld)) return 'requeued';
  if (ranOnCanary(attempt, evidence)) return 'excused';
  return isHeld ? 'held' : 'failed';
}

/** Returns each user's job that has ended, or was requeued or held. */
export function judgeJobs(evidence: Evidence): readonly UserJob[] {
  const attempts = parse(evidence.record);
  const users = new Map([
    ...evidence.queued,
    ...attempts.map((each) => [each['JobId'], userOf(each)] as const),
  ]);
  const isUsers = (id: string | undefined): boolean => USERS.includes(users.get(id) ?? '');
  const findings: UserJob[] = attempts.map((attempt) => {
    const { JobId = '', Name = '', JobState, ExitCode, NodeList, StartTime, EndTime } = attempt;
    const details = `${JobState} ${ExitCode} on ${NodeList}, ${StartTime} to ${EndTime}`;
    return { id: JobId, name: Name, fate: fateOf(attempt, evidence), details };
  });
  for (const id of evidence.held)
    if (!findings.some((each) => each.id === id && ['held', 'excused'].includes(each.fate)))
      findings.push({ id, name: '', fate: 'held', details: 'before it started' });
  for (const [, id = '', by] of evidence.log.matchAll(PREEMPTION))
    if (!isUsers(by))
      findings.push({ id, name: '', fate: 'preempted', details: `by job ${by} of ${users.get(by)}` });
  findings.sort((a, b) => PRECEDENCE.indexOf(a.fate) - PRECEDENCE.indexOf(b.fate));
  return findings.filter(({ id }, at) => isUsers(id) && findings.findIndex((each) => each.id === id) === at);
}

export function countJobs(jobs: readonly UserJob[]): string {
  const count = (fate: Fate): number => jobs.filter((job) => job.fate === fate).length;
  return [
    `${jobs.length} run`,
    `${count('failed')} failed`,
    `${count('held')} held`,
    `${count('preempted')} preempted by a test job`,
    `${count('excused')} excused as already running on the canary`,
    `${count('requeued')} requeued`,
  ].join(', ');
}
