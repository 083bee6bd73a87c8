import { JournalStateError } from '../errors.ts';
import type { JournalState } from '../journal-state.ts';
import { RestoreBuilder } from '../import/restore-builder.ts';
import type { RestoreOptions } from '../import/restore-builder.ts';
import { RestoreThread } from './restore-thread.ts';

/** The sections of a snapshot, in the order in which they were written. */
export type SnapshotSections = AsyncIterable<{
  readonly key: string;
  readonly records: AsyncIterable<Uint8Array>;
}>;

/** @internal */
export type RestoreJournalOptions = Pick<RestoreOptions, 'history' | 'replay'>;

/**
 * Restores a journal from a snapshot, like {@link RestoreBuilder}. A second thread verifies the hashes of the entries
 * at the same time. When the promise resolves, everything is verified. Rejects with the JournalStateError
 * `snapshotDamaged` or `snapshotUnsupported`, or with the error of reading the sections.
 */
export async function restoreJournal(
  sections: SnapshotSections,
  options: RestoreJournalOptions = {},
): Promise<JournalState> {
  const thread = new RestoreThread();
  const checkVerdicts = (): void => {
    if (thread.broken < 0) return;
    const message = `snapshot section entries: entry ${String(thread.broken)} does not have the hash that follows from it and its predecessor`;
    throw new JournalStateError('snapshotDamaged', message, { path: 'entries' });
  };
  const builder = new RestoreBuilder({
    ...options,
    verifyLater: (stretch) => thread.verify(stretch),
    allocate: (sizeBytes) => thread.allocate(sizeBytes),
  });
  try {
    for await (const { key, records } of sections) {
      // The cold sections are the last ones.
      if (!builder.wants(key)) break;
      builder.section(key);
      checkVerdicts();
      for await (const record of records) builder.record(record);
    }
    const journal = builder.finish();
    await thread.verified();
    checkVerdicts();
    return journal;
  } finally {
    await thread.close();
  }
}
