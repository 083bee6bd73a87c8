/** Runs the selected suites, and prints the verdict of each stage. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, command, fail } from '../../scripts/lib/workspace.mjs';
import { removeCgroups } from './cgroup.ts';
import { withoutPass, type Fingerprints } from './present-code.ts';
import { inRun, resultOf } from './run-directory.ts';
import type { SuiteSelection } from './selection.ts';
import { FIRST_STAGE, installFor, SUITES } from './suites.ts';
import { noPassLine, summarize } from './summary.ts';
import { runTasks } from './turbo.ts';

export interface Run extends SuiteSelection {
  /** Whether the other suites wait for the first stage, and run only if it passes. */
  readonly isStaged: boolean;
  readonly fingerprints: Fingerprints;
  /** The summary repeats these lines. */
  readonly notes: readonly string[];
}

/** Returns a commit with the files of the working tree, for the clones on the machines. No branch or index changes. */
function workingCommit(): string {
  const env = { ...process.env, GIT_INDEX_FILE: inRun('index') };
  const git = (...args: string[]): string => command('git', args, { env }).trim();
  if (command('git', ['status', '--porcelain']) === '') return git('rev-parse', 'HEAD');
  git('read-tree', 'HEAD');
  git('add', '--all');
  const author = ['-c', 'user.name=CI', '-c', 'user.email=ci@localhost'];
  return git(
    ...author,
    'commit-tree',
    '-p',
    'HEAD',
    '-m',
    'ci: test the uncommitted changes',
    git('write-tree'),
  );
}

function prepare({ tasks, fingerprints }: Run): void {
  if (tasks.includes('debian') && process.getuid?.() !== 0)
    fail('these suites start containers: run .ci/run as root');
  process.env['PACT_CI_DIRECTORY'] = mkdtempSync(join(tmpdir(), 'pact-ci-'));
  chmodSync(inRun(), 0o755);
  process.once('exit', () => {
    removeCgroups();
    capture('rm', ['-rf', '--one-file-system', inRun()]);
  });
  process.env['PACT_CI_COMMIT'] = workingCommit();
  process.env['PACT_CI_SUITES'] = tasks.join(' ');
  process.env['PACT_CI_FINGERPRINTS'] = JSON.stringify(fingerprints);
}

/** Returns whether all suites have passed. */
export async function runStages(run: Run): Promise<boolean> {
  const { tasks, leftOut, isStaged, fingerprints, notes } = run;
  prepare(run);
  console.log(notes.join('\n'));
  // Ctrl-C also reaches turbo, which stops the tasks. The summary and the cleanup must wait for that.
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  const resultsOf = (names: readonly string[]): Parameters<typeof summarize>[0] =>
    new Map(names.map((name) => [name, resultOf(name)]));
  const finish = (names: readonly string[], omitted: ReadonlyMap<string, string>): boolean => {
    const lines = [...notes, noPassLine(withoutPass(fingerprints))];
    const { text, hasPassed } = summarize(resultsOf(names), omitted, process.uptime(), lines);
    console.log(text);
    return hasPassed;
  };

  const first = isStaged ? tasks.filter((name) => FIRST_STAGE.includes(name)) : tasks;
  const second = tasks.filter((name) => !first.includes(name));
  // The task `debian` installs the other packages while the checks run.
  installFor(isStaged && tasks.includes('debian') ? first.filter((name) => name !== 'debian') : tasks);
  await runTasks(first);
  if (second.length === 0) return finish(tasks, leftOut);

  const verdict = summarize(resultsOf(first), new Map(), process.uptime(), ['The first stage has ended.']);
  if (!verdict.hasPassed || interruption.signal.aborted) {
    const stopped = second.filter((name) => SUITES[name]?.kind !== 'preparation');
    const reasons = stopped.map((name) => [name, 'the run has stopped after the first stage'] as const);
    // An interrupted run must not pass, so its remaining suites count as failures.
    return verdict.hasPassed ? finish(tasks, leftOut) : finish(first, new Map([...leftOut, ...reasons]));
  }
  if (first.length > 0) console.log(verdict.text);
  await runTasks(second);
  return finish(tasks, leftOut);
}
