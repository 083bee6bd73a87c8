import type { StorageErrorCode } from './types.ts';

/**
 * Why a call on the core failed.
 *
 * - `proposalDropped`: the proposal was neither appended nor forwarded; see `reason`
 * - `localMessage`: a message from another node has a type that only local messages may have
 * - `unknownPeer`: a response came from a node that is not a member, for example one that was just removed
 * - `malformedConfChange`: the bytes are not an encoded membership change
 * - `invalidConfChange`: the membership change does not fit the current configuration; see `reason`
 * - `invalidConfig`: an option of {@link RawNodeConfig} is out of range, or options contradict each other
 * - `bootstrapRefused`: `bootstrap` was called without peers, or on a node that already has a log
 */
export type RaftCoreErrorCode =
  | 'proposalDropped'
  | 'localMessage'
  | 'unknownPeer'
  | 'malformedConfChange'
  | 'invalidConfChange'
  | 'invalidConfig'
  | 'bootstrapRefused';

/** Reasons of `proposalDropped`. */
export type ProposalDropReason =
  | 'noLeader'
  | 'forwardingDisabled'
  | 'transferInProgress'
  | 'uncommittedSizeLimit'
  | 'leaderRemoved'
  | 'emptyProposal';

/** Reasons of `invalidConfChange`. */
export type ConfChangeRejectReason =
  | 'alreadyJoint'
  | 'noVotersToJoin'
  | 'notJoint'
  | 'simpleInJoint'
  | 'multipleVoters'
  | 'removesAllVoters'
  | 'inconsistent';

/** The reason of an error. */
export type RaftCoreErrorReason = ProposalDropReason | ConfChangeRejectReason;

/** An error of the core. The call changed nothing. Detect it with {@link isRaftCoreError}, not with `instanceof`. */
export class RaftCoreError extends Error {
  /** The class name. */
  override readonly name = 'RaftCoreError';
  /** The error code, for programs. */
  readonly code: RaftCoreErrorCode;
  /** More detail, if the code has several reasons. */
  readonly reason: RaftCoreErrorReason | undefined;

  constructor(
    code: RaftCoreErrorCode,
    message: string,
    options?: { reason?: RaftCoreErrorReason; cause?: unknown },
  ) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.reason = options?.reason;
  }
}

/** Returns true for a {@link RaftCoreError} of any copy of this package. If `code` is given, the code must match. */
export function isRaftCoreError(value: unknown, code?: RaftCoreErrorCode): value is RaftCoreError {
  return isNamed(value, 'RaftCoreError', code);
}

/**
 * An error of a {@link Storage}.
 *
 * - `compacted`: a snapshot replaced the entry
 * - `unavailable`: the index is after the last entry
 * - `snapshotTemporarilyUnavailable`: a snapshot is being created; the core retries later
 */
export class StorageError extends Error {
  /** The class name. */
  override readonly name = 'StorageError';
  /** The error code, for programs. */
  readonly code: StorageErrorCode;

  constructor(code: StorageErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
  }
}

/** Returns true for a {@link StorageError} of any copy of this package. If `code` is given, the code must match. */
export function isStorageError(value: unknown, code?: StorageErrorCode): value is StorageError {
  return isNamed(value, 'StorageError', code);
}

/**
 * A broken invariant: a bug in the core or its caller, or a storage that lost data. Thrown in production too, because
 * continuing could lose committed data. The node must not be used afterwards.
 */
export class RaftAssertionError extends Error {
  /** The class name. */
  override readonly name = 'RaftAssertionError';
  /** The error code, for programs. */
  readonly code = 'assertionFailed';
}

/** Returns true for a {@link RaftAssertionError} of any copy of this package. */
export function isRaftAssertionError(value: unknown): value is RaftAssertionError {
  return value instanceof Error && value.name === 'RaftAssertionError';
}

/** Throws a {@link RaftAssertionError}. */
export function fail(message: string): never {
  throw new RaftAssertionError(message);
}

function isNamed(value: unknown, name: string, code: string | undefined): boolean {
  const hasCode = value instanceof Error && value.name === name && 'code' in value;
  return hasCode && (code === undefined || value.code === code);
}
