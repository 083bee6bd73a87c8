/** Checks and recovers the log at startup. RECOVERY.md lists every case. */
import { dirname, join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { WalStorageError, ioError } from '../errors.ts';
import type { WarningHandler } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { BOUNDS_FILE, COMMITTED_FILE, IDENTITY_FILE, VOTE_FILE, walFileName } from '../layout.ts';
import type { Layout } from '../layout.ts';
import {
  REJOIN_REPAIR,
  readBounds,
  readCommitHint,
  readIdentity,
  readVote,
  writeBounds,
  writeIdentity,
  writeVote,
} from '../meta/metadata.ts';
import type { Bounds, MemberIdentity, Vote } from '../meta/metadata.ts';
import { TEMPORARY_SUFFIX } from '../meta/replace-file.ts';
import { SnapshotCatalog } from '../snapshot/catalog.ts';
import type { PayloadFormat } from './line.ts';
import { EntryLocations } from './entry-locations.ts';
import { LOG_REPAIR } from './reader.ts';
import { leftoversBelow, scanLog, makeLastFileDurable, classifyFiles } from './recover.ts';
import type { RecoveredLog } from './recover.ts';
import { finishTruncation } from './truncation.ts';

/** Verifies the snapshots and returns the newest usable one. */
export type NewestSnapshot = () => Promise<{ readonly index: number; readonly term: number } | undefined>;

export interface OpenLogOptions {
  readonly onWarning: WarningHandler;
  readonly payload: PayloadFormat;
  readonly newestSnapshot?: NewestSnapshot;
}

export interface OpenedLog {
  readonly index: EntryLocations;
  readonly lastChecksum: number;
  readonly vote: Vote;
  readonly bounds: Bounds;
  readonly commit: number;
}

/** Call `prepareDirectory` first, which returns the `format`. */
export async function openLog(
  fileSystem: FileSystem,
  layout: Layout,
  options: OpenLogOptions,
  format: number,
): Promise<OpenedLog> {
  const vote = await readVote(fileSystem, layout.raft);
  let bounds = await readBounds(fileSystem, layout.raft);
  const snapshot = await options.newestSnapshot?.();
  if (options.newestSnapshot !== undefined) await checkSnapshotCovers(fileSystem, layout, bounds, snapshot);

  const listing = classifyFiles(await listDirectory(fileSystem, layout.wal));
  for (const name of listing.foreign) {
    const path = join(layout.wal, name);
    options.onWarning({ code: 'foreignFile', message: `${path} is not a log file; ignoring it`, path });
  }
  let files = listing.files;
  if (bounds.truncateFrom !== undefined) {
    files = await finishTruncation(
      fileSystem,
      layout.wal,
      files,
      bounds.truncateFrom,
      options.payload,
      format > 1,
    );
    bounds = { ...bounds, truncateFrom: undefined };
    await writeBounds(fileSystem, layout.raft, bounds);
  }
  const leftovers = new Set(leftoversBelow(files, bounds.compactedIndex));
  const recovered = await scanLog(
    fileSystem,
    layout.wal,
    files.filter((file) => !leftovers.has(file)),
    bounds,
  );
  const beyond = snapshot !== undefined && isBeyond(recovered, snapshot) ? snapshot : undefined;
  const commit = await checkCommitHint(fileSystem, layout, recovered, beyond?.index ?? 0, options.onWarning);

  // All checks are done. Apart from an unfinished truncation, recovery deletes files only after this line.
  await removeAll(fileSystem, layout.raft, await temporariesIn(fileSystem, layout.raft), options.onWarning);
  await removeAll(fileSystem, layout.wal, listing.temporaries, options.onWarning);
  await removeCompacted(fileSystem, layout.wal, [...leftovers]);
  if (beyond !== undefined)
    return startAfterSnapshot(fileSystem, layout, files, vote, beyond, options.onWarning);
  if (recovered.lastFile !== undefined)
    await makeLastFileDurable(fileSystem, layout.wal, recovered.lastFile, options.onWarning);
  const { index, lastChecksum } = recovered;
  if (index.lastIndex < bounds.compactedIndex) {
    // The remaining files contain only compacted entries.
    await removeCompacted(fileSystem, layout.wal, index.reset(bounds.compactedIndex, bounds.compactedTerm));
    return { index, lastChecksum: bounds.compactedChecksum, vote, bounds, commit };
  }
  return { index, lastChecksum, vote, bounds, commit };
}

/** Deletes log files. This is durable only after a sync of the directory. A crash before it can leave any of them. */
export async function removeLogFiles(
  fileSystem: FileSystem,
  directory: string,
  files: readonly number[],
): Promise<void> {
  for (const file of files) await fileSystem.remove(join(directory, walFileName(file)));
}

/** Creates missing directories, and syncs all of them. An earlier process may have been killed before its sync. */
async function makeDirectories(fileSystem: FileSystem, layout: Layout): Promise<void> {
  const { wal, chunks, partial, snapshots, raft } = layout;
  try {
    for (const path of [wal, chunks, partial]) await fileSystem.makeDirectory(path);
    for (const path of [wal, chunks, partial, snapshots, raft]) await fileSystem.syncDirectory(path);
  } catch (error) {
    throw ioError(error, 'creating the directories of the log', raft);
  }
}

/** Syncs the parent directories, which may be new too. */
async function syncAncestors(fileSystem: FileSystem, layout: Layout): Promise<void> {
  for (const path of [layout.dataDir, dirname(layout.dataDir)]) {
    try {
      await fileSystem.syncDirectory(path);
    } catch (error) {
      // This process did not create a directory that it cannot read, so there is nothing to sync.
      const failure = ioError(error, 'creating the directories of the log', path);
      if (failure.code !== 'permission') throw failure;
    }
  }
}

/**
 * Initializes a new directory in `format`, or checks that an existing one is complete and belongs to this member.
 * Returns its format.
 */
export async function prepareDirectory(
  fileSystem: FileSystem,
  layout: Layout,
  identity: MemberIdentity,
  format: number,
): Promise<number> {
  const found = await readIdentity(fileSystem, layout.raft);
  if (found === undefined) {
    await makeDirectories(fileSystem, layout);
    await syncAncestors(fileSystem, layout);
    await initialize(fileSystem, layout, identity, format);
    return format;
  }
  if (found.clusterId !== identity.clusterId || found.nodeId !== identity.nodeId) {
    const [owner, self] = [found, identity].map(
      ({ nodeId, clusterId }) => `member ${nodeId} of cluster ${clusterId}`,
    );
    throw new WalStorageError(
      'foreignDirectory',
      `${layout.raft} belongs to ${owner}, but this is ${self}: configure a different data directory`,
      { path: layout.raft },
    );
  }
  for (const path of [layout.wal, layout.snapshots]) await listDirectory(fileSystem, path);
  await makeDirectories(fileSystem, layout);
  return found.format;
}

/** Writes the identity last. So after a crash, the next start initializes the directory again. */
async function initialize(
  fileSystem: FileSystem,
  layout: Layout,
  identity: MemberIdentity,
  format: number,
): Promise<void> {
  const used =
    classifyFiles(await listDirectory(fileSystem, layout.wal)).files.length > 0 ||
    (await listDirectory(fileSystem, layout.snapshots)).some((item) => item.kind === 'file') ||
    (await hasHistory(fileSystem, layout));
  if (used) {
    const path = join(layout.raft, IDENTITY_FILE);
    throw new WalStorageError(
      'metadataMissing',
      `${path} is missing, but ${layout.raft} contains data: the file identifies the member that owns the directory`,
      { path, repair: REJOIN_REPAIR },
    );
  }
  await writeVote(fileSystem, layout.raft, { term: 0, vote: 0 });
  await writeBounds(fileSystem, layout.raft, {
    compactedIndex: 0,
    compactedTerm: 0,
    compactedChecksum: 0,
    truncateFrom: undefined,
  });
  await writeIdentity(fileSystem, layout.raft, identity, format);
}

/** Returns true if the vote or the bounds have changed since the directory was initialized. */
async function hasHistory(fileSystem: FileSystem, layout: Layout): Promise<boolean> {
  const names = new Set((await listDirectory(fileSystem, layout.raft)).map((item) => item.name));
  if (names.has(VOTE_FILE) && (await readVote(fileSystem, layout.raft)).term > 0) return true;
  return names.has(BOUNDS_FILE) && (await readBounds(fileSystem, layout.raft)).compactedIndex > 0;
}

async function listDirectory(fileSystem: FileSystem, path: string): ReturnType<FileSystem['list']> {
  try {
    return await fileSystem.list(path);
  } catch (error) {
    if (systemCode(error) === 'ENOENT') {
      throw new WalStorageError('metadataMissing', `the directory ${path} is missing`, {
        path,
        repair: REJOIN_REPAIR,
      });
    }
    throw ioError(error, 'listing a directory', path);
  }
}

async function checkSnapshotCovers(
  fileSystem: FileSystem,
  layout: Layout,
  bounds: Bounds,
  snapshot: { readonly index: number } | undefined,
): Promise<void> {
  if (bounds.compactedIndex <= (snapshot?.index ?? 0)) return;
  // If records are split, all members have the same problem, and the advice to copy from them would be wrong.
  const catalog = new SnapshotCatalog(fileSystem, layout, () => undefined);
  await catalog.load(undefined);
  if (catalog.splitRecords !== undefined) throw catalog.splitRecords;
  const newest =
    snapshot === undefined
      ? 'there is no usable snapshot'
      : `the newest usable snapshot ends at entry ${snapshot.index}`;
  throw new WalStorageError(
    'logWithoutSnapshot',
    `${layout.raft}: the log starts at entry ${bounds.compactedIndex + 1}, but ${newest}`,
    { path: layout.snapshots, index: bounds.compactedIndex, repair: LOG_REPAIR },
  );
}

/** Returns true if a snapshot was installed, but a crash prevented the reset of the log. */
function isBeyond(
  recovered: RecoveredLog,
  snapshot: { readonly index: number; readonly term: number },
): boolean {
  const term = recovered.index.term(snapshot.index);
  if (snapshot.index < recovered.index.firstIndex - 1) return false;
  return term === undefined ? snapshot.index > recovered.index.lastIndex : term !== snapshot.term;
}

async function checkCommitHint(
  fileSystem: FileSystem,
  layout: Layout,
  recovered: RecoveredLog,
  snapshotIndex: number,
  warn: WarningHandler,
): Promise<number> {
  const path = join(layout.raft, COMMITTED_FILE);
  const hint = await readCommitHint(fileSystem, layout.raft);
  const { index, lastFile } = recovered;
  const floor = Math.max(index.firstIndex - 1, snapshotIndex);
  if (hint === 'damaged') {
    warn({
      code: 'commitHintIgnored',
      message: `${path} is damaged; ignoring it. This member gets the commit index from the leader`,
      path,
    });
    return floor;
  }
  const last = Math.max(index.lastIndex, snapshotIndex, index.firstIndex - 1);
  if (hint !== undefined && hint > last) {
    const torn =
      lastFile?.tornReason === undefined
        ? ''
        : ` (the end of ${walFileName(lastFile.file)} ${lastFile.tornReason})`;
    throw new WalStorageError(
      'committedBeyondLog',
      `${layout.wal} ends at entry ${last}${torn}, but entry ${hint} was committed: entries ${last + 1} to ${hint} are lost`,
      { path: layout.wal, index: last + 1, repair: LOG_REPAIR },
    );
  }
  return Math.max(hint ?? 0, floor);
}

async function temporariesIn(fileSystem: FileSystem, directory: string): Promise<readonly string[]> {
  const items = await listDirectory(fileSystem, directory);
  return items
    .filter((item) => item.kind === 'file' && item.name.endsWith(TEMPORARY_SUFFIX))
    .map((item) => item.name);
}

async function removeAll(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
  warn: WarningHandler,
): Promise<void> {
  for (const name of names) {
    const path = join(directory, name);
    try {
      await fileSystem.remove(path);
    } catch (error) {
      throw ioError(error, 'deleting a temporary file', path);
    }
    warn({
      code: 'temporaryRemoved',
      message: `deleted ${path}, a temporary file of an earlier process`,
      path,
    });
  }
}

async function removeCompacted(
  fileSystem: FileSystem,
  directory: string,
  files: readonly number[],
): Promise<void> {
  try {
    await removeLogFiles(fileSystem, directory, files);
  } catch (error) {
    throw ioError(error, 'deleting compacted log files', directory);
  }
}

/** Finishes the installation of a snapshot: deletes the old log, so that the log starts after the snapshot. */
async function startAfterSnapshot(
  fileSystem: FileSystem,
  layout: Layout,
  files: readonly number[],
  vote: Vote,
  snapshot: { readonly index: number; readonly term: number },
  warn: WarningHandler,
): Promise<OpenedLog> {
  // This member has not voted in the term of the snapshot: a vote is durable before it is sent.
  const raised = vote.term < snapshot.term ? { ...vote, term: snapshot.term, vote: 0 } : vote;
  if (raised !== vote) await writeVote(fileSystem, layout.raft, raised);
  const bounds = { compactedIndex: snapshot.index, compactedTerm: snapshot.term, compactedChecksum: 0 };
  await writeBounds(fileSystem, layout.raft, { ...bounds, truncateFrom: snapshot.index + 1 });
  await removeCompacted(fileSystem, layout.wal, files);
  await fileSystem.syncDirectory(layout.wal);
  await writeBounds(fileSystem, layout.raft, { ...bounds, truncateFrom: undefined });
  warn({
    code: 'snapshotBeyondLog',
    message: `a crash interrupted the installation of the snapshot of entry ${snapshot.index}; finished it and reset the log`,
    path: layout.wal,
    index: snapshot.index,
  });
  const index = new EntryLocations(snapshot.index, snapshot.term);
  return {
    index,
    lastChecksum: 0,
    vote: raised,
    bounds: { ...bounds, truncateFrom: undefined },
    commit: snapshot.index,
  };
}
