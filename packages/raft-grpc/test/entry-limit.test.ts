import { RaftNode, toNodeId } from '@pact-journal/raft-core';
import { LedgerStateMachine, MemoryLogStore, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { GrpcTransport } from '../src/index.ts';
import { freeAddress } from './support/cluster.ts';

const MIB = 1024 * 1024;
const WAIT = { timeout: 60_000, interval: 10 };

const nodes: RaftNode<number>[] = [];
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

it('the lowest limit of all members applies to proposals, but not to entries in the log', async () => {
  const addresses = await Promise.all([freeAddress(), freeAddress(), freeAddress()]);
  const members = addresses.map((address, at) => ({ id: toNodeId(at + 1), address, attributes: {} }));
  const start = async (at: number, maxEntryBytes: number): Promise<RaftNode<number>> => {
    const { id, address } = members[at] ?? { id: toNodeId(1), address: '' };
    const node = await RaftNode.start({
      id,
      bootstrap: { members },
      stateMachine: new LedgerStateMachine(),
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
      transport: new GrpcTransport({ id, clusterId: 'x', listen: address, limits: { maxEntryBytes } }),
      electionTicks: 20,
    });
    nodes.push(node);
    return node;
  };
  const leader = async (): Promise<RaftNode<number>> =>
    await vi.waitFor(() => {
      const found = nodes.find((node) => node.status().role === 'leader');
      if (found === undefined) throw new Error('there is no leader');
      return found;
    }, WAIT);
  const large = new Uint8Array(2 * MIB);

  const [, , third] = await Promise.all([0, 1, 2].map((at) => start(at, 4 * MIB)));
  await leader();
  await third?.stop();
  const { index } = await (await leader()).propose(large);

  const again = await start(2, MIB);
  await vi.waitFor(() => expect(again.status().appliedIndex).toBeGreaterThanOrEqual(index), WAIT);
  await expect((await leader()).propose(large)).rejects.toMatchObject({
    code: 'invalidArgument',
    outcome: 'notCommitted',
    message: expect.stringMatching(
      /2097152 bytes .* limit of 1048576 bytes \(maxEntryBytes of the transport/,
    ),
  });
  await (await leader()).propose(new Uint8Array(MIB));
});
