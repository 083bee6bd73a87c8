/** The leader's job that moves old audit records to the backup. */
import type { Feature, ServerMember } from '../member.ts';
import { Archiver } from './archiver.ts';
import type { BackupExport } from './backup-export.ts';

export function auditArchive(member: ServerMember, backup: BackupExport): Feature {
  const { archive, snapshotInterval } = member.config.backup;
  const archiver = new Archiver({
    ...member,
    openBackup: () => backup.confirmed(),
    commit: (part) => member.writer.submit({ type: 'ArchiveOperations', part }, undefined),
    nowMs: () => member.clock.now(),
    intervalMs: snapshotInterval,
    onOutcome: (error) => backup.archived(error),
  });
  return { jobs: archive ? [archiver] : [] };
}
