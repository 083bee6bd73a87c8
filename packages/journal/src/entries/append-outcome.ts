/** Converts errors to outcomes of an append stream. */
import { status } from '@grpc/grpc-js';
import { OUTCOME_KEY, VALIDATION_CODE_KEY, type journal } from '@pact-journal/journal-proto';
import type { CallStatus } from '@pact-journal/rpc-server';

const RETRYABLE: ReadonlySet<status> = new Set([
  status.UNAVAILABLE,
  status.RESOURCE_EXHAUSTED,
  status.ABORTED,
]);

export function failureOutcome(
  correlationId: number,
  { code, message, trailers }: CallStatus,
): journal.AppendOutcome {
  const value = {
    code,
    reason: message,
    retryable: RETRYABLE.has(code),
    outcomeUnknown: trailers[OUTCOME_KEY] === 'unknown',
    validationCode: trailers[VALIDATION_CODE_KEY] ?? '',
  };
  return { correlationId, outcome: { $case: 'failure', value } };
}
