/** What `pact-journal doctor` has found. */
export interface Finding {
  /** The subject, for example `disk`. */
  readonly check: string;
  /** A warning does not prevent a member from working. */
  readonly status: 'ok' | 'warning' | 'problem';
  /** What was found, and after a colon what to do about it. */
  readonly message: string;
}
