/** One member of `busy-follower.test.ts`. Its arguments are its ID, its directory, and the addresses of all members. */
import { createStateMachine, RaftNode } from '@pact-journal/raft-core';
import { GrpcTransport } from '@pact-journal/raft-grpc';
import { openWalStorage } from '@pact-journal/wal-storage';

export type Order = 'slow down' | 'burst' | 'write';
export type Report = 'leads' | 'slow' | 'compacted' | 'written';

const BURST_ENTRIES = 60_000;
const SLOW_ENTRY_MS = 0.2;

const [idText = '', dataDir = '', ...addresses] = process.argv.slice(2);
const id = Number(idText);
const members = addresses.map((address, at) => ({ id: at + 1, address }));
let entryMs = 0;

function count(state: { sum: number }): number {
  const endMs = performance.now() + entryMs;
  while (performance.now() < endMs);
  state.sum += 1;
  return state.sum;
}

const { log, snapshots } = openWalStorage({ dataDir, clusterId: 'busy', nodeId: id });
const node = await RaftNode.start({
  id,
  bootstrap: { members },
  stateMachine: createStateMachine({ state: { sum: 0 }, apply: count }),
  logStore: log,
  snapshotStore: snapshots,
  transport: new GrpcTransport({ id, clusterId: 'busy', listen: addresses[id - 1] ?? '' }),
  // These only make a smaller burst enough.
  applyMaxEntries: 64,
  snapshotIntervalEntries: 1_000,
  logRetentionEntries: 100,
});

function report(what: Report): void {
  process.send?.(what);
}

/** Repeats the call, because an election can end any attempt. */
async function untilDone(call: () => Promise<unknown>): Promise<void> {
  for (;;) {
    try {
      await call();
      return;
    } catch {
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

function slowDown(): void {
  entryMs = SLOW_ENTRY_MS;
  let hasReported = false;
  node.on('applied', () => {
    const { firstIndex, appliedIndex, commitIndex } = node.status();
    if (hasReported || firstIndex < BURST_ENTRIES / 10 || commitIndex - appliedIndex < BURST_ENTRIES / 2)
      return;
    hasReported = true;
    report('compacted');
  });
  report('slow');
}

const ORDERS: Readonly<Record<Order, () => unknown>> = {
  'slow down': slowDown,
  burst() {
    for (let sent = 0; sent < BURST_ENTRIES; sent += 1) node.propose('+').catch(() => undefined);
  },
  async write() {
    await untilDone(() => node.propose('+', { forward: true }));
    report('written');
  },
};

process.on('message', (order: Order) => void ORDERS[order]());
node.whileLeading(() => report('leads'));
