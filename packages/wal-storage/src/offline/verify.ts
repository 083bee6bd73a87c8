/** Checks a whole directory and reports all damage, not only the first problem. */
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { WalStorageError, ioError, isWalStorageError } from '../errors.ts';
import { DiskFileSystem } from '../fs/disk.ts';
import type { DirectoryLock, FileSystem, LockPurpose } from '../fs/file-system.ts';
import { layoutOf, walFileName } from '../layout.ts';
import type { Layout } from '../layout.ts';
import { FileBuffer, classifyFiles } from '../log/recover.ts';
import { readBounds, readCommitHint, readIdentity, readVote } from '../meta/metadata.ts';
import type { Bounds, MemberIdentity } from '../meta/metadata.ts';
import { SnapshotCatalog } from '../snapshot/catalog.ts';
import { coldChunksOf, isCold, isColdChunkIntact } from '../snapshot/cold-chunks.ts';
import type { ColdChunk } from '../snapshot/cold-chunks.ts';
import { countEntries, checkLog } from './check-log.ts';
import type { WalFinding } from './check-log.ts';
import { mergeRanges, reportOnFile } from './file-report.ts';
import type { FileReport, IndexRange } from './file-report.ts';

/** The result of `verifyWal`. */
export interface WalVerification {
  /** No damage. */
  readonly ok: boolean;
  /** The problems, including those that are no damage. */
  readonly findings: readonly WalFinding[];
  /** The first index of the log. It is above `lastIndex` if the log is empty. */
  readonly firstIndex: number;
  /** The last index of the log. That entry can be missing or damaged. */
  readonly lastIndex: number;
  /** The number of intact entries. */
  readonly entries: number;
  /** The number of log files. */
  readonly files: number;
  /** The total size of the log files. */
  readonly sizeBytes: number;
  /** The number of usable snapshots. */
  readonly snapshots: number;
  /** Entries that are missing or damaged. */
  readonly missing: readonly IndexRange[];
}

/** The options of the functions that work on the directory of a stopped member. */
export interface OfflineOptions {
  /** By default, the local disk. */
  readonly fileSystem?: FileSystem;
}

/** The result of checking a directory. */
export interface DirectoryReport {
  readonly layout: Layout;
  readonly identity: (MemberIdentity & { readonly format: number }) | undefined;
  readonly commitHint: number;
  readonly bounds: Bounds | undefined;
  readonly files: readonly FileReport[];
  /** Files that may belong to another log. */
  readonly suspects: ReadonlySet<number>;
  /** The usable snapshots. */
  readonly catalog: SnapshotCatalog;
  /** The chunks of cold sections of the newest snapshot that are missing or damaged. */
  readonly damagedChunks: readonly ColdChunk[];
  readonly newestSnapshot: { readonly index: number; readonly term: number } | undefined;
  readonly verification: WalVerification;
}

/**
 * Checks the metadata, every line of the log, every snapshot and every chunk. Changes nothing. Fails with `locked` if a
 * member uses the directory, `metadataMissing` if there is no log, `permission` or `io`.
 */
export async function verifyWal(dataDir: string, options: OfflineOptions = {}): Promise<WalVerification> {
  return (await underLock(dataDir, 'read', options, checkDirectory)).verification;
}

export interface LockedDirectory {
  readonly fileSystem: FileSystem;
  readonly layout: Layout;
  readonly lock: DirectoryLock;
}

/**
 * Locks the directory, so that no member can start on it. Fails with `locked`, or `metadataMissing` if there is no log.
 */
export async function lockOffline(
  dataDir: string,
  purpose: LockPurpose,
  options: OfflineOptions,
): Promise<LockedDirectory> {
  const fileSystem = options.fileSystem ?? new DiskFileSystem();
  const layout = layoutOf(dataDir);
  await fileSystem.list(layout.raft).catch((error: unknown) => {
    throw new WalStorageError('metadataMissing', `there is no log in ${layout.raft}`, {
      path: layout.raft,
      cause: error,
    });
  });
  return { fileSystem, layout, lock: await fileSystem.lock(layout.raft, purpose) };
}

/** Locks the directory while `work` runs. */
export async function underLock<Result>(
  dataDir: string,
  purpose: LockPurpose,
  options: OfflineOptions,
  work: (fileSystem: FileSystem, layout: Layout) => Promise<Result>,
): Promise<Result> {
  const { fileSystem, layout, lock } = await lockOffline(dataDir, purpose, options);
  try {
    return await work(fileSystem, layout);
  } finally {
    await lock.release();
  }
}

export async function checkDirectory(fileSystem: FileSystem, layout: Layout): Promise<DirectoryReport> {
  const findings: WalFinding[] = [];
  const attempt = async <Result>(work: () => Promise<Result>): Promise<Result | undefined> => {
    try {
      return await work();
    } catch (error) {
      if (!isWalStorageError(error) || error.code === 'io' || error.code === 'permission') throw error;
      findings.push(findingOf(error));
      return undefined;
    }
  };
  const identity = await attempt(async () => {
    const found = await readIdentity(fileSystem, layout.raft);
    if (found === undefined)
      throw new WalStorageError('metadataMissing', `${layout.raft}/identity.json is missing`, {
        path: layout.raft,
      });
    return found;
  });
  await attempt(() => readVote(fileSystem, layout.raft));
  const bounds = await attempt(() => readBounds(fileSystem, layout.raft));
  const hint = await attempt(() => readCommitHint(fileSystem, layout.raft));
  const catalog = new SnapshotCatalog(fileSystem, layout, (warning) =>
    findings.push({ severity: 'note', ...warning }),
  );
  // If the identity is unknown, accept snapshots of any cluster. They show which cluster the directory belongs to.
  await attempt(() =>
    requireDirectory(layout.snapshots, () => catalog.load(identity && [identity.clusterId])),
  );
  await attempt(() => catalog.loadOlder());
  const newestSnapshot = catalog.newest?.stored.meta;
  const damagedChunks = await checkColdChunks(fileSystem, layout, catalog, findings);

  await checkOlderChunks(fileSystem, layout, catalog, findings);

  const files = await reportOnFiles(fileSystem, layout, bounds, findings);
  const { missing, suspects, first, last } = checkLog(layout, files, bounds, findings);
  const commitHint = typeof hint === 'number' ? hint : 0;
  if (bounds !== undefined && bounds.compactedIndex > (newestSnapshot?.index ?? 0)) {
    const message = `the log starts at entry ${first}, but no usable snapshot contains the entries before it`;
    const index = bounds.compactedIndex;
    findings.push({ severity: 'damage', code: 'logWithoutSnapshot', message, path: layout.snapshots, index });
  }
  const end = Math.max(last, newestSnapshot?.index ?? 0);
  if (commitHint > end) {
    const message = `entry ${commitHint} was committed, but the log ends at entry ${end}`;
    const found = { message, path: layout.wal, index: end + 1 };
    findings.push({ severity: 'damage', code: 'committedBeyondLog', ...found });
    missing.push({ from: end + 1, to: commitHint });
  }
  const verification: WalVerification = {
    ok: findings.every((finding) => finding.severity !== 'damage'),
    findings,
    firstIndex: first,
    lastIndex: Math.max(last, commitHint),
    entries: files.reduce((sum, file) => sum + countEntries(file), 0),
    files: files.length,
    sizeBytes: files.reduce((sum, file) => sum + file.sizeBytes, 0),
    snapshots: catalog.usable.length,
    missing: mergeRanges(missing),
  };
  return {
    layout,
    identity,
    commitHint,
    bounds,
    files,
    suspects,
    catalog,
    damagedChunks,
    newestSnapshot,
    verification,
  };
}

async function checkColdChunks(
  fileSystem: FileSystem,
  layout: Layout,
  catalog: SnapshotCatalog,
  findings: WalFinding[],
): Promise<readonly ColdChunk[]> {
  const damaged: ColdChunk[] = [];
  for (const section of catalog.newest?.sections.filter(isCold) ?? []) {
    for (const chunk of coldChunksOf(layout.chunks, section)) {
      if (await isColdChunkIntact(fileSystem, chunk)) continue;
      damaged.push(chunk);
      const message = `${chunk.path} is missing or damaged; it contains the section ${chunk.key}`;
      findings.push({ severity: 'damage', code: 'corrupt', message, path: chunk.path });
    }
  }
  return damaged;
}

/** Checks the cold chunks that only older snapshots have. The member starts without them. */
async function checkOlderChunks(
  fileSystem: FileSystem,
  layout: Layout,
  catalog: SnapshotCatalog,
  findings: WalFinding[],
): Promise<void> {
  const checked = new Set(catalog.newest?.stored.chunks.map(({ sha256 }) => sha256));
  for (const { path, sections } of catalog.usable.slice(1))
    for (const chunk of sections.filter(isCold).flatMap((section) => coldChunksOf(layout.chunks, section))) {
      if (checked.has(chunk.sha256) || (await isColdChunkIntact(fileSystem, chunk))) continue;
      const message = `${path} cannot be used: its chunk ${chunk.path} is missing or damaged`;
      findings.push({ severity: 'note', code: 'snapshotIgnored', message, path });
      break;
    }
}

async function requireDirectory<Result>(path: string, read: () => Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (systemCode(error) !== 'ENOENT') throw ioError(error, 'reading the directory', path);
    throw new WalStorageError('metadataMissing', `the directory ${path} is missing`, { path, cause: error });
  }
}

function findingOf(error: WalStorageError): WalFinding {
  const { code, message, path, line, index } = error;
  return {
    severity: 'damage',
    code,
    message,
    ...(path === undefined ? {} : { path }),
    ...(line === undefined ? {} : { line }),
    ...(index === undefined ? {} : { index }),
  };
}

async function reportOnFiles(
  fileSystem: FileSystem,
  layout: Layout,
  bounds: Bounds | undefined,
  findings: WalFinding[],
): Promise<FileReport[]> {
  const items = await requireDirectory(layout.wal, () => fileSystem.list(layout.wal)).catch(
    (error: unknown) => {
      if (!isWalStorageError(error, 'metadataMissing')) throw error;
      findings.push(findingOf(error));
      return [];
    },
  );
  const listing = classifyFiles(items);
  for (const name of [...listing.foreign, ...listing.temporaries]) {
    const path = join(layout.wal, name);
    findings.push({ severity: 'note', code: 'foreignFile', message: `${path} is not a log file`, path });
  }
  const buffer = new FileBuffer();
  const slicer = new TimeSlicer();
  const reports: FileReport[] = [];
  for (const [position, file] of listing.files.entries()) {
    // Skip the entries that an unfinished truncation will remove.
    const end = bounds?.truncateFrom ?? Infinity;
    if (file >= end) continue;
    const path = join(layout.wal, walFileName(file));
    reports.push(clipped(reportIfReadable(buffer, fileSystem, path, file, listing.files[position + 1]), end));
    await slicer.pause();
  }
  return reports;
}

/** Treats a read error of the disk as damage, so that the other files are checked too. */
function reportIfReadable(
  buffer: FileBuffer,
  fileSystem: FileSystem,
  path: string,
  file: number,
  next: number | undefined,
): FileReport {
  try {
    return reportOnFile(buffer.read(fileSystem, path), file, next);
  } catch (error) {
    if (systemCode(error) !== 'EIO') throw ioError(error, 'reading the log', path);
    const end = {
      kind: 'damaged',
      reason: 'cannot be read (EIO)',
      line: 1,
      index: file,
    } as const;
    return { file, sizeBytes: 0, end, last: (next ?? file + 1) - 1, intact: [], chain: undefined };
  }
}

/** Removes the entries from `end` on. */
function clipped(report: FileReport, end: number): FileReport {
  const intact = report.intact
    .filter(({ from }) => from < end)
    .map(({ from, to }) => ({ from, to: Math.min(to, end - 1) }));
  return { ...report, last: Math.min(report.last, end - 1), intact };
}
