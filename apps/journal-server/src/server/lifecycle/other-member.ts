/** Recognizes the data directory of another member, so that a server never uses it. */
import { inspectWal } from '@pact-journal/wal-storage';
import { isUnused } from '@pact-journal/journal-backup/internal/backup';
import type { ServerConfig } from '../../config/index.ts';
import { ServerError } from './errors.ts';

/**
 * Throws `refused` with the remedy if the directory belongs to another member or cluster. Changes nothing. Rejects with a
 * `WalStorageError` if that member runs.
 */
export async function refuseOtherMember({
  node,
  cluster,
}: Pick<ServerConfig, 'node' | 'cluster'>): Promise<void> {
  const { dataDir, id } = node;
  const { identity, path } = await inspectWal(dataDir);
  if (identity === undefined || (identity.nodeId === id && identity.clusterId === cluster.id)) return;
  const owner = `member ${String(identity.nodeId)} of cluster ${JSON.stringify(identity.clusterId)}`;
  const self = `member ${String(id)} of cluster ${JSON.stringify(cluster.id)}`;
  const message = (await isUnused(dataDir))
    ? `${path} contains an empty journal of ${owner}, because this server started before its configuration was complete. ` +
      `To start it as ${self}, move the empty journal away: sudo mv ${path} ${path}.unused`
    : `${path} contains the journal of ${owner}, but this is ${self}: correct node.id or cluster.id, or use another data directory`;
  throw new ServerError('refused', message);
}
