/** Verifies the data directory of a stopped member: its log, its snapshots and the resulting state. */
import { isJournalStateError, type JournalState } from '@pact-journal/journal-state';
import {
  DirectorySnapshotStore,
  DiskFileSystem,
  isWalStorageError,
  openRemains,
  type DirectoryRemains,
} from '@pact-journal/wal-storage';
import { applyLogEntry } from './log-entry.ts';
import { checkOverlays } from './overlays.ts';
import { Replay } from './replay.ts';

export interface DirectoryVerification {
  /** Empty if there is no damage. */
  readonly findings: readonly string[];
  readonly clusterId: string | undefined;
  readonly nodeId: number | undefined;
  /** The state after all entries that are known to be committed. Undefined if damage prevents it. */
  readonly state: JournalState | undefined;
  readonly index: number;
  /** Number of later log entries, which are possibly committed. */
  readonly uncommitted: number;
}

/** Rejects with `locked` while a server uses the directory, and with `metadataMissing`, `permission` or `io`. */
export async function verifyDataDirectory(dataDir: string): Promise<DirectoryVerification> {
  const remains = await openRemains(dataDir);
  try {
    const findings = remains.findings.flatMap(({ severity, message }) =>
      severity === 'damage' ? [message] : [],
    );
    if (findings.length > 0) return { ...NOTHING, findings };
    return await readState(dataDir, remains);
  } catch (error) {
    if (isJournalStateError(error) || isWalStorageError(error, 'corrupt'))
      return { ...NOTHING, findings: [error.message] };
    throw error;
  } finally {
    await remains.close();
  }
}

const NOTHING = { clusterId: undefined, nodeId: undefined, state: undefined, index: 0, uncommitted: 0 };

/**
 * Returns true if the member was never in a cluster with others, and its log contains no entry or operation, committed or
 * not. A server creates such a journal if it starts before its configuration is written. Rejects like {@link
 * verifyDataDirectory}.
 */
export async function isUnused(dataDir: string): Promise<boolean> {
  const remains = await openRemains(dataDir);
  try {
    const isDamaged = remains.findings.some(({ severity }) => severity === 'damage');
    if (isDamaged || remains.snapshots.some(({ meta }) => meta.members.length > 1)) return false;
    const { state, index, changesMembers } = await replay(dataDir, remains, Infinity);
    const isComplete = index === remains.lastIndex;
    return isComplete && !changesMembers && state.entryCount === 0 && state.operationCount === 0;
  } finally {
    await remains.close();
  }
}

async function readState(dataDir: string, remains: DirectoryRemains): Promise<DirectoryVerification> {
  const { clusterId, nodeId, commitIndex, lastIndex } = remains;
  const { state, index } = await replay(dataDir, remains, commitIndex);
  // The state is complete without these snapshots, but the member cannot fall back on them.
  const spare = remains.findings.flatMap(({ code, message, path }) =>
    code === 'snapshotIgnored'
      ? `${message}. No data is lost: check the disk, and delete ${path ?? 'the snapshot'}`
      : [],
  );
  const findings = [...checkOverlays(state), ...spare];
  return {
    findings,
    clusterId: clusterId ?? '',
    nodeId,
    state,
    index,
    uncommitted: Math.max(0, lastIndex - index),
  };
}

interface Replayed {
  readonly state: JournalState;
  /** The last log entry that it contains. */
  readonly index: number;
  /** True if one of the log entries changes the members. */
  readonly changesMembers: boolean;
}

/** Loads the newest snapshot, and applies the log entries after it, up to `last`. */
async function replay(dataDir: string, remains: DirectoryRemains, last: number): Promise<Replayed> {
  const snapshots = new DirectorySnapshotStore({
    dataDir,
    clusterId: remains.clusterId ?? '',
    fileSystem: new DiskFileSystem(),
    onWarning: () => undefined,
    payload: 'json',
  });
  await snapshots.newest();
  const stored = snapshots.latest();
  const { state } =
    stored === undefined ? Replay.fromNothing() : await Replay.load(snapshots, stored, { replay: true });
  let index: number = stored?.meta.index ?? 0;
  let changesMembers = false;
  for (const entry of remains.entriesAfter(index, stored?.meta.term ?? 0)) {
    if (entry.index > last) break;
    if (entry.type !== 'normal') changesMembers = true;
    else if (entry.data.length > 0) applyLogEntry(state, entry);
    index = entry.index;
  }
  return { state, index, changesMembers };
}
