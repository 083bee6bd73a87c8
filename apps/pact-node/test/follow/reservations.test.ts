/** How an observer keeps the reservations of its bundle, and when it lets them end. */
import { rmSync } from 'node:fs';
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { ReservationOrder } from '@pact-journal/journal-state/internal/rollouts';
import { expect, it } from 'vitest';
import { Driver } from '../../src/follow/driver.ts';
import type { Invocation } from '../../src/invocation.ts';
import { ACCOUNT, Cluster, OUTAGE } from '../slurm/cluster.ts';
import { ComputeNode } from '../slurm/compute-node.ts';
import { orderFor } from '../slurm/observing.ts';
import { ObserverModel, STAMP } from './observer-model.ts';

const reserving = (rollout: number, ...nodes: readonly string[]): ReservationOrder => ({
  entry: 9,
  rollout,
  nodes,
});
const ONE = { reservations: [reserving(7, 'n1')] };

function setUp(): { cluster: Cluster; observer: ObserverModel; leases: () => readonly string[] } {
  const cluster = new Cluster(['n1', 'n2', 'n3']);
  const leases = (): readonly string[] =>
    cluster.reservations.all.map(({ end, name, nodes }) => `${name} ${nodes} until ${String(end)}`);
  return { cluster, leases, observer: new ObserverModel(cluster) };
}

it('reserves at once, and renews the lease every minute after asking the journal', async () => {
  const { leases, observer } = setUp();
  await observer.follow(ONE, 59);
  expect([leases(), observer.questions]).toEqual([['pact-test-7 n1 until 600'], []]);
  await observer.pass(61);
  expect([leases(), observer.questions]).toEqual([
    ['pact-test-7 n1 until 720'],
    [`7 ${STAMP}\n`, `7 ${STAMP}\n`],
  ]);
});

it.each(['leaderless', 'unreachable'] as const)(
  'lets the lease end while the journal is %s, and reserves again afterward',
  async (journal) => {
    const { cluster, leases, observer } = setUp();
    await observer.follow(ONE, 60);
    observer.journal = journal;
    await observer.pass(600);
    expect([leases(), cluster.reservations.on('n1')]).toEqual([['pact-test-7 n1 until 660'], []]);
    observer.journal = 'led';
    await observer.pass(5);
    expect(leases()).toEqual(['pact-test-7 n1 until 1265']);
  },
);

it('retries every five seconds while Slurm fails', async () => {
  const { cluster, leases, observer } = setUp();
  cluster.on(/create/u, () => (cluster.now < 7 ? OUTAGE : undefined));
  await observer.follow(ONE, 60);
  expect(leases()).toEqual(['pact-test-7 n1 until 610']);
});

it("follows each rollout's nodes, and leaves an unchanged reservation alone", async () => {
  const { leases, observer } = setUp();
  await observer.follow({ reservations: [reserving(7, 'n1', 'n2'), reserving(8, 'n3')] }, 30);
  await observer.follow({ reservations: [reserving(7, 'n2'), reserving(8, 'n3')] }, 29);
  expect(leases()).toEqual(['pact-test-7 n2 until 630', 'pact-test-8 n3 until 600']);
  await observer.pass(1);
  expect(leases()).toEqual(['pact-test-7 n2 until 630', 'pact-test-8 n3 until 660']);
});

it('never opens a chosen node while it narrows a reservation', async () => {
  const { cluster, observer } = setUp();
  await observer.follow({ reservations: [reserving(7, 'n1', 'n2')] });
  const jobs = ['n1', 'n2'].map((name) => cluster.queueJob(name));
  await observer.follow(ONE, 60);
  expect(jobs.map(({ state }) => state)).toEqual(['PENDING', 'RUNNING']);
});

it('ends a reservation that the bundle no longer has, for good', async () => {
  const { leases, observer } = setUp();
  await observer.follow({ reservations: [reserving(7, 'n1'), reserving(8, 'n3')] });
  await observer.follow({ reservations: [reserving(8, 'n3')] }, 120);
  expect([leases(), observer.log]).toEqual([['pact-test-8 n3 until 720'], []]);
});

it('does not let a slow deletion remove the next reservation of the same rollout', async () => {
  const { cluster, leases, observer } = setUp();
  cluster.on(/delete/u, () => (cluster.now < 10 ? OUTAGE : undefined));
  await observer.follow(ONE);
  await observer.follow({}, 1);
  await observer.follow({ reservations: [reserving(7, 'n2')] }, 30);
  expect(leases()).toEqual([expect.stringMatching(/^pact-test-7 n2 /u)]);
});

it.each<[string, readonly Partial<BundleHeader>[]]>([
  ['ends with the test', [{}]],
  ['ends in the next bundle', [ONE, {}]],
  ['moves to another node', [{ reservations: [reserving(7, 'n2')] }]],
])('lets a canceled test restore its drain first if the reservation %s', async (_, bundles) => {
  const { cluster, observer } = setUp();
  cluster.change('n1', { state: 'drained', reason: 'pact-rollout' });
  cluster.obstacle = ({ user }) => (user === ACCOUNT ? 'None' : undefined);
  cluster.on(/State=DRAIN/u, () => (cluster.now < 10 ? OUTAGE : undefined));
  await observer.follow({ ...ONE, observe: [orderFor(['n1'], { reserves: true })] }, 2);
  const waiting = cluster.queueJob('n1');
  for (const bundle of bundles) await observer.follow(bundle, 1);
  await observer.pass(30);
  expect([waiting.state, cluster.nodes[0]?.state, cluster.reservations.on('n1')]).toEqual([
    'PENDING',
    'drained',
    [],
  ]);
});

it.each<[string, (cluster: Cluster) => unknown]>([
  ['Unable to contact slurm controller', (cluster) => cluster.on(/delete/u, OUTAGE)],
  ['the observer has no Slurm support', ({ host }) => rmSync(`${host.root}/etc/pact/slurm`)],
])('logs why a reservation outlasts its rollout: %s', async (reason, fault) => {
  const { cluster, leases, observer } = setUp();
  await observer.follow(ONE);
  fault(cluster);
  await observer.follow({}, 120);
  expect([leases(), observer.log]).toEqual([
    ['pact-test-7 n1 until 600'],
    [`pact-node: rollout-7: its reservation ends only with its lease: ${reason}\n`],
  ]);
});

it.each<[string, boolean | undefined, (node: Cluster) => unknown]>([
  ['its own rollout has reserved it', false, ({ reservations }) => reservations.add('pact-test-7', 'n1')],
  ['another rollout has reserved it', true, ({ reservations }) => reservations.add('pact-test-8', 'n1')],
  ['the controller does not respond', undefined, (node) => node.on(/show reservation/u, OUTAGE)],
  ['it has no Slurm support', undefined, ({ host }) => rmSync(`${host.root}/etc/pact/slurm`)],
])('if %s, a canary finds itself unreserved: %s', async (_, isUnreserved, prepare) => {
  const node = new ComputeNode();
  prepare(node);
  const driver = new Driver({ host: node.host } as Invocation);
  expect(await driver.checkReservation({ type: 'checkReservation', id: 7, hasRebooted: true })).toEqual({
    hasRebooted: true,
    isUnreserved,
  });
});
