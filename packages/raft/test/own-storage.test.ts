import { RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import type { Entry, SnapshotContent, StateMachine, StoredSnapshot } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { encodeProposal, ProposalFilter } from '../src/proposal-filter.ts';

/** Counts entries. The object outlives a node, like a database. */
class Counter implements StateMachine<number> {
  count = 0;
  index = 0;
  restores = 0;

  appliedIndexOnDisk(): number {
    return this.index;
  }

  blockingMs({ data }: Entry): number {
    return data.length;
  }

  apply(entries: readonly Entry[]): number[] {
    this.index = entries.at(-1)?.index ?? 0;
    return entries.map(() => ++this.count);
  }

  snapshot(): SnapshotContent {
    const record = Uint8Array.of(this.count);
    return { sections: [{ key: 'count', sealed: false, records: () => [record] }], release: () => undefined };
  }

  async restore(sections: Parameters<StateMachine<number>['restore']>[0], snapshot?: StoredSnapshot) {
    for await (const { records } of sections) for await (const [count = 0] of records) this.count = count;
    this.index = snapshot?.meta.index ?? 0;
    this.restores += 1;
  }
}

const id = toNodeId(1);
const proposal = (number: number): Uint8Array => encodeProposal({ sender: 'a', number, answered: 0 }, 'add');
const filtered = (counter: Counter): ProposalFilter<number> => new ProposalFilter(counter, vi.fn(), vi.fn());
const newStores = () => ({ logStore: new MemoryLogStore(), snapshotStore: new MemorySnapshotStore() });

async function start(counter: Counter, stores: ReturnType<typeof newStores>, options = {}) {
  counter.restores = 0;
  const node = await RaftNode.start({
    id,
    bootstrap: { members: [{ id, address: 'memory', attributes: {} }] },
    stateMachine: filtered(counter),
    transport: new MemoryNetwork({ clock: systemClock }).transport(id),
    tickIntervalMs: 5,
    ...stores,
    ...options,
  });
  onTestFinished(() => node.stop());
  return node;
}

async function untilLeader(node: RaftNode<number | undefined>): Promise<void> {
  await expect.poll(() => node.status().leaderId).toBe(id);
  await node.linearizableRead();
}

/** Returns a stopped member with proposal 1 in its snapshot, and 2 to 5 only in its log. */
async function stoppedMember() {
  const [counter, stores] = [new Counter(), newStores()];
  const node = await start(counter, stores);
  await untilLeader(node);
  await node.propose(proposal(1));
  await node.snapshot();
  for (const number of [2, 3, 4, 5]) await node.propose(proposal(number));
  await node.stop();
  return { counter, stores };
}

it('skips the restore and the stored entries, and still filters their repetitions', async () => {
  const { counter, stores } = await stoppedMember();
  const node = await start(counter, stores);
  await untilLeader(node);
  const results = [];
  for (const number of [1, 4, 6]) results.push((await node.propose(proposal(number))).result);
  expect(results).toEqual([undefined, undefined, 6]);
  expect(counter.restores).toBe(0);
});

it('saves no snapshot while the state is ahead of the replayed log', async () => {
  const { counter, stores } = await stoppedMember();
  const save = vi.spyOn(stores.snapshotStore, 'save');
  const node = await start(counter, stores, { snapshotIntervalEntries: 1, applyMaxEntries: 1 });
  await expect.poll(() => save.mock.calls.length).toBeGreaterThan(0);
  expect(save.mock.calls[0]?.[0].index).toBeGreaterThanOrEqual(counter.index);
  await node.stop();
});

it('skips the restore if only empty entries lie between the state and the snapshot', async () => {
  const { counter, stores } = await stoppedMember();
  const node = await start(counter, stores);
  await untilLeader(node);
  expect((await node.snapshot()).meta.index).toBeGreaterThan(counter.index);
  await node.stop();
  await untilLeader(await start(counter, stores));
  expect(counter).toMatchObject({ count: 5, restores: 0 });
});

it.each([2, 1000])('restores a state at index %i, which the log does not continue', async (index) => {
  const { counter, stores } = await stoppedMember();
  await untilLeader(await start(Object.assign(counter, { index, count: 99 }), stores));
  expect(counter).toMatchObject({ count: 5, restores: 1 });
});

it('keeps the state, and starts no new group with it, if the log is empty', async () => {
  const { counter } = await stoppedMember();
  const node = await start(counter, newStores());
  const error = await new Promise((resolve) => node.on('fatal', (event) => resolve(event.error)));
  expect(error).toMatchObject({ code: 'damaged' });
  expect(counter).toMatchObject({ count: 5, restores: 0 });
});

it('rejects an index that is not a whole number', async () => {
  const counter = Object.assign(new Counter(), { index: NaN });
  await expect(start(counter, newStores())).rejects.toThrow('appliedIndexOnDisk returned NaN');
});

it('passes a command without its header to blockingMs', () => {
  expect(filtered(new Counter()).blockingMs({ data: proposal(1) } as Entry)).toBe('add'.length);
});
