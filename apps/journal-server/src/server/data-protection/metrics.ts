/** The metrics of the backup, and of the comparison of members. */
import { Counter, Gauge, type Registry } from 'prom-client';
import type { BackupExport } from './backup-export.ts';
import type { ReplicaCheck } from './replica-check.ts';

export function registerDataProtection(
  registry: Registry,
  backup: Pick<BackupExport, 'status'>,
  check: Pick<ReplicaCheck, 'refusal' | 'differing' | 'comparedIndex'>,
): void {
  const gauge = (name: string, help: string, value: () => number | undefined): void => {
    const created: Gauge = new Gauge({
      name,
      help,
      registers: [registry],
      collect: () => {
        const now = value();
        // Only the exporting member has a value. The others must not report 0.
        if (now === undefined) created.remove();
        else created.set(now);
      },
    });
  };
  gauge(
    'pact_backup_lag_seconds',
    'Age of the oldest committed entry that the backup does not contain yet. Only on the member that exports.',
    () => backup.status().lagSeconds,
  );
  gauge(
    'pact_backup_lag_entries',
    'Committed log entries that the backup does not contain yet. Only on the member that exports.',
    () => backup.status().lagEntries,
  );
  gauge(
    'pact_backup_exported_index',
    'The backup contains everything up to this log index. Only on the member that exports.',
    () => backup.status().exportedIndex,
  );
  gauge(
    'pact_backup_failing',
    '1 while the export of this member fails, or has not been confirmed in time.',
    () => (backup.status().failure === undefined ? 0 : 1),
  );
  gauge(
    'pact_backup_snapshot_timestamp_seconds',
    'Time of the last restore point that this member exported, in seconds since 1970.',
    () => {
      const { lastSnapshot } = backup.status();
      return lastSnapshot === undefined ? undefined : lastSnapshot.getTime() / 1_000;
    },
  );
  const failures: Counter<'code'> = new Counter({
    name: 'pact_backup_failures_total',
    help: 'Failed exports, by reason.',
    labelNames: ['code'],
    registers: [registry],
    collect: () => {
      failures.reset();
      for (const [code, count] of backup.status().failures) failures.inc({ code }, count);
    },
  });
  const sent: Counter = new Counter({
    name: 'pact_backup_sent_bytes_total',
    help: 'Bytes that this member has exported.',
    registers: [registry],
    collect: () => {
      sent.reset();
      sent.inc(backup.status().sentBytes);
    },
  });
  gauge(
    'pact_replica_digest_mismatch',
    '1 if the state of this member differs from the others. It then boots no compute nodes and does not lead.',
    () => (check.refusal === undefined ? 0 : 1),
  );
  gauge(
    'pact_replica_differing_members',
    'Other members whose state differs from the state of the majority.',
    () => check.differing.length,
  );
  gauge(
    'pact_replica_digest_compared_index',
    'Highest log index at which the state of this member was equal to the state of others.',
    () => check.comparedIndex,
  );
}
