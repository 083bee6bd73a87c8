/** Converts the errors of S3 and its SDK. */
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
  const words = WORDS[code];
  const message = words === undefined ? `${doing}: ${detail}` : `${doing}: ${words} (${detail})`;
  return new BackupError(code, message, { key, cause: error });
}

function codeOf(error: Error): BackupErrorCode {
  const named = NAMES[error.name];
  if (named !== undefined) return named;
  // A body that ends halfway. Before the body, the SDK itself reports this as a timeout.
  if ('code' in error && error.code === 'ECONNRESET') return 'slow';
  // The SDK reports wrong checksums without a name or a code.
  if (/checksum mismatch/iu.test(error.message)) return 'checksumMismatch';
  if ('$metadata' in error && typeof error.$metadata === 'object' && error.$metadata !== null) {
    const { httpStatusCode } = error.$metadata as { readonly httpStatusCode?: number };
    return STATUSES[httpStatusCode ?? 0] ?? 'unavailable';
  }
  return 'unavailable';
}

function oneLine(text: string): string {
  return text.replace(/\s+/gu, ' ').trim().slice(0, 300);
}
