import type { Member } from './interfaces.ts';
import type { NodeId } from '../core/types.ts';

/**
 * Why an operation failed.
 *
 * - `invalidArgument`: an argument or option is wrong, for example empty data or a number out of range
 * - `notLeader`: this node is not the leader; {@link NotLeaderError} names the leader
 * - `overloaded`: a limit is reached, see {@link OverloadedError}; nothing was queued, retry later
 * - `notCommitted`: the proposal is not committed and never will be
 * - `outcomeUnknown`: the proposal may be committed, now or later
 * - `membershipPending`: another membership change is in progress, or the leader has not committed an entry of its term
 * - `membershipInvalid`: the change does not fit the current membership
 * - `quorumWouldBeLost`: the responding members would not be a majority after the change
 * - `learnerNotCaughtUp`: the learner lags too far behind to be promoted
 * - `transferInProgress`: a leadership transfer is in progress, and proposals are rejected until it ends
 * - `transferTimeout`: the transferee has not become the leader in time
 * - `readTimeout`: no quorum confirmed the read in time
 * - `stopped`: the node was stopped
 * - `storageFull`: a store has no space left; nothing was changed, retry when there is space
 * - `storageFailed`: a LogStore or SnapshotStore failed; this instance has stopped
 * - `stateMachineFailed`: the state machine threw an error; this instance has stopped
 * - `transportFailed`: the transport did not start
 * - `damaged`: the stored data is inconsistent; the node does not start
 * - `invariantViolated`: an assertion of Raft failed; this instance has stopped
 */
export type RaftErrorCode =
  | 'invalidArgument'
  | 'notLeader'
  | 'overloaded'
  | 'notCommitted'
  | 'outcomeUnknown'
  | 'membershipPending'
  | 'membershipInvalid'
  | 'quorumWouldBeLost'
  | 'learnerNotCaughtUp'
  | 'transferInProgress'
  | 'transferTimeout'
  | 'readTimeout'
  | 'stopped'
  | 'storageFull'
  | 'storageFailed'
  | 'stateMachineFailed'
  | 'transportFailed'
  | 'damaged'
  | 'invariantViolated';

const RAFT_ERROR = Symbol.for('@pact-journal/raft-core/RaftError');

/** An error of a {@link RaftNode}. Detect it with {@link isRaftError}, not with `instanceof`. */
export class RaftError extends Error {
  /** The class name. */
  override readonly name: string = 'RaftError';
  /** The reason, for programs. */
  readonly code: RaftErrorCode;

  constructor(code: RaftErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    Object.defineProperty(this, RAFT_ERROR, { value: true });
  }

  /**
   * `unknown` for the code `outcomeUnknown`, else `notCommitted`. Only after `notCommitted` is it safe to propose the
   * same change again without deduplication.
   */
  get outcome(): 'notCommitted' | 'unknown' {
    return this.code === 'outcomeUnknown' ? 'unknown' : 'notCommitted';
  }
}

/** The error `notLeader`. The proposal was not queued. */
export class NotLeaderError extends RaftError {
  /** The class name. */
  override readonly name = 'NotLeaderError';
  /** The leader's id, or 0 if no leader is known. */
  readonly leaderId: NodeId;
  /** The leader with its address, or undefined if it is not known. */
  readonly leader: Member | undefined;

  constructor(leaderId: NodeId, leader: Member | undefined, doing: string, whyNoLeader?: string) {
    super(
      'notLeader',
      leaderId === 0
        ? `${doing}: this node is not the leader and ${whyNoLeader ?? 'no leader is known; try again after an election'}`
        : `${doing}: this node is not the leader; node ${leaderId}${leader === undefined ? '' : ` at ${leader.address}`} is`,
    );
    this.leaderId = leaderId;
    this.leader = leader;
  }

  /** The leader's peer address, or undefined if it is not known. */
  get leaderAddress(): string | undefined {
    return this.leader?.address;
  }
}

/** The error `overloaded`. Nothing was queued. */
export class OverloadedError extends RaftError {
  /** The class name. */
  override readonly name = 'OverloadedError';
  /** The amount that is already queued, in `unit`. */
  readonly pending: number;
  /** The limit, in `unit`. */
  readonly limit: number;
  /** The unit of `pending` and `limit`. */
  readonly unit: 'bytes' | 'reads';

  constructor(doing: string, pending: number, limit: number, unit: 'bytes' | 'reads') {
    super(
      'overloaded',
      `${doing}: ${pending} ${unit} are pending and the limit is ${limit}; try again after a pause`,
    );
    this.pending = pending;
    this.limit = limit;
    this.unit = unit;
  }
}

function hasBrand(error: unknown): error is RaftError {
  return typeof error === 'object' && error !== null && RAFT_ERROR in error;
}

/** Returns true for a {@link RaftError} of any copy of this package. If `code` is given, the code must match. */
export function isRaftError(error: unknown, code?: RaftErrorCode): error is RaftError {
  return hasBrand(error) && (code === undefined || error.code === code);
}

/** Returns true for a {@link NotLeaderError}, also from another copy of this package. */
export function isNotLeaderError(error: unknown): error is NotLeaderError {
  return isRaftError(error, 'notLeader') && 'leaderId' in error;
}

/** Returns true for an {@link OverloadedError}, also from another copy of this package. */
export function isOverloadedError(error: unknown): error is OverloadedError {
  return isRaftError(error, 'overloaded') && 'limit' in error;
}

/** Returns the problems that make calls wait or fail, or undefined if there are none. */
export type Explain = () => string | undefined;

/** Returns why a proposal or a membership change has timed out. */
export function describeTimeout(timeoutMs: number, explain: Explain): string {
  const cause = explain();
  return `there was no outcome within ${timeoutMs} ms${cause === undefined ? '' : `: ${cause}`}`;
}

export function describeError(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
