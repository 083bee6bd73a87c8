/** A member that cannot work does not lead. All times are simulated. */
import { describe, expect, it, vi } from 'vitest';
import type { NodeId, RaftNode, TransportHandler } from '../../src/index.ts';
import { LedgerStateMachine, MemoryNetwork } from '../../src/testing/index.ts';
import { Cluster, type ClusterOptions } from './cluster.ts';

async function start(options: ClusterOptions = {}) {
  /** How long `apply` and a write to the log take, by member. */
  const [applyMs, writeMs] = [new Map<number, number>(), new Map<number, number>()];
  const sleep = (ms: number) =>
    new Promise<void>((resolve) => ms < Infinity && cluster.clock.setTimer(ms, resolve));
  let started = 0;
  const stateMachine = () => {
    const [id, ledger] = [(started += 1), new LedgerStateMachine()];
    return {
      snapshot: () => ledger.snapshot(),
      restore: ledger.restore.bind(ledger),
      apply: (entries: Parameters<LedgerStateMachine['apply']>[0]) =>
        applyMs.has(id)
          ? sleep(applyMs.get(id) ?? 0).then(() => ledger.apply(entries))
          : ledger.apply(entries),
    };
  };
  const attach = vi.spyOn(MemoryNetwork.prototype, 'attach');
  const cluster: Cluster = await Cluster.start({ ...options, stateMachine });
  const handlers = new Map<NodeId, TransportHandler>(attach.mock.calls);
  attach.mockRestore();
  const leader = await cluster.leader();
  const { clock } = cluster;
  await clock.advance(1_000);
  const [warnings, leaders]: [string[], { id: number; atMs: number }[]] = [[], []];
  for (const node of cluster.nodes) {
    const { logStore } = cluster.site(node.id);
    const append = logStore.append.bind(logStore);
    logStore.append = (batch) =>
      writeMs.has(node.id) && batch.entries.length > 0
        ? sleep(writeMs.get(node.id) ?? 0).then(() => append(batch))
        : append(batch);
    node.on('warning', ({ message }) => warnings.push(message));
    node.on(
      'roleChange',
      ({ role }) => role === 'leader' && leaders.push({ id: node.id, atMs: clock.now() }),
    );
  }
  const followers = cluster.nodes.filter((node) => node !== leader);
  /** Proposes on whichever member leads, without waiting for the result. */
  const write = () =>
    void cluster.nodes
      .find((node) => node.status().role === 'leader')
      ?.propose('x')
      .catch(() => undefined);
  const signalEnd = () => followers.forEach(({ id }) => handlers.get(id)?.unreachable(leader.id, 'ended'));
  return { applyMs, clock, cluster, followers, leader, leaders, signalEnd, warnings, write, writeMs };
}

type Group = Awaited<ReturnType<typeof start>>;

const ENDS = {
  'a crash': async ({ cluster, leader, signalEnd }: Group) => {
    await cluster.crash(leader.id);
    signalEnd();
  },
  'a power cut': ({ cluster, leader }: Group) => cluster.crash(leader.id),
  'a stop': ({ clock, leader }: Group) => clock.resolve(leader.stop()),
  'a transfer': ({ clock, leader }: Group) => clock.resolve(leader.transferLeadership()),
};

describe.each([3, 5])('among %i voters', (voters) => {
  it.each(Object.entries(ENDS))('only one can apply entries, and it leads after %s', async (_name, end) => {
    for (let seed = 1; seed <= 3; seed += 1) {
      const group = await start({ seed, voters });
      const healthy = group.followers.at(-1) ?? expect.fail();
      for (const node of group.followers) if (node !== healthy) group.applyMs.set(node.id, Infinity);
      group.write();
      await group.clock.advance(7_000);
      await end(group);
      await group.clock.advance(2_500);
      expect(group.leaders.map(({ id }) => id)).toEqual([healthy.id]);
      expect((await group.clock.resolve(healthy.propose('y'))).result).toBe(2);
    }
  });
});

it('a member that applies a long backlog lets the others go first', async () => {
  const group = await start({ options: { applyMaxEntries: 1, applyMaxBytes: 1 } });
  const [behind = expect.fail(), current] = group.followers;
  group.applyMs.set(behind.id, 300);
  for (let count = 0; count < 100; count += 1) group.write();
  await group.clock.advance(7_000);
  expect((await group.clock.resolve(behind.health())).problems).toContainEqual(
    expect.stringContaining('seconds behind its log'),
  );
  await ENDS['a crash'](group);
  await group.clock.advance(200);
  expect([group.leaders.map(({ id }) => id), group.warnings]).toEqual([[current?.id], []]);
});

it('a transfer to a member that cannot lead is refused, until that member has recovered', async () => {
  const { applyMs, clock, cluster, followers, leader, write } = await start();
  const { id } = followers[0] ?? expect.fail();
  applyMs.set(id, 10_000);
  write();
  await clock.advance(7_000);
  expect(await cluster.failure(leader.transferLeadership(id))).toMatchObject({
    code: 'transferTimeout',
    message: expect.stringContaining('cannot lead now') as string,
  });
  await clock.advance(5_000);
  await clock.resolve(leader.transferLeadership(id));
  expect((await cluster.leader()).id).toBe(id);
});

it('a leader whose apply hangs hands over within seven seconds, and not to a member that hangs too', async () => {
  const { applyMs, clock, followers, leader, leaders, write } = await start();
  const [hanging = expect.fail(), healthy = expect.fail()] = followers;
  for (const { id } of [leader, hanging]) applyMs.set(id, Infinity);
  write();
  await clock.advance(7_000);
  expect(leaders.map(({ id }) => id)).toEqual([healthy.id]);
  expect((await clock.resolve(healthy.propose('y'))).result).toBe(2);
});

it('a hanging member with the longest log wins the election, and hands over', async () => {
  const { applyMs, clock, cluster, followers, leader, leaders, write } = await start();
  const [hanging = expect.fail(), healthy = expect.fail()] = followers;
  applyMs.set(hanging.id, Infinity);
  write();
  await clock.advance(7_000);
  cluster.network.setFilter(({ to, type }) => to !== healthy.id || type !== 'MsgApp');
  await clock.resolve(leader.propose('y'));
  await cluster.crash(leader.id);
  cluster.network.setFilter(undefined);
  await clock.advance(10_000);
  expect(leaders.map(({ id }) => id)).toEqual([hanging.id, healthy.id]);
  expect((await clock.resolve(healthy.propose('z'))).result).toBe(3);
});

it.each([
  ['applyMs', [6_000, 5_500, 4_000]],
  ['applyMs', [20_000, 18_000, 15_000]],
  ['applyMs', [Infinity, Infinity, Infinity]],
  ['writeMs', [1_500, 1_200, 900]],
  ['writeMs', [8_000, 7_000, 6_000]],
] as const)('the leadership stays if all members have a %s of about %j', async (what, times) => {
  for (const pauseMs of [1_000, 45_000]) {
    const group = await start();
    [group.leader, ...group.followers].forEach(({ id }, at) => group[what].set(id, times[at] ?? 0));
    for (let elapsedMs = 0; elapsedMs < 90_000; elapsedMs += pauseMs) {
      group.write();
      await group.clock.advance(pauseMs);
    }
    expect(group.leaders).toEqual([]);
  }
});

it('a leader that hangs for good hands over to a member that is only slow', async () => {
  const { applyMs, clock, cluster, leader, write } = await start();
  for (const { id } of cluster.nodes) applyMs.set(id, id === leader.id ? Infinity : 3_000);
  for (let rounds = 0; rounds < 9; rounds += 1) {
    write();
    await clock.advance(4_000);
  }
  expect(await cluster.leader()).not.toBe(leader);
});

describe('a job that keeps failing', () => {
  const runJob = (nodes: readonly RaftNode<number>[], fails: (id: number) => boolean) => {
    const worked: number[] = [];
    for (const node of nodes)
      node.whileLeading(() => {
        if (fails(node.id)) throw new Error('this host cannot reach the mail server');
        worked.push(node.id);
      });
    return worked;
  };

  it.each([3, 5])('reaches the only one of %i members on which it works', async (voters) => {
    const { clock, cluster, followers } = await start({ voters });
    const { id: working } = followers.at(-1) ?? expect.fail();
    const worked = runJob(cluster.nodes, (id) => id !== working);
    await clock.advance(voters * 3_000);
    expect([worked, (await cluster.leader()).id]).toEqual([[working], working]);
  });

  it('also moves if each failure takes minutes', async () => {
    const { clock, cluster, leader } = await start({ options: { tickIntervalMs: 500, electionTicks: 4 } });
    leader.whileLeading(
      () => new Promise((_, reject) => clock.setTimer(127_000, () => reject(new Error('no route')))),
    );
    for (let minutes = 0; minutes < 7; minutes += 1) await clock.advance(60_000);
    expect(await cluster.leader()).not.toBe(leader);
  });

  it('moves with growing pauses if it fails everywhere', async () => {
    const { clock, cluster, leaders } = await start({ options: { tickIntervalMs: 500, electionTicks: 4 } });
    runJob(cluster.nodes, () => true);
    for (let minutes = 0; minutes < 10; minutes += 1) await clock.advance(60_000);
    const terms = leaders.slice(1).map(({ atMs }, at) => atMs - (leaders[at]?.atMs ?? 0));
    expect(terms[0]).toBeLessThan(5_000);
    expect(terms.at(-1)).toBeGreaterThan(60_000);
    expect(leaders.length).toBeLessThan(20);
  });

  it('stays after two failures', async () => {
    const { clock, cluster, leader, leaders } = await start();
    let failures = 0;
    const worked = runJob(cluster.nodes, () => (failures += 1) <= 2);
    await clock.advance(10_000);
    expect([worked, leaders]).toEqual([[leader.id], []]);
  });
});

it.each([
  [3_000, ['start', 'end', 'start'], []],
  [60_000, ['start', 'start'], [expect.stringContaining('its last run has not ended 10 seconds after')]],
])('after two quick handovers, a job waits for a clean-up of %i ms', async (cleanUpMs, expected, warned) => {
  const { clock, followers, leader, warnings } = await start();
  const events: string[] = [];
  leader.whileLeading(async ({ signal }) => {
    events.push('start');
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    await new Promise<void>((resolve) => clock.setTimer(cleanUpMs, resolve));
    events.push('end');
  });
  await clock.advance(100);
  const other = followers[0] ?? expect.fail();
  await clock.resolve(leader.transferLeadership(other.id));
  await clock.resolve(other.transferLeadership(leader.id));
  await clock.advance(2_500);
  expect(events).toEqual(['start']);
  await clock.advance(8_000);
  expect([events, warnings]).toEqual([expected, warned]);
});
