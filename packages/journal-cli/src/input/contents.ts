/** Stores the contents of files before a command commits their hashes. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Identity } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { MissingFile } from '@pact-journal/site-config/internal/files';

/** A site can have a variable per node. Each content can be up to 1 MiB. */
const STORED_TOGETHER = 16;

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
  for (let first = 0; first < contents.length; first += STORED_TOGETHER)
    await Promise.all(
      contents
        .slice(first, first + STORED_TOGETHER)
        .map(({ content, path, secret = false, notSecret = false }) =>
          journal.storeContent(content, author, { path, secret, notSecret }),
        ),
    );
}
