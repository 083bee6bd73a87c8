import { describe, expect, test } from 'vitest';
import { busyFleet, Fleet } from './fleet.ts';

const REBOOT = { reboot: true };

describe.each([
  ['uncommitted', 'c2 c3 c4'],
  ['committed', 'c2'],
])('with %s changes, one drain', (_, busy) => {
  test('serves all of them, the oldest first, with one reboot at the end', () => {
    const fleet = busyFleet(busy);
    const ids = [
      fleet.change({ 'vm.k': '1' }, REBOOT),
      fleet.change({ '/b': '1' }),
      fleet.change({ 'vm.l': '1' }, REBOOT),
      fleet.change({ '/a': '1' }),
    ];
    expect(fleet.story('c2')).toBe('');
    expect(fleet.changeLeader().endJobs('c2').story('c2')).toBe(
      'drain /b=1 /a=1 vm.k=1 vm.l=1 reboot resume',
    );
    expect(fleet.endJobs(busy).isSettled).toBe(true);
    expect(ids.map((id) => fleet.status(id)?.nodes.map(({ state }) => state))).toEqual(
      ids.map(() => ['passed']),
    );
  });

  test('skips a replaced value, and brings the rest of its change', () => {
    const fleet = busyFleet(busy);
    fleet.change({ '/a': '1', '/b': '1' });
    fleet.change({ '/a': '2' });
    expect(fleet.endJobs(busy).story('c2').split(' ').sort()).toEqual(['/a=2', '/b=1', 'drain', 'resume']);
    expect(fleet.story('c1')).toBe('drain /a=1 /b=1 resume drain /a=2 resume');
    expect(fleet.isSettled).toBe(true);
  });

  test('skips a replaced value even if the newer one has no canary yet', () => {
    const fleet = busyFleet(busy);
    fleet.change({ '/a': '1', '/b': '1' });
    fleet.set('c1', { hasJob: true }).change({ '/a': '2' });
    expect(fleet.endJobs('c2').story('c2').split(' ').sort()).toEqual(['/a=2', '/b=1', 'drain', 'resume']);
  });

  test('leaves out a paused change', () => {
    const fleet = busyFleet(busy);
    const paused = fleet.change({ '/a': '1' });
    fleet.change({ '/b': '1' });
    expect(fleet.steer(paused, 'pause').endJobs('c2').story('c2')).toBe('drain /b=1 resume');
  });

  test('takes a change without a canary last, so that only this one is undone', () => {
    const fleet = busyFleet(busy);
    const good = fleet.change({ 'vm.k': '1' }, REBOOT);
    const bad = fleet.set('c1', { hasJob: true }).change({ 'vm.l': 'bad' }, REBOOT);
    expect(fleet.endJobs('c2').story('c2')).toBe('drain vm.k=1 reboot vm.l=bad reboot vm.l=0 reboot resume');
    expect([good, bad].map((id) => fleet.status(id)?.state)).toEqual(['complete', 'undone']);
  });
});

/** Returns a fleet in which c2 is in the check of the first change, and reserved for the second. */
function betweenChanges() {
  const fleet = busyFleet('c2 c3 c4 c5');
  const [first, second] = [fleet.change({ '/a': '1' }), fleet.change({ '/b': '1' })];
  expect(fleet.set('c2', { isSlow: true }).endJobs('c2').story('c2')).toBe('drain /a=1');
  return { fleet, first, second };
}

describe('a reserved node', () => {
  test.each(['pause', 'undo'] as const)('resumes after the step %s of its next change', (step) => {
    const { fleet, second } = betweenChanges();
    expect(fleet.steer(second, step).set('c2', { isSlow: false }).run().story('c2')).toBe('resume');
  });

  test('continues after the undo of its present change', () => {
    const { fleet, first } = betweenChanges();
    expect(fleet.set('c2', { isSlow: false }).steer(first, 'undo').story('c2')).toBe('/a=0 /b=1 resume');
  });

  test('also stays for a change that passes its canary meanwhile', () => {
    const { fleet } = betweenChanges();
    fleet.change({ '/c': '1' });
    expect(fleet.set('c2', { isSlow: false }).run().story('c2')).toBe('/b=1 /c=1 resume');
  });

  test('gets an urgent commit at once', () => {
    const { fleet } = betweenChanges();
    fleet.change({ 'vm.m': '1' }, { now: true });
    expect(['c2', 'c3'].map((name) => fleet.story(name))).toEqual(['vm.m=1', 'vm.m=1']);
  });

  test('is released if it cannot drain again', () => {
    const { fleet } = betweenChanges();
    expect(fleet.set('c2', { isSlow: false, cannotDrain: true }).run().story('c2')).toBe('resume');
  });

  test('waits drained for room in the next wave', () => {
    const fleet = busyFleet('c2 c3 c4 c5 c6 c7');
    fleet.change({ '/a': '1' });
    fleet.endJobs('c2').set('c2', { isSlow: true });
    const second = fleet.change({ '/b': '1' }, { waves: '1,2,100%' });
    expect([fleet.endJobs('c3').story('c3'), fleet.phase(second, 'c3')?.phase]).toEqual([
      'drain /a=1',
      'reserved',
    ]);
    fleet.set('c2', { isSlow: false }).run();
    expect(fleet.story('c3')).toBe('/b=1 resume');
  });
});

test('a canary tries one change at a time', () => {
  const fleet = busyFleet();
  fleet.start({ 'vm.k': '1' }, REBOOT);
  fleet.change({ 'vm.l': '1' }, REBOOT);
  expect(fleet.story('c1')).toBe('drain vm.k=1 reboot resume drain vm.l=1 reboot resume');
});

test('a node of another kind is a canary for each change', () => {
  const fleet = busyFleet('g1');
  for (const key of ['vm.k', 'vm.l']) fleet.change({ [key]: '1' }, REBOOT);
  expect(fleet.endJobs('g1').story('g1')).toMatch(/vm.k=1 reboot .*vm.l=1 reboot/u);
});

test('a failure after a shared reboot counts for each change, and so does the repair', () => {
  const fleet = busyFleet();
  const ids = ['vm.k', 'vm.l'].map((key) => fleet.change({ [key]: '1' }, REBOOT));
  const aside = () => ids.map((id) => fleet.status(id)?.nodes.find(({ state }) => state === 'aside')?.names);
  fleet.set('c2', { isSick: true }).endJobs('c2');
  expect(aside()).toEqual(['c2', 'c2']);
  fleet.set('c2', { isSick: false }).run();
  expect([aside(), fleet.story('c2')]).toEqual([[undefined, undefined], 'drain vm.k=1 vm.l=1 reboot resume']);
});

test.each([
  [1, 3],
  [3, 1],
  [2, 2],
])('of the limits %i and %i, the smaller one holds', (first, second) => {
  for (const reboot of [false, true]) {
    const fleet = busyFleet('c2 c3 c4 c5');
    fleet.change({ '/a': '1' }, { maxDown: first, reboot });
    fleet.change({ '/b': '1' }, { maxDown: second, reboot });
    fleet.set('c2 c3 c4 c5', { isSlow: true }).endJobs('c2').endJobs('c3 c4 c5');
    expect(['c2', 'c3', 'c4', 'c5'].filter((name) => fleet.node(name).isDrained)).toHaveLength(
      Math.min(first, second),
    );
    expect(fleet.set('c2 c3 c4 c5', { isSlow: false }).run().isSettled).toBe(true);
  }
});

test('a shared reboot keeps to the waves of each change', () => {
  const fleet = busyFleet('c2 c3 c4 c5 c6 c7 c8');
  fleet.change({ 'vm.k': '1' }, REBOOT);
  const careful = fleet.change({ 'vm.l': '1' }, { reboot: true, waves: '1,3,100%' });
  fleet.set('c2 c3 c4', { isSlow: true }).endJobs('c2').endJobs('c3 c4');
  expect(fleet.waves(careful)).toBe('c1 | c2 | c3');
});

test.each([false, true])('an undo shares the drain too (with a reboot: %s)', (reboot) => {
  const fleet = busyFleet('c2 c3 c4 c5');
  const undone = fleet.change({ '/a': '1' }, { reboot });
  fleet.endJobs('c2').set('c2', { hasJob: true }).story('c2');
  fleet.change({ '/b': '1' });
  expect(fleet.steer(undone, 'undo').endJobs('c2').story('c2')).toBe(
    `drain /a=0 ${reboot ? 'reboot ' : ''}/b=1 resume`,
  );
  expect(fleet.rollouts.returning).toEqual([]);
});

test.each([false, true])(
  'a canary returns to service for a test job only if that is required (%s)',
  (isRequired) => {
    const fleet = new Fleet('c1 c2 c3 c4 c5').set('c3 c4 c5', { hasJob: true }).set('c1', { isSlow: true });
    fleet.policy = { observers: ['login1'], required_checks: isRequired ? ['observer:job'] : ['login'] };
    const ids = [fleet.change({ '/a': '1' }), fleet.change({ '/b': '1' })];
    expect(fleet.set('c1', { isSlow: false }).run().story('c1')).toBe(
      `drain /a=1 ${isRequired ? 'resume drain ' : ''}/b=1 resume`,
    );
    expect(ids.map((id) => fleet.status(id)?.state)).toEqual(['running', 'running']);
  },
);

test('the other changes reserve a node before it joins the first wave', () => {
  const { fleet, first, second } = betweenChanges();
  const steps = [...fleet.fixture.journal.entries({ scope: { Node: 'c2' } })].map(({ rollout }) => rollout);
  expect(steps.slice(-2)).toMatchObject([
    { id: second, step: 'reserve' },
    { id: first, step: 'wave' },
  ]);
});

test('nodes that are drained at the same moment share the free places', () => {
  const fleet = busyFleet('c2 c3 c4 c5');
  const id = fleet.change({ '/a': '1' }, { maxDown: 3 });
  fleet.set('c1 c2 c3 c4 c5', { isSlow: true }).change({ '/b': '1' });
  expect(fleet.endJobs('c2 c3 c4 c5').waves(id)).toBe('c1 | c2 c3');
});

test('nodes that are drained already still take a change within its own limit', () => {
  const fleet = busyFleet('c2 c3 c4 c5 c6 c7 c8');
  const careful = fleet.change({ '/b': '1' }, { maxDown: 1 });
  fleet.steer(careful, 'pause').change({ '/a': '1' });
  fleet.set('c2 c3', { isSlow: true }).endJobs('c2 c3').steer(careful, 'resume');
  expect(fleet.set('c2 c3', { isSlow: false }).run().waves(careful)).toBe('c1 | c2 | c3');
});

test('a change gets a canary although another one has all places', () => {
  const fleet = busyFleet('c2 c3 c4 c5');
  fleet.change({ '/a': '1' }, { maxDown: 1 });
  fleet.set('c2', { isSlow: true }).endJobs('c2 c3');
  const second = fleet.change({ '/b': '1' }, { maxDown: 1 });
  expect(fleet.set('c2', { isSlow: false }).run().waves(second)).toMatch(/^c2 /u);
  expect(fleet.story('c3')).toMatch(/drain \/a=1 \/b=1 resume$/u);
});

test.each([
  [false, '/b=2 resume'],
  [true, 'resume'],
])(
  'a node that is reserved for a replaced value skips it (the newer one is paused: %s)',
  (isPaused, story) => {
    const fleet = busyFleet('c2');
    for (const key of ['/a', '/b']) fleet.change({ [key]: '1' });
    fleet.set('c2', { isSlow: true }).endJobs('c2').story('c2');
    const newer = fleet.set('c1', { hasJob: true }).change({ '/b': '2' });
    if (isPaused) fleet.steer(newer, 'pause');
    expect(fleet.set('c2', { isSlow: false }).run().story('c2')).toMatch(new RegExp(`^${story}`, 'u'));
  },
);

test('a node that returns after the others have passed takes its changes in one drain', () => {
  const fleet = new Fleet('c1 c2').run().set('c2', { isOff: true }).run(90);
  for (const key of ['vm.k', 'vm.l']) fleet.change({ [key]: '1' }, REBOOT);
  expect(fleet.set('c2', { isOff: false }).run().story('c2')).toBe('drain vm.k=1 vm.l=1 reboot resume');
});

test('an undo waits for a job that has started while the observer tested the node', () => {
  const fleet = busyFleet().set('c1', { isSlow: true });
  fleet.policy = { observers: ['login1'] };
  const id = fleet.change({ '/a': '1' });
  Object.assign(fleet, { observerIsSlow: true }).set('c1', { isSlow: false }).run();
  expect(fleet.set('c1', { hasJob: true }).steer(id, 'undo').story('c1')).toBe('drain /a=1 resume');
  expect(fleet.endJobs('c1').story('c1')).toBe('drain /a=0 resume');
});

test('an idle node waits for the canary of a second reboot', () => {
  const fleet = new Fleet('c1 c2 c3').set('c1 c2', { isSlow: true });
  for (const key of ['vm.k', 'vm.l']) fleet.change({ [key]: '1' }, REBOOT);
  fleet.set('c1', { isSlow: false }).run().set('c2', { isSlow: false }).run();
  expect(fleet.story('c3')).toBe('drain vm.k=1 vm.l=1 reboot resume');
});

test('a node whose job ends during a live check stays drained, if a place is free', () => {
  const fleet = busyFleet();
  const id = fleet.change({ '/a': '1' }, { maxDown: 1 });
  fleet.set('c2 c3', { isSlow: true }).change({ 'vm.k': '1' });
  fleet.endJobs('c2 c3');
  const waiting = [...(fleet.rollouts.active.find((each) => each.id === id)?.waiting ?? [])];
  expect(waiting.flatMap(([name, { reservedMs }]) => (reservedMs === undefined ? [] : name))).toEqual(['c2']);
  expect(fleet.set('c2 c3', { isSlow: false }).run().story('c2')).toBe('vm.k=1 drain /a=1 resume');
});
