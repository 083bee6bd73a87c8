/** Interprets failed gRPC calls, for the caller and for the next attempt. */
import { status } from '@grpc/grpc-js';
import type { StatusObject } from '@grpc/grpc-js';
import { isWireError, OUTCOME_KEY, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import { isServiceError } from '@pact-journal/journal-proto/internal/pool';
import { isJournalStateError } from '@pact-journal/journal-state';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { isJournalClientError, JournalClientError } from './errors.ts';

/** One failed attempt. */
export interface AttemptFailure {
  readonly kind:
    /** No connection, so the server received nothing. */
    | 'notConnected'
    /** The server cannot answer now: it has no leader, is stopping, or processes another change. */
    | 'notNow'
    | 'overloaded'
    /** The attempt timed out, or the connection broke. */
    | 'noAnswer'
    | 'refused';
  readonly endpoint: string;
  readonly grpcCode: number;
  readonly reason: string;
  /** True if the call may have been executed. */
  readonly outcomeUnknown: boolean;
  readonly validationCode: string | undefined;
  readonly cause: unknown;
}

const NOT_CONNECTED =
  /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|No connection established|Name resolution failed/u;

/** Returns the failure of a server that accepted no connection in time. */
export function noResponse(endpoint: string): AttemptFailure {
  return {
    kind: 'notConnected',
    endpoint,
    grpcCode: status.UNAVAILABLE,
    reason: 'no response',
    outcomeUnknown: false,
    validationCode: undefined,
    cause: undefined,
  };
}

/** Throws `error` again if it is not a gRPC error. */
export function failureOf(error: unknown, endpoint: string): AttemptFailure {
  if (!isServiceError(error)) throw error;
  return failureOfStatus(error, endpoint, error);
}

export function failureOfStatus(
  { code, details, metadata }: StatusObject,
  endpoint: string,
  cause: unknown,
): AttemptFailure {
  const [validationCode] = metadata.get(VALIDATION_CODE_KEY);
  const answered = metadata.get('content-type').length > 0;
  const isUnknownCall = code === status.UNIMPLEMENTED && details.startsWith('The server does not implement');
  const kind = validationCode === reads.HISTORY_CHANGED ? 'refused' : kindOf(code, details, answered);
  return {
    kind,
    endpoint,
    grpcCode: code,
    reason: isUnknownCall ? `${details}; the versions differ, or ${endpoint} is no journal server` : details,
    outcomeUnknown: kind === 'noAnswer' || metadata.get(OUTCOME_KEY).includes('unknown'),
    validationCode: validationCode === undefined ? undefined : String(validationCode),
    cause,
  };
}

function kindOf(code: status, details: string, answered: boolean): AttemptFailure['kind'] {
  switch (code) {
    case status.UNAVAILABLE:
      if (answered) return 'notNow';
      return NOT_CONNECTED.test(details) ? 'notConnected' : 'noAnswer';
    case status.ABORTED:
      return 'notNow';
    case status.RESOURCE_EXHAUSTED:
      return 'overloaded';
    case status.DEADLINE_EXCEEDED:
    case status.CANCELLED:
      return 'noAnswer';
    // grpc-js reports this if a connection breaks during an answer.
    case status.INTERNAL:
      return answered ? 'refused' : 'noAnswer';
    default:
      return 'refused';
  }
}

function describe(failure: AttemptFailure): string {
  if (failure.kind !== 'notConnected') return `${failure.endpoint}: ${failure.reason}`;
  const system = /E[A-Z]{4,}(?:_[A-Z]+)?/u.exec(failure.reason)?.[0];
  if (system === 'ECONNREFUSED') return `no server listens on ${failure.endpoint} (connection refused)`;
  if (system === 'ENOTFOUND' || system === 'EAI_AGAIN') return `unknown host ${failure.endpoint} (${system})`;
  return `cannot connect to ${failure.endpoint} (${system ?? failure.reason})`;
}

/** Returns the error for the caller after the last attempt. `failures` contains the last one of each server. */
export function errorOf(
  doing: string,
  failures: readonly AttemptFailure[],
  mayHaveSucceeded: boolean,
): JournalClientError {
  const last = failures.at(-1);
  const text = [...new Set(failures.map(describe))].join('; ') || 'no answer within the deadline';
  const details = last === undefined ? {} : { cause: last.cause, grpcCode: last.grpcCode };
  if (mayHaveSucceeded) {
    const advice = 'the change may have been made: check before you repeat it';
    return new JournalClientError('outcomeUnknown', `${doing}: ${text}; ${advice}`, details);
  }
  if (last?.kind === 'refused') {
    return new JournalClientError('refused', `${doing}: ${last.reason}`, {
      ...details,
      ...(last.validationCode === undefined ? {} : { validationCode: last.validationCode }),
    });
  }
  if (last !== undefined && failures.every((failure) => failure.kind === 'notConnected')) {
    const advice = 'start the journal, or pass another endpoint';
    return new JournalClientError('unreachable', `${doing}: ${text}: ${advice}`, details);
  }
  if (last?.kind === 'overloaded') return new JournalClientError('overloaded', `${doing}: ${text}`, details);
  if (last?.kind === 'notNow') return new JournalClientError('noLeader', `${doing}: ${text}`, details);
  return new JournalClientError('deadlineExceeded', `${doing}: ${text}`, details);
}

/** Converts errors of the conversion to `malformed`. Returns other errors unchanged. */
export function asClientError(error: unknown, doing: string): unknown {
  if (isJournalClientError(error)) return error;
  if (isWireError(error) || isJournalStateError(error))
    return new JournalClientError('malformed', `${doing}: ${error.message}`, { cause: error });
  return error;
}

/** A handover can fail a call twice: first the old leader refuses it, and then that leader stops. */
const PROMPT_RETRIES = 2;

/** Returns the pause before the next attempt. A member delays its refusal until it knows the new leader, so the first ones need none. */
export const retryPauseMs = (attempts: number, failures: readonly AttemptFailure[]): number =>
  attempts <= PROMPT_RETRIES && failures.every(({ kind }) => kind !== 'overloaded')
    ? 0
    : backoffMs(Math.max(1, attempts - PROMPT_RETRIES));
