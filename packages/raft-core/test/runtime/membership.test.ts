import { describe, expect, it } from 'vitest';
import { toNodeId } from '../../src/core/ids.ts';
import type { RaftNode } from '../../src/index.ts';
import { bytes, Cluster, failureOf, member } from './cluster.ts';

const FOUR = toNodeId(4);
const FIVE = toNodeId(5);

function roles(node: RaftNode<number>): Record<number, string> {
  return Object.fromEntries(node.status().members.map(({ id, role }) => [id, role]));
}

describe('membership', () => {
  it('can include a new learner, which gets all entries and can be promoted', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    await cluster.clock.resolve(leader.propose(bytes('before')));
    await cluster.startNode(FOUR);
    await cluster.clock.resolve(leader.addLearner(member(FOUR, { zone: 'b' })));
    expect(roles(leader)).toEqual({ 1: 'voter', 2: 'voter', 3: 'voter', 4: 'learner' });
    await cluster.converge(leader);
    expect(cluster.site(4).stateMachine.texts).toEqual(['before']);
    expect(cluster.node(4).status().isLearner).toBe(true);
    expect(
      cluster
        .node(2)
        .status()
        .members.find(({ id }) => id === FOUR),
    ).toMatchObject({
      address: 'node-4:9444',
      attributes: { zone: 'b' },
    });
    await cluster.clock.resolve(leader.promote(FOUR));
    await cluster.converge(leader);
    expect(roles(cluster.node(4))).toEqual({ 1: 'voter', 2: 'voter', 3: 'voter', 4: 'voter' });
    await cluster.stopAll();
  });

  it('promotes a learner automatically when it has caught up, also after a change of leader', async () => {
    const cluster = await Cluster.start({ options: { promotionMaxLagEntries: 5 } });
    const leader = await cluster.leader();
    for (let entry = 0; entry < 20; entry++) void leader.propose(bytes(`entry ${entry}`));
    await cluster.clock.resolve(leader.addLearner(member(FOUR), { promoteWhenCaughtUp: true }));
    await cluster.clock.resolve(leader.transferLeadership());
    expect(roles(leader)).toMatchObject({ 4: 'learner' });
    await cluster.startNode(FOUR);
    await cluster.clock.until(() => roles(cluster.node(4))[4] === 'voter');
    await cluster.converge();
    expect(
      cluster
        .node(4)
        .status()
        .members.find(({ id }) => id === FOUR)?.attributes,
    ).toEqual({});
    await cluster.stopAll();
  });

  it('promotes a learner automatically even under constant load', async () => {
    const cluster = await Cluster.start({
      options: { promotionMaxLagEntries: 5 },
      faults: { latencyMsMin: 5, latencyMsMax: 5 },
    });
    const leader = await cluster.leader();
    await cluster.startNode(FOUR);
    const outcomes: Promise<unknown>[] = [];
    const adding = leader.addLearner(member(FOUR), { promoteWhenCaughtUp: true });
    adding.catch(() => undefined);
    for (let round = 0; round < 2000 && roles(leader)[4] !== 'voter'; round++) {
      for (let entry = 0; entry < 3; entry++) outcomes.push(leader.propose(bytes('x')));
      await cluster.clock.advance(1);
    }
    expect(roles(leader)[4]).toBe('voter');
    await cluster.clock.resolve(Promise.all([adding, ...outcomes]));
    await cluster.stopAll();
  });

  it('does not promote a learner that lags or does not respond', async () => {
    const cluster = await Cluster.start({ options: { promotionMaxLagEntries: 5 } });
    const leader = await cluster.leader();
    await cluster.clock.resolve(leader.addLearner(member(FOUR)));
    expect(await cluster.failure(leader.promote(FOUR))).toMatchObject({ code: 'learnerNotCaughtUp' });
    await cluster.stopAll();
  });

  it.for([false, true])(
    'gives no vote to an empty learner, however short the log is (automatic: %s)',
    async (promoteWhenCaughtUp) => {
      const cluster = await Cluster.start({ faults: { latencyMsMin: 100, latencyMsMax: 100 } });
      const leader = await cluster.leader();
      await cluster.startNode(FOUR);
      await cluster.clock.resolve(leader.addLearner(member(FOUR), { promoteWhenCaughtUp }));
      const { lastIndex } = leader.status();
      const refusals = new Set<string>();
      while (cluster.node(4).status().lastIndex === 0) {
        if (!promoteWhenCaughtUp) leader.promote(FOUR).catch((error: Error) => refusals.add(error.message));
        await cluster.clock.advance(10);
        expect(leader.status().lastIndex).toBe(lastIndex);
      }
      await cluster.clock.advance(5_000);
      if (!promoteWhenCaughtUp) {
        expect([...refusals].at(-1)).toContain('it still needs a copy of the state');
        await cluster.clock.resolve(leader.promote(FOUR));
      }
      expect(roles(leader)[4]).toBe('voter');
      await cluster.stopAll();
    },
  );

  it('can lose a member, which then cannot disturb the others', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    const follower = cluster.follower(leader);
    await cluster.clock.resolve(leader.remove(follower.id));
    expect(Object.keys(roles(leader))).toHaveLength(2);
    const { term } = leader.status();
    await cluster.clock.advance(20_000);
    expect(leader.status()).toMatchObject({ role: 'leader', term });
    await cluster.clock.resolve(leader.propose(bytes('x')));
    await cluster.stopAll();
  });

  it('allows a leader to remove itself', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    await cluster.clock.resolve(leader.remove(leader.id));
    const others = cluster.nodes.filter((node) => node !== leader);
    await cluster.clock.until(() => others.some((node) => node.status().role === 'leader'));
    const next = others.find((node) => node.status().role === 'leader');
    await cluster.clock.resolve(next?.propose(bytes('x')) ?? Promise.reject(new Error('no leader')));
    expect(leader.status().role).toBe('follower');
    await cluster.stopAll();
  });

  it('makes the last proposals of a leader that removes itself fail at once if their outcome is unknown', async () => {
    const cluster = await Cluster.start({ faults: { latencyMsMin: 5, latencyMsMax: 5 } });
    const leader = await cluster.leader();
    const removed = leader.remove(leader.id);
    const failures: Promise<unknown>[] = [];
    let submitted = 0;
    await cluster.clock.until(
      () => {
        if (leader.status().role === 'leader')
          failures.push(failureOf(leader.propose(bytes(`entry ${submitted++}`))));
        return leader.status().role !== 'leader';
      },
      5_000,
      1,
    );
    await cluster.clock.resolve(removed);
    // This is too short for an election, and the removed node does not learn the next leader.
    const reasons = await cluster.clock.resolve(Promise.all(failures), 100, 1);
    expect(reasons).toContainEqual(expect.objectContaining({ code: 'outcomeUnknown', outcome: 'unknown' }));
    const successor = await cluster.leader();
    await cluster.clock.resolve(successor.propose(bytes('last')));
    const { texts } = cluster.site(successor.id).stateMachine;
    for (const [entry, reason] of reasons.entries()) {
      if (reason === undefined) expect(texts).toContain(`entry ${entry}`);
    }
    expect(new Set(texts).size).toBe(texts.length);
    await cluster.stopAll();
  });

  it('can replace several members at once, through a joint configuration', async () => {
    const cluster = await Cluster.start({ faults: { latencyMsMin: 5, latencyMsMax: 5 } });
    const leader = await cluster.leader();
    const [first, second] = cluster.nodes.filter((node) => node !== leader);
    if (first === undefined || second === undefined) throw new Error('expected three nodes');
    for (const id of [FOUR, FIVE]) {
      await cluster.startNode(id);
      await cluster.clock.resolve(leader.addLearner(member(id)));
    }
    await cluster.converge(leader);
    await cluster.clock.resolve(
      leader.changeMembership([
        { type: 'promote', id: FOUR },
        { type: 'promote', id: FIVE },
        { type: 'remove', id: first.id },
        { type: 'demote', id: second.id },
      ]),
      60_000,
      1,
    );
    expect(leader.status().confState).toMatchObject({
      voters: [leader.id, 4, 5],
      votersOutgoing: [],
      learners: [second.id],
    });
    await cluster.clock.resolve(leader.propose(bytes('x')));
    await cluster.stopAll();
  });

  it('leaves a joint configuration even if the leader that entered it crashes', async () => {
    const cluster = await Cluster.start({ faults: { latencyMsMin: 5, latencyMsMax: 5 } });
    const leader = await cluster.leader();
    const others = cluster.nodes.filter((node) => node !== leader);
    for (const id of [FOUR, FIVE]) {
      await cluster.startNode(id);
      await cluster.clock.resolve(leader.addLearner(member(id)));
    }
    await cluster.converge(leader);
    // The leader commits the change, but its next proposal is lost.
    const changed = leader.changeMembership([
      { type: 'promote', id: FOUR },
      { type: 'promote', id: FIVE },
    ]);
    await cluster.clock.until(
      () => others.some((node) => node.status().confState.votersOutgoing.length > 0),
      5000,
      1,
    );
    cluster.network.isolate(leader.id);
    changed.catch(() => undefined);
    await cluster.clock.until(() => others.some((node) => node.status().role === 'leader'));
    await cluster.clock.until(() =>
      others.every((node) => node.status().confState.votersOutgoing.length === 0),
    );
    expect(cluster.node(4).status().confState.voters).toEqual([1, 2, 3, 4, 5]);
    cluster.network.heal();
    await cluster.converge();
    await cluster.clock.resolve(changed);
    await cluster.stopAll();
  });

  it('allows one change at a time', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    const first = leader.addLearner(member(FOUR));
    const second = failureOf(leader.addLearner(member(FIVE)));
    await cluster.clock.resolve(first);
    expect(await second).toMatchObject({ code: 'membershipPending', outcome: 'notCommitted' });
    await cluster.clock.resolve(leader.addLearner(member(FIVE)));
    await cluster.stopAll();
  });

  it('refuses changes that would lose the quorum', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    const [dead, alive] = cluster.nodes.filter((node) => node !== leader);
    if (dead === undefined || alive === undefined) throw new Error('expected three nodes');
    cluster.network.isolate(dead.id);
    await cluster.clock.advance(3000);
    expect(await cluster.failure(leader.remove(alive.id))).toMatchObject({ code: 'quorumWouldBeLost' });
    await cluster.clock.resolve(leader.remove(dead.id));
    expect(
      await cluster.failure(leader.changeMembership([{ type: 'addVoter', member: member(FOUR) }])),
    ).toBeUndefined();
    expect(
      await cluster.failure(leader.changeMembership([{ type: 'addVoter', member: member(FIVE) }])),
    ).toMatchObject({
      code: 'quorumWouldBeLost',
    });
    await cluster.stopAll();
  });

  it('can check a change without making it', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    const { lastIndex } = leader.status();
    await cluster.clock.resolve(leader.checkMembership([{ type: 'remove', id: leader.id }]));
    expect(
      await cluster.failure(leader.checkMembership([{ type: 'remove', id: toNodeId(9) }])),
    ).toMatchObject({ code: 'membershipInvalid' });
    expect(
      await cluster.failure(cluster.follower(leader).checkMembership([{ type: 'remove', id: leader.id }])),
    ).toMatchObject({ code: 'notLeader' });
    await cluster.clock.advance(100);
    expect(leader.status()).toMatchObject({ role: 'leader', lastIndex });
    expect(Object.keys(roles(leader))).toHaveLength(3);
    await cluster.stopAll();
  });

  it('refuses changes that do not fit the current members', async () => {
    const cluster = await Cluster.start({ voters: 3, learners: 1 });
    const leader = await cluster.leader();
    const follower = cluster.follower(leader);
    const refused = [
      () => leader.addLearner(member(toNodeId(2))),
      () => leader.promote(toNodeId(2)),
      () => leader.promote(toNodeId(9)),
      () => leader.remove(toNodeId(9)),
      () => leader.updateMember(member(toNodeId(9))),
      () => leader.changeMembership([{ type: 'demote', id: FOUR }]),
    ];
    for (const call of refused)
      expect(await cluster.failure(call())).toMatchObject({ code: 'membershipInvalid' });
    expect(await cluster.failure(leader.changeMembership([]))).toMatchObject({ code: 'invalidArgument' });
    expect(await cluster.failure(leader.addLearner(member(FIVE, { 'raft-core:x': '1' })))).toMatchObject({
      code: 'invalidArgument',
    });
    expect(await cluster.failure(leader.addLearner(member(FIVE, { x: 'y'.repeat(5000) })))).toMatchObject({
      code: 'invalidArgument',
    });
    expect(await cluster.failure(follower.remove(toNodeId(1)))).toMatchObject({ code: 'notLeader' });
    await cluster.stopAll();
  });

  it('refuses arguments of the wrong type, and the leader continues', async () => {
    const cluster = await Cluster.start({ voters: 1 });
    const leader = await cluster.leader();
    const untyped = [
      () => leader.addLearner({ id: 9 } as never),
      () => leader.addLearner(undefined as never),
      () => leader.updateMember(undefined as never),
      () => leader.promote('2' as never),
      () => leader.changeMembership([null as never]),
      () => leader.changeMembership(undefined as never),
    ];
    for (const call of untyped)
      expect(await cluster.failure(call()), String(call)).toMatchObject({ code: 'invalidArgument' });
    expect(leader.status()).toMatchObject({ lifecycle: 'running', role: 'leader' });
    await cluster.stopAll();
  });

  it('is saved in a snapshot after each change, for the next restart', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    await cluster.clock.resolve(leader.addLearner(member(FOUR)));
    await cluster.converge(leader);
    await cluster.clock.advance(100);
    for (const { snapshotStore } of cluster.sites.values()) {
      expect(snapshotStore.latest()?.meta.confState.learners).toEqual([FOUR]);
      expect(snapshotStore.latest()?.meta.members).toContainEqual(member(FOUR));
    }
    await cluster.stopAll();
  });

  it('is part of the snapshot that a lagging member receives', async () => {
    const cluster = await Cluster.start({
      options: { snapshotIntervalEntries: 20, logRetentionEntries: 2, logRetentionMaxEntries: 4 },
    });
    const leader = await cluster.leader();
    const missing = cluster.follower(leader);
    cluster.network.isolate(missing.id);
    await cluster.clock.resolve(leader.addLearner(member(FOUR, { zone: 'b' })));
    await cluster.clock.resolve(
      Promise.all(Array.from({ length: 60 }, (_, index) => leader.propose(bytes(`${index}`)))),
    );
    cluster.network.heal();
    await cluster.clock.until(() => missing.status().appliedIndex === leader.status().appliedIndex);
    expect(missing.status().confState).toEqual(leader.status().confState);
    expect(missing.status().members.find(({ id }) => id === FOUR)).toMatchObject(member(FOUR, { zone: 'b' }));
    await cluster.stopAll();
  });

  it('contains the addresses, which all members receive and keep after restarts and snapshots', async () => {
    const cluster = await Cluster.start();
    const leader = await cluster.leader();
    const moved = { id: toNodeId(2), address: 'elsewhere:1', attributes: { grpc: 'elsewhere:2' } };
    await cluster.clock.resolve(leader.updateMember(moved));
    await cluster.converge(leader);
    for (let start = 0; start < 2; start++) {
      for (const id of [1, 2, 3]) {
        await cluster.crash(toNodeId(id));
        await cluster.startNode(toNodeId(id), { bootstrap: cluster.founding });
      }
      const again = await cluster.leader();
      await cluster.clock.resolve(again.propose(bytes('x')));
      await cluster.converge(again);
      for (const node of cluster.nodes) expect(node.status().members[1]).toMatchObject(moved);
      await cluster.clock.resolve(again.snapshot());
    }
    await cluster.stopAll();
  });
});
