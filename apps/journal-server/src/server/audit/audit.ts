/** The records that compute nodes send, and the archive of old ones. */
import type { BackupExport } from '../data-protection/backup-export.ts';
import type { RegistryWriter } from '../enrollment/registry-writer.ts';
import type { Feature, ServerMember } from '../member.ts';
import { Archiver } from './archiver.ts';
import { HttpRecords } from './http-records.ts';

export function audit(member: ServerMember, writer: RegistryWriter, backup: BackupExport): Feature {
  const { archive, snapshotInterval } = member.config.backup;
  const records = new HttpRecords(member, writer);
  const archiver = new Archiver({
    ...member,
    openBackup: () => backup.confirmed(),
    commit: (part) => member.writer.submit({ type: 'ArchiveOperations', part }, undefined),
    nowMs: () => member.clock.now(),
    intervalMs: snapshotInterval,
    onOutcome: (error) => backup.archived(error),
  });
  return { routes: { POST: (request) => records.serve(request) }, jobs: archive ? [archiver] : [] };
}
