import type { ValidationCode } from './types.ts';

/**
 * A `ValidationCode` means that the input is not acceptable. `unknownSequence`: the requested entry does not exist.
 * `snapshotDamaged`: the snapshot contradicts itself. `snapshotUnsupported`: the snapshot has a newer format.
 */
export type JournalStateErrorCode =
  ValidationCode | 'unknownSequence' | 'snapshotDamaged' | 'snapshotUnsupported';

/** The only error class of this package. Use {@link isJournalStateError} to recognise it, not `instanceof`. */
export class JournalStateError extends Error {
  /** The same in every copy of this package. */
  override readonly name = 'JournalStateError';
  /** The cause, for programs. */
  readonly code: JournalStateErrorCode;
  /** The field in the input, for example `mounts[3].action`. Undefined if the whole input is meant. */
  readonly path: string | undefined;

  constructor(code: JournalStateErrorCode, message: string, options?: { path?: string; cause?: unknown }) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.path = options?.path;
  }
}

/** Returns true for a JournalStateError of any copy of this package. */
export function isJournalStateError(error: unknown): error is JournalStateError {
  return error instanceof Error && error.name === 'JournalStateError' && 'code' in error;
}

/** Throws if the condition is false, which is always a bug. It also works in production. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${message}`);
}
