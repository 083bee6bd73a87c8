import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { isOverlayError } from '@pact-journal/overlay-builder';
import type { OverlayErrorCode } from '@pact-journal/overlay-builder';
import { isRpcError } from '@pact-journal/rpc-server';
import type { CallStatus } from '@pact-journal/rpc-server';
import { BootStreamError, isBootStreamError, STATUS_CODES } from '../errors.ts';
import type { BootStreamErrorCode } from '../errors.ts';
import { RESUME_FROM_KEY, RETRY_AFTER_KEY } from '../metadata.ts';

const OVERLAY_CODES: Readonly<Record<OverlayErrorCode, BootStreamErrorCode>> = {
  unknownVCluster: 'notFound',
  tooLarge: 'notPossible',
  compressionFailed: 'internal',
  closed: 'unavailable',
};

/** Returns the status that a client gets for an error. The text of an unexpected error is not sent. */
export function statusOf(error: unknown): CallStatus {
  if (isRpcError(error)) return error;
  const known = asBootStreamError(error);
  const trailers: Record<string, string> = {};
  if (known.retryAfterMs !== undefined) trailers[RETRY_AFTER_KEY] = String(known.retryAfterMs);
  if (known.resumeFrom !== undefined) trailers[RESUME_FROM_KEY] = String(known.resumeFrom);
  const status = { code: STATUS_CODES[known.code], message: known.message, trailers };
  return known.code === 'internal' ? { ...status, defect: error } : status;
}

function asBootStreamError(error: unknown): BootStreamError {
  if (isBootStreamError(error)) return error;
  if (error instanceof HistoryReadError)
    return new BootStreamError('unavailable', `${error.message}: try another member`, { cause: error });
  if (isOverlayError(error))
    return new BootStreamError(OVERLAY_CODES[error.code], error.message, { cause: error });
  return new BootStreamError('internal', 'cannot serve the call: internal error', { cause: error });
}
