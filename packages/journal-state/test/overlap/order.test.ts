import { expect, test } from 'vitest';
import { forecastOf, orderNodes } from '../../src/internal/rollouts.ts';
import { Fleet, TIMEOUT, type Options } from './fleet.ts';

const LIVE = { 'vm.m': '1' };
const MOUNT = { '/a': '1' };

test.each([
  [LIVE, {}, 'l1 | n1 | x1 | x2 x3 | s1 | s2'],
  [MOUNT, {}, 'l1 | n1 | x1 | x2 x3 | s1 | s2'],
  [LIVE, { waves: '100%' }, 'l1 | n1 | x1 x2 x3 | s1 s2'],
  [LIVE, { waves: '100%', reboot: true }, 'l1 | n1 | x1 x2 x3 | s1 | s2'],
  [LIVE, { waves: '1,2,5,100%', strict: true }, 'l1 | n1 | x1 x2 x3 | s1 s2'],
])(
  '%j with %j reaches leaving nodes, needed servers, ordinary nodes and other servers',
  (values, options, waves) => {
    const fleet = new Fleet('s1 s2 x1 x2 x3 n1 l1');
    expect(fleet.waves(fleet.change(values, options))).toBe(waves);
  },
);

test('a server waits for the first ordinary node, but not for all jobs', () => {
  const fleet = new Fleet('s1 x1 x2').set('x1 x2', { hasJob: true });
  const id = fleet.change(MOUNT);
  expect([fleet.run(2 * TIMEOUT).waves(id), fleet.endJobs('x2').waves(id), fleet.status(id)?.state]).toEqual([
    '',
    'x2 | s1',
    'complete',
  ]);
});

test.each(['isOff', 'cannotDrain'])('a server goes alone if each other node %s', (trait) => {
  const fleet = new Fleet('s1 x1').set('x1', { [trait]: true });
  const id = fleet.change(MOUNT);
  expect(fleet.run(90).waves(id)).toBe('s1');
});

test('the others wait for the job of a leaving node, and give up if it cannot drain', () => {
  const fleet = new Fleet('l1 l2 s1').set('l1 l2', { hasJob: true });
  const [patient, hopeless] = [fleet.change(MOUNT), new Fleet('c1 l1').set('l1', { cannotDrain: true })];
  expect(
    fleet
      .endJobs('l1')
      .run(2 * TIMEOUT)
      .waves(patient),
  ).toBe('l1');
  const id = hopeless.change(MOUNT);
  expect(hopeless.run(TIMEOUT).status(id)?.state).toBe('undone');
});

test('no other rollout checks a node while a server reboots', () => {
  const fleet = new Fleet('c1 s1').set('s1', { isSlow: true });
  fleet.change({ 'vm.k': '1' }, { reboot: true });
  const other = fleet.change(LIVE);
  expect([fleet.waves(other), fleet.set('s1', { isSlow: false }).run().waves(other)]).toEqual([
    '',
    'c1 | s1',
  ]);
});

test('a server does not reboot while another rollout checks a node', () => {
  const fleet = new Fleet('c1 s1').set('s1', { hasJob: true });
  const id = fleet.change({ 'vm.k': '1' }, { reboot: true });
  fleet.set('c1', { isSlow: true }).change(LIVE);
  expect([fleet.endJobs('s1').waves(id), fleet.set('c1', { isSlow: false }).run().waves(id)]).toEqual([
    'c1',
    'c1 | s1',
  ]);
});

test('the canary is a node on which the observer can run a job', () => {
  const fleet = new Fleet('c1 c2 c3').set('c1 c2', { hasJob: true });
  fleet.policy = { observers: ['login1'] };
  expect(fleet.waves(fleet.change(LIVE))).toBe('c3 | c1 c2');
});

test('a node that is set aside is not the next canary', () => {
  const fleet = new Fleet('c1 c2 c3 c4').set('c1', { hasJob: true, isSick: true });
  fleet.change(MOUNT);
  expect(fleet.waves(fleet.endJobs('c1').change(LIVE))).toMatch(/^c2 \|/u);
});

test("another rollout's test job drains no node", () => {
  const fleet = new Fleet('c1 c2').set('c1 c2', { hasJob: true });
  Object.assign(fleet, { policy: { observers: ['login1'] }, observerIsSlow: true }).change(LIVE);
  fleet.change(MOUNT);
  expect(['c1', 'c2'].map((name) => fleet.rollouts.dutyOf(name).turn?.task)).toEqual(['report', 'report']);
});

test('nodes with more items go first, and each virtual cluster gets its share', () => {
  const counts = { a1: 1, a2: 2, a3: 1, a4: 1, b1: 3, b2: 1, b0: 9 };
  const kinds = new Map(
    Object.entries(counts).map(([name, itemCount]) => [
      name,
      { drains: false, isServer: name === 'b0', itemCount },
    ]),
  );
  expect(
    orderNodes(
      [
        ['a4', 'a1', 'a3', 'a2'],
        ['b0', 'b2', 'b1'],
      ],
      kinds,
    ).join(' '),
  ).toBe('b1 a2 a1 b2 a3 a4 b0');
});

test.each<[string, Options, object]>([
  ['c1 c2 g1 n1 s1', {}, { canaries: ['n1', 'c1', 'g1'], first: ['n1'], last: ['s1'], waveSizes: [1, 5] }],
  [
    'c1 c2 c3 g1',
    { strict: true, waves: '2' },
    { canaries: ['c1', 'c2'], first: [], last: [], waveSizes: [2, 4] },
  ],
  ['s1 s2', {}, { canaries: ['s1'], first: [], last: [], waveSizes: [1, 2] }],
  ['c1 s1', { together: true }, { canaries: [], first: [], last: [], waveSizes: [2] }],
])('the forecast for %s with %j', (names, options, forecast) => {
  const fleet = new Fleet(names);
  fleet.start(LIVE, options);
  expect(fleet.rollouts.active.map((rollout) => forecastOf(rollout.plan, fleet.affectedBy(rollout)))).toEqual(
    [forecast],
  );
});
