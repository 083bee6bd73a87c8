/**
 * Errors of a backup or its store:
 * - `unavailable`: the store does not respond; `slow`: it does not respond in time
 * - `denied`: the store refuses access; `full`: the store is full
 * - `checksumMismatch`: data changed on its way to or from the store
 * - `notFound`: an object is missing; `exists`: an object already exists
 * - `fenced`: the leader of a later term writes to the backup
 * - `diverged`: the state of this member is wrong, so it must not write
 * - `damaged`: an object is damaged, or is missing although others need it
 * - `foreignCluster`: the backup belongs to another cluster
 * - `replaced`: the store no longer contains the backup that the cluster has exported to
 * - `rolledBack`: the backup has lost its newest objects, for example because it is an old copy
 * - `newerBackup`: a newer version of this program has written the backup
 * - `noSuchPoint`: the backup does not contain the requested sequence or time
 * - `notEmpty`: the target directory is not empty; `unusable`: it cannot be created
 * - `invalidUrl`: the URL of the store is invalid
 */
export type BackupErrorCode =
  | 'unavailable'
  | 'slow'
  | 'denied'
  | 'full'
  | 'checksumMismatch'
  | 'notFound'
  | 'exists'
  | 'fenced'
  | 'diverged'
  | 'damaged'
  | 'foreignCluster'
  | 'replaced'
  | 'rolledBack'
  | 'newerBackup'
  | 'noSuchPoint'
  | 'notEmpty'
  | 'unusable'
  | 'invalidUrl';

/** An error of a backup. The message is one line that names the object and says what to do. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code: BackupErrorCode;
  readonly key: string | undefined;

  constructor(
    code: BackupErrorCode,
    message: string,
    options: ErrorOptions & { readonly key?: string } = {},
  ) {
    super(message, options);
    this.code = code;
    this.key = options.key;
  }
}

/** Recognizes a {@link BackupError} by its fields, and optionally by its code. */
export function isBackupError(error: unknown, code?: BackupErrorCode): error is BackupError {
  if (!(error instanceof Error) || error.name !== 'BackupError' || !('code' in error)) return false;
  return code === undefined || error.code === code;
}

/** Returns true if another attempt can succeed without an operator. */
export function isTemporary(error: unknown): boolean {
  return isBackupError(error) && ['unavailable', 'slow', 'rolledBack'].includes(error.code);
}

/** Reports a backup with other entries than this member has, as after a restore to an earlier point. */
export function anotherHistory(url: string, upTo: number): BackupError {
  return new BackupError(
    'foreignCluster',
    `${url} contains another history of this cluster (up to entry ${String(upTo)}): use another URL for this one. If this journal is new because data was lost, restore that backup instead`,
  );
}

/** Reports a damaged object. */
export function damagedObject(key: string, what: string, cause?: unknown): BackupError {
  return new BackupError('damaged', `${key}: ${what}`, { key, cause });
}
