import { describe, expect, it } from 'vitest';
import { toNodeId } from '../../../src/core/ids.ts';
import type { Message, RaftNode } from '../../../src/index.ts';
import { bytes, Cluster, member, type ClusterOptions, type NodeOptions } from '../cluster.ts';

const FOUR = toNodeId(4);

async function fill(cluster: Cluster, node: RaftNode<number>, count: number, size = 20): Promise<void> {
  const outcomes = Array.from({ length: count }, (_, index) =>
    node.propose(bytes(`${index} ${'x'.repeat(size)}`)),
  );
  await cluster.clock.resolve(Promise.all(outcomes));
}

const SMALL: NodeOptions = {
  snapshotIntervalEntries: 100,
  logRetentionEntries: 10,
  logRetentionMaxEntries: 20,
};

describe('taking snapshots', () => {
  it('happens automatically after a number of entries, and compacts the log', async () => {
    const cluster = await Cluster.start({ options: SMALL });
    const leader = await cluster.leader();
    await fill(cluster, leader, 250);
    await cluster.converge(leader);
    await cluster.clock.advance(1000);
    for (const node of cluster.nodes) {
      const { snapshot, firstIndex, lastIndex } = node.status();
      expect(snapshot?.index).toBeGreaterThan(lastIndex - 150);
      expect(firstIndex).toBe((snapshot?.index ?? 0) - 10 + 1);
    }
    await cluster.stopAll();
  });

  it('happens automatically after a number of bytes', async () => {
    const cluster = await Cluster.start({ voters: 1, options: { snapshotIntervalBytes: 10_000 } });
    const leader = await cluster.leader();
    await fill(cluster, leader, 5, 3000);
    await cluster.clock.advance(1000);
    expect(leader.status().snapshot?.index).toBeGreaterThan(4);
    await cluster.stopAll();
  });

  it('compacts large entries earlier, so that they do not fill the disk', async () => {
    const cluster = await Cluster.start({
      options: { snapshotIntervalBytes: 30_000, logRetentionBytes: 20_000 },
    });
    const leader = await cluster.leader();
    for (let round = 0; round < 10; round++) await fill(cluster, leader, 10, 1_000);
    await cluster.converge(leader);
    await cluster.clock.advance(1_000);
    for (const node of cluster.nodes) {
      const { snapshot, firstIndex } = node.status();
      const kept = (snapshot?.index ?? 0) - firstIndex + 1;
      expect(kept).toBeGreaterThan(0);
      expect(kept).toBeLessThanOrEqual(20);
    }
    await cluster.stopAll();
  });

  it('on request includes all applied entries, and is not repeated without new ones', async () => {
    const cluster = await Cluster.start({ voters: 1 });
    const leader = await cluster.leader();
    await fill(cluster, leader, 5);
    const [first, second] = await cluster.clock.resolve(Promise.all([leader.snapshot(), leader.snapshot()]));
    expect(first.meta.index).toBe(leader.status().appliedIndex);
    expect(second).toEqual(first);
    expect(first.meta.members).toEqual([member(toNodeId(1))]);
    await cluster.stopAll();
  });

  it('is postponed while the disk is full, and the node continues', async () => {
    let full = false;
    const noRoom = Object.assign(new Error('ENOSPC'), { temporary: true });
    const cluster = await Cluster.start({
      voters: 1,
      snapshotStore: () => ({ beforeSync: () => (full ? Promise.reject(noRoom) : Promise.resolve()) }),
    });
    const leader = await cluster.leader();
    await fill(cluster, leader, 5);
    full = true;
    expect(await cluster.failure(leader.snapshot())).toMatchObject({ code: 'storageFull' });
    await fill(cluster, leader, 5);
    expect(leader.status()).toMatchObject({ lifecycle: 'running', role: 'leader' });
    full = false;
    await cluster.clock.advance(15_000);
    expect(leader.status().snapshot?.index).toBe(leader.status().appliedIndex);
    await cluster.stopAll();
  });

  it('does not block commits', async () => {
    let release: (() => void) | undefined;
    let slow = false;
    const cluster = await Cluster.start({
      voters: 1,
      options: SMALL,
      snapshotStore: () => ({
        beforeSync: () => {
          if (!slow) return Promise.resolve();
          return new Promise((resolve) => {
            release = resolve;
          });
        },
      }),
    });
    const leader = await cluster.leader();
    await fill(cluster, leader, 10);
    slow = true;
    const saving = leader.snapshot();
    await fill(cluster, leader, 50);
    expect(leader.status().snapshot?.index).toBeLessThan(10);
    slow = false;
    release?.();
    const saved = await cluster.clock.resolve(saving);
    expect(saved.meta.index).toBeLessThan(leader.status().appliedIndex - 40);
    await cluster.stopAll();
  });
});

describe('a follower that needs compacted entries', () => {
  async function lagging(
    options: ClusterOptions = {},
  ): Promise<{ cluster: Cluster; leader: RaftNode<number>; lagging: RaftNode<number> }> {
    const cluster = await Cluster.start({ options: SMALL, ...options });
    const leader = await cluster.leader();
    const follower = cluster.follower(leader);
    await fill(cluster, leader, 5);
    cluster.network.isolate(follower.id);
    await fill(cluster, leader, 500);
    expect(leader.status().firstIndex).toBeGreaterThan(follower.status().lastIndex + 1);
    return { cluster, leader, lagging: follower };
  }

  it('gets the snapshot of the leader, and then the entries after it', async () => {
    const { cluster, leader, lagging: follower } = await lagging();
    const installed: number[] = [];
    follower.on('snapshotInstalled', ({ snapshot }) => installed.push(snapshot.meta.index));
    cluster.network.heal();
    await cluster.converge(leader);
    expect(installed).toHaveLength(1);
    expect(cluster.site(follower.id).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
    await cluster.clock.resolve(leader.propose(bytes('after')));
    await cluster.converge(leader);
    expect(cluster.site(follower.id).stateMachine.texts.at(-1)).toBe('after');
    await cluster.stopAll();
  });

  it('catches up even if transfers fail, and receives no chunk twice', async () => {
    const { cluster, leader, lagging: follower } = await lagging({ seed: 5 });
    let failures = 0;
    follower.on('snapshotTransfer', ({ phase }) => {
      if (phase === 'failed') failures++;
    });
    cluster.network.setFaults({ transferFailureProbability: 0.5 });
    cluster.network.heal();
    await cluster.converge(leader);
    expect(failures).toBeGreaterThan(0);
    expect(cluster.site(follower.id).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
    expect(cluster.site(follower.id).snapshotStore.fetchedBytes).toBeLessThanOrEqual(
      leader.status().snapshot?.sizeBytes ?? 0,
    );
    await cluster.stopAll();
  });

  it('catches up from the next leader if the first one crashes during the transfer', async () => {
    const { cluster, leader, lagging: follower } = await lagging();
    cluster.network.setFaults({ transferFailureProbability: 1 });
    cluster.network.heal();
    await cluster.clock.until(() => follower.status().receivingSnapshot);
    await cluster.crash(leader.id);
    cluster.network.setFaults({ transferFailureProbability: 0 });
    const next = await cluster.leader();
    await cluster.clock.resolve(next.propose(bytes('after')));
    await cluster.converge(next);
    expect(cluster.site(follower.id).stateMachine.texts.at(-1)).toBe('after');
    await cluster.stopAll();
  });

  it('catches up soon after it crashed during the transfer', async () => {
    const { cluster, leader, lagging: follower } = await lagging();
    cluster.network.setFaults({ transferFailureProbability: 1 });
    cluster.network.heal();
    await cluster.clock.until(() => follower.status().receivingSnapshot);
    await cluster.crash(follower.id);
    cluster.network.setFaults({ transferFailureProbability: 0 });
    await cluster.clock.advance(1000);
    const back = await cluster.startNode(follower.id);
    await cluster.clock.advance(2000);
    expect(back.status().appliedIndex).toBe(leader.status().appliedIndex);
    await cluster.stopAll();
  });

  it('catches up even if it never confirmed a snapshot', async () => {
    const {
      cluster,
      leader,
      lagging: follower,
    } = await lagging({ options: { ...SMALL, snapshotTimeoutMs: 2000 } });
    let dropped = 0;
    cluster.network.setFilter((message) => {
      if (message.type !== 'MsgSnap' || dropped >= 2) return true;
      dropped++;
      return false;
    });
    cluster.network.heal();
    await cluster.converge(leader);
    expect(dropped).toBe(2);
    expect(follower.status().appliedIndex).toBe(leader.status().appliedIndex);
    await cluster.stopAll();
  });

  it('gets the next snapshot at once if the log was compacted during the transfer', async () => {
    const { cluster, leader, lagging: follower } = await lagging();
    const held: Message[] = [];
    cluster.network.setFilter((message) => {
      if (message.type === 'MsgAppResp' && message.from === follower.id && !message.reject)
        held.push(message);
      return !held.includes(message);
    });
    cluster.network.heal();
    await cluster.clock.advance(1000);
    expect(held).not.toEqual([]);
    await fill(cluster, leader, 300);
    await cluster.clock.advance(1000);
    cluster.network.setFilter(undefined);
    cluster.site(follower.id).transport?.send(leader.id, held);
    await cluster.clock.advance(3000);
    expect(follower.status().appliedIndex).toBe(leader.status().appliedIndex);
    await cluster.stopAll();
  });

  it('applies its committed entries first', async () => {
    const cluster = await Cluster.start({
      options: { ...SMALL, applyMaxEntries: 1, messageMaxBytes: 1 << 20 },
    });
    const leader = await cluster.leader();
    const follower = cluster.follower(leader);
    // It receives entries, but not the commit index.
    cluster.network.setFilter(
      ({ to, type, entries }) => to !== follower.id || (type === 'MsgApp' && entries.length > 1),
    );
    await fill(cluster, leader, 60);
    cluster.network.isolate(follower.id);
    await fill(cluster, leader, 300);
    const before = follower.status();
    expect(before.lastIndex - before.appliedIndex).toBeGreaterThan(50);
    let installedAfter: number | undefined;
    follower.on('snapshotInstalled', () => {
      installedAfter = cluster.site(follower.id).stateMachine.records.length;
    });
    // The commit index arrives first. The snapshot arrives while the sixty entries are applied one by one.
    cluster.network.setFilter(undefined);
    cluster.network.heal();
    await cluster.converge(leader);
    expect(installedAfter).toBeGreaterThan(60);
    expect(follower.status().fatal).toBeUndefined();
    expect(cluster.site(follower.id).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
    await cluster.stopAll();
  });

  it('ignores a snapshot that is not newer than its commit index', async () => {
    const { cluster, leader, lagging: follower } = await lagging();
    const snapshots: Parameters<Parameters<typeof cluster.network.setFilter>[0] & object>[0][] = [];
    cluster.network.setFilter((message) => {
      if (message.type === 'MsgSnap') snapshots.push(message);
      return true;
    });
    cluster.network.heal();
    await cluster.converge(leader);
    await fill(cluster, leader, 50);
    await cluster.converge(leader);
    const { appliedIndex } = follower.status();
    let transfers = 0;
    follower.on('snapshotTransfer', () => {
      transfers++;
    });
    const late = snapshots[0];
    if (late === undefined) throw new Error('no snapshot was sent');
    cluster.network.send(leader.id, follower.id, [late, late]);
    await cluster.clock.advance(1000);
    expect(follower.status().appliedIndex).toBeGreaterThanOrEqual(appliedIndex);
    expect(transfers).toBe(0);
    await cluster.clock.resolve(leader.propose(bytes('after')));
    await cluster.converge(leader);
    expect(cluster.site(follower.id).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
    await cluster.stopAll();
  });
});

describe('a new learner', () => {
  it('of a group with a long log catches up under load', async () => {
    const cluster = await Cluster.start({ options: SMALL, faults: { latencyMsMin: 1, latencyMsMax: 3 } });
    const leader = await cluster.leader();
    await fill(cluster, leader, 300);
    await cluster.startNode(FOUR);
    await cluster.clock.resolve(leader.addLearner(member(FOUR)));
    for (let round = 0; round < 20; round++) await fill(cluster, leader, 20);
    await cluster.converge(leader);
    expect(cluster.site(4).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
    await cluster.stopAll();
  });
});
