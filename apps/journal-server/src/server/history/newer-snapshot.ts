/**
 * Erasing a content and rotating the key rewrite chunks, and each member then deletes the old ones. So a member that lags
 * finds no copy of a damaged chunk. A snapshot from after the command makes the chunk unnecessary.
 */
import { PeerLogs } from '@pact-journal/raft-grpc';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { ColdChunk } from '@pact-journal/wal-storage/internal/history';
import type { ServerConfig } from '../../config/index.ts';
import { installSnapshot } from '../raft/install-snapshot.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { ChunkCopies } from './chunk-repair.ts';

/** During a rotation, a member can delete the snapshot that it has just offered. */
const ATTEMPTS = 5;

export interface NewerSnapshotOptions {
  readonly config: ServerConfig;
  readonly copies: ChunkCopies;
  readonly log: Logger;
  readonly chunk: ColdChunk;
  /** The log index of this member's snapshot. */
  readonly index: number;
}

/** Returns false if no member supplies a newer snapshot without the chunk. Call it while the server is stopped. */
export async function takeNewerSnapshot({
  config,
  copies,
  log,
  chunk,
  index,
}: NewerSnapshotOptions): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS && copies.members.peers.length > 0; attempt += 1) {
    const peers = new PeerLogs(copies.members);
    try {
      // Members offer their snapshots with their entries.
      await peers.fetchEntries(index, index);
      const offered = await peers.fetchSnapshot();
      if (offered === undefined || offered.stored.meta.index <= index) return false;
      if (offered.stored.chunks.some(({ sha256 }) => sha256 === chunk.sha256)) return false;
      await installSnapshot(config, offered.stored, offered.source);
      return true;
    } catch (error) {
      log.warn(`cannot copy the snapshot of another member: ${reasonOf(error)}`);
    } finally {
      peers.close();
    }
  }
  return false;
}
