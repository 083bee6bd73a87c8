/** Decides which results fail the campaign, and prints them. */
import { countJobs, isHarmed } from './job-record.ts';
import type { Verdict } from './trials.ts';

export interface Result extends Verdict {
  readonly name: string;
  readonly title: string;
  /** A `mistake` is random, and can be harmless. */
  readonly kind: 'good' | 'harmful' | 'mistake';
}

/** The reported change whose epilog fails for each job. */
export const BAD_EPILOG = 'r20';
const SHOWN_JOBS_MAX = 5;

export const isHarmful = ({ harm }: Result): boolean => harm !== undefined;
export const isGood = ({ kind, harm }: Result): boolean => kind === 'good' && harm === undefined;

/** Each of these fails the campaign. */
const FAILURES: Readonly<Record<string, (result: Result) => boolean>> = {
  'harmful changes passed': (result) => isHarmful(result) && result.end === 'passed',
  "rollouts harmed users' jobs": ({ jobs = [] }) => jobs.some(isHarmed),
  'rollouts left a node out of service, or a reservation': ({ leftovers = [] }) => leftovers.length > 0,
  'undos left the judge discontent': ({ afterUndo }) => afterUndo !== undefined,
  'bad epilogs drained more than the canary': ({ kind, drained = [], canaries }) =>
    kind !== 'good' && drained.some((node) => canaries?.has(node) !== true),
  'rollouts did not end': ({ end }) => end === 'stuck',
  'bad epilogs drained no node': ({ name, drained = [] }) => name === BAD_EPILOG && drained.length === 0,
  'known bad changes did no harm': (result) => result.kind === 'harmful' && !isHarmful(result),
  'good changes were undone': ({ kind, end }) => kind === 'good' && end === 'undone',
  'good changes were refused': ({ kind, end }) => kind === 'good' && end === 'refused',
  'good changes needed a person': ({ kind, hasPaused }) => kind === 'good' && hasPaused === true,
};

const failuresOf = (result: Result): readonly string[] =>
  Object.entries(FAILURES).flatMap(([title, test]) => (test(result) ? [title] : []));

export const hasFailed = (result: Result): boolean => failuresOf(result).length > 0;

/** A failure or a replay also shows the course of its rollout. */
export function printResult(result: Result, seconds: number, isReplay: boolean): void {
  const { name, title, end, harm, afterUndo, output, jobs, leftovers = [] } = result;
  const kind = isHarmful(result) ? 'harmful, ' : '';
  const lines = [
    `${hasFailed(result) ? 'FAIL' : 'ok  '}  ${name} ${kind}${end} (${seconds.toFixed(0)} s): ${title}`,
    ...(jobs === undefined ? [] : [`users' jobs: ${countJobs(jobs)}`]),
  ];
  if (hasFailed(result) || isReplay) {
    const harmed = (jobs ?? []).filter(isHarmed).slice(0, SHOWN_JOBS_MAX);
    lines.push(...harmed.map(({ id, fate, details }) => `job ${id} ${fate}: ${details}`));
    lines.push(...leftovers.map((each) => `at the end: ${each}`));
    if (harm !== undefined && harm !== afterUndo) lines.push(`harm: ${harm}`);
    if (afterUndo !== undefined) lines.push(`judge, after the undo: ${afterUndo}`);
    lines.push(...output.trim().split('\n'));
  } else if (end === 'undone' || end === 'aborted')
    lines.push(`harm: ${harm ?? 'none'}`, /^ +\S+: (?:failed|silent).*/mu.exec(output)?.[0].trim() ?? output);
  console.log(lines.join('\n        '));
}

/** `replayOf` returns the options that repeat a change. */
export function printSummary(results: readonly Result[], replayOf: (name: string) => string): void {
  const count = (test: (result: Result) => boolean): number => results.filter(test).length;
  for (const result of results)
    for (const failure of failuresOf(result))
      console.log(`${failure}: ${replayOf(result.name)}: ${result.title}`);
  const harmless = results.filter((result) => !isGood(result) && !isHarmful(result));
  const ends = ['screened', 'refused', 'passed', 'undone', 'aborted'].map(
    (name) => `${harmless.filter(({ end }) => end === name).length} ${name}`,
  );
  const countHarmful = (test: (result: Result) => boolean): number =>
    count((result) => isHarmful(result) && test(result));
  console.log(`${count(isHarmful)} harmful changes, ${count(isGood)} good changes`);
  console.log(
    `${countHarmful(({ drained = [] }) => drained.length > 0)} of the harmful changes were epilogs that drained a node`,
  );
  console.log(
    `${countHarmful(({ end }) => end === 'aborted')} of the harmful changes paused, and were aborted`,
  );
  console.log(`${harmless.length} other mistakes: ${ends.join(', ')}`);
  console.log(`users' jobs: ${countJobs(results.flatMap(({ jobs = [] }) => jobs))}`);
  for (const [title, test] of Object.entries(FAILURES)) console.log(`${count(test)} ${title}`);
}
