import { Repository } from './format/repository.ts';
import { openStore } from './store/open-store.ts';
import { RepeatingStore } from './store/repeating-store.ts';
import { verifyBackup, type BackupVerification, type VerifyOptions } from './verify.ts';

/**
 * Verifies the backup in a directory, at a `file://` URL or at an `s3://` URL, and changes nothing. Damage is part of
 * the result. Rejects with a `BackupError` if the store cannot be read, or with `notFound` if it has no backup.
 */
export async function verifyBackupAt(url: string, options: VerifyOptions = {}): Promise<BackupVerification> {
  const store = await openStore(url);
  try {
    return await verifyBackup(new Repository(new RepeatingStore(store, () => undefined)), options);
  } finally {
    store.close();
  }
}
