import { afterEach, describe, expect, it } from 'vitest';
import { toLogIndex, toNodeId } from '../../../src/core/ids.ts';
import { createMessage } from '../../../src/core/message.ts';
import { NO_NODE, type NodeId } from '../../../src/core/types.ts';
import type { Participation, SnapshotContent, SnapshotMeta, Transport } from '../../../src/index.ts';
import { MemoryLogStore, MemorySnapshotStore } from '../../../src/testing/index.ts';
import { bytes, Cluster, member } from '../../runtime/cluster.ts';

const [ONE, TWO, THREE] = [toNodeId(1), toNodeId(2), toNodeId(3)];

let cluster: Cluster;
afterEach(() => cluster.stopAll());

const texts = (id: NodeId): readonly string[] => cluster.site(id).stateMachine.texts;
const participation = (id: NodeId): Participation => cluster.node(id).status().participation;
const restart = (id: NodeId): Promise<unknown> => cluster.startNode(id, { bootstrap: cluster.founding });

async function commit(text: string): Promise<void> {
  await cluster.clock.resolve((await cluster.leader()).propose(bytes(text)));
}

/** Simulates a reinstallation: the member stops and loses its data. */
async function reinstall(id: NodeId): Promise<void> {
  await cluster.crash(id);
  await cluster.clock.advance(1_000);
  cluster.sites.delete(id);
}

/** Drops messages to members without a known address, as a real transport does. */
function withAddresses(transport: Transport): Transport {
  let known = new Set<NodeId>();
  return {
    start: (handler) => transport.start(handler),
    setPeers: (peers) => {
      known = new Set(peers.map(({ id }) => id));
      transport.setPeers(peers);
    },
    send: (to, messages) => {
      if (known.has(to)) transport.send(to, messages);
    },
    fetchSnapshot: (from, index, term, signal) => transport.fetchSnapshot(from, index, term, signal),
    stats: (peer) => transport.stats(peer),
    stop: () => transport.stop(),
  };
}

describe('a new group', () => {
  it('waits for all initial members, and reports the missing ones', async () => {
    cluster = await Cluster.start({ voters: 0, learners: 0 });
    const founding = { members: [ONE, TWO, THREE].map((id) => member(id)) };
    for (const id of [ONE, TWO]) await cluster.startNode(id, { bootstrap: founding, initialPeers: [] });
    await cluster.clock.advance(60_000);
    expect(participation(ONE)).toMatchObject({ waiting: 'bootstrapping', unresponsive: [THREE] });
    expect(cluster.node(1).status()).toMatchObject({ groupId: '', term: 0 });
    await cluster.startNode(THREE, { bootstrap: founding, initialPeers: [] });
    await commit('first');
    await cluster.converge();
    const ids = new Set(cluster.nodes.map((node) => node.status().groupId));
    expect(ids.size).toBe(1);
    expect([...ids][0]).not.toBe('');
  });

  it('starts without a false alarm if disks are slow', async () => {
    const beforeSync = (): Promise<void> => new Promise((resolve) => cluster.clock.setTimer(700, resolve));
    const slow = (): { beforeSync: () => Promise<void> } => ({ beforeSync });
    cluster = await Cluster.start({ voters: 0, logStore: slow, snapshotStore: slow });
    const founding = { members: [ONE, TWO, THREE].map((id) => member(id)) };
    const bootstrapMismatch = new Set<NodeId>();
    for (const id of [ONE, TWO, THREE]) {
      const node = await cluster.startNode(id, { bootstrap: founding, initialPeers: founding.members });
      node.on('participationChange', (now) => {
        for (const other of now.bootstrapMismatch) bootstrapMismatch.add(other);
      });
    }
    await commit('first');
    expect([...bootstrapMismatch]).toEqual([]);
  });

  it('does not start if the members have different lists', async () => {
    cluster = await Cluster.start({ voters: 0 });
    const list = (...ids: readonly NodeId[]) => ({ bootstrap: { members: ids.map((id) => member(id)) } });
    await cluster.startNode(ONE, list(ONE, TWO));
    await cluster.startNode(TWO, list(ONE, TWO, THREE));
    await cluster.startNode(THREE, list(ONE, TWO, THREE));
    await cluster.clock.advance(60_000);
    expect(participation(TWO)).toMatchObject({ waiting: 'bootstrapping', bootstrapMismatch: [ONE] });
    expect(cluster.nodes.map((node) => node.status().groupId)).toEqual(['', '', '']);
  });
});

describe('a member that lost its data', () => {
  it('founds no other group if it once founded its group alone', async () => {
    cluster = await Cluster.start({ voters: 1 });
    const alone = { bootstrap: { members: [member(ONE)] } };
    for (const id of [TWO, THREE]) {
      await cluster.startNode(id);
      const leader = await cluster.leader();
      await cluster.clock.resolve(leader.addLearner(member(id)));
      await cluster.converge();
      await cluster.clock.resolve(leader.promote(id));
    }
    await commit('first');
    await cluster.converge();
    await reinstall(ONE);
    await cluster.startNode(ONE, alone);
    await commit('second');
    await cluster.converge();
    expect(texts(ONE)).toEqual(['first', 'second']);
  });

  it('founds no other group with other founders while later members still have the data', async () => {
    cluster = await Cluster.start();
    for (const id of [toNodeId(4), toNodeId(5)]) {
      await cluster.startNode(id);
      const leader = await cluster.leader();
      await cluster.clock.resolve(leader.addLearner(member(id)));
      await cluster.converge();
      await cluster.clock.resolve(leader.promote(id));
    }
    await commit('first');
    await cluster.converge();
    for (const id of [ONE, TWO, THREE]) await reinstall(id);
    for (const id of [ONE, TWO, THREE]) await restart(id);
    await cluster.clock.advance(60_000);
    for (const id of [ONE, TWO, THREE]) expect(participation(id)).toMatchObject({ waiting: 'dataLost' });
  });

  it('does not vote before it has the entries that it had acknowledged', async () => {
    cluster = await Cluster.start();
    await commit('first');
    await cluster.crash(TWO);
    await commit('precious');
    for (const id of [ONE, THREE]) await cluster.crash(id);
    cluster.sites.delete(ONE);

    // Both members together are a majority, but neither has the second entry.
    await restart(ONE);
    await restart(TWO);
    await cluster.clock.advance(60_000);
    expect(cluster.nodes.map((node) => node.status().role)).not.toContain('leader');
    expect(participation(ONE)).toMatchObject({ waiting: 'dataLost', unresponsive: [THREE] });

    await restart(THREE);
    await commit('third');
    await cluster.converge();
    for (const id of [ONE, TWO, THREE]) expect(texts(id)).toEqual(['first', 'precious', 'third']);
  });

  it('does not overwrite the only copy of the data if most members have lost theirs', async () => {
    cluster = await Cluster.start();
    await commit('old');
    await cluster.converge();
    const { lastIndex } = cluster.node(3).status();
    for (const id of [ONE, TWO, THREE]) await cluster.crash(id);
    for (const id of [ONE, TWO]) cluster.sites.delete(id);
    for (const id of [ONE, TWO, THREE]) await restart(id);
    await cluster.clock.advance(60_000);
    expect(cluster.nodes.map((node) => node.status().role)).not.toContain('leader');
    expect(participation(THREE)).toMatchObject({ waiting: undefined, recovering: [ONE, TWO] });
    expect(participation(ONE)).toMatchObject({ waiting: 'dataLost', recovering: [TWO] });
    expect(cluster.node(3).status().lastIndex).toBe(lastIndex);
  });

  it('copies the data of a minority if a person accepts the loss and all members run', async () => {
    cluster = await Cluster.start({ voters: 5 });
    await commit('old');
    await cluster.converge();
    await cluster.crash(toNodeId(5));
    await commit('only on four');
    await cluster.converge();
    for (const id of [1, 2, 3, 4]) await cluster.crash(toNodeId(id));
    for (const id of [ONE, TWO, THREE]) cluster.sites.delete(id);
    for (const id of [1, 2, 3, 5]) await restart(toNodeId(id));
    cluster.node(5).acceptDataLoss();
    await cluster.clock.advance(60_000);
    expect(cluster.nodes.map((node) => node.status().role)).not.toContain('leader');

    await restart(toNodeId(4));
    await commit('new');
    await cluster.converge();
    for (const node of cluster.nodes) expect(texts(node.id)).toEqual(['old', 'only on four', 'new']);
  });

  it('can rejoin after all other members were replaced', async () => {
    cluster = await Cluster.start();
    await commit('first');
    for (const [old, successor] of [
      [ONE, toNodeId(4)],
      [TWO, toNodeId(5)],
    ] as const) {
      await cluster.crash(old);
      const present = (await cluster.leader()).status().members;
      await cluster.startNode(successor, { initialPeers: present });
      const leader = await cluster.leader();
      await cluster.clock.resolve(leader.addLearner(member(successor)));
      await cluster.converge();
      const changes = [
        { type: 'promote', id: successor },
        { type: 'remove', id: old },
      ] as const;
      await cluster.clock.resolve(leader.changeMembership(changes));
    }
    await cluster.converge();
    await reinstall(THREE);
    await restart(THREE);
    await commit('second');
    await cluster.converge();
    expect(texts(THREE)).toEqual(['first', 'second']);
    expect(participation(THREE)).toMatchObject({ waiting: undefined });
  });

  it('can rejoin under its old ID while others commit', async () => {
    cluster = await Cluster.start({ voters: 5 });
    for (const id of [ONE, TWO, THREE]) {
      await commit(`before ${id}`);
      await reinstall(id);
      await restart(id);
      await commit(`after ${id}`);
      await cluster.converge();
      expect(participation(id)).toMatchObject({ waiting: undefined });
      expect(texts(id)).toHaveLength(2 * id);
    }
  });
});

it('a member with an old copy of its data gets the missing entries before it votes', async () => {
  cluster = await Cluster.start();
  await commit('first');
  await cluster.converge();
  const leader = await cluster.leader();
  const follower = cluster.follower(leader);
  const other = cluster.nodes.find((node) => node !== leader && node !== follower);
  if (other === undefined) throw new Error('expected three members');
  const { logStore, snapshotStore } = cluster.site(follower.id);
  const copy = { logStore: logStore.copy(), snapshotStore: snapshotStore.copy() };
  await cluster.crash(other.id);
  await commit('second');

  await cluster.crash(follower.id);
  Object.assign(cluster.site(follower.id), copy);
  await cluster.crash(leader.id);
  await restart(follower.id);
  await restart(other.id);
  await restart(leader.id);
  await commit('third');
  await cluster.converge();
  for (const id of [ONE, TWO, THREE]) expect(texts(id)).toEqual(['first', 'second', 'third']);
});

it('an emptied member takes a snapshot that was offered before it participated', async () => {
  cluster = await Cluster.start({ voters: 3 });
  await commit('old');
  const leader = await cluster.leader();
  const { id } = cluster.follower(leader);
  await reinstall(id);
  await cluster.clock.resolve(leader.snapshot());
  // Without answers the member waits, and the only offer arrives in that time.
  cluster.network.setFilter(({ type, to }) => type !== 'MsgHelloResp' || to !== id);
  const node = await cluster.startNode(id, { bootstrap: cluster.founding });
  await cluster.clock.advance(1_000);
  const { confState, term, snapshot } = leader.status();
  const metadata = { index: snapshot?.index ?? toLogIndex(0), term: snapshot?.term ?? term, confState };
  const offer = { from: leader.id, to: id, term, snapshot: { metadata, data: new Uint8Array() } };
  cluster.site(leader.id).transport?.send(id, [createMessage({ type: 'MsgSnap', ...offer })]);
  await cluster.clock.advance(100);
  expect(node.status().participation.waiting).toBeDefined();

  cluster.network.setFilter(({ type }) => type !== 'MsgSnap');
  await cluster.clock.advance(5_000);
  expect(texts(id)).toEqual(['old']);
});

it('a commit that the group has lost is reported, and the member that has it keeps it', async () => {
  cluster = await Cluster.start();
  await commit('first');
  await cluster.converge();
  const copy = {
    logStore: cluster.site(THREE).logStore.copy(),
    snapshotStore: cluster.site(THREE).snapshotStore.copy(),
  };
  await cluster.crash(TWO);
  await commit('second');
  await cluster.converge();
  await cluster.clock.resolve(cluster.node(1).snapshot());

  // No member with the second entry is running when the member with the old copy starts.
  for (const id of [ONE, THREE]) await cluster.crash(id);
  Object.assign(cluster.site(THREE), copy);
  for (const id of [TWO, THREE]) await restart(id);
  await commit('another');
  await commit('one more');
  await restart(ONE);
  await cluster.clock.until(() => participation(ONE).conflicting.length > 0);
  expect((await cluster.leader()).status().participation.conflicting).toEqual([ONE]);
  expect(texts(ONE)).toEqual(['first', 'second']);
});

it('a restarted member gets missing entries from a leader that joined in the meantime', async () => {
  cluster = await Cluster.start();
  await commit('first');
  await cluster.converge();
  await cluster.crash(THREE);
  const successor = toNodeId(4);
  await cluster.startNode(successor);
  const leader = await cluster.leader();
  await cluster.clock.resolve(leader.addLearner(member(successor)));
  await cluster.converge();
  await cluster.clock.resolve(leader.promote(successor));
  await cluster.clock.resolve(leader.transferLeadership(successor));
  await commit('second');
  await cluster.startNode(THREE, { transport: withAddresses(cluster.network.transport(THREE)) });
  await cluster.converge();
  expect((await cluster.leader()).id).toBe(successor);
  expect(texts(THREE)).toEqual(['first', 'second']);
});

it('a member with a new address updates it in the member list', async () => {
  cluster = await Cluster.start();
  const { id } = cluster.follower(await cluster.leader());
  await cluster.crash(id);
  const moved = { address: 'elsewhere:9444', attributes: { grpc: 'elsewhere:9443' } };
  await cluster.startNode(id, { ownAddress: moved });
  const known = (): boolean =>
    cluster.nodes.every((node) =>
      node.status().members.some((each) => each.id === id && each.address === moved.address),
    );
  await cluster.clock.until(known);
  expect((await cluster.leader()).status().members.find((each) => each.id === id)).toMatchObject(moved);
});

it('a reinstalled member does not take its group for another one while it restores the state', async () => {
  cluster = await Cluster.start();
  await commit('first');
  await reinstall(THREE);
  await cluster.startNode(THREE, { bootstrap: cluster.founding, randomSeed: 9 });
  const { stateMachine } = cluster.site(THREE);
  const restore = stateMachine.restore.bind(stateMachine);
  stateMachine.restore = async (content) => {
    await new Promise<void>((resolve) => cluster.clock.setTimer(10_000, resolve));
    await restore(content);
  };
  const others: NodeId[] = [];
  cluster.node(3).on('participationChange', ({ otherGroup }) => others.push(...otherGroup));
  await cluster.clock.advance(5_000);
  expect(cluster.node(3).status()).toMatchObject({ groupId: '', lastIndex: 1 });
  expect(texts(THREE)).toEqual([]);
  await cluster.converge();
  expect(texts(THREE)).toEqual(['first']);
  expect(others).toEqual([]);
});

describe('a group that was restored', () => {
  /** Restores the state of the first member on all machines. The data does not belong to a group yet. */
  async function restoreAll(): Promise<void> {
    const { meta } = await cluster.clock.resolve(cluster.node(1).snapshot());
    const content = cluster.site(1).stateMachine.snapshot();
    for (const id of [ONE, TWO, THREE]) await restoreOne(id, { ...meta, groupId: '' }, content);
  }

  async function restoreOne(id: NodeId, meta: SnapshotMeta, content: SnapshotContent): Promise<void> {
    await cluster.crash(id);
    const site = cluster.site(id);
    site.snapshotStore = new MemorySnapshotStore();
    await site.snapshotStore.save(meta, content);
    site.logStore = new MemoryLogStore();
    await site.logStore.open();
    const { index, term } = meta;
    await site.logStore.reset(index, term, { term, vote: NO_NODE, commit: index });
    await site.logStore.close();
  }

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'starts with all members even if messages are lost (seed %i)',
    async (seed) => {
      cluster = await Cluster.start({ seed });
      await commit('old');
      await cluster.converge();
      await restoreAll();
      cluster.network.setFaults({ dropProbability: 0.5 });
      for (const id of [ONE, TWO, THREE]) await restart(id);
      await cluster.clock.advance(10_000);
      cluster.network.setFaults({ dropProbability: 0 });
      await commit('new');
      await cluster.converge();
      for (const id of [ONE, TWO, THREE]) expect(texts(id)).toEqual(['old', 'new']);
    },
  );

  it('refuses a member of the old group that restarts while the new group is starting', async () => {
    cluster = await Cluster.start();
    await commit('old');
    await cluster.converge();
    const { logStore, snapshotStore } = cluster.site(ONE);
    const old = { logStore: logStore.copy(), snapshotStore: snapshotStore.copy() };
    await restoreAll();
    for (const id of [ONE, TWO]) await restart(id);
    await cluster.clock.advance(10_000);
    // The others have already connected to member 1 with restored data.
    await cluster.crash(ONE);
    Object.assign(cluster.site(ONE), old);
    for (const id of [ONE, THREE]) await restart(id);
    await cluster.clock.advance(60_000);
    for (const id of [TWO, THREE]) {
      expect(cluster.node(id).status().groupId).toBe('');
      expect(participation(id)).toMatchObject({ waiting: 'bootstrapping', otherGroup: [ONE] });
    }
  });

  /** Restores the third member's data as a new group, as after the loss of the others. */
  async function replaceGroup(): Promise<void> {
    const { meta } = await cluster.clock.resolve(cluster.node(3).snapshot());
    const content = cluster.site(3).stateMachine.snapshot();
    const alone = { ...meta.confState, voters: [THREE], learners: [] };
    const replacedGroupId = meta.groupId ?? '';
    await restoreOne(
      THREE,
      { ...meta, confState: alone, members: [member(THREE)], groupId: '', replacedGroupId },
      content,
    );
    await cluster.startNode(THREE, { bootstrap: { members: [member(THREE)] } });
    await cluster.clock.until(() => cluster.node(3).status().role === 'leader');
  }

  it('keeps the other members of the old group from electing a leader', async () => {
    cluster = await Cluster.start();
    await commit('old');
    await cluster.converge();
    for (const id of [ONE, TWO]) await cluster.crash(id);
    await replaceGroup();
    for (const id of [ONE, TWO]) await restart(id);
    await cluster.clock.advance(60_000);
    for (const id of [ONE, TWO]) {
      expect(participation(id)).toMatchObject({ waiting: 'replaced', otherGroup: [THREE] });
      expect(cluster.node(id).status().role).toBe('follower');
    }
    // They remember it while the new group is down.
    for (const id of [ONE, TWO, THREE]) await cluster.crash(id);
    for (const id of [ONE, TWO]) await restart(id);
    await cluster.clock.advance(60_000);
    for (const id of [ONE, TWO])
      expect(participation(id)).toMatchObject({ waiting: 'replaced', otherGroup: [THREE] });
    // The replacement is given up, and its member returns to the old group.
    cluster.sites.delete(THREE);
    await restart(THREE);
    await commit('again');
    await cluster.converge();
    for (const id of [ONE, TWO, THREE]) expect(texts(id)).toEqual(['old', 'again']);
  });

  it.each([3, 5].flatMap((voters) => [0, 700, 1_400, 2_100, 2_800, 9_000].map((ms) => [voters, ms])))(
    'stops an old group of %i if the new one starts %i ms after it',
    async (voters, delayMs) => {
      cluster = await Cluster.start({ voters });
      const old = cluster.nodes.map(({ id }) => id).filter((id) => id !== THREE);
      await commit('old');
      await cluster.converge();
      for (const id of old) await cluster.crash(id);
      await replaceGroup();
      await cluster.crash(THREE);
      for (const id of old) await restart(id);
      await cluster.clock.advance(delayMs);
      await cluster.startNode(THREE, { bootstrap: { members: [member(THREE)] } });
      await cluster.clock.advance(20_000);
      for (const id of old) {
        expect(participation(id)).toMatchObject({ waiting: 'replaced' });
        expect(cluster.node(id).status().role).not.toBe('leader');
      }
    },
  );

  it('stops a sole voter that returns after its learner has replaced the group', async () => {
    cluster = await Cluster.start({ voters: 1, learners: 2 });
    await commit('old');
    await cluster.converge();
    for (const id of [ONE, TWO]) await cluster.crash(id);
    await replaceGroup();
    // The second start has only the stored verdict.
    for (const other of [THREE, undefined]) {
      await restart(ONE);
      await cluster.clock.advance(20_000);
      expect(participation(ONE)).toMatchObject({ waiting: 'replaced', otherGroup: [THREE] });
      expect(cluster.node(1).status()).toMatchObject({ role: 'follower', leaderId: 0 });
      for (const id of other === undefined ? [] : [ONE, other]) await cluster.crash(id);
    }
  });

  it('does not stop the old group if that still has a leader', async () => {
    cluster = await Cluster.start({ voters: 5 });
    await commit('old');
    await cluster.converge();
    await replaceGroup();
    const others = [1, 2, 4, 5].map((id) => cluster.node(id));
    await cluster.clock.until(() => others.some((node) => node.status().role === 'leader'));
    const follower = others.find((node) => node.status().role === 'follower');
    if (follower === undefined) throw new Error('there are four');
    await cluster.crash(follower.id);
    await restart(follower.id);
    await cluster.clock.advance(60_000);
    expect(participation(follower.id)).toMatchObject({ waiting: undefined, otherGroup: [THREE] });
  });
});
