/** Restores from the data directory of a stopped member, even if it is damaged. */
import { isJournalStateError } from '@pact-journal/journal-state';
import type { StoredSnapshot } from '@pact-journal/raft-core';
import type { DirectoryRemains, DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { noSuchSequence } from './backup-source.ts';
import { BackupError } from './errors.ts';
import { receiveSnapshot } from './snapshots.ts';
import { isBefore, isRightAt, tooEarly, type Beginning } from './plan.ts';
import { Replay, type Target } from './replay.ts';
import type { RestoreSource } from './restore.ts';

/**
 * Restores everything in the directory, including log entries that are possibly not committed. Throws `damaged` if
 * nothing is usable, or `noSuchPoint`.
 */
export function directorySource(dataDir: string, remains: DirectoryRemains, target: Target): RestoreSource {
  return {
    clusterId: remains.clusterId ?? '',
    bringForward: async (snapshots) => {
      const replay = await begin(dataDir, remains, snapshots, target);
      const slicer = new TimeSlicer();
      for (const entry of remains.entriesAfter(replay.index, replay.term)) {
        if (replay.advance(entry, target)) return replay;
        if (slicer.isUsedUp) await slicer.pause();
      }
      if (target.kind === 'sequence' && !replay.reached(target))
        throw noSuchSequence(dataDir, target.sequence, replay);
      return replay;
    },
  };
}

/** Returns the newest state from which the log leads to the target. */
async function begin(
  dataDir: string,
  remains: DirectoryRemains,
  snapshots: DirectorySnapshotStore,
  target: Target,
): Promise<Replay> {
  let oldest: Replay | undefined;
  for (const stored of remains.snapshots) {
    const replay = await load(remains, stored, snapshots);
    if (replay === undefined) continue;
    if (isBefore(beginningOf(replay), target)) return replay;
    oldest = replay;
  }
  const nothing = Replay.fromNothing();
  const wasWhole = remains.entriesAfter(nothing.index, nothing.term).next().done !== true;
  if (wasWhole) return nothing;
  if (oldest !== undefined) {
    const beginning = beginningOf(oldest);
    if (isRightAt(beginning, target)) return oldest;
    throw tooEarly(dataDir, target, beginning);
  }
  const [damage] = remains.findings.filter(({ severity }) => severity === 'damage');
  const why = damage === undefined ? 'it is empty' : damage.message;
  throw new BackupError('damaged', `${dataDir} contains no state that can be restored: ${why}`);
}

/** Returns undefined if the snapshot is damaged, but has correct checksums. */
async function load(
  remains: DirectoryRemains,
  stored: StoredSnapshot,
  into: DirectorySnapshotStore,
): Promise<Replay | undefined> {
  await receiveSnapshot(into, stored, remains);
  try {
    return await Replay.load(into, stored);
  } catch (error) {
    if (isJournalStateError(error)) return undefined;
    throw error;
  }
}

function beginningOf({ state }: Replay): Beginning {
  return { entries: state.entryCount, clock: state.clock };
}
