import { join } from 'node:path';
import { expect, it, vi, type TestContext } from 'vitest';
import { root } from '../../scripts/lib/workspace.mjs';
import { landingAfter, lastLanding } from '../ci/landing.ts';
import { ALL, whyNotByDefault } from '../ci/selection.ts';
import { SUITES } from '../ci/suites.ts';
import { shareOf, skipUnlessScheduled, TEST_FILE, TURNS } from '../support/scheduled.ts';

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

it.each([1, TURNS - 1, TURNS, 2 * TURNS + 1])(
  'each of %i slow files gets a turn, and no turn is empty',
  (length) => {
    const files = Array.from({ length }, (_, at) => String(at));
    const shares = Array.from({ length: TURNS }, (_, turn) => shareOf(files, turn, []));
    expect(new Set(shares.flat())).toEqual(new Set(files));
    expect(shares.filter((share) => share.length === 0 || share.length > Math.ceil(length / TURNS))).toEqual(
      [],
    );
  },
);

it('a changed slow file joins the share', () => {
  expect(shareOf(['a', 'b', 'c'], 0, ['c', 'quick'])).toEqual(['a', 'c']);
});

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
