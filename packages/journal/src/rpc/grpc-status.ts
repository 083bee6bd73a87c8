/** Maps errors to gRPC statuses and trailers. See https://grpc.io/docs/guides/status-codes/. */
import { status } from '@grpc/grpc-js';
import { isWireError, OUTCOME_KEY, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import { isJournalStateError, type CommandResult, type ValidationCode } from '@pact-journal/journal-state';
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { isOverlayError, type OverlayErrorCode } from '@pact-journal/overlay-builder';
import { isNotLeaderError, isRaftError, type RaftErrorCode } from '@pact-journal/raft-core';
import { isRpcError, RpcError, type CallStatus } from '@pact-journal/rpc-server';
import type { AuthReason } from '@pact-journal/journal-auth/internal/access';

/** Codes that need another status than `FAILED_PRECONDITION`. */
const STATUS_OF_CODE: Readonly<Partial<Record<ValidationCode, status>>> = {
  requestIdReused: status.ALREADY_EXISTS,
  // The quota is free again next month.
  historyQuotaExceeded: status.RESOURCE_EXHAUSTED,
  hardwareUnknown: status.NOT_FOUND,
  certificateReplaced: status.NOT_FOUND,
  nodeActive: status.ALREADY_EXISTS,
  nodeRevoked: status.PERMISSION_DENIED,
};

/** Converts a refusal of the state machine. */
export function validationError(result: Extract<CommandResult, { type: 'ValidationError' }>): RpcError {
  const code = STATUS_OF_CODE[result.code] ?? status.FAILED_PRECONDITION;
  return new RpcError(code, result.reason, { [VALIDATION_CODE_KEY]: result.code });
}

const QUOTA_CODES: ReadonlySet<string> = new Set<ValidationCode>(['quotaExceeded', 'historyQuotaExceeded']);

/** Returns the reason for the log if a call failed because of missing rights or a quota. `validation` is the {@link ValidationCode}. */
export function refusalReason(code: status, validation: string | undefined): AuthReason | undefined {
  if (validation !== undefined && QUOTA_CODES.has(validation)) return 'quotaExceeded';
  return code === status.PERMISSION_DENIED ? 'notAllowed' : undefined;
}

const raftStatus: Readonly<Record<RaftErrorCode, status>> = {
  invalidArgument: status.INVALID_ARGUMENT,
  notLeader: status.UNAVAILABLE,
  overloaded: status.RESOURCE_EXHAUSTED,
  notCommitted: status.UNAVAILABLE,
  outcomeUnknown: status.UNAVAILABLE,
  membershipPending: status.ABORTED,
  membershipInvalid: status.FAILED_PRECONDITION,
  quorumWouldBeLost: status.FAILED_PRECONDITION,
  learnerNotCaughtUp: status.FAILED_PRECONDITION,
  transferInProgress: status.UNAVAILABLE,
  // Clients must not repeat this automatically, because each attempt blocks writes for an election timeout.
  transferTimeout: status.FAILED_PRECONDITION,
  readTimeout: status.UNAVAILABLE,
  stopped: status.UNAVAILABLE,
  storageFull: status.RESOURCE_EXHAUSTED,
  storageFailed: status.UNAVAILABLE,
  stateMachineFailed: status.UNAVAILABLE,
  transportFailed: status.UNAVAILABLE,
  damaged: status.UNAVAILABLE,
  invariantViolated: status.UNAVAILABLE,
};

const overlayStatus: Readonly<Record<OverlayErrorCode, status>> = {
  unknownVCluster: status.NOT_FOUND,
  tooLarge: status.FAILED_PRECONDITION,
  compressionFailed: status.UNAVAILABLE,
  closed: status.UNAVAILABLE,
};

/** Returns the status of an expected error, or undefined for a bug of this program. */
export function statusOf(error: unknown): CallStatus | undefined {
  if (isRpcError(error)) return error;
  if (error instanceof Error && error.name === 'AbortError')
    return failed(status.UNAVAILABLE, { message: 'the call was cancelled, or this member stops: try again' });
  if (isWireError(error)) return failed(status.INVALID_ARGUMENT, error);
  if (isOverlayError(error)) return failed(overlayStatus[error.code], error);
  // This member repairs the file or still copies it, and the others have their own.
  if (error instanceof HistoryReadError)
    return failed(status.UNAVAILABLE, { message: `${error.message}: try again, or ask another member` });
  if (isJournalStateError(error)) {
    if (error.code === 'unknownSequence') return failed(status.NOT_FOUND, error);
    if (error.code === 'malformed') return failed(status.INVALID_ARGUMENT, error);
    const code = STATUS_OF_CODE[error.code as ValidationCode] ?? status.FAILED_PRECONDITION;
    return failed(code, error, { [VALIDATION_CODE_KEY]: error.code });
  }
  if (!isRaftError(error)) return undefined;
  const noLeader = isNotLeaderError(error) && error.leaderId === 0;
  return failed(
    raftStatus[error.code],
    noLeader ? { message: 'there is no leader at the moment: try again' } : error,
    error.outcome === 'unknown' ? { [OUTCOME_KEY]: 'unknown' } : {},
  );
}

function failed(
  code: status,
  { message }: Pick<Error, 'message'>,
  trailers: CallStatus['trailers'] = {},
): CallStatus {
  return { code, message, trailers };
}
