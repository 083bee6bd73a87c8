/** Keeps the history of this member on disk: see docs/internals/member.md. */
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { ChunkSources } from '@pact-journal/journal-backup/internal/backup';
import { toNodeId } from '@pact-journal/raft-core';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { RaftGroup } from '../raft/raft-group.ts';
import { peerChunks, type ChunkCopies } from './chunk-repair.ts';
import { HistoryGuard, type HistoryGuardOptions } from './history-guard.ts';
import { SnapshotPace } from './snapshot-pace.ts';

/** A new member stops serving boots if its copy has not reached the leader for this long, in milliseconds. */
const PREVIEW_GRACE_MS = 30_000;

export interface KeepHistoryOptions extends Omit<HistoryGuardOptions, 'copies'> {
  readonly group: RaftGroup;
  readonly security: Pick<Security, 'peerTransport'>;
}

export interface History {
  readonly guard: HistoryGuard;
  /** The snapshots of the other members. */
  readonly peerChunks: ChunkSources;
  readonly pace: SnapshotPace;
  /** Returns true while this member serves boots from a snapshot that it still copies. */
  readonly isPreviewing: () => boolean;
}

export function keepHistory(options: KeepHistoryOptions): History {
  const { group, machine, log } = options;
  const { node } = group;
  const guard = new HistoryGuard({ ...options, copies: () => copiesOf(options) });
  node.on('snapshotSaved', ({ snapshot }) => machine.evict(snapshot));
  let failedAtMs = Infinity;
  node.on('snapshotTransfer', ({ phase }) => {
    if (phase === 'failed') failedAtMs = Math.min(failedAtMs, performance.now());
  });
  group.snapshots.watchColdSections({
    onUnreadable: (chunk) => guard.suspect(chunk),
    // Boots need the contents of files.
    isUrgent: (key) => key.startsWith('contents/'),
    onPresent: async (snapshot) => {
      failedAtMs = Infinity;
      try {
        if (await machine.preview(snapshot))
          log.info({ index: snapshot.stored.meta.index }, 'serving boots while the older history is copied');
      } catch (error) {
        log.warn(`cannot serve boots before the history is copied: ${reasonOf(error)}`);
      }
    },
  });
  const isPreviewing = (): boolean => machine.hasPreview && performance.now() < failedAtMs + PREVIEW_GRACE_MS;
  return {
    guard,
    peerChunks: (signal) => peerChunks(copiesOf(options), signal),
    pace: new SnapshotPace({ node, machine, log }),
    isPreviewing,
  };
}

function copiesOf({ config, group, security }: KeepHistoryOptions): ChunkCopies {
  const { id } = config.node;
  const { channelCredentials, channelOptions } = security.peerTransport();
  return {
    members: {
      id: toNodeId(id),
      clusterId: config.cluster.id,
      peers: group.otherMembers(),
      ...(channelCredentials && { channelCredentials }),
      ...(channelOptions && { channelOptions }),
    },
    backupUrl: config.backup.url,
  };
}
