/**
 * - `notAssigned`: the node belongs to no virtual cluster, so it has no configuration to boot with.
 * - `leftOut`: the node cannot get its declared kernel command line.
 */
export type BootFilesErrorCode = 'notAssigned' | 'leftOut';

export class BootFilesError extends Error {
  override readonly name = 'BootFilesError';
  readonly code: BootFilesErrorCode;

  constructor(code: BootFilesErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Returns true for a BootFilesError of any copy of this package. */
export function isBootFilesError(error: unknown): error is BootFilesError {
  return error instanceof Error && error.name === 'BootFilesError' && 'code' in error;
}
