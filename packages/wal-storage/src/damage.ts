/** Damage that appears while a store is open. The store reports it, and raft-core has the files written again. */
import { systemCode } from '@pact-journal/utilities/internal/system';
import { isWalStorageError } from './errors.ts';
import type { WalStorageError, WalStorageErrorCode, WarningHandler } from './errors.ts';

const CODES: readonly WalStorageErrorCode[] = ['corrupt', 'voteMissing', 'voteCorrupt', 'metadataMissing'];

/** Returns true if a file is missing, has wrong contents, or cannot be read by the disk. */
export function isDamage(error: unknown): error is WalStorageError {
  if (!isWalStorageError(error)) return false;
  return CODES.includes(error.code) || ['ENOENT', 'EIO'].includes(systemCode(error.cause) ?? '');
}

export function reportDamage(warn: WarningHandler, { message, path = '' }: WalStorageError): void {
  // The advice of the error is for a member that cannot start.
  const [problem] = message.split('. To repair: ');
  warn({
    code: 'fileDamaged',
    message: `${problem}. This member writes the data again from its memory: check the disk`,
    path,
  });
}
