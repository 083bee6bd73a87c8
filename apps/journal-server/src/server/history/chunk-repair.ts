/** Replaces a damaged file of the history with a copy from another member, or from the backup. */
import { openStore, chunkKey } from '@pact-journal/journal-backup/internal/backup';
import type { SnapshotSource } from '@pact-journal/raft-core';
import { PeerLogs, type PeerLogsOptions } from '@pact-journal/raft-grpc';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { DiskFileSystem } from '@pact-journal/wal-storage';
import { replaceColdChunk, type ColdChunk } from '@pact-journal/wal-storage/internal/history';
import { section } from '../alarms/runbook.ts';
import { ServerError } from '../lifecycle/errors.ts';

/** Where copies can be. It stays valid after the server has stopped. */
export interface ChunkCopies {
  readonly members: PeerLogsOptions;
  /** Empty without a backup. */
  readonly backupUrl: string;
}

/** Returns where the copy came from. Durable when resolved. Rejects with the `ServerError` `damaged`. */
export async function repairChunk(
  chunk: ColdChunk,
  copies: ChunkCopies,
  signal: AbortSignal,
): Promise<string> {
  const fileSystem = new DiskFileSystem();
  const reasons: string[] = [];
  const peers = new PeerLogs(copies.members);
  const sources = [...peers.snapshotSources(signal)].map(([id, source]): [string, SnapshotSource] => [
    `member ${String(id)}`,
    source,
  ]);
  if (copies.backupUrl !== '') sources.push(['the backup', backupSource(copies.backupUrl)]);
  try {
    for (const [name, source] of sources) {
      if (signal.aborted) break;
      try {
        await replaceColdChunk(fileSystem, chunk, source);
        return name;
      } catch (error) {
        reasons.push(`${name}: ${reasonOf(error)}`);
      }
    }
  } finally {
    peers.close();
  }
  const why = sources.length === 0 ? 'there is no other member and no backup' : reasons.join('; ');
  throw new ServerError(
    'damaged',
    `${chunk.path} with the history ${chunk.key} is missing or damaged, and cannot be replaced (${why}). ` +
      `Copy the file from another member, or from ${chunkKey(chunk.sha256)} in a backup: see ${section('The history is damaged')}`,
  );
}

/** Yields the snapshots of each other member. The connections close when the iteration ends. */
export function* peerChunks({ members }: ChunkCopies, signal: AbortSignal): Generator<SnapshotSource> {
  const peers = new PeerLogs(members);
  try {
    yield* peers.snapshotSources(signal).values();
  } finally {
    peers.close();
  }
}

function backupSource(url: string): SnapshotSource {
  return {
    read: async (sha256, offset, maxBytes) => {
      const store = await openStore(url);
      try {
        return await store.read(chunkKey(sha256), offset, maxBytes);
      } finally {
        store.close();
      }
    },
  };
}
