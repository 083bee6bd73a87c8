import { describe, expect, test } from 'vitest';
import { busyFleet, Fleet, TIMEOUT } from './fleet.ts';

const DAY = 86_400;

/** No node is free for a canary. */
function waiting() {
  const fleet = new Fleet('c1 c2').set('c1 c2', { hasJob: true });
  return { fleet, id: fleet.change({ '/a': '1' }) };
}

describe('a change that has waited a day for jobs', () => {
  test.each([{}, { waves: '100%' }, { together: true }] as const)(
    'outlasts another one with %j',
    (options) => {
      const { fleet, id } = waiting();
      const other = fleet.run(DAY).change({ 'vm.m': '1' }, options);
      expect([id, other].map((each) => fleet.status(each)?.state)).toEqual(['running', 'complete']);
      expect(fleet.endJobs('c1 c2').status(id)?.state).toBe('complete');
    },
  );

  test.each([
    ['isOff', 'off', 'off'],
    ['cannotDrain', 'blocked', 'blocked'],
    ['isMute', 'asked', 'blocked'],
  ])('gets its whole time limit if each node %s', (trait, first, last) => {
    const { fleet, id } = waiting();
    fleet
      .run(DAY)
      .set('c1', { [trait]: true })
      .run()
      .run(DAY);
    fleet
      .set('c2', { [trait]: true })
      .run()
      .run(TIMEOUT - 60);
    expect([fleet.status(id)?.state, fleet.phase(id, 'c1')?.phase, fleet.phase(id, 'c2')?.phase]).toEqual([
      'running',
      last,
      first,
    ]);
    expect(fleet.run(60).status(id)?.reason).toMatch(/^it has waited 3600 s/u);
  });

  test('outlasts an emergency of any length', () => {
    const { fleet, id } = waiting();
    fleet.run(DAY).set('c1 c2', { hasEmergency: true }).run().run(DAY);
    expect(fleet.phase(id, 'c1')?.phase).toBe('emergency');
    expect(fleet.set('c1 c2', { hasEmergency: false }).endJobs('c1 c2').status(id)?.state).toBe('complete');
  });
});

test('all rollouts show the same phase of a node, and since when', () => {
  const fleet = busyFleet();
  const ids = [fleet.change({ '/a': '1' }), fleet.run(DAY).change({ '/b': '1' })];
  const shown = (name: string) =>
    ids.map((id) => {
      const { phase, since = '' } = fleet.phase(id, name) ?? {};
      return `${phase} for ${Math.round((Date.parse(fleet.fixture.time) - Date.parse(since)) / 600_000) * 10} min`;
    });
  fleet.set('c2', { isSlow: true }).set('c4', { isOff: true }).endJobs('c2').run(600);
  expect(['c2', 'c3', 'c4'].map(shown)).toEqual(
    ['updating for 10 min', 'busy for 1450 min', 'off for 10 min'].map((text) => [text, text]),
  );
});

test('a node that never prepares does not keep the others from switching together', () => {
  const fleet = new Fleet('c1 c2').set('c2', { isMute: true });
  const id = fleet.change({ 'vm.m': '1' }, { together: true });
  expect([fleet.story('c1'), fleet.run(TIMEOUT).status(id)?.state]).toEqual(['', 'complete']);
});

test('a strict rollout waits for a node that is catching up', () => {
  const fleet = busyFleet('c2');
  fleet.change({ '/a': '1' });
  const strict = fleet.set('c2', { isSlow: true }).endJobs('c2').change({ 'vm.m': '1' }, { strict: true });
  expect(fleet.waves(strict)).toBe('c1');
  expect(fleet.set('c2', { isSlow: false }).run().waves(strict)).toBe('c1 | c2');
});
