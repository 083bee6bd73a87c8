/** Derives what an entry has written for a watcher, which is a subscriber without a node. */
import {
  changesConfiguration,
  type ConfigEntry,
  type JournalView,
  type EntryWrites,
} from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { isEmpty } from '@pact-journal/journal-state/internal/history';

/** The watcher of a virtual cluster gets its values, the global ones and its moves. Returns undefined for other entries without any. */
export function* writtenFor(
  vclusterId: string,
  entry: ConfigEntry,
  view: JournalView,
): Steps<EntryWrites | undefined> {
  const rights = { readsVCluster: (id: string) => id === vclusterId, readsNode: () => false };
  const reader = view.logReader?.(vclusterId === '' ? {} : { rights });
  const written = reader && (yield* reader.written(entry));
  return written && isEmpty(written) && !changesConfiguration(entry.entry_type) ? undefined : written;
}
