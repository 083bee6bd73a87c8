/** The gRPC status of each code. A client reads `RESOURCE_EXHAUSTED` as the first of its two codes. */
export const STATUS_CODES = {
  cancelled: 1,
  invalidRequest: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  overloaded: 8,
  tooLarge: 8,
  notPossible: 9,
  historyChanged: 10,
  unsupported: 12,
  internal: 13,
  unavailable: 14,
  corrupt: 15,
  unauthenticated: 16,
} as const;

/**
 * - `invalidRequest`: an ID or a message is malformed. Do not repeat the request.
 * - `notFound`: the journal does not contain the virtual cluster, or the node is not assigned to one.
 * - `unauthenticated`, `permissionDenied`: the caller has no valid credentials, or is not allowed to do this.
 * - `notPossible`: the state does not allow it. For example, an overlay exceeds the size limit.
 * - `historyChanged`: the journal was restored or replaced, and lacks entries that the subscriber has seen. Boot again.
 * - `overloaded`: the member has reached a limit. Try again after `retryAfterMs`, or try another member.
 * - `unavailable`: the member stops, does not answer, or has not applied the requested sequence. Try another member.
 * - `deadlineExceeded`, `cancelled`: the time is over, or the caller has cancelled the request.
 * - `corrupt`: the received data is damaged (checksum, framing, JSON or order).
 * - `tooLarge`: the received data exceeds the limits of the client, before or after decompression.
 * - `unsupported`: the server does not have this method or compression.
 * - `internal`: a bug.
 */
export type BootStreamErrorCode = keyof typeof STATUS_CODES;

/** The optional fields of a new `BootStreamError`. */
export interface BootStreamErrorOptions {
  /** The error that led to this one. */
  readonly cause?: unknown;
  /** When to try again, in ms. Set for `overloaded`, and for `unavailable` if the member stops. */
  readonly retryAfterMs?: number;
  /** For a subscription that has ended: the sequence of the first update that was not delivered. */
  readonly resumeFrom?: number;
}

/** A boot or a subscription has failed, on the server or on the client. */
export class BootStreamError extends Error {
  /** The same in every copy of this package. */
  override readonly name = 'BootStreamError';
  /** The cause, for programs. */
  readonly code: BootStreamErrorCode;
  /** When to try again, in ms, if the member has named a time. */
  readonly retryAfterMs: number | undefined;
  /** For a subscription that has ended: the sequence of the first update that was not delivered. */
  readonly resumeFrom: number | undefined;

  constructor(code: BootStreamErrorCode, message: string, options: BootStreamErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryAfterMs = options.retryAfterMs;
    this.resumeFrom = options.resumeFrom;
  }
}

/** Returns true for a BootStreamError of any copy of this package. */
export function isBootStreamError(error: unknown): error is BootStreamError {
  return (
    error instanceof Error &&
    error.name === 'BootStreamError' &&
    'code' in error &&
    Object.hasOwn(STATUS_CODES, String(error.code))
  );
}
