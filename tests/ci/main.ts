/** The program behind `.ci/run`. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, command, fail, root } from '../../scripts/lib/workspace.mjs';
import { currentTurn, turnOf } from '../support/scheduled.ts';
import { removeCgroups } from './cgroup.ts';
import { fingerprintOf } from './host-programs.ts';
import { inRun, resultOf, setting } from './run-directory.ts';
import { LONG, selectAll, selectChanged, selectLong, selectNamed, type SuiteSelection } from './selection.ts';
import { installFor, SUITES } from './suites.ts';
import { summarize } from './summary.ts';
import { runTasks } from './turbo.ts';

const USAGE = `usage: .ci/run                  runs the regular suites and a share of the slow tests; this decides whether a change lands
       .ci/run SUITE...         runs these suites
       .ci/run --changed BASE   runs the suites whose inputs differ from the commit BASE, and have not passed yet
       .ci/run --long [BASE]    does the same for the long suites, or without BASE for all of them; repeat it to continue
       .ci/run --scheduled      runs all long suites, even those that have passed
       .ci/run --list ...       only prints the names of the suites that would run

Each run includes uncommitted changes, and reuses the images and the earlier release in ~/.cache/pact-journal.
The hash of HEAD selects the share of the slow tests. PACT_TEST_TURN=N selects another one.`;

/** These run before all others, so that lint and type errors are printed first. */
const FIRST_STAGE = ['lint', 'types', 'debian'];

function selectionFor(args: readonly string[]): SuiteSelection {
  const [first, base = ''] = args;
  if (args.length === 0) return selectAll();
  if (args.length === 1 && first === '--scheduled') return selectNamed(LONG);
  if (args.length <= 2 && first === '--long') return selectLong(args[1]);
  if (args.length === 2 && first === '--changed') return selectChanged(base);
  if (args.some((arg) => arg.startsWith('-'))) fail(`unknown arguments\n${USAGE}`, 2);
  return selectNamed(args);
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

async function runSuites({ tasks, leftOut }: SuiteSelection): Promise<boolean> {
  if (tasks.includes('debian') && process.getuid?.() !== 0)
    fail('these suites start containers: run .ci/run as root');
  process.env['PACT_CI_DIRECTORY'] = mkdtempSync(join(tmpdir(), 'pact-ci-'));
  chmodSync(inRun(), 0o755);
  process.once('exit', () => {
    removeCgroups();
    capture('rm', ['-rf', '--one-file-system', inRun()]);
  });
  // Ctrl-C also reaches turbo, which stops the tasks. The summary and the cleanup must wait for that.
  let isInterrupted = false;
  process.once('SIGINT', () => (isInterrupted = true));
  process.env['PACT_CI_COMMIT'] = workingCommit();
  process.env['PACT_CI_SUITES'] = tasks.join(' ');

  const first = tasks.filter((name) => FIRST_STAGE.includes(name));
  // The task `debian` installs the other packages while the checks run.
  installFor(tasks.includes('debian') ? first.filter((name) => name !== 'debian') : tasks);
  await runTasks(first);
  if (!isInterrupted) await runTasks(tasks.filter((name) => !first.includes(name)));

  const results = new Map(tasks.map((name) => [name, resultOf(name)]));
  const { text, hasPassed } = summarize(results, leftOut, process.uptime());
  console.log(`\nTo select the same slow tests again, set PACT_TEST_TURN=${currentTurn()}.\n${text}`);
  return hasPassed;
}

const versions = [capture('dpkg-query', ['--show']), capture(setting('HOST_NODE'), ['--version'])];
process.env['PACT_CI_PROGRAMS'] = fingerprintOf(
  versions.flatMap(({ output }) => output.split('\n')),
  join(root, '.turbo', 'programs'),
);
try {
  process.env['PACT_TEST_TURN'] = String(
    currentTurn() ?? turnOf(command('git', ['rev-parse', 'HEAD']).trim()),
  );
} catch (error) {
  fail((error as Error).message, 2);
}

const args = process.argv.slice(2);
if (args.includes('--help')) console.log(USAGE);
else if (args[0] === '--list') {
  const { tasks } = selectionFor(args.slice(1));
  for (const name of tasks) if (SUITES[name]?.kind !== 'preparation') console.log(name);
} else process.exitCode = (await runSuites(selectionFor(args))) ? 0 : 1;
