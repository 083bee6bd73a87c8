/** Finds secret contents that a change would put into a file that everyone can read, because the file keeps its mode. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { DeltaItem, NewConfigEntry } from '@pact-journal/journal-state';

const READABLE_BY_ALL = 0o004;

const modeOf = ({ spec }: DeltaItem): number | undefined =>
  spec !== undefined && 'mode' in spec ? spec.mode : undefined;

/** Returns the paths of these files. `secretPaths` are the files that get a secret content. */
export async function readableSecrets(
  journal: JournalClient,
  entry: NewConfigEntry,
  secretPaths: readonly string[],
): Promise<readonly string[]> {
  const keepingMode = (entry.state_delta?.files ?? [])
    .filter(
      (item) => item.action === 'Modify' && modeOf(item) === undefined && secretPaths.includes(item.key),
    )
    .map(({ key }) => key);
  if (keepingMode.length === 0) return [];
  const preview = await journal.preview(entry, { supersedes: true });
  const results = [preview, ...preview.nodes].flatMap(({ delta }) => delta.files);
  return keepingMode.filter((path) =>
    results.some((item) => item.key === path && ((modeOf(item) ?? 0) & READABLE_BY_ALL) !== 0),
  );
}
