/** `pact-journal backup`: manages restore points in an object store or a directory. */
import type { Command } from 'commander';
import {
  type Repository,
  piecesOf,
  type BackupSnapshotRecord,
  reachOf,
  type Reach,
  prune,
  STORE_URL_HELP,
  noRestorePoint,
  readCurrentContents,
  chunkKey,
  IDENTITY_KEY,
} from '@pact-journal/journal-backup/internal/backup';
import {
  counted,
  type CliContext,
  withJournal,
  parseCount,
  parseDuration,
  formatBytes,
  formatCount,
  formatMoment,
  printFields,
  printTable,
} from '@pact-journal/journal-cli/internal/commands';
import { registerAudit } from '../../backup/audit.ts';
import { ownAddress, withRepository } from '../../backup/repository.ts';
import { verifyRepository } from '../../verification/backup.ts';

const LONG_MS = 6 * 3_600_000;
const SEE_VERIFY = 'the backup is damaged. Use verify instead of list to see which points you can restore';
const URL_HELP = `backup store (${STORE_URL_HELP}); the default is the one to which the cluster exports`;

export function register(program: Command, context: CliContext): void {
  const backup = program
    .command('backup')
    .description(
      'Manage restore points in an object store or a directory. The leader exports to it automatically.',
    );
  registerCreate(backup, context);
  registerStatus(backup, context);
  registerList(backup, context);

  backup
    .command('verify')
    .description('Check every object, every hash, the chain and the state digests. Changes nothing.')
    .argument('[url]', URL_HELP)
    .option('--expect <hash>', 'fail unless the chain contains an entry with this hash')
    .action((url: string | undefined, flags: { readonly expect?: string }) =>
      withRepository(context, url, (repository) => verifyRepository(context, repository, flags.expect)),
    );

  registerAudit(backup, context, URL_HELP);
  registerPrune(backup, context);
}

function registerCreate(backup: Command, context: CliContext): void {
  backup
    .command('create')
    .description('Export a restore point now, on the server that receives the request.')
    .action(() => exportNow(context, 'createBackup'));
  backup
    .command('start')
    .description(
      'Start a new backup after the store has lost the earlier one, or accept the backup of this cluster that is there now. ' +
        'Check first that the store is mounted on the leader.',
    )
    .action(() => exportNow(context, 'startBackup'));
}

function exportNow(context: CliContext, call: 'createBackup' | 'startBackup'): Promise<void> {
  return withJournal(context, async (journal) => {
    // A large journal takes long to export.
    const report = await journal[call]({ deadlineMs: LONG_MS, attemptTimeoutMs: LONG_MS });
    // The restore point exists, even if the member no longer responds.
    const status = await journal.status().catch(() => undefined);
    for (const { code, message } of status?.alarms ?? [])
      if (code === 'backupDamaged') context.out.warn(message);
    if (context.globals.json) return context.out.json(report);
    context.out.line(
      `restore point at log index ${String(report.index)} with ${counted(report.entries, 'entries')}: ` +
        `${formatBytes(report.size_bytes)}, ${formatBytes(report.sent_bytes)} of them new, in ${report.url}`,
    );
  });
}

function registerStatus(backup: Command, context: CliContext): void {
  backup
    .command('status')
    .description('Show the last exported entry, and any error.')
    .action(() =>
      withJournal(context, async (journal) => {
        const status = await journal.backupStatus();
        if (context.globals.json) return context.out.json(status);
        const lag =
          status.lag_seconds === null
            ? 'unknown'
            : `${status.lag_seconds.toFixed(1)} s, ${counted(status.lag_entries ?? 0, 'log entries')}`;
        printFields(context.out, [
          ['store', status.url === '' ? 'none (set backup.url)' : status.url],
          ['exported by', status.exporting ? `member ${String(status.node_id)}` : 'no member'],
          ['exported up to index', status.exported_index === null ? '-' : String(status.exported_index)],
          ['behind', lag],
          ['failure', status.failure === '' ? '-' : context.out.colors.red(status.failure)],
        ]);
      }),
    );
}

function registerList(backup: Command, context: CliContext): void {
  backup
    .command('list')
    .description('List the restore points and the last entry of a backup.')
    .argument('[url]', URL_HELP)
    .action((url: string | undefined) =>
      withRepository(context, url, (repository) => list(context, repository)),
    );
}

/** Reads only the records of the restore points and the end of the log, so it finds less damage than `verify`. */
async function list(context: CliContext, repository: Repository): Promise<void> {
  const contents = await readCurrentContents(repository);
  const { clusterId } = contents.identity;
  const snapshots = [...contents.records.values()];
  const reach = await reachOf(repository, contents);
  const pieces = new Map(snapshots.flatMap(piecesOf).map((piece) => [piece.sha256, piece]));
  const missing = await repository.missingChunks([...pieces.values()]);
  const faults = [...contents.faults.values()];
  const warnings = [
    ...faults.map(({ message }) => message),
    ...missing.slice(0, 1).map(({ sha256 }) => `${chunkKey(sha256)}: is missing or has a wrong size`),
  ];
  for (const warning of warnings) context.out.warn(warning);
  const failure = reach === undefined ? noRestorePoint(repository, contents) : undefined;
  const isEmpty = failure?.code === 'noSuchPoint';
  if (context.globals.json) {
    context.out.json(
      {
        url: repository.url,
        cluster_id: clusterId,
        snapshots: snapshots.map(snapshotJson),
        reach: reach === undefined ? null : reachJson(reach),
      },
      snapshots.map(snapshotJson),
    );
  } else {
    printTable(
      context.out,
      ['INDEX', 'ENTRIES', 'STATE OF', 'EXPORTED', 'BY MEMBER', 'SIZE'],
      snapshots.map((record) => [
        String(record.index),
        formatCount(record.entries),
        formatMoment(record.clock),
        record.createdAt,
        String(record.nodeId),
        formatBytes(sizeOf(record)),
      ]),
    );
    const [oldest] = snapshots;
    if (reach === undefined || oldest === undefined)
      context.out.line(
        isEmpty ? 'the backup is empty: there is nothing to restore yet' : 'nothing can be restored',
      );
    else {
      const hasDamage = missing.length > 0 || faults.some(({ key }) => key !== IDENTITY_KEY);
      context.out.line('');
      context.out.line(`cluster ${clusterId}: ${hasDamage ? SEE_VERIFY : describeSpan(oldest, reach)}`);
    }
  }
  if (failure !== undefined && !isEmpty) throw failure;
}

function describeSpan(oldest: BackupSnapshotRecord, { time, entries, index }: Reach): string {
  const from = `${formatMoment(oldest.clock)} (${counted(oldest.entries, 'entries')})`;
  const to = formatMoment(time) + (entries === undefined ? '' : ` (${counted(entries, 'entries')})`);
  return `you can restore any point from ${from} to ${to}, log index ${String(index)}, if "backup verify" passes`;
}

function registerPrune(backup: Command, context: CliContext): void {
  backup
    .command('prune')
    .description(
      'Delete old restore points. You can still restore every point after the oldest remaining one.',
    )
    .argument('[url]', URL_HELP)
    .option('--keep-count <n>', 'number of the newest snapshots to keep', parseCount('--keep-count', 1), 24)
    .option(
      '--keep-age <duration>',
      'keep everything that is needed to restore any younger point, for example 7d',
      parseDuration('--keep-age'),
      7 * 86_400,
    )
    .option('--dry-run', 'show what would be deleted; delete nothing')
    .action(
      async (
        url: string | undefined,
        flags: { readonly keepCount: number; readonly keepAge: number; readonly dryRun?: boolean },
      ) =>
        withRepository(context, url ?? (await ownAddress(context)), async (repository) => {
          const dryRun = flags.dryRun === true;
          const retention = { keepCount: flags.keepCount, keepAgeMs: flags.keepAge * 1_000 };
          const report = await prune(repository, retention, Date.now(), { dryRun });
          if (context.globals.json) {
            return context.out.json({
              dry_run: dryRun,
              snapshots: report.snapshots,
              log_objects: report.logObjects,
              chunks: report.chunks,
              freed_bytes: report.freedBytes,
              oldest_index: report.oldestIndex ?? null,
            });
          }
          context.out.line(
            `${dryRun ? 'would delete' : 'deleted'} ${counted(report.snapshots, 'snapshots')}, ${counted(report.logObjects, 'log objects')} ` +
              `and ${counted(report.chunks, 'chunks')}: ${formatBytes(report.freedBytes)}`,
          );
        }),
    );
}

function sizeOf(record: BackupSnapshotRecord): number {
  return piecesOf(record).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function snapshotJson(record: BackupSnapshotRecord): object {
  const { index, term, entries, operations, clock, digest, createdAt, nodeId } = record;
  return {
    index,
    term,
    entries,
    operations,
    clock,
    digest,
    created_at: createdAt,
    node_id: nodeId,
    size_bytes: sizeOf(record),
  };
}

export function reachJson({ index, entries, time, headHash }: Reach): object {
  return { index, entries: entries ?? null, time, head_hash: headHash ?? null };
}
