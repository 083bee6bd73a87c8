/** The decisions of the leader and of the nodes together, judged by the simulated machines. */
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { expect, onTestFinished, test } from 'vitest';
import { Cluster, type ClusterOptions } from '../../src/rollout/cluster.ts';
import { rollOut } from '../../src/rollout/trial.ts';
import { DAY, generateFaults, HOUR, loadJobs, seeded } from '../../src/rollout/workload.ts';

const NODES = 40;
const SEEDS = Array.from({ length: Number(process.env['PACT_TEST_SEEDS'] ?? 3) }, (_, at) => at + 1);
const MAX_DOWN = 4;
const NOW = { now: true };
const FILE = {};
const KERNEL = { reboot: true, max_down: String(MAX_DOWN) };
const jobs = loadJobs();
const sound = (seed = 1) => ({
  seed,
  nodeCount: NODES,
  jobs,
  faults: { servers: [[]], seconds: 0 },
  hidesTypes: true,
});

const hasEnded = (cluster: Cluster, id: number) => () => cluster.journal.rollouts.endOf(id) !== undefined;
const namesIn = async (cluster: Cluster, id: number, state: string) =>
  (await cluster.status(id)).nodes.flatMap((each) => (each.state === state ? each.names : []));
const change = async (cluster: Cluster, item: string, value: string, options: DeliveryOptions) =>
  (await cluster.submit({ [item]: value }, options)).sequence ?? -1;

async function start(options: ClusterOptions) {
  const cluster = await Cluster.start(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

const agentAt = ({ agents }: Cluster, at: number) => agents.at(at) ?? expect.fail('no such node');

/** Runs until no rollout is left, and checks that each machine is in service with these values and has lost no job. */
async function expectToSettle(cluster: Cluster, file: string, kernel: string) {
  const isOver = () => {
    const { active, catchingUp, returning } = cluster.journal.rollouts;
    return active.length + catchingUp.length + returning.length === 0;
  };
  expect(await cluster.run(20 * DAY, isOver)).toBe(true);
  await cluster.run(120);
  const states = cluster.agents.map(({ machine, runningKernel, values }) =>
    [values.file, runningKernel, machine.isDrained, machine.lostJobs].join(),
  );
  expect(new Set(states)).toEqual(new Set([`${file},${kernel},false,0`]));
}

test.each(SEEDS)(
  'good changes complete and bad ones stop while hardware fails, with seed %i',
  async (seed) => {
    const options = { ...sound(seed), faults: generateFaults(), hidesTypes: false };
    expect(await rollOut(options, 'file', 'good')).toMatchObject({ isComplete: true, drains: 0 });
    const kernel = await rollOut(options, 'kernel', 'good', MAX_DOWN);
    expect(kernel).toMatchObject({ isComplete: true, lostJobs: 0 });
    expect(kernel.mostDown).toBeLessThanOrEqual(4);
    expect(kernel.entries).toBeLessThan(4 * NODES);
    for (const value of ['sickens', 'cuts-off'] as const)
      expect(await rollOut(options, 'file', value)).toMatchObject({ isStopped: true, reached: 1 });
    for (const value of ['sickens-one-type', 'hangs-one-type', 'crashes-later'] as const)
      expect((await rollOut(options, 'kernel', value, MAX_DOWN)).isStopped, value).toBe(true);
  },
);

test.each(SEEDS)(
  'files proceed during a rolling reboot with pauses and new leaders, with seed %i',
  async (seed) => {
    const cluster = await start(sound(seed));
    const random = seeded(seed);
    const kernel = await change(cluster, 'kernel', 'good', KERNEL);
    for (const value of ['good', 'sickens', 'old', 'sickens', 'good'] as const) {
      await cluster.run(random() * HOUR);
      const id = await change(cluster, 'file', value, FILE);
      await cluster.run(random() * 100);
      await cluster.changeLeader();
      expect(await cluster.run(900, hasEnded(cluster, id))).toBe(true);
      expect((await cluster.status(id)).state).toBe(value === 'sickens' ? 'undone' : 'complete');
    }
    await cluster.steer(kernel, 'pause');
    await cluster.run(HOUR);
    expect(cluster.agents.filter(({ machine }) => machine.isDrained)).toEqual([]);
    await cluster.steer(kernel, 'resume');
    await expectToSettle(cluster, 'good', 'good');
    expect(cluster.mostDown).toBeLessThanOrEqual(4);
    expect(new Set(cluster.agents.map(({ machine }) => machine.boots))).toEqual(new Set([2]));
  },
);

test('a node with a long job keeps the old value after the commit, and still gets other commits', async () => {
  const cluster = await start(sound());
  const id = await change(cluster, 'kernel', 'good', KERNEL);
  await cluster.run(DAY, hasEnded(cluster, id));
  await change(cluster, 'file', 'good', NOW);
  await cluster.changeLeader();
  await cluster.run(30);
  const late = cluster.agents.filter(({ machine }) => machine.boots === 1 && machine.job);
  expect(new Set(late.map(({ values }) => `${values.file} ${values.kernel}`))).toEqual(new Set(['good old']));
  const latest = cluster.time.dateOf(Math.max(...late.map(({ machine }) => machine.job?.limit ?? 0)));
  expect(Date.parse((await cluster.status(id)).jobs_end_by ?? '')).toBe(latest * 1000);
  await expect(cluster.steer(id, 'abort')).rejects.toThrow('would change nodes under their jobs');
  await expectToSettle(cluster, 'good', 'good');
});

test('failures after the commit stop the late nodes until a person resumes', async () => {
  const cluster = await start(sound());
  const id = await change(cluster, 'kernel', 'good', KERNEL);
  await cluster.run(DAY, hasEnded(cluster, id));
  const changed = () => cluster.agents.filter(({ values }) => values.kernel === 'good');
  const broken = changed().slice(0, 3);
  for (const { machine } of broken) machine.break();
  await cluster.run(200);
  const { length } = changed();
  await cluster.run(DAY / 2);
  expect([(await cluster.status(id)).catch_up, changed().length]).toEqual(['paused', length]);
  for (const { machine } of broken) machine.repair();
  await cluster.steer(id, 'resume');
  await expectToSettle(cluster, 'old', 'good');
});

test('a canary that was dead or unhealthy before the change is replaced, and catches up after its repair', async () => {
  const cluster = await start(sound());
  const [dead, faulty] = [agentAt(cluster, 0), agentAt(cluster, 1)];
  await cluster.run(10);
  dead.machine.break();
  faulty.isFaulty = true;
  const id = await change(cluster, 'file', 'good', FILE);
  await cluster.run(600, hasEnded(cluster, id));
  expect([(await cluster.status(id)).state, await namesIn(cluster, id, 'aside')]).toEqual([
    'complete',
    [dead.name, faulty.name],
  ]);
  dead.machine.repair();
  faulty.isFaulty = false;
  faulty.notice();
  await expectToSettle(cluster, 'good', 'old');
  expect(await namesIn(cluster, id, 'passed')).toEqual(['n[00000-00039]']);
});

test('a change that no node could check is undone', async () => {
  const cluster = await start(sound());
  for (const agent of cluster.agents) agent.isFaulty = true;
  const id = await change(cluster, 'file', 'good', FILE);
  await expectToSettle(cluster, 'old', 'old');
  expect((await cluster.status(id)).reason).toBe('no node could try the change');
});

test('a node that stays off keeps only its newest rollout open, and is checked when it returns', async () => {
  const cluster = await start(sound());
  const off = agentAt(cluster, 7);
  off.machine.break();
  const ids: number[] = [];
  for (const value of ['good', 'old', 'good']) {
    const id = await change(cluster, 'file', value, FILE);
    await cluster.run(600, hasEnded(cluster, id));
    ids.push(id);
  }
  expect(cluster.journal.rollouts.catchingUp.map(({ id }) => id)).toEqual(ids.slice(-1));
  off.isFaulty = true;
  off.machine.repair();
  await cluster.run(HOUR);
  expect([off.values.file, await namesIn(cluster, ids[2] ?? 0, 'aside')]).toEqual(['good', [off.name]]);
});

test('a node that was off at the commit returns with the old kernel, and reboots once in its turn', async () => {
  const cluster = await start(sound());
  const off = agentAt(cluster, 7);
  off.machine.break();
  const id = await change(cluster, 'kernel', 'good', KERNEL);
  await cluster.run(DAY, hasEnded(cluster, id));
  await change(cluster, 'file', 'good', NOW);
  off.machine.repair();
  await cluster.run(HOUR, () => off.machine.isUp);
  expect(off.values).toEqual({ file: 'good', kernel: 'old' });
  await expectToSettle(cluster, 'good', 'good');
  expect(off.machine.boots).toBe(3);
});

test('a power cut that also hits nodes without the change does not undo it', async () => {
  const cluster = await start(sound());
  const id = await change(cluster, 'kernel', 'good', KERNEL);
  await cluster.run(HOUR);
  for (const { machine } of cluster.agents.filter((each) => each.machine.job)) {
    machine.break();
    machine.repair();
  }
  await cluster.run(300);
  expect((await cluster.status(id)).nodes.map(({ output }) => output)).toContain(
    'lost contact, like nodes without the change',
  );
  await expectToSettle(cluster, 'old', 'good');
});

test.each(SEEDS)('all nodes return from a bad kernel, with seed %i', async (seed) => {
  const cluster = await start(sound(seed));
  const id = await change(cluster, 'kernel', 'sickens', KERNEL);
  await expectToSettle(cluster, 'old', 'old');
  const aborted = await change(cluster, 'kernel', 'good', KERNEL);
  await cluster.run(HOUR);
  await cluster.steer(aborted, 'abort');
  const file = await change(cluster, 'file', 'good', FILE);
  expect(await cluster.run(900, hasEnded(cluster, file))).toBe(true);
  await expectToSettle(cluster, 'good', 'old');
  expect((await cluster.status(id)).state).toBe('undone');
});

test('nodes switch and revert together, and a queued change follows', async () => {
  const cluster = await start(sound());
  const id = await change(cluster, 'file', 'sickens', { together: true });
  await change(cluster, 'file', 'good', { queue: true, no_inherit: true });
  await expectToSettle(cluster, 'good', 'old');
  expect(await cluster.status(id)).toMatchObject({ state: 'undone', wave: 1 });
  expect(new Set(cluster.agents.map(({ changedAt }) => changedAt.file)).size).toBe(1);
});

test('a late node never gets a change that was reverted while it waited', async () => {
  const cluster = await start(sound());
  await cluster.run(DAY, hasEnded(cluster, await change(cluster, 'kernel', 'good', KERNEL)));
  const late = cluster.agents.filter(({ machine }) => machine.boots === 1 && machine.job);
  await change(cluster, 'kernel', 'old', KERNEL);
  await expectToSettle(cluster, 'old', 'old');
  expect(new Set(late.map(({ changedAt }) => changedAt.kernel))).toEqual(new Set([Infinity]));
});

test.each(SEEDS)(
  'an undo waits for the jobs of each node that has drained for the change, with seed %i',
  async (seed) => {
    const cluster = await start(sound(seed));
    const id = await change(cluster, 'kernel', 'good', { max_down: '2', drain: true });
    const busy = () =>
      cluster.agents.filter(
        ({ machine, values }) =>
          values.kernel === 'good' && (machine.job?.ends ?? 0) > cluster.time.now + 200,
      );
    await cluster.run(DAY, () => busy().length > 3);
    const late = busy();
    await cluster.steer(id, 'abort');
    await change(cluster, 'file', 'good', NOW);
    await cluster.changeLeader();
    await cluster.run(150);
    expect(new Set(late.map(({ values }) => `${values.file} ${values.kernel}`))).toEqual(
      new Set(['good good']),
    );
    await expectToSettle(cluster, 'good', 'old');
    expect(new Set(cluster.agents.map(({ values }) => values.kernel))).toEqual(new Set(['old']));
    expect(cluster.mostDown).toBeLessThanOrEqual(2);
  },
);

test.each(SEEDS)(
  'a sleeping leader writes the same entries as one that runs every round, with seed %i',
  async (seed) => {
    const quickJobs = { next: (draw: () => number) => 30 + Math.ceil(300 * draw()), running: () => 300 };
    const entriesOf = async (runsEveryRound: boolean) => {
      const cluster = await start({ ...sound(seed), nodeCount: 8, jobs: quickJobs, isObserved: true });
      const { timers } = cluster.time;
      const announce = () => {
        cluster.member.parts.boots.news.announce();
        timers.setTimer(500, announce);
      };
      // The machines act at whole seconds, and a round at the same moment could come before or after them.
      cluster.member.parts.driver.stop();
      await timers.advance(250);
      cluster.member.parts.driver.start();
      if (runsEveryRound) timers.setTimer(100, announce);
      const random = seeded(seed, 'faults');
      const { machine } = agentAt(cluster, Math.floor(8 * random()));
      cluster.time.after(1_000 * random(), () => machine.break());
      await change(cluster, 'kernel', seed % 2 === 0 ? 'sickens' : 'good', KERNEL);
      await cluster.run(600 * random());
      await change(cluster, 'file', 'good', FILE);
      await cluster.run(2_400);
      return [...cluster.journal.entries({})].map(({ rollout, scope, timestamp }) => ({
        rollout,
        scope,
        timestamp,
      }));
    };
    const entries = await entriesOf(false);
    expect(entries.length).toBeGreaterThan(20);
    expect(entries).toEqual(await entriesOf(true));
  },
);
