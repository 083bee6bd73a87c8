/** Creates a member whose state does not match its log. */
import { encodeCommand } from '@pact-journal/journal-state';
import { anEnvelope } from '@pact-journal/journal-state/testing';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import { DirectorySnapshotStore, DiskFileSystem } from '@pact-journal/wal-storage';
import { JournalMachine } from '@pact-journal/journal/internal/member';

/**
 * Simulates a flipped bit in memory or a bug: writes a snapshot of a different state, with correct checksums and
 * hashes. The member must be stopped.
 */
export async function plantDivergence(dataDir: string, clusterId = 'pact'): Promise<void> {
  const snapshots = new DirectorySnapshotStore({
    dataDir,
    clusterId,
    fileSystem: new DiskFileSystem(),
    onWarning: () => undefined,
    payload: 'json',
  });
  await snapshots.open();
  const stored = snapshots.latest();
  if (stored === undefined) throw new Error('no snapshot');
  const machine = new JournalMachine();
  await machine.restore(snapshots.load(stored));
  const command = { type: 'UpdateNodeState', node_id: 'diverged', state: 'Drifted' } as const;
  machine.apply([
    { index: toLogIndex(1), term: toTerm(1), type: 'normal', data: encodeCommand(anEnvelope(command)) },
  ]);
  await snapshots.save(stored.meta, machine.snapshot());
  await snapshots.close();
}
