/** Tests `/ready`, which shows if a node should get traffic. */
import { afterEach, describe, expect, test } from 'vitest';
import { withClock } from '../../support/clock.ts';
import type { ClusterFacts } from '@pact-journal/journal/internal/member';
import { readiness, type ReadinessSources } from '@pact-journal/raft-core/internal/health';
import { TestCluster, type TestNode } from '../../support/server/test-cluster.ts';

const FACTS: ClusterFacts = {
  nodeId: 2,
  groupId: 'group',
  clusterId: 'test',
  role: 'follower',
  leaderId: 1,
  term: 3,
  commitIndex: 10,
  appliedIndex: 10,
  firstIndex: 1,
  lastIndex: 10,
  snapshotIndex: 1,
  members: [],
};

function readinessOf(sources: Partial<ReadinessSources>): () => Promise<readonly string[]> {
  return readiness({
    facts: () => FACTS,
    stopping: () => false,
    fatal: () => undefined,
    waiting: () => undefined,
    caughtUp: () => Promise.resolve(),
    timeoutMs: 60_000,
    ...sources,
  });
}

describe('a node is', () => {
  test('ready after a quorum has confirmed that it has applied all committed entries', async () => {
    expect(await readinessOf({})()).toEqual([]);
  });

  test(
    'not ready if this takes too long',
    withClock(async (clock) => {
      const ask = readinessOf({ caughtUp: () => new Promise(() => undefined), timeoutMs: 30 });
      expect(await clock.settlesAfter(ask(), 30)).toEqual([
        'this member did not apply all committed entries within 30 ms',
      ]);
    }),
  );

  test('not ready without a confirmation or a leader, while it stops, and after a fatal error', async () => {
    const refused = readinessOf({
      caughtUp: () => Promise.reject(new Error('no leader confirmed the read')),
    });
    expect(await refused()).toEqual(['no leader confirmed the read']);
    expect(await readinessOf({ facts: () => ({ ...FACTS, leaderId: 0 }) })()).toEqual(['there is no leader']);
    expect(await readinessOf({ stopping: () => true })()).toEqual(['stopping']);
    expect(await readinessOf({ fatal: () => 'I/O error' })()).toEqual(['I/O error']);
  });

  test('not ready before it votes again, because the next member could then be stopped', async () => {
    for (const waiting of ['dataLost', 'starting'] as const)
      expect(await readinessOf({ waiting: () => waiting })()).toEqual([
        'this member does not vote yet: it waits for other members',
      ]);
    expect(await readinessOf({ waiting: () => 'joining' })()).toEqual([]);
  });

  test('checked with one confirmation for many requests at the same time', async () => {
    let rounds = 0;
    const ask = readinessOf({
      caughtUp: async () => {
        rounds += 1;
        await new Promise((resolve) => setImmediate(resolve));
      },
    });
    expect(await Promise.all([ask(), ask(), ask()])).toEqual([[], [], []]);
    expect(rounds).toBe(1);
    await ask();
    expect(rounds).toBe(2);
  });
});

describe('in a cluster', () => {
  let cluster: TestCluster | undefined;
  const statuses = (node: TestNode): Promise<readonly number[]> =>
    Promise.all(['/health', '/ready'].map(async (path) => (await node.http(path)).status));

  afterEach(async () => {
    await cluster?.stop();
  });

  test('members are healthy and ready, and a disconnected one is healthy but not ready', async () => {
    cluster = await TestCluster.start({ nodes: 3 });
    for (const node of cluster.running) await expect.poll(() => statuses(node)).toEqual([200, 200]);
    const [left, ...others] = cluster.running;
    if (left === undefined) throw new Error('three nodes run');
    for (const other of others) await other.kill('SIGKILL');
    await expect.poll(() => statuses(left)).toEqual([200, 503]);
  });
});
