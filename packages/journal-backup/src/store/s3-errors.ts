/** Converts the errors of S3 and its SDK. */
import { isHttpError } from '@pact-journal/outgoing-http/internal/requests';
import { BackupError, type BackupErrorCode } from '../errors.ts';

/** By the name of the error. */
const NAMES: Readonly<Record<string, BackupErrorCode>> = {
  NoSuchKey: 'notFound',
  NotFound: 'notFound',
  AccessDenied: 'denied',
  AllAccessDisabled: 'denied',
  InvalidAccessKeyId: 'denied',
  SignatureDoesNotMatch: 'denied',
  ExpiredToken: 'denied',
  InvalidToken: 'denied',
  CredentialsProviderError: 'denied',
  QuotaExceeded: 'full',
  XMinioStorageFull: 'full',
  InsufficientCapacity: 'full',
  EntityTooLarge: 'full',
  BadDigest: 'checksumMismatch',
  InvalidDigest: 'checksumMismatch',
  XAmzContentChecksumMismatch: 'checksumMismatch',
  XAmzContentSHA256Mismatch: 'checksumMismatch',
  SlowDown: 'slow',
  RequestTimeout: 'slow',
  TimeoutError: 'slow',
};

const STATUSES: Readonly<Record<number, BackupErrorCode>> = {
  401: 'denied',
  403: 'denied',
  404: 'notFound',
  507: 'full',
};

const BUSY_STATUSES = [408, 429, 500, 502, 503, 504];

const WORDS: Readonly<Partial<Record<BackupErrorCode, string>>> = {
  denied: 'access denied: check the credentials and their permissions',
  full: 'the store is full',
  checksumMismatch: 'the data changed during the transfer',
  slow: 'no response in time',
  notFound: 'the object or the bucket does not exist',
};

export function isTimeout(error: Error): boolean {
  return NAMES[error.name] === 'slow';
}

/** Converts an error. The error of an aborted request stays the same. */
export function s3Error(error: unknown, doing: string, key: string): unknown {
  if (!(error instanceof Error) || error.name === 'AbortError') return error;
  const code = codeOf(error);
  const detail = oneLine(error.message === '' ? error.name : error.message);
  const words = error.name === 'SlowDown' ? 'the store is overloaded' : WORDS[code];
  const message = words === undefined ? `${doing}: ${detail}` : `${doing}: ${words} (${detail})`;
  return new BackupError(code, message, { key, cause: error });
}

function codeOf(error: Error): BackupErrorCode {
  const named = NAMES[error.name];
  if (named !== undefined) return named;
  // The SDK reports wrong checksums without a name or a code.
  if (/checksum mismatch/iu.test(error.message)) return 'checksumMismatch';
  return STATUSES[statusOf(error)] ?? 'unavailable';
}

/** Returns 0 without a response. */
function statusOf(error: Error): number {
  const { $metadata } = error as { readonly $metadata?: { readonly httpStatusCode?: number } };
  return $metadata?.httpStatusCode ?? 0;
}

/** Returns true if a bucket has responded that it cannot serve the request at the moment. */
export function isBusy({ cause }: BackupError): boolean {
  return (
    cause instanceof Error && (BUSY_STATUSES.includes(statusOf(cause)) || cause.name === 'InternalError')
  );
}

/** Returns true if the server has responded, and other credentials or settings could change its response. */
export function isRefusal({ cause, code }: BackupError): boolean {
  if (!(cause instanceof Error)) return false;
  const status = statusOf(cause);
  return code === 'denied' || cause.name === 'NoSuchBucket' || (status >= 300 && status <= 400);
}

export function isUnreachable({ cause }: BackupError): boolean {
  return isHttpError(cause, 'unreachable');
}

function oneLine(text: string): string {
  return text.replace(/\s+/gu, ' ').trim().slice(0, 300);
}
