/** How an observer waits in the queue for a CPU. */
import { describe, expect, it } from 'vitest';
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import type { RoomRequest } from '../../src/slurm/observe/room.ts';
import { Cluster, OUTAGE, type ClusterNode } from './cluster.ts';

const ROLLOUT = { state: 'drained', reason: 'pact-rollout' };
const DOWN = { state: 'down', reason: 'fan' };

const heldOn = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `pact-test-placeholder RUNNING ${name}`);

const awaitRoom = (
  cluster: Cluster,
  candidates: readonly string[],
  request: Partial<RoomRequest> = {},
  signal = new AbortController().signal,
): ReturnType<SlurmHooks['awaitRoom']> =>
  new SlurmHooks(cluster.host, '').awaitRoom(
    { candidates, isBefore: true, needsPeer: false, ...request },
    signal,
  );

/** The nodes n1, n2 and so on, each with a user's job until the given second. */
function busyUntil(...ends: readonly number[]): Cluster {
  const cluster = new Cluster(ends.map((_, at) => `n${String(at + 1)}`));
  for (const [at, endsAt] of ends.entries()) cluster.addJob(`n${String(at + 1)}`, { endsAt });
  return cluster;
}

describe('no placeholder is needed', () => {
  it.each([
    ['one of the candidates is idle', [9, 0], ['n1', 'n2'], false, 'n2'],
    ['its peer is idle too', [0, 0], ['n1'], true, 'n1'],
    ['the cluster has no peer', [0], ['n1'], true, 'n1'],
    ['any node is idle for a login node', [9, 0], ['login1'], true, undefined],
  ])('if %s', async (_, ends, candidates, needsPeer, node) => {
    const cluster = busyUntil(...ends);
    expect([await awaitRoom(cluster, candidates, { needsPeer }), cluster.submitted]).toEqual([{ node }, []]);
  });

  it("if it could displace a user's job", async () => {
    const cluster = busyUntil(9);
    cluster.config = 'PreemptMode = REQUEUE';
    expect([await awaitRoom(cluster, ['n1']), cluster.submitted]).toEqual([{}, []]);
  });

  it('if one already runs there', async () => {
    const cluster = new Cluster(['n1', 'n2', 'n3']);
    cluster.addJob('n1');
    for (const name of ['n3', 'n2']) cluster.addPlaceholder(name);
    expect([await awaitRoom(cluster, ['n1', 'n2']), cluster.leftovers]).toEqual([
      { node: 'n2' },
      heldOn('n3', 'n2'),
    ]);
  });
});

it.each([
  ['PENDING', 'Priority', heldOn('n1')],
  ['PENDING', 'Nodes required for job are DOWN', heldOn('n1')],
  ['PENDING', 'JobHeldUser', []],
  ['PENDING', 'QOSResources', []],
  ['COMPLETED', 'None', []],
])('an idle node is claimed only against a job that could take it: %s, %s', async (state, reason, held) => {
  const cluster = busyUntil(0);
  cluster.addJob('', { state, reason });
  expect([await awaitRoom(cluster, ['n1']), cluster.leftovers]).toEqual([{ node: 'n1' }, held]);
});

it.each([
  [['n1'], 'n1'],
  [['n1', 'n2'], 'n2'],
  [['n1', 'n2', 'n3', 'n4'], 'n3'],
])('among %j, the placeholder gets %s, which is free first', async (candidates, node) => {
  const cluster = busyUntil(90, 60, 10, 30);
  expect([await awaitRoom(cluster, candidates), cluster.leftovers]).toEqual([{ node }, heldOn(node)]);
  expect(cluster.submitted).toMatchObject([{ isFirst: true }]);
});

it.each([
  [['gpu', 'cpu*'], 'n1'],
  [['cpu*'], 'n1'],
  [['gpu'], 'n2'],
])('a placeholder prefers the default partition, if n1 is in %j', async (partitions, node) => {
  const cluster = busyUntil(10, 30);
  cluster.change('n1', { partitions });
  expect(await awaitRoom(cluster, ['n1', 'n2'])).toEqual({ node });
});

it('a placeholder waits in another partition if the candidates are only there', async () => {
  const cluster = busyUntil(30, 10);
  for (const name of ['n1', 'n2']) cluster.change(name, { partitions: ['gpu'] });
  expect(await awaitRoom(cluster, ['n1', 'n2'])).toEqual({ node: 'n2' });
});

it.each([
  ['infinite', 15, 890],
  ['1:00:00', 15, 890],
  ['30:00', 15, 890],
  ['10:00', 10, 590],
])(
  'in a partition with the limit %s, a placeholder asks for %d minutes and ends in time',
  async (limit, minutes, seconds) => {
    const cluster = busyUntil(1);
    cluster.timeLimit = limit;
    await awaitRoom(cluster, ['n1']);
    expect(cluster.submitted[0]?.options).toEqual(
      expect.arrayContaining([`--time=${String(minutes)}`, `--wrap=sleep ${String(seconds)}`, '--nodes=1']),
    );
  },
);

it.each<[Partial<ClusterNode>, boolean, boolean, string | undefined, readonly string[]]>([
  [ROLLOUT, true, true, 'n1', ['pact-test-placeholder PENDING']],
  [ROLLOUT, true, false, 'n1', []],
  [ROLLOUT, false, true, undefined, []],
  [DOWN, true, true, undefined, []],
])(
  'the observer does not wait for a node that is %j (before: %s, queue: %s)',
  async (status, isBefore, hasQueue, node, leftovers) => {
    const cluster = new Cluster([{ name: 'n1', ...status }]);
    if (hasQueue) cluster.addJob('', { state: 'PENDING' });
    expect([await awaitRoom(cluster, ['n1'], { isBefore }), cluster.leftovers]).toEqual([
      { node },
      leftovers,
    ]);
  },
);

it('a candidate in service is preferred to a drained one', async () => {
  const cluster = busyUntil(0, 10);
  cluster.change('n1', ROLLOUT);
  expect(await awaitRoom(cluster, ['n1', 'n2'])).toEqual({ node: 'n2' });
});

describe('during the wait', () => {
  /** Runs `event` once, after five seconds. */
  function meanwhile(cluster: Cluster, event: () => unknown): void {
    let isDone = false;
    cluster.on(/^squeue/u, () => {
      if (isDone || cluster.now < 5) return undefined;
      isDone = true;
      event();
      return undefined;
    });
  }

  it.each([
    [['n1'], undefined, []],
    [['n1', 'n2'], 'n2', heldOn('n2')],
  ])('the loss of n1 leaves of %j: %s', async (candidates, node, leftovers) => {
    const cluster = busyUntil(60, 60);
    meanwhile(cluster, () => cluster.change('n1', DOWN));
    expect([await awaitRoom(cluster, candidates), cluster.leftovers]).toEqual([{ node }, leftovers]);
  });

  it.each([
    ['CANCELLED', 'n1'],
    ['FAILED', undefined],
  ])('only a canceled placeholder is replaced: %s', async (state, node) => {
    const cluster = busyUntil(30);
    meanwhile(cluster, () => Object.assign(cluster.submitted[0] ?? {}, { state }));
    expect(await awaitRoom(cluster, ['n1'])).toEqual({ node });
  });

  it('the controller can restart', async () => {
    const cluster = busyUntil(30);
    cluster.on(/^squeue/u, () => (cluster.now > 5 && cluster.now < 90 ? OUTAGE : undefined));
    expect(await awaitRoom(cluster, ['n1'])).toEqual({ node: 'n1' });
  });

  it('a limit that refuses the placeholder is the failure', async () => {
    const cluster = busyUntil(30);
    cluster.obstacle = () => 'PartitionTimeLimit';
    expect([await awaitRoom(cluster, ['n1']), cluster.leftovers]).toEqual([
      { failure: 'job 102 cannot start: PartitionTimeLimit' },
      [],
    ]);
  });

  it('an abort cancels the placeholder, and no other job', async () => {
    const [cluster, abort] = [busyUntil(Infinity), new AbortController()];
    meanwhile(cluster, () => abort.abort(new Error('paused')));
    await expect(awaitRoom(cluster, ['n1'], {}, abort.signal)).rejects.toThrow('paused');
    expect(cluster.jobs.map(({ state }) => state)).toEqual(['RUNNING', 'CANCELLED']);
  });

  it('the first CPU stays taken until a peer has one, however short its limit is', async () => {
    const cluster = busyUntil(0, 300);
    cluster.timeLimit = '4:00';
    expect(await awaitRoom(cluster, ['n1'], { needsPeer: true })).toEqual({ node: 'n1' });
    expect(cluster.leftovers.toSorted()).toEqual(heldOn('n1', 'n2'));
    expect(cluster.submitted.map(({ state }) => state)).not.toContain('COMPLETED');
  });

  it.each([ROLLOUT, DOWN])('a peer that is %j is not awaited', async (status) => {
    const cluster = busyUntil(0, 0);
    cluster.change('n2', status);
    expect([await awaitRoom(cluster, ['n1'], { needsPeer: true }), cluster.leftovers]).toEqual([
      { node: 'n1' },
      heldOn('n1'),
    ]);
  });

  it('a peer is no longer awaited once the first node is lost', async () => {
    const cluster = busyUntil(0, Infinity);
    meanwhile(cluster, () => cluster.change('n1', DOWN));
    expect(await awaitRoom(cluster, ['n1'], { needsPeer: true })).toEqual({ node: 'n1' });
  });
});
