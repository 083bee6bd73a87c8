/** A replicated counter: three nodes in one process, with stores and a network in memory. Run: `node counter.ts` */
import { createStateMachine, RaftNode, systemClock } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';

/** The replicated state: commands are numbers to add, the result of each is the sum so far. */
const newCounter = () =>
  createStateMachine({ state: { sum: 0 }, apply: (state, command) => (state.sum += Number(command)) });

const network = new MemoryNetwork({ clock: systemClock });
const members = [1, 2, 3].map((id) => ({ id, address: `memory-${id}` }));
const counters = members.map(newCounter);
const nodes = await Promise.all(
  members.map(({ id }, at) =>
    RaftNode.start({
      id,
      bootstrap: { members },
      stateMachine: counters[at] ?? newCounter(),
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
      transport: network.transport(id),
    }),
  ),
);

const leader = await new Promise<RaftNode<number>>((resolve) => {
  for (const node of nodes) node.whileLeading(() => resolve(node));
});
console.log(`node ${leader.id} leads`);

for (const amount of [1, 2, 39]) {
  const { index, result } = await leader.propose(String(amount));
  console.log(`added ${amount} at index ${index}: ${result}`);
}

// Every node can be read from: after this, its state is at least as new as any answer given before.
await Promise.all(nodes.map((node) => node.linearizableRead()));
console.log(`counters: ${counters.map((counter) => counter.state.sum).join(', ')}`);

await Promise.all(nodes.map((node) => node.stop()));
