/** The oracle of the simulated month must find each kind of violation, and accept the correct behavior next to it. */
import { expect, test } from 'vitest';
import type { MachineEvent } from '../src/rollout/machine.ts';
import { ModelChange, Model } from '../src/rollout/month/model.ts';
import { simulateMonths } from '../src/rollout/month/month.ts';
import { Oracle } from '../src/rollout/month/oracle.ts';
import { noFigures, MonthTally } from '../src/rollout/month/tally.ts';
import type { FieldValues, MachineValues } from '../src/rollout/values.ts';
import { loadJobs } from '../src/rollout/workload.ts';

const FIRST: MachineValues = {
  file: 'old',
  kernel: 'old',
  driver: 'old',
  home: 'old',
  'bob.locked': 'false',
};

/** One machine that the test moves by hand. */
function aScene() {
  const [time, figures, model] = [{ now: 0 }, noFigures(), new Model(FIRST)];
  const machine = {
    isUp: true,
    isDrained: false,
    isReserved: false,
    lostJobs: 0,
    reservedIdleSeconds: 0,
    unusedSince: 0,
  };
  const node = { name: 'n1', type: 0, isSick: false, values: FIRST, booted: FIRST, machine };
  const oracle = new Oracle([node], time, model, new MonthTally(figures, () => undefined), 0);
  const start = (values: FieldValues, isUrgent = false) => {
    const change = new ModelChange(values);
    oracle.request(change, isUrgent);
    model.accept(change, model.accepted.length + 1);
    return change;
  };
  const play = (...events: readonly (MachineEvent | FieldValues)[]) => {
    for (const event of events) {
      if (typeof event !== 'string') node.values = { ...node.values, ...event };
      if (event === 'boot') node.booted = node.values;
      oracle.record(node, typeof event === 'string' ? event : 'change');
    }
  };
  return { figures, model, node, oracle, play, start, time };
}

test.each([
  ['old', 0],
  ['good.1', 1],
])('a replaced value must not return when the newer change is undone: %s', (file, wrong_values) => {
  const { figures, model, oracle, play, start } = aScene();
  const older = start({ file: 'good.1', home: 'good.1' });
  oracle.stop(start({ file: 'sickens.2' }), 'undo', [], '');
  model.end(older, 'committed');
  play({ file, home: 'good.1' });
  oracle.finish();
  expect(figures).toMatchObject({ wrong_values, interfered: 0, replaced: 0 });
});

test('a kernel that is stored but does not run is a wrong value', () => {
  const { figures, model, oracle, play, start } = aScene();
  model.end(start({ kernel: 'good' }), 'committed');
  play({ kernel: 'good' });
  oracle.finish();
  expect(figures).toMatchObject({ wrong_values: 1, good: 1, good_complete: 0 });
});

test('a stop is interference, unless a replacement, a fault or a bad value explains it', () => {
  const { figures, node, oracle, play, start } = aScene();
  for (const change of [start({ file: 'good.1' }), start({ file: 'good.2' })])
    oracle.stop(change, 'undo', [node], '');
  play('break');
  oracle.stop(start({ file: 'good.3' }), 'undo', [node], '');
  node.isSick = true;
  play('boot');
  oracle.stop(start({ file: 'good.4' }), 'pause', [], '');
  oracle.finish();
  expect(figures).toMatchObject({ interfered: 1, replaced: 1, stopped_by_faults: 1, stopped_by_bad: 1 });
});

test.each([
  [false, 61],
  [true, 0],
])('a lock is timed from its first attempt, with an emergency: %s', (isFrozen, urgent_seconds) => {
  const { figures, model, node, oracle, play, start, time } = aScene();
  oracle.setEmergency(node, isFrozen);
  const lock = start({ 'bob.locked': 'true' }, true);
  oracle.refuse(lock, '');
  time.now = 61;
  model.end(lock, 'committed');
  play(lock.values);
  time.now = 100;
  oracle.finish();
  expect(figures).toMatchObject({ urgent_seconds, refused: 1, good_complete: 0 });
});

test.each([
  [10, false, 1],
  [9, false, 0],
  [10, true, 0],
])(
  'a node resumes without a change that passed %i s ago, paused: %s',
  (seconds, isPaused, needless_drains) => {
    const { figures, node, oracle, play, start, time } = aScene();
    const [home, kernel] = [start({ home: 'good' }), start({ kernel: 'good' })];
    oracle.pass(kernel, [node]);
    kernel.isPaused = isPaused;
    time.now = seconds;
    play('drain', 'resume', 'drain', home.values, 'resume');
    expect(figures).toMatchObject({ needless_drains, handovers: 1 });
  },
);

test.each([
  [0, 1],
  [1, 0],
])(
  'a second reboot is extra only if the same hardware has proven both changes: type %i',
  (type, extra_reboots) => {
    const { figures, node, oracle, play, start, time } = aScene();
    const [kernel, driver] = [start({ kernel: 'good' }), start({ driver: 'good' })];
    oracle.pass(kernel, [node]);
    oracle.pass(driver, [{ ...node, type }]);
    time.now = 60;
    play('drain', kernel.values, 'reboot', 'boot', driver.values, 'reboot', 'boot', 'resume');
    expect(figures).toMatchObject({ extra_reboots, needless_drains: 0 });
  },
);

test('a drain counts with its hours, and as unchanged unless the machine has got a new value', () => {
  const { figures, play, time } = aScene();
  play('drain');
  time.now = 3_600;
  play('resume', 'drain', { home: 'good' });
  time.now = 9_000;
  play('resume');
  expect(figures).toMatchObject({ unchanged_returns: 1, drained_hours: 2.5 });
});

test.each([
  ['undone', 0],
  ['committed', 1],
] as const)('the open change of a revoked author must not be committed: %s', (end, revoked_in_effect) => {
  const { figures, model, oracle, play, start } = aScene();
  const change = start({ file: 'good' });
  oracle.revoke(change);
  if (end === 'undone') oracle.stop(change, 'undo', [], '');
  else {
    model.end(change, end);
    play(change.values);
  }
  oracle.finish();
  expect(figures).toMatchObject({ revoked_in_effect, good: 0, interfered: 0, wrong_values: 0 });
});

test('lost jobs and machines that stay out of service are counted', () => {
  const { figures, node, oracle, play, time } = aScene();
  Object.assign(node.machine, { lostJobs: 1, isDrained: true });
  play('drain', 'reboot');
  time.now = 60;
  oracle.finish();
  expect(figures).toMatchObject({ lost_jobs: 1, most_down: 1, left_drained: 1 });
});

test('a few days with the real member end with the values of the model', async () => {
  const cluster = { seed: 1, nodeCount: 20, jobs: loadJobs(), faults: { servers: [[]], seconds: 0 } };
  const figures = await simulateMonths([cluster], { days: 3, maxDown: 2, skipsRounds: true });
  expect(figures).toMatchObject({
    wrong_values: 0,
    lost_jobs: 0,
    left_open: 0,
    refused_steps: 0,
    revoked_in_effect: 0,
  });
  expect(figures.revoked).toBeGreaterThan(0);
  expect(figures.good_complete).toBeGreaterThan(7);
});
