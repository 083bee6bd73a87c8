/** The errors and warnings of this package. */
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';

/** The cause of a `WalStorageError`: damage, a refusal, or an error at run time. */
export type WalStorageErrorCode =
  // Damage. The member must not continue.
  | 'corrupt' // a wrong checksum, or unreadable content
  | 'hole' // entries are missing in the middle of the log
  | 'overlap' // two log files contain the same index
  | 'voteMissing' // the file with the term and the vote is missing
  | 'voteCorrupt' // the file with the term and the vote is unreadable
  | 'metadataMissing' // another required file or directory is missing
  | 'committedBeyondLog' // committed entries are missing at the end of the log
  | 'logWithoutSnapshot' // no snapshot contains the entries before the start of the log
  // Refused. Nothing was changed.
  | 'foreignDirectory' // the directory belongs to another cluster or member
  | 'newerFormat' // a newer version wrote the directory
  | 'locked' // another process, or another instance in this process, uses the directory
  | 'permission' // this user cannot read or write a file or directory
  // Errors at run time.
  | 'diskFull' // no space or quota left. Nothing was acknowledged or changed
  | 'tooManyFiles' // no file descriptor left. Nothing was acknowledged or changed
  | 'io' // an I/O error
  | 'failed' // an earlier write failed, so this instance accepts no more writes
  | 'closed' // used before `open` or after `close`
  | 'unknownChunk' // no local snapshot has a chunk with this hash
  | 'checksumMismatch' // the data from a peer does not match its checksum or size
  | 'aborted' // the caller aborted the operation
  | 'unproven' // a repair cannot prove which entries are committed
  | 'contradiction' // two peers have committed different entries at the same index
  | 'invalidArgument'; // an error in the calling code

/** Where the damage is. The first line is 1. */
export interface DamageLocation {
  /** The damaged file or directory. */
  readonly path?: string;
  /** The line in that file. */
  readonly line?: number;
  /** Log index. */
  readonly index?: number;
}

/** The optional fields of a new `WalStorageError`. */
export interface WalStorageErrorDetails extends DamageLocation {
  /** How to repair the damage, the best way first. */
  readonly repair?: readonly string[];
  /** The error that led to this one. */
  readonly cause?: unknown;
}

const BRAND = Symbol.for('@pact-journal/wal-storage/WalStorageError');

/**
 * The error class of this package. Check for it with {@link isWalStorageError}, because `instanceof` fails across
 * copies.
 */
export class WalStorageError extends Error {
  /** The same in every copy of this package. */
  override readonly name = 'WalStorageError';
  /** The cause, for programs. */
  readonly code: WalStorageErrorCode;
  /** The affected file or directory, if the error has one. */
  readonly path: string | undefined;
  /** The damaged line of that file, from 1. */
  readonly line: number | undefined;
  /** The log index of the affected entry. */
  readonly index: number | undefined;
  /** The ways to repair the damage, the best one first. The message contains them too. */
  readonly repair: readonly string[];

  constructor(code: WalStorageErrorCode, message: string, details: WalStorageErrorDetails = {}) {
    const repair = details.repair ?? [];
    super(
      repair.length === 0 ? message : `${message}. To repair: ${repair.join('; or ')}`,
      details.cause === undefined ? undefined : { cause: details.cause },
    );
    this.code = code;
    this.path = details.path;
    this.line = details.line;
    this.index = details.index;
    this.repair = repair;
    Object.defineProperty(this, BRAND, { value: true });
  }

  /** True if the same call may succeed later. raft-core then continues and retries it. */
  get temporary(): boolean {
    return this.code === 'diskFull' || this.code === 'tooManyFiles';
  }
}

/**
 * Returns true for a {@link WalStorageError} (with the given code), also if another copy of this package created it.
 */
export function isWalStorageError(error: unknown, code?: WalStorageErrorCode): error is WalStorageError {
  return (
    typeof error === 'object' &&
    error !== null &&
    BRAND in error &&
    'code' in error &&
    (code === undefined || error.code === code)
  );
}

/**
 * Returns true if the fsync of a directory failed. It must not be retried: after a failed fsync, a second one may
 * succeed although the data was lost. The contents of a file can be written again first, but new names cannot.
 */
function isFailedDirectorySync(error: unknown): boolean {
  const call = typeof error === 'object' && error !== null && 'syscall' in error ? error.syscall : undefined;
  return call === 'fsync' || call === 'syncDirectory';
}

const SHORTAGES: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE']);

/** Returns true if a system call failed because no disk space or no file descriptor was left. */
export function isShortage(error: unknown): boolean {
  return SHORTAGES.has(systemCode(error)) && !isFailedDirectorySync(error);
}

/** Describes a failed system call. `doing` completes "while ...". Rethrows errors that have no system error code. */
export function ioError(error: unknown, doing: string, path: string): WalStorageError {
  if (isWalStorageError(error)) return error;
  const code = systemCode(error);
  if (code === undefined) throw error;
  const reason = reasonOf(error);
  const at = `while ${doing} (${path})`;
  const failure = (what: WalStorageErrorCode, message: string): WalStorageError =>
    new WalStorageError(what, message, { path, cause: error });
  if (isShortage(error)) {
    return code === 'ENOSPC' || code === 'EDQUOT'
      ? failure('diskFull', `no space left ${at}; free some disk space`)
      : failure(
          'tooManyFiles',
          `no file descriptor left ${at}; increase the limit of open files (ulimit -n)`,
        );
  }
  if (['EACCES', 'EPERM', 'EROFS'].includes(code) && !isFailedDirectorySync(error)) {
    const advice = 'the user of this process must own the data directory and have write permission';
    return failure('permission', `permission denied ${at}: ${reason}; ${advice}`);
  }
  return failure('io', `I/O error ${at}: ${reason}`);
}

/** A problem that the store handled itself, but that an operator should see. */
export interface StorageWarning {
  /** The kind of problem, for programs. */
  readonly code:
    | 'tornTailDropped'
    | 'temporaryRemoved'
    | 'foreignFile'
    | 'removalFailed'
    | 'commitHintIgnored'
    | 'commitHintNotWritten'
    | 'snapshotIgnored'
    | 'snapshotBeyondLog'
    | 'cleanupFailed'
    | 'writesPaused'
    | 'writesResumed'
    | 'fileDamaged';
  /** One line for the operator's log. */
  readonly message: string;
  /** The affected file or directory. */
  readonly path: string;
  /** The log index, if the problem concerns an entry. */
  readonly index?: number;
}

/** Receives the problems that a store has handled itself. */
export type WarningHandler = (warning: StorageWarning) => void;
