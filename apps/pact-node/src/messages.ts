/** What the program prints, and how it fails. */

import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

/** Ends the program. Status 2 is for wrong arguments or settings, and 3 for a journal that does not answer or refuses. */
export class ExitError extends Error {
  readonly status: 2 | 3;

  constructor(status: 2 | 3, message: string) {
    super(message);
    this.status = status;
  }
}

/** Prints a line of the result. */
export function print(line: string): void {
  process.stdout.write(`${inSiteWords(line)}\n`);
}

/** Prints a remark or an error. */
export function say(message: string): void {
  process.stderr.write(`pact-node: ${inSiteWords(message)}\n`);
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export const failedWith = (detail: string): Reason => ({ code: 'failed', detail });
