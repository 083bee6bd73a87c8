import { type Repository, verifyBackup } from '@pact-journal/journal-backup/internal/backup';
import {
  archiveDetails,
  counted,
  normal,
  startByteProgress,
  type ByteProgress,
  type CliContext,
  formatBytes,
  formatCount,
  formatMoment,
  chainOf,
  report,
} from '@pact-journal/journal-cli/internal/commands';
import { section } from '../../server/alarms/runbook.ts';

export async function verifyRepository(
  context: CliContext,
  repository: Repository,
  expect: string | undefined,
): Promise<void> {
  let progress: ByteProgress | undefined;
  const expected = expect === undefined ? undefined : normal(expect);
  let expectedAt: number | undefined;
  const found = await verifyBackup(repository, {
    inspect: (state) => {
      if (expected !== undefined) expectedAt = chainOf(state).find(expected);
    },
    onProgress: (doneBytes, totalBytes) => {
      progress ??= startByteProgress(context, totalBytes, 'checked');
      progress.update(doneBytes);
    },
  }).finally(() => progress?.stop());
  if (found.findings.length > 0)
    context.out.warn(
      `"pact-journal backup create" repairs what the members still have: see ${section('PactBackupDamaged')}`,
    );
  report(
    context,
    {
      target: repository.url,
      kind: 'backup',
      clusterId: found.clusterId,
      findings: found.findings.map(({ key, message }) =>
        message.startsWith(key) ? message : `${key}: ${message}`,
      ),
      chain: found.state === undefined ? undefined : { ...chainOf(found.state), find: () => expectedAt },
      details: [
        [
          'ends at',
          `log index ${String(found.index)}${found.state === undefined ? '' : ` of ${formatMoment(found.state.clock)}`}`,
        ],
        [
          'objects',
          `${formatCount(found.objects)} (${counted(found.snapshots, 'snapshots')}, ${counted(found.logObjects, 'log objects')}), ${formatBytes(found.sizeBytes)}`,
        ],
        ...archiveDetails(
          found.state?.audit.archive ?? [],
          ({ end }) => found.checkedArchiveEnds?.includes(end) === true,
        ),
        ...(found.gaps === 0
          ? []
          : ([['gaps', `${String(found.gaps)}: you cannot restore points in them`]] as const)),
      ],
      fields: {
        index: found.index,
        objects: found.objects,
        size_bytes: found.sizeBytes,
        snapshots: found.snapshots,
        log_objects: found.logObjects,
        gaps: found.gaps,
      },
    },
    expect,
  );
}
