import { setImmediate as nextTurn } from 'node:timers/promises';
import { RaftError, toLogIndex, toTerm } from '@pact-journal/raft-core';
import { SeededRandom } from '@pact-journal/raft-core/core';
import { expect, it, onTestFinished } from 'vitest';
import { ProposalQueue } from '../src/calls/proposal-queue.ts';
import { ProposalFilter } from '../src/proposal-filter.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

const ENTRY = { type: 'normal', index: toLogIndex(1), term: toTerm(1) } as const;

it.each([1, 2, 3, 4, 5])(
  'proposals keep their order if batches are late, cut short or aborted: seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (limit: number): number => random.nextUint32() % limit;
    const applied: number[] = [];
    const network: (readonly Uint8Array[])[] = [];
    const filter: ProposalFilter<number> = new ProposalFilter(
      {
        apply: (entries) => entries.map(({ data }) => applied.push(Number(Buffer.from(data).toString()))),
        snapshot: () => ({ sections: [], release: () => undefined }),
        restore: () => Promise.resolve(),
      },
      (...result) => queue.applied(...result),
      () => undefined,
    );
    const queue = new ProposalQueue<number>(
      { deliver: async (batch) => void network.push(batch), explain: String, hasApplied: () => false },
      'sender',
      Infinity,
    );
    const calls: AbortController[] = [];
    while (applied.length < 300) {
      const call = new AbortController();
      queue.propose(String(calls.push(call)), { signal: call.signal }).catch(() => undefined);
      if (below(5) === 0) calls.at(-below(8))?.abort();
      if (below(3) === 0) queue.repeat();
      const [batch = []] = network.splice(below(network.length + 2), 1);
      filter.apply(batch.slice(0, below(12)).map((data) => ({ ...ENTRY, data })));
      await nextTurn();
    }
    queue.close(new RaftError('stopped', 'the test is over'));
    expect(applied).toEqual([...new Set(applied)].sort((a, b) => a - b));
  },
);

it('a small write does not overtake a large one that an overloaded leader has refused', async () => {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(1);
  const nodeOptions = { tickIntervalMs: 30, pendingProposalsMaxBytes: 100_000, proposalMaxBytes: 90_000 };
  const map = (await group.start(1, { nodeOptions })).map<string>('m');
  await map.get('k');
  const sizes = [60_000, 60_000, 1, 95_000, 1];
  await Promise.allSettled(sizes.map((size, at) => map.set(String(at), 'x'.repeat(size))));
  expect(map.keys()).toEqual(['0', '1', '2', '4']);
});
