/** Loads the newest state of a source, with which a restore to an earlier point compares its result. */
import { inspectSource } from '@pact-journal/journal-backup/internal/backup';
import type { JournalState } from '@pact-journal/journal-state';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { RestoreOrigin } from './restore-origins.ts';

export interface LaterJournal {
  /** The newest state that can be loaded, if any. */
  readonly state?: JournalState;
  /** Why `state` is missing, or is not the end of the source. */
  readonly fault?: string;
}

/** Rejects only if `use` does, because later damage is a usual reason for an earlier point. */
export async function withLaterJournal<Result>(
  { newest, lastIndex }: RestoreOrigin,
  use: (later: LaterJournal) => Promise<Result>,
): Promise<Result> {
  let result: Promise<Result> | undefined;
  try {
    await inspectSource(await newest(), ({ state, index }) => {
      const fault = `the log after index ${String(index)} is damaged`;
      result = use(index < lastIndex ? { state, fault } : { state });
      return result;
    });
  } catch (error) {
    result ??= use({ fault: reasonOf(error) });
  }
  return result ?? use({});
}
