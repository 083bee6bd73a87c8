/** Separates the fault of one object, which a restore can avoid, from a failure of the whole store. */
import { isBackupError, type BackupError } from '../errors.ts';
import { isBusy, isUnreachable } from '../store/s3-errors.ts';

/** Returns true if the object is missing or wrong, and false if it merely cannot be read. */
export function isLoss({ code }: BackupError): boolean {
  return ['damaged', 'notFound', 'checksumMismatch', 'foreignCluster'].includes(code);
}

/** Returns the error if it concerns only one object. Throws it otherwise. */
export function asFault(error: unknown): BackupError {
  if (!isBackupError(error)) throw error;
  const isRefused = error.code === 'denied' || error.code === 'unavailable';
  if (isLoss(error) || (isRefused && error.key !== undefined && !isBusy(error) && !isUnreachable(error)))
    return error;
  throw error;
}

export function orFault<Result>(reading: Promise<Result>): Promise<Result | BackupError> {
  return reading.catch(asFault);
}
