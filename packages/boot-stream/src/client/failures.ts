import { setTimeout } from 'node:timers/promises';
import type { ServiceError } from '@grpc/grpc-js';
import { isServiceError } from '@pact-journal/journal-proto/internal/pool';
import { BootStreamError, isBootStreamError, STATUS_CODES } from '../errors.ts';
import type { BootStreamErrorCode } from '../errors.ts';
import { RESUME_FROM_KEY, RETRY_AFTER_KEY } from '../metadata.ts';

const CODES = new Map<number, BootStreamErrorCode>();
for (const [code, grpcStatus] of Object.entries(STATUS_CODES))
  if (!CODES.has(grpcStatus)) CODES.set(grpcStatus, code as BootStreamErrorCode);

/** Errors after which another member, or a later attempt, can succeed. */
const RETRYABLE: ReadonlySet<BootStreamErrorCode> = new Set([
  'overloaded',
  'unavailable',
  'corrupt',
  'tooLarge',
  'cancelled',
  'deadlineExceeded',
  'internal',
]);

export function isRetryable(error: BootStreamError): boolean {
  return RETRYABLE.has(error.code);
}

/** Converts a gRPC error to a BootStreamError. */
export function fromServiceError(error: unknown, address: string): BootStreamError {
  if (isBootStreamError(error)) return error;
  if (!isServiceError(error)) {
    return new BootStreamError('internal', `the call to ${address} failed`, { cause: error });
  }
  const retryAfterMs = numberIn(error, RETRY_AFTER_KEY);
  const resumeFrom = numberIn(error, RESUME_FROM_KEY);
  return new BootStreamError(CODES.get(error.code) ?? 'internal', `${address}: ${error.details}`, {
    cause: error,
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
    ...(resumeFrom === undefined ? {} : { resumeFrom }),
  });
}

function numberIn(error: ServiceError, key: string): number | undefined {
  const text = error.metadata.get(key)[0]?.toString();
  return text !== undefined && /^\d{1,16}$/.test(text) ? Number(text) : undefined;
}

/** Rejects with `cancelled` if the signal is aborted. */
export async function delay(ms: number, signal: AbortSignal | undefined): Promise<void> {
  await setTimeout(ms, undefined, { signal }).catch(() => {
    throw new BootStreamError('cancelled', 'the caller gave up', { cause: signal?.reason });
  });
}
