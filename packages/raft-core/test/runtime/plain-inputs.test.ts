import { expect, it } from 'vitest';
import { createStateMachine, RaftNode } from '../../src/index.ts';
import { ManualClock, MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '../../src/testing/index.ts';

it('takes plain numbers, strings and members without attributes, and stops at the end of a block', async () => {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const members = [{ id: 1, address: 'one' }];
  const start = (id: number) =>
    RaftNode.start({
      id,
      clock,
      randomSeed: id,
      ...(id === 1 ? { bootstrap: { members } } : { initialPeers: members, ownAddress: { address: 'two' } }),
      stateMachine: createStateMachine({ state: {}, apply: (_, command) => command }),
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
      transport: network.transport(id),
    });
  const [one, two] = await clock.resolve(Promise.all([start(1), start(2)]));
  const use = async (): Promise<void> => {
    await using node = one;
    await new Promise((resolve) => node.whileLeading(resolve));
    expect(await node.propose('größe')).toMatchObject({ result: 'größe' });
    await expect(node.propose('')).rejects.toMatchObject({ code: 'invalidArgument' });
    await expect(node.addLearner({ id: 1.5, address: 'x' })).rejects.toMatchObject({
      code: 'invalidArgument',
    });
    await expect(two.propose('x')).rejects.toThrow('call addLearner on the leader');
    await node.addLearner({ id: 2, address: 'two' });
    await two.linearizableRead();
    expect(two.status().members.map(({ attributes }) => attributes)).toEqual([{}, {}]);
    await node.changeMembership([{ type: 'remove', id: 2 }]);
  };
  await clock.resolve(use());
  expect(one.status()).toMatchObject({ lifecycle: 'stopped', members });
});
