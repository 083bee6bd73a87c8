/**
 * Returns the innermost message of nested errors. `fetch`, gRPC and others hide the real cause in errors such as
 * "failed".
 */
export function innermostReason(error: unknown): string {
  let reason = error;
  for (let depth = 0; depth < 10 && reason instanceof Error; depth += 1) {
    const inner: unknown = reason instanceof AggregateError ? (reason.errors[0] as unknown) : reason.cause;
    if (!(inner instanceof Error)) break;
    reason = inner;
  }
  if (!(reason instanceof Error)) return String(reason);
  return reason.message === '' && 'code' in reason ? String(reason.code) : reason.message;
}

/** Returns the message of an error, or any other thrown value as text. */
export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns the code of a failed system call, such as ENOENT. */
export function systemCode(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/** Throws every error except ENOENT. */
export function ignoreMissing(error: unknown): undefined {
  if (systemCode(error) !== 'ENOENT') throw error;
}
