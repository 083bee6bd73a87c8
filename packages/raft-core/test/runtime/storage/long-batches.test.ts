/** A batch of committed entries can take many turns. Everything else must work between them. */
import { describe, expect, it } from 'vitest';
import { toNodeId } from '../../../src/core/ids.ts';
import type { RaftNode } from '../../../src/index.ts';
import { bytes, Cluster, member, type NodeOptions } from '../cluster.ts';

const BURST_ENTRIES = 300;
const OPTIONS: NodeOptions = { applyMaxEntries: 2, snapshotIntervalEntries: 20, logRetentionEntries: 0 };

function burst(leader: RaftNode<number>): Promise<unknown> {
  return Promise.allSettled(Array.from({ length: BURST_ENTRIES }, () => leader.propose(bytes('+'))));
}

describe('in the middle of a batch', () => {
  it('a follower that has compacted its log takes over', async () => {
    const cluster = await Cluster.start({ options: OPTIONS });
    const leader = await cluster.leader();
    await cluster.converge(leader);
    const follower = cluster.follower(leader);
    const { firstIndex, lastIndex } = follower.status();
    let handover: Promise<unknown> | undefined;
    let appliedAtElection = Infinity;
    follower.on('applied', () => {
      if (follower.status().firstIndex > firstIndex + 10) handover ??= leader.transferLeadership(follower.id);
    });
    follower.on('roleChange', () => {
      appliedAtElection = Math.min(appliedAtElection, follower.status().appliedIndex);
    });
    await cluster.clock.resolve(burst(leader));
    await cluster.clock.until(() => handover !== undefined);
    await cluster.failure(handover ?? Promise.resolve());
    expect(follower.status()).toMatchObject({ lifecycle: 'running', role: 'leader' });
    expect(appliedAtElection).toBeLessThan(lastIndex + BURST_ENTRIES);
    await cluster.stopAll();
  });

  it('a leader accepts the next membership change once it has applied the previous one', async () => {
    const cluster = await Cluster.start({ options: OPTIONS });
    const leader = await cluster.leader();
    await cluster.converge(leader);
    const first = leader.addLearner(member(toNodeId(4)));
    const second = first.then(() => leader.addLearner(member(toNodeId(5))));
    void burst(leader);
    expect(await cluster.failure(second)).toBeUndefined();
    expect(leader.status().confState.learners).toEqual([4, 5]);
    await cluster.stopAll();
  });
});
