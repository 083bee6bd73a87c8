/** An excuse covers only its own case: it must neither hide a bad change, nor outlive its cause. */
import { expect, test } from 'vitest';
import { checking, fails, passes, range, SILENT_AFTER, siteOf, underJobs } from './site.ts';

const CANNOT_DRAIN = { reports: [fails('the hook idle has ended with status 1')] };

test('an emergency does not hide a failure that the node has reported', () => {
  const site = siteOf(3)
    .set('c01', { reports: [checking()] })
    .rollOut();
  expect(site.set('c01', { reports: [fails()], hasEmergency: true }).wait(1).outcome).toBe(
    'undone: wave 1 failed',
  );
});

test('a node that reboots for another rollout is not silent', () => {
  const site = underJobs(2, 3, { maxFailed: 0 }).set('c01', { reports: [checking('reboots')] });
  site
    .rollOut({ reboot: true })
    .set('c01', { isOff: true })
    .wait(2 * SILENT_AFTER);
  expect([site.outcome, site.node('c01')]).toEqual(['running', 'passed']);
});

test('a node that still fails after the undo of a later change counts against the earlier one', () => {
  const site = underJobs(2, 3, { maxFailed: 0 })
    .set('c01', { reports: [checking()] })
    .rollOut();
  expect(site.set('c01', { reports: [fails()] }).wait(1).outcome).toMatch(/^undone/u);
});

test('three canaries that are found broken at once stop the rollout', () => {
  expect(
    siteOf(9)
      .set(range('c', 1, 3), CANNOT_DRAIN)
      .rollOut({ waves: '3,100%' }).outcome,
  ).toBe('undone: no node could try the change');
});

test('a canary that has passed and one that is being checked outweigh the broken ones', () => {
  const site = siteOf(5)
    .set(range('c', 1, 3), CANNOT_DRAIN)
    .set('c05', { reports: [checking()] });
  expect(site.rollOut({ waves: '100%' }).outcome).toBe('running');
});

test('a broken canary does not turn a later power cut into an untried change', () => {
  const site = siteOf(9)
    .set('c01', CANNOT_DRAIN)
    .set(range('c', 4, 9), { hasJob: true })
    .rollOut({ drain: true });
  expect(site.set(range('c', 1, 9), { isOff: true }).wait(SILENT_AFTER).outcome).toBe('running');
});

test('a drained node has not passed while its observer works', () => {
  const site = siteOf(3);
  site.policy = { observers: ['login1'] };
  site.observe = ({ phase }) => (phase === 'before' ? 'works job *' : undefined);
  site.rollOut({ drain: true }).wait(300);
  expect([site.node('c01'), site.changed]).toEqual(['checking: waits for the observer', ['c01']]);
});

test('a resume does not accept a loss that an observer finds later', () => {
  const site = underJobs(4, 2, { maxFailed: 0 })
    .set('c02', { reports: [fails()] })
    .wait(1)
    .steer('resume');
  site.policy = { observers: ['login1'] };
  site.observe = ({ phase }) => (phase === 'before' ? 'works job *' : 'broken job *');
  expect(site.set('c05', { hasJob: false }).wait(0).wait(600).node('c05')).toMatch(/^aside: observer:job/u);
});

test('a warning belongs to one rollout', () => {
  const site = siteOf(1)
    .set('c01', { reports: [passes('logins are not checked: no ssh')] })
    .rollOut();
  expect(
    site
      .set('c01', { reports: [passes()] })
      .rollOut()
      .node('c01', 1),
  ).toBe('passed');
});

test('a success ends when the node no longer reports it, as after a crash', () => {
  const site = siteOf(3)
    .set('c03', { reports: [checking()] })
    .rollOut();
  expect(site.set('c02', { reports: [] }).wait(1).node('c02')).toBe('checking: applies the change');
});
