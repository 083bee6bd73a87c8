import { join } from 'node:path';
import { describe, expect, it, vi, type TestContext } from 'vitest';
import { root } from '../../scripts/lib/workspace.mjs';
import { shareOf } from '../../scripts/testing/slow-files.ts';
import { filesOfWorkspace } from '../../scripts/testing/suite-files.ts';
import { landingAfter, lastLanding, parseLanding } from '../ci/landing.ts';
import { ALL, whyNotByDefault } from '../ci/selection.ts';
import { SUITES } from '../ci/suites.ts';
import { skipUnlessScheduled, TEST_FILE, TURNS } from '../support/scheduled.ts';

function schedule(turn: number, ...changed: string[]): void {
  vi.stubEnv('PACT_TEST_TURN', String(turn));
  vi.stubEnv('PACT_TEST_CHANGED', changed.filter((file) => TEST_FILE.test(file)).join());
}

it('consecutive landings take the shares in order, and a repeated record takes no further one', () => {
  let landing = { commit: 'first', turn: TURNS - 1 };
  const turns = Array.from({ length: TURNS }, (_, at) => {
    landing = landingAfter(landingAfter(landing, `commit ${at}`), `commit ${at}`);
    return landing.turn;
  });
  expect(turns).toEqual(Array.from({ length: TURNS }, (_, turn) => turn));
});

it('the record names a whole commit and a turn', () => {
  const { commit, turn } = lastLanding();
  expect(commit).toMatch(/^[\da-f]{40}$/u);
  expect(Array.from({ length: TURNS }, (_, each) => each)).toContain(turn);
});

describe('the files of system-slow', async () => {
  const files = [...(await filesOfWorkspace())].flatMap(([file, suite]) =>
    suite === 'system-slow' ? file : [],
  );
  const sharesOf = (all: readonly string[], changed: readonly string[] = []) =>
    Array.from({ length: TURNS }, (_, turn) => shareOf(all, turn, changed));

  it('each get a turn, and no turn is empty', () => {
    expect(new Set(sharesOf(files).flat())).toEqual(new Set(files));
    expect(sharesOf(files).filter((share) => share.length === 0)).toEqual([]);
  });

  it('keep their turns if a file is added, which joins each share until it has landed', () => {
    const added = 'apps/a/test/new.test.ts';
    expect(sharesOf([added, ...files], [added])).toEqual(sharesOf(files).map((share) => [added, ...share]));
    expect(sharesOf([added, ...files]).filter((share) => share.includes(added))).toHaveLength(1);
  });
});

it.each([
  '',
  '<<<<<<< HEAD',
  '{}',
  'null',
  '{ "commit": "a", "turn": 3 }',
  `{ "commit": "${'a'.repeat(40)}", "turn": "3" }`,
])('the damaged record %j is not used', (text) => expect(parseLanding(text)).toBeUndefined());

it.each([
  [3, 'apps/b.test.ts', false],
  [4, 'apps/b.test.ts', true],
  [4, 'apps/a.test.ts', false],
])(
  'a test of turn 3 in apps/a.test.ts, in turn %i after a change of %s, is skipped: %s',
  (turn, file, expected) => {
    schedule(turn, file);
    let isSkipped: boolean | undefined;
    const task = { file: { filepath: join(root, 'apps/a.test.ts') } };
    const skip = (condition: boolean): void => void (isSkipped = condition);
    skipUnlessScheduled({ task, skip } as unknown as TestContext, 3);
    expect(isSkipped).toBe(expected);
  },
);

it.each([
  [0, 'packages/raft/src/index.ts', []],
  [14, 'packages/raft/src/index.ts', ['takeover']],
  [0, 'tests/takeover/checks.ts', ['takeover']],
  [0, 'tests/replicas/story.ts', ['replicas']],
  [0, 'scripts/publish/dry-run.mjs', ['slow-published']],
  [0, 'packages/raft/test/upgrade/a.test.ts', ['older-upgrade-changed']],
  [15, 'packages/raft/test/upgrade/a.test.ts', ['older-upgrade']],
  [0, 'tests/kubernetes/story.ts', []],
])('turn %i with a change of %s adds the suites %j', (turn, file, expected) => {
  schedule(turn, file);
  const taken = ALL.filter((name) => whyNotByDefault(name) === undefined);
  expect(taken.filter((name) => SUITES[name]?.kind !== undefined)).toEqual(expected);
  expect(taken.filter((name) => name.endsWith('published'))).toHaveLength(1);
});
