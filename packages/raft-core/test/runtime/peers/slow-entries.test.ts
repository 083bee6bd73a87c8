import { expect, it } from 'vitest';
import type { Entry, RaftNode } from '../../../src/index.ts';
import { LedgerStateMachine } from '../../../src/testing/index.ts';
import { bytes, Cluster } from '../cluster.ts';

const BLOCKING_MS = 20_000;

class SlowLedger extends LedgerStateMachine {
  blockingMs({ data }: Entry): number {
    return new TextDecoder().decode(data) === 'slow' ? BLOCKING_MS : 0;
  }
}

async function after(text: string): Promise<{ cluster: Cluster; leader: RaftNode<number>; term: number }> {
  const cluster = await Cluster.start({ stateMachine: () => new SlowLedger() });
  const leader = await cluster.leader();
  await cluster.clock.resolve(leader.propose(bytes(text)));
  await cluster.clock.advance(100);
  return { cluster, leader, term: leader.status().term };
}

function silence(cluster: Cluster, { id }: RaftNode<number>): void {
  for (const other of cluster.nodes) {
    cluster.network.block(id, other.id);
    cluster.network.block(other.id, id);
  }
}

const newestTerm = ({ nodes }: Cluster): number => Math.max(...nodes.map((node) => node.status().term));

it('a silent leader keeps its role for the time that an entry can block it, and no longer', async () => {
  const { cluster, leader, term } = await after('slow');
  silence(cluster, leader);
  await cluster.clock.advance(BLOCKING_MS - 1_000);
  expect([leader.status().role, newestTerm(cluster)]).toEqual(['leader', term]);
  await cluster.clock.advance(10_000);
  expect(newestTerm(cluster)).toBeGreaterThan(term);
  expect(leader.status().role).not.toBe('leader');
});

it('an ordinary entry delays no election', async () => {
  const { cluster, leader, term } = await after('ordinary');
  silence(cluster, leader);
  await cluster.clock.advance(BLOCKING_MS / 2);
  expect(newestTerm(cluster)).toBeGreaterThan(term);
});
