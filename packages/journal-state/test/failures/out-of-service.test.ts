/** "Nodes that are out of service" in docs/guides/slurm.md: what such a node proves, and when a rollout stops for lost nodes. */
import { describe, expect, test } from 'vitest';
import { checking, OUT_OF_SERVICE, passes, range, SILENT_AFTER, Site, siteOf, WAVE_TIMEOUT } from './site.ts';

const passesDrained = [passes(`gpu is not checked: no driver\n${OUT_OF_SERVICE}: it is IDLE+DRAIN (memory)`)];
const DRAINED = { outageSeenBy: 'itself', reports: passesDrained } as const;
const TAKEN_OVER = { reports: [passes('slurm:resume is not checked: its drain was taken over')] };

test('the only idle node of a full cluster is no canary if it is out of service', () => {
  const site = siteOf(4)
    .set(range('c', 1, 3), { hasJob: true })
    .set('c04', DRAINED)
    .rollOut({ drain: true });
  expect([site.wait(2 * WAVE_TIMEOUT).outcome, site.changed]).toEqual(['running', []]);
  expect(site.node('c04')).toBe('pending: is out of service, and waits for a working node');
  expect([site.set('c01', { hasJob: false }).wait(1).outcome, site.changed]).toEqual([
    'running',
    ['c01', 'c04'],
  ]);
  // The journal records only the first line.
  expect(site.node('c04')).toMatch(/^passed: slurm:service/u);
  expect(site.changeLeader().outcome).toBe('running');
  expect(site.set('c02', { hasJob: false }).wait(1).outcome).toBe('committed');
});

test('a kind whose nodes are all out of service waits for a working node of another kind', () => {
  const site = new Site(['a01', 'a02', 'c01']).set(['a01', 'a02'], DRAINED).set('c01', { hasJob: true });
  expect(site.rollOut({ drain: true }).changed).toEqual([]);
  expect(site.set('c01', { hasJob: false }).wait(1).outcome).toBe('committed');
});

describe.each([{ strict: true }, { strict: false }])('with %j and no drain', (options) => {
  const slowSite = () => siteOf(5).set(range('c', 2, 5), { reports: [checking()] });

  test('a node that an observer sees out of service is no canary', () => {
    const site = slowSite().set('c01', { outageSeenBy: 'observer', reports: passesDrained });
    expect(site.rollOut(options).changed).toEqual(['c02']);
    expect(site.set(range('c', 2, 5), { reports: [passes()] }).wait(1).outcome).toBe('committed');
  });

  test('a canary that turns out to be out of service is followed by another one', () => {
    expect(slowSite().set('c01', { reports: passesDrained }).rollOut(options).changed).toEqual([
      'c01',
      'c02',
    ]);
  });

  test('a change still reaches nodes that are all out of service or off', () => {
    const site = siteOf(3).set(['c01', 'c02'], { outageSeenBy: 'observer', reports: passesDrained });
    site.policy = { required_checks: ['login'] };
    expect(site.set('c03', { isOff: true }).rollOut(options).wait(SILENT_AFTER).outcome).toBe('committed');
  });
});

test.each([
  [{ drain: true, maxFailed: 0 }, 2],
  [{ drain: true, maxFailed: 3 }, 4],
  [{ strict: true }, 2],
])('with %j, a rollout pauses when %i nodes have not returned to service', (options, count) => {
  const site = siteOf(20)
    .set(range('c', 1, 20), TAKEN_OVER)
    .rollOut(options);
  expect(site.outcome).toBe(`paused: ${String(count)} nodes have not returned to service after their drain`);
  expect(site.changed).toHaveLength(count);
  site.set(range('c', count + 1, 20), { reports: [passes()] });
  expect(site.steer('resume').outcome).toBe('committed');
});

test('one drain that a person has taken over stops nothing, even if `health` is required', () => {
  const site = siteOf(4).set('c01', TAKEN_OVER);
  site.policy = { required_checks: ['health'] };
  expect(site.rollOut({ drain: true, maxFailed: 0 }).outcome).toBe('committed');
});

test('a node whose first test job fails has not passed, also after a person resumes the rollout', () => {
  const site = siteOf(4);
  site.policy = { observers: ['login1'] };
  site.observe = ({ nodes, phase }) => {
    if (!nodes.includes('c01')) return 'works job *';
    return phase === 'before' ? 'unknown job * busy' : 'broken job * launch failed';
  };
  expect([site.rollOut({ drain: true, maxFailed: 0 }).outcome, site.changed]).toEqual([
    'paused: the check observer:job fails, and could not run before the change',
    ['c01'],
  ]);
  expect(site.node('c01')).toMatch(/^failed: observer:job: .*launch failed/u);
  expect(site.steer('resume').wait(600).outcome).toBe('committed');
  expect(site.node('c01')).toMatch(/^aside: observer:job/u);
});
