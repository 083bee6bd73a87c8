/** The errors of file access. Each has a code, like the errors of the kernel. */

export type AccessCode =
  /** A user could have redirected the path. */
  | 'UNSAFE'
  /** A user has taken the name of one of our private directories. */
  | 'FOREIGN'
  | 'ETIMEDOUT'
  | 'ENOENT'
  | 'ENOTDIR'
  | 'ELOOP'
  | 'EINVAL'
  | 'EFBIG';

export class AccessError extends Error {
  readonly code: AccessCode;

  constructor(code: AccessCode, message: string) {
    super(message);
    this.code = code;
  }
}

export const replacedError = (path: string): AccessError =>
  new AccessError('UNSAFE', `${path} was replaced while the node worked on it`);

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  codes.includes(String((error as NodeJS.ErrnoException).code));

/** Returns undefined if `work` fails with one of the codes. */
export function ignoring<Result>(codes: readonly string[], work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    if (hasCode(error, ...codes)) return undefined;
    throw error;
  }
}

const ABSENCE = ['ENOENT', 'ENOTDIR'];

/** Returns undefined if the path does not exist. Any other error is thrown, because it proves nothing about the path. */
export const ifPresent = <Result>(work: () => Result): Result | undefined => ignoring(ABSENCE, work);

/** Returns undefined after any error of file access. Use it only for cleanups and hints, never to decide that a path is absent. */
export function bestEffort<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof TypeError || (error as NodeJS.ErrnoException).code === undefined) throw error;
    return undefined;
  }
}
