/** The decisions of the leader and of the nodes together, judged by the simulated machines. */
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { Cluster } from '../src/rollout/cluster.ts';
import { rollingPlan, rollOut } from '../src/rollout/trial.ts';
import { DAY, generateFaults, HOUR, loadJobs, seeded } from '../src/rollout/workload.ts';

const NODES = 40;
const SEEDS = Array.from({ length: Number(process.env['PACT_TEST_SEEDS'] ?? 3) }, (_, at) => at + 1);
const [FILE, KERNEL] = [rollingPlan(NODES), rollingPlan(NODES, 4)];
const jobs = loadJobs();
const sound = (seed = 1) => ({
  seed,
  nodeCount: NODES,
  jobs,
  faults: { servers: [[]], seconds: 0 },
  hidesTypes: true,
});

const hasEnded = (cluster: Cluster, id: number) => () => cluster.journal.rollouts.endOf(id) !== undefined;
const namesIn = (cluster: Cluster, id: number, state: string) =>
  cluster.status(id)?.nodes.flatMap((each) => (each.state === state ? each.names : []));
const steer = (cluster: Cluster, id: number, step: 'pause' | 'resume' | 'undo') =>
  cluster.apply({ type: 'StepRollout', author: anIdentity(), rollout: { id, step } });
const agentAt = ({ agents }: Cluster, at: number) => agents.at(at) ?? expect.fail('no such node');

/** Runs until no rollout is left, and checks that each machine is in service with these values and has lost no job. */
function expectToSettle(cluster: Cluster, file: string, kernel: string): void {
  const isOver = () => {
    const { active, catchingUp, returning } = cluster.journal.rollouts;
    return active.length + catchingUp.length + returning.length === 0;
  };
  expect(cluster.run(20 * DAY, isOver)).toBe(true);
  cluster.run(120);
  const states = cluster.agents.map(({ machine, runningKernel, values }) =>
    [values.file, runningKernel, machine.isDrained, machine.lostJobs].join(),
  );
  expect(new Set(states)).toEqual(new Set([`${file},${kernel},false,0`]));
}

test.each(SEEDS)('good changes complete and bad ones stop while hardware fails, with seed %i', (seed) => {
  const options = { ...sound(seed), faults: generateFaults(), hidesTypes: false };
  expect(rollOut(options, 'file', 'good', FILE)).toMatchObject({ isComplete: true, drains: 0 });
  const kernel = rollOut(options, 'kernel', 'good', KERNEL);
  expect(kernel).toMatchObject({ isComplete: true, lostJobs: 0 });
  expect(kernel.mostDown).toBeLessThanOrEqual(4);
  expect(kernel.entries).toBeLessThan(4 * NODES);
  for (const value of ['sickens', 'cuts-off'] as const)
    expect(rollOut(options, 'file', value, FILE)).toMatchObject({ isStopped: true, reached: 1 });
  for (const value of ['sickens-one-type', 'hangs-one-type', 'crashes-later'] as const)
    expect(rollOut(options, 'kernel', value, KERNEL).isStopped, value).toBe(true);
});

test.each(SEEDS)(
  'files proceed during a rolling reboot with pauses and new leaders, with seed %i',
  (seed) => {
    const [cluster, random] = [new Cluster(sound(seed)), seeded(seed)];
    const kernel = cluster.change('kernel', 'good', KERNEL);
    for (const value of ['good', 'sickens', 'old', 'sickens', 'good'] as const) {
      cluster.run(random() * HOUR);
      const id = cluster.change('file', value, FILE);
      cluster.run(random() * 100);
      cluster.changeLeader();
      expect(cluster.run(900, hasEnded(cluster, id))).toBe(true);
      expect(cluster.status(id)?.state).toBe(value === 'sickens' ? 'undone' : 'complete');
    }
    steer(cluster, kernel, 'pause');
    cluster.run(HOUR);
    expect(cluster.agents.filter(({ machine }) => machine.isDrained)).toEqual([]);
    steer(cluster, kernel, 'resume');
    expectToSettle(cluster, 'good', 'good');
    expect(cluster.mostDown).toBeLessThanOrEqual(4);
    expect(new Set(cluster.agents.map(({ machine }) => machine.boots))).toEqual(new Set([2]));
  },
);

test('a node with a long job keeps the old value after the commit, and still gets other commits', () => {
  const cluster = new Cluster(sound());
  const id = cluster.change('kernel', 'good', KERNEL);
  cluster.run(DAY, hasEnded(cluster, id));
  cluster.change('file', 'good');
  cluster.changeLeader();
  cluster.run(30);
  const late = cluster.agents.filter(({ machine }) => machine.boots === 1 && machine.job);
  expect(new Set(late.map(({ values }) => `${values.file} ${values.kernel}`))).toEqual(new Set(['good old']));
  const latest = Math.max(...late.map(({ machine }) => machine.job?.limit ?? 0));
  expect(Date.parse(cluster.status(id)?.jobs_end_by ?? '')).toBe(latest * 1000);
  expect(() => steer(cluster, id, 'undo')).toThrow('would change nodes under their jobs');
  expectToSettle(cluster, 'good', 'good');
});

test('failures after the commit stop the late nodes until a person resumes', () => {
  const cluster = new Cluster(sound());
  const id = cluster.change('kernel', 'good', KERNEL);
  cluster.run(DAY, hasEnded(cluster, id));
  const changed = () => cluster.agents.filter(({ values }) => values.kernel === 'good');
  const broken = changed().slice(0, 3);
  for (const { machine } of broken) machine.break();
  cluster.run(200);
  const { length } = changed();
  cluster.run(DAY / 2);
  expect([cluster.status(id)?.catch_up, changed().length]).toEqual(['paused', length]);
  for (const { machine } of broken) machine.repair();
  steer(cluster, id, 'resume');
  expectToSettle(cluster, 'old', 'good');
});

test('a canary that was dead or unhealthy before the change is replaced, and catches up after its repair', () => {
  const cluster = new Cluster(sound());
  const [dead, faulty] = [agentAt(cluster, 0), agentAt(cluster, 1)];
  cluster.run(10);
  dead.machine.break();
  faulty.isFaulty = true;
  const id = cluster.change('file', 'good', FILE);
  cluster.run(600, hasEnded(cluster, id));
  expect([cluster.status(id)?.state, namesIn(cluster, id, 'aside')]).toEqual([
    'complete',
    [dead.name, faulty.name],
  ]);
  dead.machine.repair();
  faulty.isFaulty = false;
  faulty.notice();
  expectToSettle(cluster, 'good', 'old');
  expect(namesIn(cluster, id, 'passed')).toEqual(['n[00000-00039]']);
});

test('a change that no node could check is undone', () => {
  const cluster = new Cluster(sound());
  for (const agent of cluster.agents) agent.isFaulty = true;
  const id = cluster.change('file', 'good', FILE);
  expectToSettle(cluster, 'old', 'old');
  expect(cluster.status(id)?.reason).toBe('no node could try the change');
});

test('a node that stays off keeps only its newest rollout open, and is checked when it returns', () => {
  const cluster = new Cluster(sound());
  const off = agentAt(cluster, 7);
  off.machine.break();
  const ids = (['good', 'old', 'good'] as const).map((value) => {
    const id = cluster.change('file', value, FILE);
    cluster.run(600, hasEnded(cluster, id));
    return id;
  });
  expect(cluster.journal.rollouts.catchingUp.map(({ id }) => id)).toEqual(ids.slice(-1));
  off.isFaulty = true;
  off.machine.repair();
  cluster.run(HOUR);
  expect([off.values.file, namesIn(cluster, ids[2] ?? 0, 'aside')]).toEqual(['good', [off.name]]);
});

test('a node that was off at the commit returns with the old kernel, and reboots once in its turn', () => {
  const cluster = new Cluster(sound());
  const off = agentAt(cluster, 7);
  off.machine.break();
  const id = cluster.change('kernel', 'good', KERNEL);
  cluster.run(DAY, hasEnded(cluster, id));
  cluster.change('file', 'good');
  off.machine.repair();
  cluster.run(HOUR, () => off.machine.isUp);
  expect(off.values).toEqual({ file: 'good', kernel: 'old' });
  expectToSettle(cluster, 'good', 'good');
  expect(off.machine.boots).toBe(3);
});

test('a power cut that also hits nodes without the change does not undo it', () => {
  const cluster = new Cluster(sound());
  const id = cluster.change('kernel', 'good', KERNEL);
  cluster.run(HOUR);
  for (const { machine } of cluster.agents.filter((each) => each.machine.job)) {
    machine.break();
    machine.repair();
  }
  cluster.run(300);
  expect(cluster.status(id)?.nodes.map(({ output }) => output)).toContain(
    'lost contact, like nodes without the change',
  );
  expectToSettle(cluster, 'old', 'good');
});

test.each(SEEDS)('all nodes return from a bad kernel, with seed %i', (seed) => {
  const cluster = new Cluster(sound(seed));
  const id = cluster.change('kernel', 'sickens', KERNEL);
  expectToSettle(cluster, 'old', 'old');
  const aborted = cluster.change('kernel', 'good', KERNEL);
  cluster.run(HOUR);
  steer(cluster, aborted, 'undo');
  const file = cluster.change('file', 'good', FILE);
  expect(cluster.run(900, hasEnded(cluster, file))).toBe(true);
  expectToSettle(cluster, 'good', 'old');
  expect(cluster.status(id)?.state).toBe('undone');
});

test('nodes switch and revert together, and a queued change follows', () => {
  const cluster = new Cluster(sound());
  const limits = { max_down: 1, max_failed: 1 };
  const id = cluster.change('file', 'sickens', { ...FILE, rolling: { ...limits, together: true } });
  expect(() => cluster.change('file', 'good', FILE)).toThrow('add --queue');
  cluster.change('file', 'good', { ...FILE, rolling: { ...limits, queue: true } });
  expectToSettle(cluster, 'good', 'old');
  expect(cluster.status(id)).toMatchObject({ state: 'undone', wave: 1 });
  expect(new Set(cluster.agents.map(({ changedAt }) => changedAt.file)).size).toBe(1);
});

test('a late node never gets a change that was reverted while it waited', () => {
  const cluster = new Cluster(sound());
  cluster.run(DAY, hasEnded(cluster, cluster.change('kernel', 'good', KERNEL)));
  const late = cluster.agents.filter(({ machine }) => machine.boots === 1 && machine.job);
  cluster.change('kernel', 'old', KERNEL);
  expectToSettle(cluster, 'old', 'old');
  expect(new Set(late.map(({ changedAt }) => changedAt.kernel))).toEqual(new Set([Infinity]));
});

test.each(SEEDS)(
  'an undo waits for the jobs of each node that has drained for the change, with seed %i',
  (seed) => {
    const cluster = new Cluster(sound(seed));
    const id = cluster.change('kernel', 'good', {
      ...FILE,
      rolling: { max_down: 2, max_failed: 1, drain: true },
    });
    const busy = () =>
      cluster.agents.filter(
        ({ machine, values }) =>
          values.kernel === 'good' && (machine.job?.ends ?? 0) > cluster.time.now + 200,
      );
    cluster.run(DAY, () => busy().length > 3);
    const late = busy();
    steer(cluster, id, 'undo');
    cluster.change('file', 'good');
    cluster.changeLeader();
    cluster.run(150);
    expect(new Set(late.map(({ values }) => `${values.file} ${values.kernel}`))).toEqual(
      new Set(['good good']),
    );
    expectToSettle(cluster, 'good', 'old');
    expect(new Set(cluster.agents.map(({ values }) => values.kernel))).toEqual(new Set(['old']));
    expect(cluster.mostDown).toBeLessThanOrEqual(2);
  },
);
