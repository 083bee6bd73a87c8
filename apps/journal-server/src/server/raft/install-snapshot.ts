import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { SnapshotSource, StoredSnapshot } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import type { ServerConfig } from '../../config/index.ts';

/**
 * Deletes all snapshots except the copied one, so that the next start uses it. Call it while the server is stopped. The
 * log and the vote stay, and later log entries are applied again. `source` supplies the chunks that are not copied yet.
 */
export async function installSnapshot(
  config: ServerConfig,
  stored: StoredSnapshot,
  source: SnapshotSource = { read: missing },
): Promise<void> {
  const { dataDir, id } = config.node;
  const { log, snapshots } = openWalStorage({
    dataDir,
    clusterId: config.cluster.id,
    nodeId: id,
    payload: 'json',
    // The directory keeps the format of its feature level.
    format: () => 1,
  });
  await log.open();
  try {
    await snapshots.open();
    await snapshots.receive(stored, source, new AbortController().signal);
    await snapshots.install(stored);
    const { index, term } = stored.meta;
    await removeOthers(join(dataDir, 'raft', 'snapshots'), `snap-${String(term)}-${String(index)}.json`);
  } finally {
    await snapshots.close();
    await log.close();
  }
}

/** Throws, because all chunks were copied while the server was running. */
function missing(sha256: string): Promise<never> {
  return Promise.reject(new Error(`assertion failed: ${sha256} was copied before the server stopped`));
}

/** Deletes the older snapshots. They contain the wrong state, so the server must never fall back to them. */
async function removeOthers(directory: string, kept: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (/^snap-\d+-\d+\.json$/u.test(name) && name !== kept) await rm(join(directory, name));
  }
}
