/** A leader that cannot reach the backup's store lets the others try. All times are simulated. */
import { RaftNode } from '@pact-journal/raft-core';
import {
  LedgerStateMachine,
  ManualClock,
  MemoryLogStore,
  MemoryNetwork,
  MemorySnapshotStore,
} from '@pact-journal/raft-core/testing';
import { expect, it } from 'vitest';
import { ExportHandover } from '../../../src/server/data-protection/export-handover.ts';

/** Returns the leaders of half an hour. `failureOf` gets how many members have led before. */
async function leadersWith(failureOf: (earlier: number) => string | undefined): Promise<number[]> {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const members = [1, 2, 3].map((id) => ({ id, address: `member-${id}` }));
  const leaders: number[] = [];
  for (const { id } of members) {
    const stores = { logStore: new MemoryLogStore(), snapshotStore: new MemorySnapshotStore() };
    const parts = {
      ...stores,
      stateMachine: new LedgerStateMachine(),
      transport: network.transport(id),
      clock,
    };
    const timing = { tickIntervalMs: 1_000, electionTicks: 3, randomSeed: id };
    const node = await clock.resolve(RaftNode.start({ id, bootstrap: { members }, ...parts, ...timing }));
    const handover = new ExportHandover(clock);
    node.whileLeading(handover.job);
    node.whileLeading(({ signal }) => {
      const code = failureOf(leaders.length);
      leaders.push(id);
      if (code !== undefined) handover.failed(code, 'no route to the store');
      signal.addEventListener('abort', () => handover.reset());
    });
  }
  for (let minutes = 0; minutes < 30; minutes += 1) await clock.advance(60_000);
  return leaders;
}

it('the leadership moves to the only member that reaches the store, and stays there', async () => {
  expect((await leadersWith((earlier) => ['unavailable', 'denied'][earlier])).toSorted()).toEqual([1, 2, 3]);
});

it('each member hands over once if the store is down for all', async () => {
  expect(await leadersWith(() => 'unavailable')).toHaveLength(4);
});

it('a fault of the backup itself causes no handover', async () => {
  expect(await leadersWith(() => 'foreignCluster')).toHaveLength(1);
});
