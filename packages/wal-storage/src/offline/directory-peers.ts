/** Repairs a log from the directories of other members: stopped members, or copies and backups of their directories. */
import type { SnapshotSource, StoredSnapshot } from '@pact-journal/raft-core';
import { WalStorageError } from '../errors.ts';
import { layoutOf } from '../layout.ts';
import { openRemains } from './remains.ts';
import type { DirectoryRemains } from './remains.ts';
import type { PeerEntries, RepairPeers } from './repair.ts';
import type { OfflineOptions } from './verify.ts';

/** The directories of other members, as the source of `repairWal`. Call `close` afterwards. */
export interface DirectoryPeers extends RepairPeers {
  fetchSnapshot(): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource } | undefined>;
  /** Unlocks the directories. */
  close(): Promise<void>;
}

/**
 * Verifies the directories, and locks them until `close`. Their commit hints and snapshots show which entries are
 * committed. No quorum confirms this, so the lost end of a log cannot be repaired from directories. Fails with
 * `corrupt` if one of them is damaged, and with the same errors as `verifyWal`.
 */
export async function openDirectoryPeers(
  dataDirs: readonly string[],
  options: OfflineOptions = {},
): Promise<DirectoryPeers> {
  const peers: DirectoryRemains[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(peers.splice(0).map((peer) => peer.close()));
  };
  try {
    for (const dataDir of dataDirs) {
      const peer = await openRemains(dataDir, options);
      peers.push(peer);
      requireUndamaged(dataDir, peer);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return {
    close,
    fetchEntries: async (from, to) => peers.map((peer) => entriesOf(peer, from, to)),
    fetchSnapshot: async () => newestSnapshot(peers),
  };
}

function requireUndamaged(dataDir: string, { findings }: DirectoryRemains): void {
  const damage = findings.find(({ severity }) => severity === 'damage');
  if (damage === undefined) return;
  const { raft: path } = layoutOf(dataDir);
  const message = `${path} cannot be used for a repair, because it is damaged too: ${damage.message}`;
  throw new WalStorageError('corrupt', message, { path });
}

function entriesOf(peer: DirectoryRemains, from: number, to: number): PeerEntries {
  const { nodeId = 0, clusterId = '', commitIndex } = peer;
  return { nodeId, clusterId, confirmed: false, commitIndex, entries: peer.entriesBetween(from, to) };
}

function newestSnapshot(
  peers: readonly DirectoryRemains[],
): { readonly stored: StoredSnapshot; readonly source: SnapshotSource } | undefined {
  const indexOf = ({ snapshots }: DirectoryRemains): number => snapshots[0]?.meta.index ?? 0;
  const [source] = peers.toSorted((a, b) => indexOf(b) - indexOf(a));
  const stored = source?.snapshots[0];
  return source === undefined || stored === undefined ? undefined : { stored, source };
}
