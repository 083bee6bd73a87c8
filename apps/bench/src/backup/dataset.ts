import type { JournalState } from '@pact-journal/journal-state';
import { NO_NODE, toLogIndex, toNodeId, toTerm, type SnapshotMeta } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { BenchJournal } from '../journal-load/commands.ts';

/** The default cluster of `pact-journal serve`. */
const CLUSTER_ID = 'pact';

/** Creates the data directory of a member, with a snapshot of `entries` entries. */
export async function makeDataset(entries: number, dataDir: string): Promise<void> {
  const machine = new BenchJournal();
  await machine.grow(entries);
  await saveDataset(machine.state, dataDir);
}

/** Creates the data directory of a member, with a snapshot of this state. */
export async function saveDataset(state: JournalState, dataDir: string): Promise<void> {
  const { log, snapshots } = openWalStorage({ dataDir, clusterId: CLUSTER_ID, nodeId: 1, payload: 'json' });
  await log.open();
  await snapshots.open();
  const id = toNodeId(1);
  const meta: SnapshotMeta = {
    index: toLogIndex(state.entryCount + 1),
    term: toTerm(1),
    confState: { voters: [id], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
    members: [{ id, address: '127.0.0.1:1', attributes: {} }],
  };
  const content = state.snapshot();
  await snapshots.save(meta, content);
  content.release();
  await log.reset(meta.index, meta.term, { term: meta.term, vote: NO_NODE, commit: meta.index });
  await snapshots.close();
  await log.close();
}
