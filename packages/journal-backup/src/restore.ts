/**
 * Restores a journal into a data directory. It works in a directory next to the target, and renames it when everything
 * is verified and durable. The result is the first snapshot of a new cluster.
 */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalState } from '@pact-journal/journal-state';
import {
  NO_NODE,
  toLogIndex,
  toTerm,
  type Member,
  type NodeId,
  type SnapshotMeta,
} from '@pact-journal/raft-core';
import { openWalStorage, type DirectorySnapshotStore } from '@pact-journal/wal-storage';
import { openSnapshots, TemporarySnapshots } from './snapshots.ts';
import { inWords, makeStaging, publish, removeStaging, requireTarget } from './target-directory.ts';
import type { Replay } from './replay.ts';

/** The source of a restore. */
export interface RestoreSource {
  /** Name of the old cluster. */
  readonly clusterId: string;
  /** Copies a snapshot into the store and applies the log after it, up to the target. */
  bringForward(
    snapshots: DirectorySnapshotStore,
    onProgress: ((progress: RestoreProgress) => void) | undefined,
  ): Promise<Replay>;
}

/** Where a restore has stopped in the Raft log. */
export type RestorePosition = Pick<Replay, 'entryIndex' | 'index'>;

export interface BackupRestoreOptions {
  /** Must be missing or empty. */
  readonly dataDir: string;
  readonly clusterId: string;
  readonly nodeId: number;
  /** The members of the restored cluster. */
  readonly members: readonly Member[];
  readonly learners: readonly NodeId[];
  readonly onProgress?: (progress: RestoreProgress) => void;
  /** Appends a pause for each unfinished rollout. The result describes the state before these entries. @internal */
  readonly pausesRollouts?: boolean;
  /** Runs before the result appears. It can add durable files to `staging`, which a rehearsal does not have. */
  readonly complete?: (
    state: JournalState,
    staging: string | undefined,
    position: RestorePosition,
  ) => Promise<void>;
  /** Runs after `complete`, and returns how many commands it has applied. The result describes the state before them. @internal */
  readonly append?: (state: JournalState) => number;
}

export interface RestoreProgress {
  readonly doneBytes: number;
  readonly totalBytes: number;
  /** Number of restored journal entries. 0 while the snapshot is copied. */
  readonly entries: number;
}

export interface Restored {
  readonly index: number;
  readonly term: number;
  readonly entries: number;
  readonly clock: string;
  readonly headHash: string;
  readonly digest: string;
  /** The backups with archived audit records, which a restore does not copy. @internal */
  readonly archiveUrls?: readonly string[];
}

/**
 * Rejects with `notEmpty`, `unusable` or `full` for the directory, or with errors of the source. The target does not
 * change if it fails.
 */
export async function restore(source: RestoreSource, options: BackupRestoreOptions): Promise<Restored> {
  const target = await requireTarget(options.dataDir);
  return inWords(target.dataDir, async () => {
    try {
      await makeStaging(target);
      const restored = await fill(source, target.staging, options);
      await publish(target);
      return restored;
    } catch (error) {
      await removeStaging(target);
      throw error;
    }
  });
}

/**
 * Does the same as `restore` in a temporary directory, without the final result. It does not find out whether the disk
 * has enough space.
 */
export async function rehearseRestore(
  source: RestoreSource,
  options: BackupRestoreOptions,
): Promise<Restored> {
  await requireTarget(options.dataDir);
  const inspect = async (replay: Replay): Promise<Restored> => {
    await options.complete?.(replay.state, undefined, replay);
    const restored = outcomeOf(replay);
    options.append?.(replay.state);
    return restored;
  };
  return inspectSource(source, inspect, options.onProgress);
}

/** Loads a source into a temporary directory. The state can read its history until `inspect` ends. */
export async function inspectSource<Result>(
  source: RestoreSource,
  inspect: (replay: Replay) => Result | Promise<Result>,
  onProgress?: (progress: RestoreProgress) => void,
): Promise<Result> {
  const temporary = await TemporarySnapshots.create();
  try {
    const snapshots = await temporary.open(source.clusterId);
    try {
      return await inspect(await source.bringForward(snapshots, onProgress));
    } finally {
      await snapshots.close();
    }
  } finally {
    await temporary.remove();
  }
}

async function fill(
  source: RestoreSource,
  staging: string,
  options: BackupRestoreOptions,
): Promise<Restored> {
  const { clusterId, nodeId } = options;
  const { log, snapshots: unused } = openWalStorage({ dataDir: staging, clusterId, nodeId, payload: 'json' });
  await log.open();
  const snapshots = await openSnapshots(staging, clusterId, source.clusterId);
  try {
    const replay = await source.bringForward(snapshots, options.onProgress);
    await options.complete?.(replay.state, staging, replay);
    // Certificates of compute nodes contain the name of the old cluster, and stay valid.
    if (clusterId !== source.clusterId) replay.state.addFormerCluster(source.clusterId);
    const restored = outcomeOf(replay);
    // Members start a cluster together only at the same index. So they notice if their sources had other later decisions.
    const index = replay.index + (options.append?.(replay.state) ?? 0);
    if (options.pausesRollouts === true) replay.state.pauseAfterRestore();
    const meta = metaOf({ index, term: replay.term }, options, snapshots.latest()?.meta.groupId);
    await saveState(snapshots, replay, meta);
    await removeOthers(staging, meta);
    await log.reset(meta.index, meta.term, { term: meta.term, vote: NO_NODE, commit: meta.index });
    return restored;
  } finally {
    await snapshots.close();
    await unused.close();
    await log.close();
  }
}

function outcomeOf({ index, term, state }: Replay): Restored {
  const { entryCount: entries, clock, headHash } = state;
  const archiveUrls = [...new Set(state.audit.archive.map(({ url }) => url))];
  const archived = archiveUrls.length === 0 ? {} : { archiveUrls };
  return { index, term, entries, clock, headHash, digest: state.digest(), ...archived };
}

function metaOf(
  { index, term }: Pick<Replay, 'index' | 'term'>,
  { members, learners }: BackupRestoreOptions,
  replacedGroupId: string | undefined,
): SnapshotMeta {
  const sorted = members.toSorted((a, b) => a.id - b.id);
  return {
    index: toLogIndex(index),
    term: toTerm(term),
    confState: {
      voters: sorted.map(({ id }) => id).filter((id) => !learners.includes(id)),
      votersOutgoing: [],
      learners: learners.toSorted((a, b) => a - b),
      learnersNext: [],
      autoLeave: false,
    },
    members: sorted,
    // The new members agree on an id when they start together, and then refuse members of the old cluster.
    groupId: '',
    ...(replacedGroupId === undefined ? {} : { replacedGroupId }),
  };
}

async function saveState(
  snapshots: DirectorySnapshotStore,
  replay: Replay,
  meta: SnapshotMeta,
): Promise<void> {
  const content = replay.state.snapshot();
  try {
    await snapshots.save(meta, content);
  } finally {
    content.release();
  }
}

/** Deletes the snapshots of the old cluster. The new snapshot contains their chunks. */
async function removeOthers(staging: string, { index, term }: SnapshotMeta): Promise<void> {
  const directory = join(staging, 'raft', 'snapshots');
  const own = `snap-${String(term)}-${String(index)}.json`;
  for (const name of await readdir(directory))
    if (name.startsWith('snap-') && name !== own) await rm(join(directory, name));
}
