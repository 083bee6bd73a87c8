/** Opens the backup that a command works on. */
import type { BackupFinding } from '@pact-journal/journal-backup';
import {
  Repository,
  openDirectory,
  openStore,
  repeatRequest,
  RepeatingStore,
  type RepeatListener,
} from '@pact-journal/journal-backup/internal/backup';
import { type CliContext, CliError, withJournal } from '@pact-journal/journal-cli/internal/commands';

/** Opens the backup at an address. Without an address, opens the one to which the cluster exports. */
export async function withRepository<Result>(
  context: CliContext,
  address: string | undefined,
  use: (repository: Repository) => Promise<Result>,
): Promise<Result> {
  const store = await openStore(address ?? (await configuredAddress(context)));
  try {
    return await use(new Repository(new RepeatingStore(store, warnOfRepeat(context))));
  } finally {
    store.close();
  }
}

/** Returns true if the address is a directory that contains `name`. Rejects with `slow` if its mount hangs. */
export async function directoryContains(
  context: CliContext,
  address: string,
  name: string,
): Promise<boolean> {
  const store = openDirectory(address);
  return store !== undefined && repeatRequest(() => store.contains(name), warnOfRepeat(context));
}

export function findingLine({ key, message }: BackupFinding): string {
  return message.includes(key) ? message : `${key}: ${message}`;
}

function warnOfRepeat({ out }: CliContext): RepeatListener {
  return ({ message }) => out.warn(`${message}; trying again`);
}

async function configuredAddress(context: CliContext): Promise<string> {
  const { url } = await withJournal(context, (journal) => journal.backupStatus());
  if (url !== '') return url;
  throw new CliError(
    'usage',
    'the cluster has no backup: set backup.url, or give an address such as file:///mnt/backup',
  );
}

/** Only the message of the export's failure reaches a client, and a full store must not keep a prune from making room. */
const FOREIGN_STORE = /contains another history|is the backup of cluster|the leader of term \d+ writes to/u;

/** Returns the address of the cluster's backup for a command that deletes from it. Throws if it holds the backup of another journal. */
export async function ownAddress(context: CliContext): Promise<string> {
  const { failure } = await withJournal(context, (journal) => journal.backupStatus());
  if (!FOREIGN_STORE.test(failure)) return configuredAddress(context);
  throw new CliError(
    'refused',
    `the configured backup is not this journal's: ${failure}. To prune it anyway, pass its address`,
  );
}
