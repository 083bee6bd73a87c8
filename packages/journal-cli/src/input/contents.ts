/** Stores the contents of files before a command commits their hashes. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Identity } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { MissingFile } from '@pact-journal/site-config/internal/files';

/** A site can have a variable per node. Larger contents are stored one by one, because a connection has limited memory. */
const STORED_TOGETHER = 16;
const SMALL_BYTES_MAX = 2 ** 20;

export function addSecretOption(command: Command): Command {
  const effect = 'only administrators and nodes with the file can read them';
  return command.option('--allow-secret', `store contents that look like secrets; ${effect}`);
}

/** Stores contents that `NewFiles.checked` has returned. */
export async function storeContents(
  journal: JournalClient,
  contents: readonly MissingFile[],
  author: Identity,
): Promise<void> {
  const store = ({
    content,
    path,
    replacesSecret,
    secret = false,
    notSecret = false,
  }: MissingFile): Promise<string> =>
    journal.storeContent(content, author, {
      path,
      secret,
      notSecret,
      targetsChecked: replacesSecret === false,
    });
  for (const file of contents) if (file.content.length > SMALL_BYTES_MAX) await store(file);
  const small = contents.filter(({ content }) => content.length <= SMALL_BYTES_MAX);
  for (let first = 0; first < small.length; first += STORED_TOGETHER)
    await Promise.all(small.slice(first, first + STORED_TOGETHER).map(store));
}
