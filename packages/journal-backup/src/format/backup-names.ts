/** A cluster remembers a backup by its name, which is a hash of the creation time in `backup.json`. */
import type { JournalState } from '@pact-journal/journal-state';
import { sha256Hex } from './document.ts';
import type { BackupIdentity } from './repository.ts';

/** The export cursor whose detail lists the pairs `ADDRESS=BACKUP`, newest first. */
export const BACKUP_CURSOR = 'backup';

export function shortHash(text: string): string {
  return sha256Hex(text).slice(0, 16);
}

/** Returns the names of a backup. If its `backup.json` is lost, the journal in it has the name. */
export function namesOf(
  { createdAt, replaces }: BackupIdentity,
  journal?: Pick<JournalState, 'cursor'>,
): readonly string[] {
  if (createdAt !== '') return [shortHash(createdAt), ...(replaces === undefined ? [] : [replaces])];
  return /=(\w+)/u.exec(journal?.cursor(BACKUP_CURSOR)?.detail ?? '')?.slice(1) ?? [];
}
