export { BackupError, isBackupError, type BackupErrorCode } from './errors.ts';
export { verifyBackupAt } from './verify-at.ts';
export type { BackupFinding, BackupVerification, VerifyOptions } from './verify.ts';
