/** Shows an overview of a directory, also while a member uses it. */
import { isWalStorageError } from '../errors.ts';
import type { FileSystem } from '../fs/file-system.ts';
import { DiskFileSystem } from '../fs/disk.ts';
import { layoutOf, parseSnapshotFileName } from '../layout.ts';
import { classifyFiles } from '../log/recover.ts';
import { readBounds, readCommitHint, readIdentity, readVote } from '../meta/metadata.ts';
import type { MemberIdentity, Vote } from '../meta/metadata.ts';
import type { OfflineOptions } from './verify.ts';

/** The metadata of a data directory, and the numbers of its files. */
export interface WalInspection {
  /** The inspected directory. */
  readonly path: string;
  /** Undefined if it cannot be read, like the other values. `verifyWal` shows the reason. */
  readonly identity: (MemberIdentity & { readonly format: number }) | undefined;
  /** The stored term, and the member's vote in it. */
  readonly vote: Vote | undefined;
  /** The log begins after this index. */
  readonly compactedIndex: number | undefined;
  /** The term of the entry at `compactedIndex`. */
  readonly compactedTerm: number | undefined;
  /** The stored commit index. Later entries can be committed too. */
  readonly commitHint: number | undefined;
  /** The number of log files. */
  readonly logFiles: number;
  /** The first index of the first log file. Undefined if there are no log files. */
  readonly firstFile: number | undefined;
  /** The first index of the last log file. Undefined if there are no log files. */
  readonly lastFile: number | undefined;
  /** Newest first. */
  readonly snapshots: readonly {
    readonly term: number;
    readonly index: number;
    readonly sizeBytes: number;
  }[];
  /** The number of files with the data of snapshots. */
  readonly chunkFiles: number;
}

/**
 * Reads the metadata files and lists the others. It takes no lock, so it works while a member is running. It does not
 * report damage. Fails with `permission` or `io`.
 */
export async function inspectWal(dataDir: string, options: OfflineOptions = {}): Promise<WalInspection> {
  const fileSystem = options.fileSystem ?? new DiskFileSystem();
  const layout = layoutOf(dataDir);
  const bounds = await orUndefined(() => readBounds(fileSystem, layout.raft));
  const hint = await orUndefined(() => readCommitHint(fileSystem, layout.raft));
  const { files } = classifyFiles(await namesIn(fileSystem, layout.wal));
  const snapshots = [];
  for (const { name } of await namesIn(fileSystem, layout.snapshots)) {
    const id = parseSnapshotFileName(name);
    if (id === undefined) continue;
    snapshots.push({ ...id, sizeBytes: (await fileSystem.size(`${layout.snapshots}/${name}`)) ?? 0 });
  }
  return {
    path: layout.raft,
    identity: await orUndefined(() => readIdentity(fileSystem, layout.raft)),
    vote: await orUndefined(() => readVote(fileSystem, layout.raft)),
    compactedIndex: bounds?.compactedIndex,
    compactedTerm: bounds?.compactedTerm,
    commitHint: typeof hint === 'number' ? hint : undefined,
    logFiles: files.length,
    firstFile: files[0],
    lastFile: files.at(-1),
    snapshots: snapshots.toSorted((a, b) => b.index - a.index || b.term - a.term),
    chunkFiles: (await namesIn(fileSystem, layout.chunks)).length,
  };
}

async function orUndefined<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!isWalStorageError(error) || error.code === 'io' || error.code === 'permission') throw error;
    return undefined;
  }
}

async function namesIn(fileSystem: FileSystem, directory: string): ReturnType<FileSystem['list']> {
  try {
    return await fileSystem.list(directory);
  } catch {
    return [];
  }
}
