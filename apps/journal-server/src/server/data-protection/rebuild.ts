/** Replaces the state of this member with the leader's state. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { SnapshotSource, StoredSnapshot } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { reasonOf } from '@pact-journal/rpc-server/internal/host';
import type { ServerConfig } from '../../config/index.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';
import { RpcError } from '@pact-journal/rpc-server';
import { statusOf } from '../rpc/grpc-status.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import { notPossible } from '../services/context.ts';

const SNAPSHOT_TIMEOUT_MS = 10 * 60_000;

/** A leader that has just started can need this long to respond. In milliseconds. */
const PATIENCE_MS = 20_000;
const RETRY_INTERVAL_MS = 250;

export interface RebuildOptions {
  readonly group: RaftGroup;
  readonly leaderClient: Pick<LeaderClient, 'ask'>;
}

export interface FetchedState {
  readonly stored: StoredSnapshot;
  readonly fetchedBytes: number;
}

/**
 * Takes a snapshot on the leader and copies it. The running server does not change. Rejects with `RpcError`:
 * `FAILED_PRECONDITION` if this member is the leader or there is no leader, and `UNAVAILABLE` if the leader does not
 * respond.
 */
export async function fetchLeaderState(options: RebuildOptions, signal: AbortSignal): Promise<FetchedState> {
  const giveUpMs = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await fetchOnce(options, signal);
    } catch (error) {
      const code: status = statusOf(error)?.code ?? status.UNAVAILABLE;
      if (signal.aborted || code !== status.UNAVAILABLE) throw error;
      if (performance.now() >= giveUpMs) {
        throw new RpcError(
          status.UNAVAILABLE,
          `cannot copy the leader's state: ${reasonOf(error)}; this member is unchanged: try again`,
        );
      }
    }
    await sleep(RETRY_INTERVAL_MS, undefined, { signal });
  }
}

async function fetchOnce(
  { group, leaderClient }: RebuildOptions,
  signal: AbortSignal,
): Promise<FetchedState> {
  const { leaderId, members, nodeId, appliedIndex } = group.facts();
  if (leaderId === nodeId)
    throw notPossible(
      'this member is the leader: transfer leadership first ("pact-journal member transfer")',
    );
  const leader = members.find(({ id }) => id === leaderId);
  if (leader === undefined || leader.grpc === '')
    throw notPossible('there is no leader to copy the state from: try again');
  const { index, term } = await leaderClient.ask(
    leader,
    journal.ClusterServiceDefinition.createSnapshot,
    {},
    SNAPSHOT_TIMEOUT_MS,
  );
  const own = group.snapshots.latest()?.meta.index ?? 0;
  if (index < own)
    throw notPossible(
      `the leader has applied log index ${String(index)}, but the snapshot of this member is newer (${String(own)}; applied: ${String(appliedIndex)}): try again`,
    );
  return group.fetchSnapshot(leaderId, index, term, signal);
}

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
