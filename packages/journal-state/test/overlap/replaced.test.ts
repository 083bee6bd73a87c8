/** What nodes do with a value that a newer change has replaced. */
import { describe, expect, test } from 'vitest';
import { busyFleet, Fleet, type Options } from './fleet.ts';

/** c1 has the change, and all nodes have jobs. */
function afterCanary(values: Record<string, string>, options?: Options) {
  const fleet = busyFleet();
  const older = fleet.change(values, options);
  fleet.set('c1', { hasJob: true }).story('c1');
  return { fleet, older };
}

describe.each([{ '/a': '1' }, { '/a': '1', '/b': '1' }])('a node that has %j', (values) => {
  test('keeps it under its job, even after the commit of the newer value', () => {
    const { fleet } = afterCanary(values);
    const newer = fleet.change({ '/a': '2' });
    expect([fleet.endJobs('c2 c3 c4').status(newer)?.state, fleet.story('c1')]).toEqual(['complete', '']);
    expect([fleet.endJobs('c1').story('c1'), fleet.isSettled]).toEqual(['drain /a=2 resume', true]);
  });

  test('skips a value that is replaced in turn, and reboots once', () => {
    const { fleet } = afterCanary(values, { reboot: true });
    for (const value of ['2', '3']) fleet.change({ '/a': value }, { reboot: true });
    expect([fleet.endJobs('c1 c2 c3 c4').story('c1'), fleet.isSettled]).toEqual([
      'drain /a=3 reboot resume',
      true,
    ]);
  });

  test.each([false, true])('reverts after a drain if the newer change fails (with reboots: %s)', (reboot) => {
    const { fleet } = afterCanary(values, { reboot });
    fleet.change({ '/a': 'bad' }, { reboot });
    expect(fleet.endJobs('c2').story('c1')).toBe('');
    expect(fleet.rollouts.ids).toEqual(expect.arrayContaining(fleet.rollouts.returning.map(({ id }) => id)));
    expect(fleet.endJobs('c1').story('c1')).toBe(`drain /a=0 ${reboot ? 'reboot ' : ''}resume`);
  });

  test('gets an immediate commit without a drain', () => {
    const { fleet } = afterCanary(values);
    fleet.change({ '/a': '2' }, { now: true });
    expect([fleet.story('c1'), fleet.rollouts.returning]).toEqual(['/a=2!', []]);
  });

  test('is the only one that a revert changes', () => {
    const { fleet } = afterCanary(values);
    const revert = fleet.change({ '/a': '0' });
    expect(fleet.story('c1')).toBe('');
    expect([fleet.endJobs('c1').story('c1'), fleet.waves(revert), fleet.status(revert)?.state]).toEqual([
      'drain /a=0 resume',
      'c1',
      'complete',
    ]);
  });

  test('gives it up at once if it fails', () => {
    const { fleet } = afterCanary(values);
    fleet.change({ '/a': '2' });
    expect(fleet.set('c1', { isSick: true }).run().story('c1')).toContain('/a=0!');
  });
});

test.each([
  ['1', ''],
  ['2', 'vm.k=2 drain reboot resume'],
])('after an immediate commit of %s, a node reboots only to leave a withdrawn kernel', (value, story) => {
  const { fleet } = afterCanary({ 'vm.k': '1' }, { reboot: true });
  fleet.change({ 'vm.k': value }, { now: true });
  expect([fleet.endJobs('c1').story('c1'), fleet.isSettled]).toEqual([story, true]);
});

test('a harmless part is replaced and reverted under jobs', () => {
  const { fleet } = afterCanary({ '/a': '1', 'vm.m': '1' });
  const newer = fleet.start({ 'vm.m': '2' });
  expect(fleet.steer(newer, 'undo').story('c1')).toBe('vm.m=0');
});

test('the rest of a change needs no drain once its mount is replaced', () => {
  const { fleet, older } = afterCanary({ '/a': '1', 'vm.m': '1' });
  fleet.change({ '/a': '0' });
  expect([fleet.status(older)?.state, fleet.story('c2'), fleet.story('c1')]).toEqual([
    'complete',
    'vm.m=1',
    '',
  ]);
});

test('a strict rollout replaces values after their nodes have reverted', () => {
  const { fleet, older } = afterCanary({ '/a': '1' });
  const strict = fleet.change({ '/a': '2' }, { strict: true });
  expect([fleet.status(strict)?.blocked_by, fleet.story('c1')]).toEqual([older, '']);
  expect(fleet.endJobs('c1 c2 c3 c4').status(strict)?.state).toBe('complete');
});

test.each([{ '/a': '1' }, { '/a': '1', '/b': '1' }])(
  'the nodes of a strict rollout keep %j under their jobs too',
  (values) => {
    const fleet = new Fleet('c1 c2 c3').set('c3', { hasJob: true });
    fleet.change(values, { strict: true });
    fleet.set('c1 c2', { hasJob: true }).change({ '/a': '2' });
    expect(['c1', 'c2'].map((name) => fleet.node(name).values['/a'])).toEqual(['1', '1']);
    expect(fleet.endJobs('c3').endJobs('c1 c2').isSettled).toBe(true);
    expect(fleet.story('c2')).toMatch(/=1 resume drain \/a=2 resume$/u);
  },
);

test('a strict rollout between a change and its replacement blocks neither for good', () => {
  const { fleet } = afterCanary({ '/a': '1' });
  fleet.change({ 'vm.m': '1' }, { strict: true });
  fleet.change({ '/a': '2' });
  expect(fleet.endJobs('c1 c2 c3 c4').isSettled).toBe(true);
});

const SEEDS = Number(process.env['PACT_OVERLAP_SEEDS'] ?? 12);

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'random good changes end with their newest values, and disturb no job (seed %i)',
  (seed) => {
    let state = seed * 7_919;
    const draw = (count: number) => (state = (state * 48_271) % 2_147_483_647) % count;
    const names = ['c1', 'c2', 'c3', 'c4', 'g1', 's1'];
    const fleet = new Fleet(names.join(' '));
    const expected = { ...fleet.node('c1').values };
    const ids = [];
    for (let round = 0; round < 10; round += 1) {
      const keys = [0, 1].map(() => ['/a', '/b', '/c', 'vm.k'][draw(4)] ?? '');
      const values = Object.fromEntries(keys.map((key) => [key, String(draw(3))]));
      Object.assign(expected, values);
      ids.push(
        fleet.start(values, {
          reboot: draw(3) === 0,
          strict: seed % 2 === 0 && draw(5) === 0,
          maxDown: 1 + draw(3),
        }),
      );
      for (let ticks = draw(20); ticks > 0; ticks -= 1) {
        fleet.tick();
        const node = fleet.node(names[draw(5)] ?? '');
        node.hasJob = !node.isDrained && draw(3) > 0;
        if (draw(50) === 0) fleet.changeLeader();
      }
    }
    fleet.endJobs(names.join(' '));
    expect(fleet.isSettled).toBe(true);
    for (const name of names) {
      expect(fleet.node(name)).toMatchObject({ values: expected, isDrained: false });
      expect(fleet.story(name)).not.toContain('!');
    }
    for (const id of ids) expect(fleet.status(id)?.reason).toMatch(/^$|^replaced by/u);
  },
);

test.each([{}, { reboot: true }])(
  'a revert remembers its canary, and so shares a later drain (%j)',
  (options) => {
    const fleet = new Fleet('c1 c2 c3 c4 c5 c6 c7 c8 c9').set('c5 c6 c7 c8 c9', { hasJob: true });
    fleet.change({ '/a': '1' }, options);
    fleet.set('c2 c3 c4', { hasJob: true }).change({ '/a': '0' }, options);
    fleet.changeLeader().change({ '/b': '1' });
    for (const name of ['c2', 'c3', 'c4']) fleet.story(name);
    fleet.endJobs('c2 c3 c4');
    for (const name of ['c2', 'c3', 'c4'])
      expect(fleet.story(name)).toBe(
        'reboot' in options ? 'drain /b=1 /a=0 reboot resume' : 'drain /a=0 /b=1 resume',
      );
  },
);
