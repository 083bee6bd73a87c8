/**
 * - `unknownVCluster`: there is no such virtual cluster
 * - `tooLarge`: the overlay exceeds a limit; reduce the configuration
 * - `compressionFailed`: the compression thread failed; the next build starts a new one
 * - `closed`: the builder was closed
 */
export type OverlayErrorCode = (typeof CODES)[number];

const CODES = ['unknownVCluster', 'tooLarge', 'compressionFailed', 'closed'] as const;

/** The error of this package. */
export class OverlayError extends Error {
  /** The same in every copy of this package. */
  override readonly name = 'OverlayError';
  /** The cause, for programs. */
  readonly code: OverlayErrorCode;

  constructor(code: OverlayErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** Returns true for an OverlayError of any copy of this package. */
export function isOverlayError(error: unknown): error is OverlayError {
  return (
    error instanceof Error &&
    error.name === 'OverlayError' &&
    'code' in error &&
    CODES.some((code) => code === error.code)
  );
}
