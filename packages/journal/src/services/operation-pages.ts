/** Tells a caller when the answer to its query can lack archived audit records. */
import type { journal } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import { PAUSE, type Pause } from '../rpc/pages.ts';

export interface OperationQuery {
  readonly from?: number | undefined;
  readonly limit?: number | undefined;
  readonly since?: string | undefined;
}

export interface OperationPage {
  readonly operations: journal.Operation[];
  readonly archived: journal.ArchivedRange[];
}

/**
 * Yields the pages of the answer, and the parts of the archive that the query reaches. They come first, unless the query asks
 * for the newest records: then they come last, and only if the answer has fewer records than its limit.
 */
export function* withArchiveNotice(
  state: JournalState,
  { from, limit, since = '' }: OperationQuery,
  pages: Iterable<journal.Operation[] | Pause>,
): Generator<OperationPage | Pause> {
  let told = 0;
  function* notice(): Generator<OperationPage> {
    const parts = state.audit.archive.filter(
      ({ end, timestamp }) => end > (from ?? 0) && Date.parse(timestamp) >= (Date.parse(since) || 0),
    );
    if ((parts.at(-1)?.end ?? 0) <= told) return;
    told = parts.at(-1)?.end ?? 0;
    yield {
      operations: [],
      archived: parts.map(({ backup_created_at, ...part }) => ({
        ...part,
        backupCreatedAt: backup_created_at,
      })),
    };
  }
  const wantsNewest = from === undefined && limit !== undefined;
  if (!wantsNewest) yield* notice();
  let count = 0;
  for (const page of pages) {
    if (page !== PAUSE) count += page.length;
    yield page === PAUSE ? PAUSE : { operations: page, archived: [] };
  }
  // More records may have been archived in the meantime.
  if (count < (limit ?? Infinity)) yield* notice();
}
