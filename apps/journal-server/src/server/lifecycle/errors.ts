/**
 * Why a server did not start, or stopped:
 * - `portInUse`, `cannotListen`: it cannot listen on an address
 * - `refused`: the data directory belongs to another cluster, member or process, or the cluster refuses this member
 * - `misconfigured`: a package that the configuration needs is not installed
 * - `notReady`: something that the start must check cannot be read yet, so the start is repeated
 * - `damaged`: the data directory is damaged
 * - `fatal`: consensus or storage stopped while the server was running
 */
export type ServerErrorCode =
  'portInUse' | 'cannotListen' | 'refused' | 'misconfigured' | 'notReady' | 'damaged' | 'fatal';

/** Reports that a server cannot start or continue. The message is one line for the operator. */
export class ServerError extends Error {
  override readonly name = 'ServerError';
  readonly code: ServerErrorCode;

  constructor(code: ServerErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Recognizes a {@link ServerError} by its fields. */
export function isServerError(error: unknown): error is ServerError {
  return error instanceof Error && error.name === 'ServerError' && 'code' in error;
}
