import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fileTime } from '../../scripts/testing/file-times.ts';
import { fingerprintOf } from '../ci/host-programs.ts';
import { enterLane } from '../ci/lanes.ts';
import { SUITES } from '../ci/suites.ts';
import { noPassLine, outcomeOf, summarize } from '../ci/summary.ts';
import { GROUPS } from '../cluster/groups.ts';

const resultFrom = (lines: string[]) => ({ ...outcomeOf('a', lines, true), wallSeconds: 9, cpuSeconds: 4 });

it.each([
  ['counts in its last such line', ['1 passed, 1 failed', '7 passed, 0 failed'], true, [7, 0]],
  ['succeeds without counting', ['done'], true, [1, 0]],
  ['fails after it has counted no failure', ['7 passed, 0 failed'], false, [7, 1]],
  ['succeeds although it has counted a failure', ['7 passed, 2 failed'], true, [7, 2]],
  ['prints what a command has skipped', ['skipped: 7 mounts'], true, [1, 0]],
  ['runs no test', ['0 passed, 0 failed'], true, [0, 1]],
  ['skips a test', ['skipped: a.test.ts: b (needs curl)', '7 passed, 0 failed'], true, [7, 1]],
  [
    'leaves a test to the schedule',
    ['skipped: a.test.ts: b (scheduled: slow)', '7 passed, 0 failed'],
    true,
    [7, 0],
  ],
])('the result of a suite that %s', (_case, lines, hasSucceeded, expected) => {
  const { passed, failed } = outcomeOf('a', lines, hasSucceeded);
  expect([passed, failed]).toEqual(expected);
});

it('the summary names all that was left out, and fails for a suite without a result', () => {
  const skipped = 'skipped: a.test.ts: b (scheduled: slow)';
  const results = new Map([
    ['a', resultFrom([skipped, '7 passed, 0 failed'])],
    ['killed', undefined],
  ]);
  const { text, hasPassed } = summarize(results, new Map([['other', 'it was not named']]), 10, [
    noPassLine(['killed', 'other']),
  ]);
  expect(hasPassed).toBe(false);
  expect(text.split('\n').slice(-5)).toEqual([
    'skipped suite other: it was not named',
    skipped,
    'no pass for the present code: killed other',
    'failed: killed: it has not run to its end',
    '7 passed, 1 failed',
  ]);
});

it('the summary has the 20 most expensive files of all suites', () => {
  const suite = (first: number) =>
    resultFrom(Array.from({ length: 15 }, (_, at) => fileTime(`file-${first + 2 * at}`, first + 2 * at, 1)));
  const { text } = summarize(
    new Map([
      ['odd', suite(1)],
      ['even', suite(2)],
    ]),
    new Map(),
    10,
  );
  expect(text.match(/file-\d+/gu)).toEqual(Array.from({ length: 20 }, (_, at) => `file-${30 - at}`));
});

it.runIf(process.platform === 'linux')(
  'a lane with one place admits its tasks one at a time, by rank',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'pact-lanes-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const events: string[] = [];
    const task = async (rank: number) => {
      const leave = await enterLane(directory, 'containers', rank);
      events.push(`${rank} enters`);
      // Another lane stays open. Meanwhile, the other task tries again.
      (await enterLane(directory, 'background', rank))();
      events.push(`${rank} leaves`);
      leave();
    };
    await Promise.all([10, 9].map(task));
    expect(events).toEqual(['9 enters', '9 leaves', '10 enters', '10 leaves']);
  },
);

it.runIf(process.platform === 'linux')(
  'a task that runs alone waits for all places, and a later task does not take the free one',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'pact-lanes-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const events: string[] = [];
    const stay = async (name: string, leave: () => void) => {
      events.push(`${name} enters`);
      // Meanwhile, the other tasks try again.
      (await enterLane(directory, 'background', 0))();
      events.push(`${name} leaves`);
      leave();
    };
    const first = await enterLane(directory, 'members', 1);
    await Promise.all([
      enterLane(directory, 'members', 2, 'all').then((leave) => stay('alone', leave)),
      enterLane(directory, 'members', 3).then((leave) => stay('later', leave)),
      stay('first', first),
    ]);
    expect(events).toEqual(
      ['first', 'alone', 'later'].flatMap((name) => [`${name} enters`, `${name} leaves`]),
    );
  },
);

it('every run publishes the packages, and installs them in each way of the README', () => {
  const regular = Object.keys(SUITES).filter((name) => SUITES[name]?.kind === undefined);
  expect(regular).toEqual(
    expect.arrayContaining(['first-start', 'published', 'install-git', 'install-tarballs', 'packages']),
  );
});

it('each group of the cluster test is a long suite', () => {
  const names = Object.keys(SUITES).filter((name) => name.startsWith('slow-cluster-'));
  expect(names.sort()).toEqual(GROUPS.map(({ name }) => `slow-cluster-${name}`).sort());
});

it('a pass outlives the installation of a program, but not its upgrade or removal', () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-programs-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const history = [['git 1'], ['dnf 4', 'git 1'], ['dnf 5', 'git 1'], ['git 1']];
  const prints = history.map((versions) => fingerprintOf(versions, join(directory, 'programs')));
  expect(prints.map((each) => prints.indexOf(each))).toEqual([0, 0, 2, 3]);
});
