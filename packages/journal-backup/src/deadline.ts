/** Limits the wait for work that cannot be canceled. */
import { orAfter } from '@pact-journal/utilities/internal/timing';
import { BackupError } from './errors.ts';

/** Rejects with `slow` if `work` takes longer than `timeoutMs`. The work then continues. */
export function within<Result>(timeoutMs: number, doing: string, work: Promise<Result>): Promise<Result> {
  return orAfter(work, timeoutMs, () => {
    throw new BackupError(
      'slow',
      `${doing}: no response in time (${String(Math.round(timeoutMs / 1_000))} s)`,
    );
  });
}
