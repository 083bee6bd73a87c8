/** The time limits of docs/guides/rollouts.md, and the tables of the manual for late nodes, nodes that cannot try a change, and strict rollouts. */
import { describe, expect, test } from 'vitest';
import {
  BOOT_TIMEOUT,
  checking,
  fails,
  HEALTHY_FOR,
  passes,
  range,
  SILENT_AFTER,
  siteOf,
  underJobs,
  WAVE_TIMEOUT,
} from './site.ts';

const LIMIT = HEALTHY_FOR + WAVE_TIMEOUT;
const DRAINS = { reports: [checking('waits until it is idle')] };
const CANNOT_DRAIN = { reports: [fails('the hook idle has ended with status 1')] };
const SLOW = { reports: [checking()] };

describe('time limits', () => {
  test.each([
    ['--silent-after', SILENT_AFTER, {}],
    ['--boot-timeout', BOOT_TIMEOUT, { reboot: true }],
    ['--silent-after in a strict rollout', SILENT_AFTER, { strict: true }],
  ])('a node fails if it is out of contact for %s', (_, seconds, options) => {
    const site = siteOf(3)
      .set('c01', { reports: [checking(), 'dies'] })
      .rollOut(options);
    expect(site.wait(seconds - 1).node('c01')).toBe('checking: not connected');
    expect(site.wait(1).node('c01')).toBe(`failed: silent for ${seconds} s`);
  });

  test.each([false, true])('--boot-timeout ends when the node has passed (strict: %s)', (strict) => {
    const site = siteOf(2).set('c02', SLOW).rollOut({ reboot: true, strict });
    if (!strict) site.set('c01', { reports: [] }).wait(0);
    expect(site.set('c01', { isOff: true }).wait(SILENT_AFTER).node('c01')).toContain('silent for 90 s');
  });

  test('a node that has not reported yet gets the time of --silent-after', () => {
    const site = siteOf(3)
      .set('c01', { reports: ['dies'] })
      .rollOut();
    expect(site.wait(1).node('c01')).toBe('checking: applies the change');
    expect(site.wait(SILENT_AFTER - 2).node('c01')).toBe('checking: not connected');
  });

  test.each([
    [SILENT_AFTER / 2 - 1, 'committed'],
    [SILENT_AFTER / 2, 'running'],
  ])('if a success is followed by %i s of silence, the rollout is %s', (seconds, outcome) => {
    const site = siteOf(3)
      .set('c02', { reports: [passes(), 'dies'] })
      .set('c03', SLOW)
      .rollOut();
    expect(site.set('c03', { reports: [passes()] }).wait(seconds).outcome).toBe(outcome);
  });

  test('a success with another change does not count', () => {
    const site = underJobs(2, 3)
      .rollOut()
      .set('c03', { hasJob: false, reports: ['dies'] })
      .wait(0);
    expect(site.node('c03')).toBe('checking: applies the change');
  });

  test('a node fails if it has not passed after --wave-timeout, without the wait for its jobs', () => {
    const site = siteOf(1).set('c01', DRAINS).rollOut({ drain: true });
    expect(site.wait(59).node('c01')).toBe('checking: waits until it is idle');
    expect(site.wait(1).node('c01')).toBe('waiting: waits for its jobs');
    site.wait(2 * LIMIT).set('c01', SLOW);
    expect(site.wait(LIMIT - 1).outcome).toBe('running');
    expect(site.wait(1).node('c01')).toBe('failed: did not pass in time');
  });

  test('a node that passes at the last moment has passed', () => {
    const site = siteOf(2).set('c01', SLOW).rollOut();
    expect(site.set('c01', { reports: [passes()] }).wait(LIMIT).outcome).toBe('committed');
  });

  test('a rollout waits for jobs without a limit', () => {
    expect(underJobs(0, 3).wait(100 * LIMIT).outcome).toBe('running');
  });
});

describe('a late node', () => {
  test.each([
    ['waits for a job', { hasJob: true }, 'waiting: waits for its jobs'],
    ['is in an emergency', { hasEmergency: true }, 'off'],
    ['is off', { isOff: true }, 'off'],
  ])('that %s keeps the old values until it has drained, and is then checked', (_, behavior, state) => {
    const site = siteOf(3).poll().set('c03', behavior).rollOut({ drain: true }).wait(SILENT_AFTER);
    expect([site.outcome, site.node('c03'), site.changed]).toEqual(['committed', state, ['c01', 'c02']]);
    site
      .set('c03', { hasJob: false, hasEmergency: false, isOff: false, reports: [fails('no disk')] })
      .wait(1);
    expect([site.node('c03'), site.changed]).toEqual(['aside: no disk', range('c', 1, 3)]);
  });

  const withOneOff = (options = {}) =>
    siteOf(3).set('c03', { isOff: true }).rollOut(options).wait(SILENT_AFTER);

  test.each([
    [{}, 'passed'],
    [{ reports: [fails('no disk')] }, 'aside: no disk'],
    [{ reports: [checking(), 'dies' as const] }, 'aside: silent for 90 s'],
    [{ reports: [] }, 'checking: applies the change'],
    [{ hasEmergency: true }, 'off: the node has an emergency'],
    [{ agent: 'older' as const }, 'off: was not checked'],
    [DRAINS, 'waiting: waits for its jobs'],
  ])('that needs no drain has the change when it returns: %j is %s', (behavior, state) => {
    const site = withOneOff().wait(LIMIT);
    expect([site.outcome, site.node('c03'), site.changed]).toEqual(['committed', 'off', range('c', 1, 3)]);
    expect(
      site
        .set('c03', { isOff: false, ...behavior })
        .wait(1)
        .wait(SILENT_AFTER)
        .node('c03'),
    ).toBe(state);
  });

  test('that has missed several rollouts is checked for the newest one', () => {
    const site = withOneOff()
      .rollOut()
      .set('c03', { isOff: false, reports: [fails('no disk')] })
      .wait(1);
    expect([site.node('c03'), site.node('c03', 1)]).toEqual(['off: was not checked', 'aside: no disk']);
  });

  test('is given up after 30 days', () => {
    const site = withOneOff();
    expect([site.wait(30 * 86_400).isCatchingUp, site.wait(1).isCatchingUp]).toEqual([true, false]);
  });
});

describe('nodes that cannot try the change', () => {
  test('without a connected node, the change is undone after --wave-timeout', () => {
    const site = siteOf(2).set(['c01', 'c02'], { isOff: true }).rollOut();
    expect(site.wait(LIMIT - 1).outcome).toBe('running');
    expect(site.wait(1).outcome).toMatch(/^undone: .*a connected node/u);
  });

  test.each([
    [2, 5, 'committed'],
    [3, 5, 'undone: no node could try the change'],
    [2, 2, 'undone: no node could try the change'],
  ])('if the first %i of %i were already broken, the rollout is %s', (count, size, outcome) => {
    expect(
      siteOf(size)
        .set(range('c', 1, count), CANNOT_DRAIN)
        .rollOut().outcome,
    ).toBe(outcome);
  });

  test.each([
    [{}, 'committed'],
    [SLOW, 'running'],
  ])('three broken canaries are no reason to stop while a fourth one tries: %j', (behavior, outcome) => {
    const site = siteOf(5)
      .set(range('c', 1, 3), CANNOT_DRAIN)
      .set(['c04', 'c05'], behavior);
    expect(site.rollOut({ waves: '4,100%' }).outcome).toBe(outcome);
  });

  test('the commit waits for a node that has just disconnected, until that counts as off', () => {
    const site = siteOf(3).poll().set('c03', { isOff: true }).wait(10).rollOut();
    expect(site.wait(SILENT_AFTER - 11).outcome).toBe('running');
    expect([site.wait(1).outcome, site.node('c03')]).toEqual(['committed', 'off']);
  });

  test('a node whose emergency starts during its check is set aside', () => {
    const site = siteOf(3)
      .set('c01', SLOW)
      .rollOut({ maxFailed: 0 })
      .set('c01', { hasEmergency: true })
      .wait(1);
    expect([site.outcome, site.node('c01')]).toEqual(['committed', 'aside: the node has an emergency']);
  });

  test('a subscriber gets the change after the others have passed, and nothing waits for it', () => {
    const site = siteOf(3).set('c01', { agent: 'rust' }).set('c03', SLOW).rollOut();
    expect(site.node('c01')).toBe('off: cannot take part without pact-node: needs reboot');
    expect(site.changed).toEqual(['c02', 'c03']);
    site.set('c03', { reports: [passes()] }).wait(1);
    expect([site.outcome, site.isCatchingUp, site.changed]).toEqual(['committed', false, range('c', 1, 3)]);
  });

  test('if all nodes are subscribers, the change is undone at once', () => {
    expect(siteOf(2).set(['c01', 'c02'], { agent: 'rust' }).rollOut().outcome).toMatch(
      /^undone: no node can try/u,
    );
  });
});

describe('in a strict rollout', () => {
  const strict = true;

  test.each([
    ['any failure', { reports: [fails()] }],
    ['a failing drain', CANNOT_DRAIN],
    ['a node that dies before it has the change', { reports: ['dies' as const] }],
  ])('%s undoes the change', (_, behavior) => {
    expect(siteOf(8).set('c05', behavior).rollOut({ strict }).wait(SILENT_AFTER).outcome).toBe(
      'undone: wave 2 failed',
    );
  });

  test.each([
    ['a job', DRAINS],
    ['an emergency', { hasEmergency: true }],
  ])('the next wave waits for %s, until --wave-timeout undoes the change', (_, behavior) => {
    const site = siteOf(3).set('c01', SLOW).rollOut({ strict }).set('c01', behavior);
    expect(site.wait(LIMIT - 1).changed).toEqual(['c01']);
    expect(site.wait(1).outcome).toMatch(/^undone: it has waited/u);
  });

  test('a pause suspends --wave-timeout', () => {
    const site = siteOf(3).set('c01', DRAINS).rollOut({ strict }).steer('pause');
    expect(site.wait(2 * LIMIT).steer('resume').outcome).toBe('running');
  });

  test('a node that is off gets the change like a commit, without its reboot', () => {
    const site = siteOf(3)
      .set('c02', SLOW)
      .set('c03', { isOff: true })
      .wait(SILENT_AFTER)
      .rollOut({ strict, reboot: true });
    expect([site.node('c03'), site.changed]).toEqual(['off: was not rebooted', range('c', 1, 3)]);
  });
});

test('a warning about an unchecked sign survives the reboot of a diskless node', () => {
  const WARNING = 'logins are not checked: no ssh';
  const after = (report: ReturnType<typeof passes>) =>
    siteOf(1)
      .set('c01', { reports: [checking(`reboots\n${WARNING}`)] })
      .rollOut({ reboot: true })
      .set('c01', { reports: [] })
      .wait(60)
      .set('c01', { reports: [report] })
      .wait(60)
      .node('c01');
  expect(after(passes())).toBe(`passed: ${WARNING}`);
  expect(after(checking('is healthy so far'))).toBe(`checking: is healthy so far\n${WARNING}`);
  expect(after(passes('sudo is not checked: no user'))).toBe('passed: sudo is not checked: no user');
  expect(after(fails('no disk'))).toBe('failed: no disk');
});
