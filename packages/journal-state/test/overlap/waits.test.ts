import { expect, test } from 'vitest';
import { busyFleet, Fleet, TIMEOUT } from './fleet.ts';

test('a wait for jobs names its nodes, keeps its start, and is never stuck', () => {
  const fleet = busyFleet();
  const id = fleet.change({ '/a': '1' });
  const { wait } = fleet.status(id) ?? {};
  expect(wait?.names).toBe('c[2-4]');
  expect(
    fleet
      .run(10 * TIMEOUT)
      .endJobs('c2')
      .status(id)?.wait,
  ).toEqual({ ...wait, names: 'c[3-4]' });
  expect(fleet.run(10 * TIMEOUT).troubles).toEqual([]);
});

test('a wait names the node in a check, the rollout that occupies it, or the observer', () => {
  const fleet = new Fleet('c1').set('c1', { isSlow: true });
  const [first, second] = [fleet.change({ '/a': '1' }), fleet.change({ 'vm.k': '1' })];
  expect([first, second].map((id) => fleet.status(id)?.wait?.names)).toEqual(['c1', `rollout-${first}`]);
  const observed = Object.assign(new Fleet('c1'), {
    policy: { observers: ['login1'] },
    observerIsSlow: true,
  });
  expect(observed.status(observed.change({ 'vm.k': '1' }))).toMatchObject({
    reason: 'the observer',
    wait: { names: 'login1' },
  });
});

test.each(['c2', 'c2 c3 c4'])(
  'a node that cannot drain makes its change stuck until the repair (%s are late)',
  (late) => {
    const fleet = busyFleet(late).set('c2', { cannotDrain: true });
    fleet.change({ '/a': '1' });
    expect(fleet.troubles).toEqual([]);
    expect(fleet.run(TIMEOUT + 60).troubles).toEqual(['stuck']);
    expect(fleet.changeLeader().run().troubles).toEqual(['stuck']);
    expect(fleet.set('c2', { cannotDrain: false }).run().troubles).toEqual([]);
  },
);

test('a change that waits only for a node that is off is not stuck', () => {
  const fleet = busyFleet('c2');
  fleet.change({ '/a': '1' });
  expect(
    fleet
      .set('c2', { isOff: true })
      .run(100)
      .run(10 * TIMEOUT).troubles,
  ).toEqual([]);
});

test('a pause keeps its start if a node passes later', () => {
  const fleet = new Fleet('c1 c2').set('c1', { isSlow: true });
  const id = fleet.change({ 'vm.k': '1' });
  const { since = 'missing' } = fleet.steer(id, 'pause').status(id)?.wait ?? {};
  expect(fleet.set('c1', { isSlow: false }).run(60).status(id)?.wait?.since).toBe(since);
});
