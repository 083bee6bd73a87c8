/**
 * - `invalidInput`: a file cannot be read, or its content is invalid
 * - `looksSecret`: the content of a file looks like a secret, but is not declared as one
 * - `refused`: the values are well-formed, but do not fit the journal or each other
 */
export type SiteConfigErrorCode = 'invalidInput' | 'looksSecret' | 'refused';

/** An error in the input. The message is one line that names the file, and the line or the field. */
export class SiteConfigError extends Error {
  override readonly name = 'SiteConfigError';
  readonly code: SiteConfigErrorCode;

  constructor(code: SiteConfigErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Recognizes a {@link SiteConfigError} by its fields. */
export function isSiteConfigError(error: unknown): error is SiteConfigError {
  return error instanceof Error && error.name === 'SiteConfigError' && 'code' in error;
}
