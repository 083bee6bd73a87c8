/**
 * All disk access of this package goes through this interface. So tests can make every system call fail.
 *
 * As in POSIX, written data is durable only after `sync` of the file. A new, renamed or deleted name is durable only
 * after `syncDirectory` of its directory. Until then, changes can reach the disk in any order. Errors have the error
 * code of the operating system, such as `ENOENT` or `ENOSPC`.
 */

/** An open file. */
export interface OpenFile {
  /** Fills `into` with the bytes from `position` on. Returns fewer bytes only at the end of the file. */
  read(into: Uint8Array, position: number): Promise<number>;
  /** Writes all of `data` at `position`, or rejects. Durable only after `sync`. */
  write(data: Uint8Array, position: number): Promise<void>;
  /** Shortens the file. Durable only after `sync`. */
  truncate(sizeBytes: number): Promise<void>;
  /** Calls `write`, then `sync`. For small data, the sync has already started when this returns its promise. */
  writeDurably(data: Uint8Array, position: number): Promise<void>;
  /**
   * Makes the contents and the size durable. Do not retry it: after a failed fsync, a second one may succeed although
   * the data was lost.
   */
  sync(): Promise<void>;
  /** Returns false if the file at `path` was deleted or replaced. */
  isAt(path: string): boolean;
  /** Closes the file. This does not make its data durable. */
  close(): Promise<void>;
}

/** One result of `FileSystem.list`. */
export interface DirectoryItem {
  /** The name without its directory. */
  readonly name: string;
  /** `other` is anything else, such as a socket. */
  readonly kind: 'file' | 'directory' | 'other';
}

/** A lock on a directory. It ends with `release` or with the process. */
export interface DirectoryLock {
  /** Lets other processes use the directory. */
  release(): Promise<void>;
}

/** A lock for `read` creates no file, so it also works on a read-only disk. */
export type LockPurpose = 'read' | 'write';

/** The system calls of the stores. Data is durable after `sync` of its file, and a name after `syncDirectory`. */
export interface FileSystem {
  /** Creates the directory and its missing parents. Durable only after `syncDirectory` of each parent. */
  makeDirectory(path: string): Promise<void>;
  /** Returns the items in any order. Rejects with `ENOENT` if the directory does not exist. */
  list(path: string): Promise<readonly DirectoryItem[]>;
  /** Returns the size in bytes, or undefined if the file does not exist. */
  size(path: string): Promise<number | undefined>;
  /**
   * `create` fails with `EEXIST` if the file exists. `update` keeps its contents, or creates it if it does not exist.
   */
  open(path: string, mode: 'read' | 'create' | 'update'): Promise<OpenFile>;
  /**
   * Like `read`, but synchronous: for small reads and for recovery, where thread switches would take most of the time.
   */
  readSync(path: string, into: Uint8Array, position: number): number;
  /** Atomically replaces `to`. The file has its new name before this returns its promise. */
  rename(from: string, to: string): Promise<void>;
  /** Deletes a file. Succeeds if it does not exist. */
  remove(path: string): Promise<void>;
  /** Makes the new, renamed and deleted names in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  /**
   * Prevents other processes from using the directory. Fails with the `WalStorageError` `locked`. With `read`, it
   * creates no files, so the disk can be read-only.
   */
  lock(directory: string, purpose?: LockPurpose): Promise<DirectoryLock>;
}
