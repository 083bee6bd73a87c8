/** Replaces the state of this member with the leader's state. */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { StoredSnapshot } from '@pact-journal/raft-core';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { RpcError } from '@pact-journal/rpc-server';
import { notPossible, statusOf } from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';

const SNAPSHOT_TIMEOUT_MS = 10 * 60_000;

/** A leader that has just started can need this long to respond. In milliseconds. */
const PATIENCE_MS = 20_000;
const RETRY_INTERVAL_MS = 250;

export interface FetchedState {
  readonly stored: StoredSnapshot;
  readonly fetchedBytes: number;
}

/**
 * Takes a snapshot on the leader and copies it. The running server does not change. Rejects with `RpcError`:
 * `FAILED_PRECONDITION` if this member is the leader or there is no leader, and `UNAVAILABLE` if the leader does not
 * respond.
 */
export async function fetchLeaderState(options: ServerMember, signal: AbortSignal): Promise<FetchedState> {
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

async function fetchOnce({ group, leaderClient }: ServerMember, signal: AbortSignal): Promise<FetchedState> {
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
