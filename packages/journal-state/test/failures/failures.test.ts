/** The table "Failures" of docs/guides/rollouts.md, row by row. observed.test.ts has the row about observers. */
import { describe, expect, test } from 'vitest';
import { checking, fails, passes, range, SILENT_AFTER, Site, siteOf, underJobs } from './site.ts';

const DAY = 86_400;
const BROKEN = { reports: [fails()] };
const ASIDE = 'aside: slurmd.service does not run';
const WAS_UNHEALTHY = 'the hook health failed before the change too';
const UNHEALTHY = 'the hook health has ended with status 1';

describe('a canary that fails stops the rollout', () => {
  test('and no node keeps the change', () => {
    const site = siteOf(5)
      .set('c01', { reports: [checking()] })
      .rollOut();
    expect(site.changed).toEqual(['c01']);
    expect(site.set('c01', BROKEN).wait(1).outcome).toBe('undone: wave 1 failed');
    expect([site.node('c01'), site.changed]).toEqual(['failed: slurmd.service does not run', []]);
  });

  test('also for a later kind of node, and together with a failure that is tolerated', () => {
    const site = new Site([...range('c', 1, 8), 'g01', 'g02']).set(['c02', 'g01'], BROKEN);
    expect(site.rollOut().outcome).toBe('undone: wave 2 failed');
  });

  test('but once it has passed, it is a node like any other', () => {
    expect(underJobs(4, 5).wait(7_200).set('c01', BROKEN).wait(1).node('c01')).toBe(ASIDE);
  });

  test('also during a pause', () => {
    const site = siteOf(3)
      .set('c01', { reports: [checking()] })
      .rollOut()
      .steer('pause');
    expect(site.set('c01', BROKEN).wait(1).outcome).toBe('undone: wave 1 failed');
  });

  test('also if it reports a success before the leader has looked', () => {
    const site = siteOf(3)
      .set('c01', { reports: [checking()] })
      .rollOut();
    expect(
      site
        .set('c01', { reports: [fails(), passes()] })
        .poll()
        .wait(1).outcome,
    ).toBe('undone: wave 1 failed');
  });
});

test.each([
  ['login:root', 'undone: wave 2 failed'],
  ['sudo:ada', 'undone: wave 2 failed'],
  ['mount:/login:old', 'committed'],
])('if one node after the canary loses %s, the rollout is %s', (sign, outcome) => {
  const loss = fails(`${sign}: failed: it worked before this change, and now does not`);
  expect(
    siteOf(8)
      .set('c05', { reports: [loss] })
      .rollOut().outcome,
  ).toBe(outcome);
});

test.each([
  [5, /^undone/u],
  [2, /^committed, paused/u],
])(
  'a node that is already set aside stops the rollout when it loses a login (%i nodes wait)',
  (busy, outcome) => {
    const lockout = fails('login:root: failed: root could log in before this change, and now cannot');
    const site = underJobs(4, busy).set('c02', BROKEN).wait(1);
    expect(
      site
        .set('c02', { reports: [checking('login:root: still starts')] })
        .wait(60)
        .node('c02'),
    ).toBe(ASIDE);
    expect(site.set('c02', { reports: [lockout] }).wait(60).outcome).toMatch(outcome);
    expect(site.node('c02')).toContain('login:root');
  },
);

describe('the share of failed nodes', () => {
  test.each([
    [2, 4, 'committed'],
    [3, 5, 'undone: 3 of 5 nodes failed'],
    [4, 8, 'committed'],
    [5, 24, 'undone: 5 of 24 nodes failed'],
    [5, 25, 'committed'],
  ])('with %i of %i, the rollout is %s', (count, size, outcome) => {
    expect(
      siteOf(size)
        .set(range('c', 2, count + 1), BROKEN)
        .rollOut().outcome,
    ).toBe(outcome);
  });

  test.each([
    [4, 'committed'],
    [3, 'undone: 2 of 3 nodes of one kind failed'],
  ])('with 2 of the %i nodes of one kind, the rollout is %s', (size, outcome) => {
    const site = new Site([...range('c', 1, 8), ...range('g', 1, size)]);
    expect(site.set(['g02', 'g03'], BROKEN).rollOut().outcome).toBe(outcome);
  });

  test('is relative to the changed nodes, including those that are still being checked', () => {
    const withOthers = (behavior: object) =>
      siteOf(6)
        .set(['c02', 'c03'], BROKEN)
        .set(range('c', 4, 6), behavior)
        .rollOut({ drain: true }).outcome;
    expect(withOthers({ reports: [checking()] })).toBe('running');
    expect(withOthers({ hasJob: true })).toBe('undone: 2 of 3 nodes failed');
    expect(withOthers({ reports: [fails('the hook idle has ended with status 1')] })).toBe(
      'undone: 2 of 3 nodes failed',
    );
  });

  test('does not apply to nodes that return from a repair after all others have passed', () => {
    const site = siteOf(5).set(['c04', 'c05'], { hasEmergency: true }).rollOut({ drain: true });
    site.set('c04', { hasEmergency: false, ...BROKEN }).wait(DAY);
    expect([site.outcome, site.node('c04')]).toEqual(['committed', ASIDE]);
  });
});

describe('--max-failed', () => {
  const STOPPED = '2 of 6 nodes failed, and the budget is 1';
  const afterOneFailure = (busy: number) => underJobs(6, busy, { maxFailed: 1 }).set('c02', BROKEN).wait(1);

  test.each([
    [DAY - 1, `undone: ${STOPPED}`],
    [DAY, 'running'],
  ])('after a second failure %i s later, the rollout is %s', (seconds, outcome) => {
    const site = afterOneFailure(7);
    expect(site.outcome).toBe('running');
    expect(site.set('c03', BROKEN).wait(seconds).outcome).toBe(outcome);
  });

  test('a new leader knows the earlier failures', () => {
    expect(afterOneFailure(7).changeLeader().set('c03', BROKEN).wait(1).outcome).toBe(`undone: ${STOPPED}`);
  });

  test('pauses a committed rollout, so that no waiting node gets the change until a person resets the budget', () => {
    const site = afterOneFailure(2).set('c03', BROKEN).wait(1);
    expect([site.outcome, site.node('c03')]).toEqual([`committed, paused: ${STOPPED}`, ASIDE]);
    expect(site.set('c07', { hasJob: false }).wait(60).changed).toEqual(range('c', 1, 6));
    expect(site.steer('resume').changed).toEqual(range('c', 1, 7));
    expect(site.set('c04', BROKEN).wait(1).outcome).toBe('committed');
  });

  test('pauses nothing if no node is left to protect', () => {
    const site = underJobs(3, 1, { maxFailed: 0 })
      .set('c04', { hasJob: false, ...BROKEN })
      .wait(1);
    expect([site.outcome, site.node('c04')]).toEqual(['committed', ASIDE]);
  });
});

test('any other node that fails is set aside, keeps the change, and passes after its repair', () => {
  const site = siteOf(4).set('c03', BROKEN).rollOut();
  expect([site.outcome, site.node('c03'), site.changed]).toEqual(['committed', ASIDE, range('c', 1, 4)]);
  expect(
    site
      .set('c03', { reports: [checking()] })
      .wait(60)
      .node('c03'),
  ).toBe(ASIDE);
  site.set('c03', { reports: [passes()] }).wait(60);
  expect([site.node('c03'), site.isCatchingUp]).toEqual(['passed', false]);
});

describe('a node uses up no budget', () => {
  const DRAINING = checking('waits until it is idle');

  test.each([
    ['dies before it has begun to apply the change', ['dies' as const], 'never got the change'],
    ['dies while it drains', [DRAINING, 'dies' as const], 'never got the change'],
    ['was unhealthy before', [checking(WAS_UNHEALTHY), checking(), fails(UNHEALTHY)], WAS_UNHEALTHY],
    [
      'cannot drain',
      [fails('the hook idle has ended with status 1')],
      'the hook idle has ended with status 1',
    ],
  ])('if it %s, even as the canary', (_, reports, output) => {
    const site = siteOf(4).set('c01', { reports }).rollOut({ maxFailed: 0 }).wait(SILENT_AFTER);
    expect([site.outcome, site.node('c01')]).toEqual(['committed', `aside: ${output}`]);
  });

  test('and does not count when another one fails later', () => {
    const site = siteOf(6)
      .set('c01', { reports: ['dies'] })
      .set('c04', BROKEN);
    expect(site.rollOut({ maxFailed: 1 }).wait(SILENT_AFTER).outcome).toBe('committed');
  });

  test.each([
    ['dies after it has begun', { reports: [checking(), 'dies' as const] }],
    ['dies after its drain', { reports: [DRAINING, checking(), 'dies' as const] }],
    ['was healthy before', { reports: [checking(), fails(UNHEALTHY)] }],
    ['was unhealthy before, and now fails in another way', { reports: [checking(WAS_UNHEALTHY), fails()] }],
  ])('but is evidence if it %s', (_, behavior) => {
    expect(siteOf(4).set('c01', behavior).rollOut().wait(SILENT_AFTER).outcome).toBe('undone: wave 1 failed');
  });

  test.each([
    ['has never seen it', ['dies' as const], 'undone: wave 1 failed'],
    ['has seen it without a report', [], 'undone: wave 1 failed'],
    ['has seen it drain', [DRAINING], 'committed'],
  ])('if a canary dies and a new leader %s, the rollout ends as expected', (_, reports, outcome) => {
    const site = siteOf(4).set('c01', { reports }).rollOut().wait(1).changeLeader();
    expect(site.set('c01', { isOff: true }).wait(SILENT_AFTER).outcome).toBe(outcome);
  });
});

describe('nodes that have passed and lose contact', () => {
  const EXCUSED = 'aside: lost contact, like nodes without the change';
  const OFF = { isOff: true };
  const [CHANGED, UNCHANGED] = [range('c', 2, 3), range('c', 5, 6)];
  /** Four nodes have passed, and one failure that counts stops the rollout. */
  const watched = (busy = 6) => underJobs(4, busy, { maxFailed: 0 });

  test('are set aside in a power cut, and pass when they return', () => {
    const site = watched()
      .set(range('c', 1, 10), OFF)
      .wait(SILENT_AFTER);
    expect([site.outcome, site.node('c01')]).toEqual(['running', EXCUSED]);
    site.set(range('c', 1, 10), { isOff: false, hasJob: false }).wait(600);
    expect([site.outcome, site.node('c01')]).toEqual(['committed', 'passed']);
  });

  test.each([
    [2, 0, 6, 'undone'],
    [1, 1, 5, 'undone'],
    [2, 2, 8, 'running'],
    [2, 2, 9, 'undone'],
  ])(
    'if %i of four are lost, and %i of %i nodes without the change, the rollout is %s',
    (changed, others, busy, state) => {
      const lost = [...CHANGED.slice(0, changed), ...UNCHANGED.slice(0, others)];
      expect(watched(busy).set(lost, OFF).wait(SILENT_AFTER).outcome).toMatch(state);
    },
  );

  test.each([
    [SILENT_AFTER - 1, 'running'],
    [SILENT_AFTER, 'undone'],
  ])('if the others were lost %i s earlier, the rollout is %s', (seconds, state) => {
    const site = watched(8).set(UNCHANGED, OFF).wait(seconds);
    expect(site.set(CHANGED, OFF).wait(SILENT_AFTER).outcome).toMatch(state);
  });

  test.each([
    [30, 'running'],
    [29, 'undone'],
  ])('if the others have been silent for %i s, the rollout is %s', (seconds, state) => {
    const site = watched()
      .set(CHANGED, OFF)
      .wait(SILENT_AFTER - seconds);
    expect(site.set(UNCHANGED, OFF).wait(seconds).outcome).toMatch(state);
  });

  test('are not excused by nodes that the leader has never seen', () => {
    const site = watched(8).set(UNCHANGED, OFF).changeLeader();
    expect(site.set(CHANGED, OFF).wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
  });

  test('are not excused by nodes that are lost in another rollout', () => {
    const site = watched()
      .set(UNCHANGED, { reports: [checking(), 'dies'] })
      .rollOut({ waves: '4,100%' });
    expect(site.set(CHANGED, OFF).wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
  });

  test('excuse neither a reported failure nor a node that is lost during its check', () => {
    expect(watched().set(UNCHANGED, OFF).set('c02', BROKEN).wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
    const site = watched()
      .set('c10', { hasJob: false, reports: [checking(), 'dies'] })
      .wait(0);
    expect(site.set(UNCHANGED, OFF).wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
  });

  test.each([
    ['during', [checking(), 'dies' as const], 'running'],
    ['after', [checking(), passes(), 'dies' as const], 'undone'],
  ])('%s the check of a later change leave the earlier rollout as expected', (_, reports, state) => {
    const site = watched().set('c02', { reports: [] }).rollOut();
    expect(site.set('c02', { reports }).wait(0).wait(SILENT_AFTER).outcome).toMatch(state);
  });

  test('count if they were repeating the check of this change', () => {
    const site = watched()
      .set('c02', { reports: [checking(), 'dies'] })
      .wait(0);
    expect(site.node('c02')).toBe('passed');
    expect(site.wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
  });

  test('count if a new leader never sees them', () => {
    expect(watched().set('c02', OFF).changeLeader().wait(SILENT_AFTER).outcome).toMatch(/^undone/u);
  });

  test('do not count after their removal', () => {
    const site = watched().set('c02', { isOff: true, isRemoved: true }).wait(SILENT_AFTER);
    expect([site.outcome, site.node('c02')]).toEqual(['running', 'off: was not checked']);
  });

  test('do not count once no node waits for a job', () => {
    const site = siteOf(5).set(['c04', 'c05'], { hasEmergency: true }).rollOut({ drain: true, maxFailed: 0 });
    site.set('c04', { hasEmergency: false }).wait(1).set(['c01', 'c04'], OFF).wait(SILENT_AFTER);
    expect([site.outcome, site.node('c01'), site.node('c04')]).toEqual(['committed', 'passed', 'passed']);
  });
});
