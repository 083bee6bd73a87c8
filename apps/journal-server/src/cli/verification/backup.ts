import {
  type BackupVerification,
  type Repository,
  verifyBackup,
} from '@pact-journal/journal-backup/internal/backup';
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
import { findingLine } from '../backup/repository.ts';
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
      `if the cluster still exports to this store, it repairs what its members have: see ${section('PactBackupDamaged')}`,
    );
  if (found.doubt !== undefined) context.out.warn(found.doubt);
  report(
    context,
    {
      target: repository.url,
      kind: 'backup',
      clusterId: found.clusterId,
      findings: found.findings.map(findingLine),
      isHarmless: found.isRestorable === true,
      consequence: restorablePoints(found),
      chain: found.state === undefined ? undefined : { ...chainOf(found.state), find: () => expectedAt },
      details: [
        [
          'ends at',
          found.state === undefined
            ? 'unknown'
            : `log index ${String(found.index)} of ${formatMoment(found.state.clock)}`,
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
        restorable: { end: found.state !== undefined, sequences: found.sequences },
      },
    },
    expect,
  );
}

function restorablePoints({ isRestorable, state, sequences = [] }: BackupVerification): string {
  if (isRestorable === true) return 'every point can be restored';
  const ranges = sequences.map(({ first, last }) =>
    first === last ? String(first) : `${String(first)} to ${String(last)}`,
  );
  const points = `--to-sequence ${ranges.join(', ')}`;
  if (state !== undefined) return `you can restore the end${ranges.length === 0 ? '' : `, and ${points}`}`;
  return ranges.length === 0 ? 'nothing can be restored' : `you cannot restore the end, but ${points}`;
}
