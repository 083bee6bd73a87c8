/**
 * Repairs a damaged log with entries from healthy members. It never drops an entry that may be committed.
 *
 * A missing entry is copied only if one member has committed it and no other member has committed a different one. This
 * is safe because of Raft's Log Matching and Leader Completeness properties (thesis 3.6): once an entry is committed,
 * no other entry can have its index. An uncommitted entry may still be replaced, so the repair fails until the cluster
 * has committed it.
 *
 * The repair writes a new log, and keeps the damaged one.
 */
import type { Entry, SnapshotSource, StoredSnapshot } from '@pact-journal/raft-core';
import { WalStorageError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import type { Layout } from '../layout.ts';
import { COPY_FROM_MEMBERS } from '../meta/metadata.ts';
import type { Bounds } from '../meta/metadata.ts';
import { replaceColdChunk } from '../snapshot/cold-chunks.ts';
import { DirectorySnapshotStore } from '../snapshot/directory-snapshot-store.ts';
import { LocalEntries, rebuildLog, finishSwap } from './rebuild.ts';
import { mergeRanges } from './file-report.ts';
import type { IndexRange } from './file-report.ts';
import { checkDirectory, underLock } from './verify.ts';
import type { OfflineOptions, DirectoryReport, WalVerification } from './verify.ts';

/** The response of one peer. */
export interface PeerEntries {
  /** The ID of the member that has answered. */
  readonly nodeId: number;
  /** The name of its Raft group. */
  readonly clusterId: string;
  /** True if a quorum confirmed after the request that `commitIndex` is current. */
  readonly confirmed: boolean;
  /** The newest index that this member knows to be committed. */
  readonly commitIndex: number;
  /** Its entries in the requested range, possibly not all of them. */
  readonly entries: readonly Entry[];
}

/** The healthy members from which `repairWal` copies the missing data. */
export interface RepairPeers {
  /** Gets the entries `from` to `to`, at most 4096, from all healthy peers. Rejects if no peer responds. */
  fetchEntries(from: number, to: number): Promise<readonly PeerEntries[]>;
  /**
   * Gets a snapshot from a peer. Needed if the peers have compacted the missing entries, or if the snapshot is damaged.
   */
  fetchSnapshot?(): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource } | undefined>;
}

/** The options of `repairWal`. */
export interface RepairOptions extends OfflineOptions {
  /** Fetches the missing entries, but changes nothing in the directory. */
  readonly dryRun?: boolean;
}

/** The result of `repairWal`. */
export interface WalRepair {
  /** The state of the directory before the repair. */
  readonly before: WalVerification;
  /** Entries that were copied from peers. */
  readonly fetched: readonly IndexRange[];
  /** Index of the snapshot that was copied from a peer. */
  readonly snapshotIndex: number | undefined;
  /** The paths of the chunks of cold sections that were copied. @internal */
  readonly replacedChunks?: readonly string[];
  /** The entries from this index on were dropped, because they were never committed. */
  readonly droppedFrom: number | undefined;
  /** Directory with the damaged log files. Undefined if nothing was changed. */
  readonly damagedLogPath: string | undefined;
}

const FETCH_ENTRIES_MAX = 4096;

/** Damage that peers cannot repair, because only this member had the data. */
const UNREPAIRABLE = new Set([
  'voteMissing',
  'voteCorrupt',
  'metadataMissing',
  'foreignDirectory',
  'newerFormat',
]);

/**
 * Repairs a damaged directory, or fails and changes nothing. Fails with `unproven` if no peer has committed the missing
 * entries, or if metadata is damaged that only this member had. Fails with `contradiction` if peers have committed
 * different entries.
 */
export function repairWal(
  dataDir: string,
  peers: RepairPeers,
  options: RepairOptions = {},
): Promise<WalRepair> {
  const purpose = options.dryRun === true ? 'read' : 'write';
  return underLock(dataDir, purpose, options, async (fileSystem, layout) => {
    await finishSwap(fileSystem, layout);
    const found = await checkDirectory(fileSystem, layout);
    const before = found.verification;
    const nothing = {
      before,
      fetched: [],
      snapshotIndex: undefined,
      droppedFrom: undefined,
      damagedLogPath: undefined,
    };
    if (before.ok) return nothing;
    const { bounds, format } = requireRepairable(found);
    const replacedChunks = found.damagedChunks.map(({ path }) => path);
    await repairColdChunks(fileSystem, found, peers, options.dryRun === true);
    const damages = before.findings.filter(({ severity }) => severity === 'damage');
    if (damages.length === found.damagedChunks.length) return { ...nothing, replacedChunks };
    const snapshot = await snapshotIfNeeded(found, bounds, peers);
    const start = startAfter(bounds, snapshot?.stored);
    const lost = await findLostEnd(found, peers);
    const missing = [...before.missing, ...lost].flatMap(({ from, to }) =>
      clip(from, to, start.compactedIndex + 1),
    );
    const fetched = await fetchCommitted(missing, peers, found);
    const taken = {
      fetched: mergeRanges(missing),
      snapshotIndex: snapshot?.stored.meta.index,
      replacedChunks,
    };
    if (options.dryRun === true) return { ...nothing, ...taken };
    if (snapshot !== undefined) await installSnapshot(fileSystem, layout, found, snapshot);
    const local = new LocalEntries(fileSystem, layout, found);
    const last = Math.max(before.lastIndex, start.compactedIndex, ...lost.map(({ to }) => to));
    const { droppedFrom, damagedLogPath } = await rebuildLog(fileSystem, layout, {
      format,
      start,
      truncateFrom: bounds.truncateFrom,
      last,
      fetched,
      local,
    });
    return { before, ...taken, droppedFrom, damagedLogPath };
  });
}

/** Copies the damaged chunks of cold sections from the newest snapshot of a peer. */
async function repairColdChunks(
  fileSystem: FileSystem,
  found: DirectoryReport,
  peers: RepairPeers,
  dryRun: boolean,
): Promise<void> {
  if (found.damagedChunks.length === 0) return;
  // Peers offer their snapshots with their entries.
  const { lastIndex } = found.verification;
  await peers.fetchEntries(lastIndex, lastIndex);
  const snapshot = await peers.fetchSnapshot?.();
  const offered = new Set(snapshot?.stored.chunks.map(({ sha256 }) => sha256));
  const lost = found.damagedChunks.find(({ sha256 }) => !offered.has(sha256));
  if (snapshot === undefined || lost !== undefined)
    throw unproven(found, `no peer has a copy of ${lost?.path}`);
  if (dryRun) return;
  for (const chunk of found.damagedChunks) await replaceColdChunk(fileSystem, chunk, snapshot.source);
}

function clip(from: number, to: number, first: number): IndexRange[] {
  return to < first ? [] : [{ from: Math.max(from, first), to }];
}

function requireRepairable(found: DirectoryReport): {
  readonly bounds: Bounds;
  readonly format: number;
} {
  const { bounds, identity } = found;
  const unrepairable = found.verification.findings.find(
    ({ severity, code, path }) =>
      severity === 'damage' &&
      (UNREPAIRABLE.has(code) || path?.endsWith('identity.json') || path?.endsWith('bounds.json')),
  );
  if (unrepairable === undefined && bounds !== undefined && identity !== undefined)
    return { bounds, format: identity.format };
  throw new WalStorageError(
    'unproven',
    `repairing ${found.layout.raft}: ${unrepairable?.message ?? 'its identity is unknown'}. Other members do not have this data. To repair: ${COPY_FROM_MEMBERS}`,
    { path: found.layout.raft },
  );
}

/** Gets a snapshot from a peer if the log needs one, or if all peers have compacted the missing entries. */
async function snapshotIfNeeded(
  found: DirectoryReport,
  bounds: Bounds,
  peers: RepairPeers,
): Promise<{ readonly stored: StoredSnapshot; readonly source: SnapshotSource } | undefined> {
  const uncovered = bounds.compactedIndex > (found.newestSnapshot?.index ?? 0);
  const from = found.verification.missing[0]?.from;
  const compacted =
    from !== undefined && (await peers.fetchEntries(from, from)).every((peer) => peer.entries.length === 0);
  if (!uncovered && !compacted) return undefined;
  // Peers offer their snapshots with their entries.
  if (from === undefined) await peers.fetchEntries(bounds.compactedIndex, bounds.compactedIndex);
  const snapshot = await peers.fetchSnapshot?.();
  const needed = uncovered ? bounds.compactedIndex : (from ?? 0);
  if (snapshot !== undefined && snapshot.stored.meta.index >= needed) return snapshot;
  if (!uncovered) return undefined;
  throw unproven(found, `no peer has a snapshot up to entry ${needed}`);
}

function startAfter(bounds: Bounds, stored: StoredSnapshot | undefined): Bounds {
  if (stored === undefined || stored.meta.index <= bounds.compactedIndex)
    return { ...bounds, truncateFrom: undefined };
  const { index, term } = stored.meta;
  return { compactedIndex: index, compactedTerm: term, compactedChecksum: 0, truncateFrom: undefined };
}

function unproven(found: DirectoryReport, why: string): WalStorageError {
  return new WalStorageError(
    'unproven',
    `repairing ${found.layout.raft}: ${why}. Nothing was changed. Try again when more members are running`,
    { path: found.layout.raft },
  );
}

/**
 * Returns the missing entries at the end of the log. Its length is unknown, and this member may have acknowledged the
 * lost entries. If they were committed, that was before this repair. So they are within the commit index that a quorum
 * confirms now.
 */
async function findLostEnd(found: DirectoryReport, peers: RepairPeers): Promise<readonly IndexRange[]> {
  const { findings, lastIndex } = found.verification;
  const finding = findings.find(({ code }) => code === 'committedBeyondLog');
  const from = finding?.index;
  if (from === undefined) return [];
  const answers = await peers.fetchEntries(from, from);
  if (!answers.some((answer) => answer.confirmed)) {
    throw unproven(
      found,
      `the log has lost all entries from index ${from}, and no quorum confirms the commit index`,
    );
  }
  return [{ from, to: Math.max(lastIndex, ...answers.map((answer) => answer.commitIndex)) }];
}

/** Copies the missing entries. Fails if one of them is not certainly committed. */
async function fetchCommitted(
  missing: readonly IndexRange[],
  peers: RepairPeers,
  found: DirectoryReport,
): Promise<ReadonlyMap<number, Entry>> {
  const proven = new Map<number, Entry>();
  for (const range of missing) {
    for (let from = range.from; from <= range.to; from += FETCH_ENTRIES_MAX) {
      const to = Math.min(range.to, from + FETCH_ENTRIES_MAX - 1);
      const answers = await peers.fetchEntries(from, to);
      for (let index = from; index <= to; index++)
        proven.set(index, findCommittedEntry(index, answers, found));
    }
  }
  return proven;
}

function findCommittedEntry(index: number, answers: readonly PeerEntries[], found: DirectoryReport): Entry {
  let proven: { readonly entry: Entry; readonly nodeId: number } | undefined;
  for (const { nodeId, clusterId, commitIndex, entries } of answers) {
    if (clusterId !== found.identity?.clusterId) {
      throw new WalStorageError(
        'foreignDirectory',
        `repairing ${found.layout.raft}: member ${nodeId} belongs to cluster ${clusterId}`,
      );
    }
    const entry = entries.find((candidate) => candidate.index === index);
    if (entry === undefined || commitIndex < index) continue;
    if (proven !== undefined && !isSame(proven.entry, entry)) {
      throw new WalStorageError(
        'contradiction',
        `repairing ${found.layout.raft}: members ${proven.nodeId} and ${nodeId} have committed different entries at index ${index}, so one of them is damaged. Nothing was changed`,
        { path: found.layout.raft, index },
      );
    }
    proven ??= { entry, nodeId };
  }
  if (proven === undefined) throw unproven(found, `no running member has committed entry ${index}`);
  return proven.entry;
}

function isSame(a: Entry, b: Entry): boolean {
  return a.term === b.term && a.type === b.type && Buffer.compare(a.data, b.data) === 0;
}

async function installSnapshot(
  fileSystem: FileSystem,
  layout: Layout,
  found: DirectoryReport,
  snapshot: { readonly stored: StoredSnapshot; readonly source: SnapshotSource },
): Promise<void> {
  const store = new DirectorySnapshotStore({
    dataDir: layout.dataDir,
    clusterId: found.identity?.clusterId ?? '',
    fileSystem,
    onWarning: () => undefined,
    payload: 'auto',
  });
  await store.open();
  await store.receive(snapshot.stored, snapshot.source, new AbortController().signal);
  await store.install(snapshot.stored);
  await store.close();
}
