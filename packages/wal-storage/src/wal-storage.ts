/** Creates the log store and the snapshot store of one directory. */
import { findUnknownOption } from '@pact-journal/raft-core';
import { WalStorageError } from './errors.ts';
import type { WarningHandler } from './errors.ts';
import { DiskFileSystem } from './fs/disk.ts';
import type { FileSystem } from './fs/file-system.ts';
import type { PayloadFormat } from './log/line.ts';
import { WalLogStore } from './log/wal-log-store.ts';
import { DirectorySnapshotStore } from './snapshot/directory-snapshot-store.ts';

const TAIL_CACHE_SIZE_BYTES = 16 * 1024 * 1024;

/** The options of `openWalStorage`. */
export interface WalStorageOptions {
  /** All files are in `<dataDir>/raft`, which is created if it does not exist. */
  readonly dataDir: string;
  /** 1 to 256 characters. A directory of another cluster is refused. */
  readonly clusterId: string;
  /** The Raft ID of this member, a safe integer from 1. A directory of another member is refused. */
  readonly nodeId: number;
  /**
   * Maximum number of entries per log file, at least 1. Unlimited by default. With 1, each append needs a second sync.
   */
  readonly entriesPerFile?: number;
  /** The log starts a new file when the current one reaches this size. 16 MiB by default. */
  readonly fileSizeBytes?: number;
  /** Size of the cache of the newest log entries. 16 MiB by default. */
  readonly tailCacheSizeBytes?: number;
  /**
   * How entries are stored. `auto` (the default) accepts any bytes. `json` is faster, for entries that are always JSON.
   */
  readonly payload?: PayloadFormat;
  /** By default, the local disk. */
  readonly fileSystem?: FileSystem;
  /** Called for problems that the store handled itself, but that an operator should see. */
  readonly onWarning?: WarningHandler;
  /**
   * Recovers a snapshot in which an earlier version split records at their line breaks. Gets consecutive lines of the
   * section `key`, without the line breaks, and returns the `count` records that they were. Without it, such a snapshot is
   * refused, unless `count` is 1.
   */
  readonly joinSplitRecords?:
    ((lines: readonly Uint8Array[], count: number, key: string) => Iterable<Uint8Array>) | undefined;
  /**
   * Returns the format that the directory needs, 1 to 3. It is asked at the start and before each append, and the format
   * never decreases. 2 by default. @internal
   */
  readonly format?: () => number;
}

/** The two stores of one data directory. */
export interface WalStorage {
  /** The `logStore` of a `RaftNode`. */
  readonly log: WalLogStore;
  /** The `snapshotStore` of a `RaftNode`. */
  readonly snapshots: DirectorySnapshotStore;
}

const OPTIONS: Readonly<Record<keyof WalStorageOptions, true>> = {
  dataDir: true,
  clusterId: true,
  nodeId: true,
  entriesPerFile: true,
  fileSizeBytes: true,
  tailCacheSizeBytes: true,
  payload: true,
  fileSystem: true,
  onWarning: true,
  joinSplitRecords: true,
  format: true,
};

/**
 * Returns the log store and the snapshot store of one `RaftNode`. Call `log.open()` before `snapshots.open()`: it locks
 * the directory. Throws `invalidArgument`, or ZstdError `unavailable` if zstd is not installed.
 */
export function openWalStorage(options: WalStorageOptions): WalStorage {
  const { dataDir, clusterId, nodeId, joinSplitRecords } = options;
  const unknown = findUnknownOption(options, Object.keys(OPTIONS));
  if (unknown !== undefined) throw new WalStorageError('invalidArgument', `opening a log: ${unknown}`);
  if (typeof dataDir !== 'string' || dataDir === '') {
    throw new WalStorageError('invalidArgument', 'opening a log: dataDir must be the path of a directory');
  }
  if (typeof clusterId !== 'string' || clusterId.length < 1 || clusterId.length > 256) {
    throw new WalStorageError('invalidArgument', 'opening a log: clusterId must have 1 to 256 characters');
  }
  if (!Number.isSafeInteger(nodeId) || nodeId < 1) {
    throw new WalStorageError(
      'invalidArgument',
      `opening a log: nodeId is ${nodeId}; it must be a positive integer`,
    );
  }
  const fileSystem = options.fileSystem ?? new DiskFileSystem();
  const onWarning = options.onWarning ?? ((): void => undefined);
  const payload = options.payload ?? 'auto';
  const snapshots = new DirectorySnapshotStore({
    dataDir,
    clusterId,
    fileSystem,
    onWarning,
    payload,
    joinSplitRecords,
  });
  const log = new WalLogStore({
    dataDir,
    identity: { clusterId, nodeId },
    fileSystem,
    onWarning,
    payload,
    entriesPerFile: options.entriesPerFile ?? Infinity,
    ...(options.fileSizeBytes === undefined ? {} : { fileSizeBytes: options.fileSizeBytes }),
    tailCacheSizeBytes: options.tailCacheSizeBytes ?? TAIL_CACHE_SIZE_BYTES,
    newestSnapshot: () => snapshots.newest(),
    format: options.format,
  });
  return { log, snapshots };
}
