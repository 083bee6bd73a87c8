/** `pact-journal restore`: creates a data directory from a backup or from the directory of a stopped member. */
import { timestampToMs } from '@pact-journal/journal-state';
import type { Member } from '@pact-journal/raft-core';
import { Option, type Command } from 'commander';
import {
  requireTarget,
  type Target,
  rehearseRestore,
  restore,
  type Restored,
  STORE_URL_HELP,
} from '@pact-journal/journal-backup/internal/backup';
import {
  startByteProgress,
  type CliContext,
  CliError,
  parseCount,
  counted,
  formatMoment,
  printFields,
} from '@pact-journal/journal-cli/internal/commands';
import {
  addSettingFlags,
  configSources,
  loadConfig,
  type EffectiveSetting,
  type ServerConfig,
} from '../../../config/index.ts';
import { saveFormerMembers } from '../../../server/raft/founding/former-members.ts';
import { founders } from '../../../server/raft/members.ts';
import { leaveRestoreNotes } from '../../../server/data-protection/restored-access.ts';
import { withLastGoodPoint } from '../../backup/last-good-point.ts';
import { restoreKeys } from '../../backup/restore-keys.ts';
import { withOrigin, type RestoreOrigin } from '../../backup/restore-origins.ts';
import { takenBack } from '../../backup/taken-back.ts';
import { listedVotersWarnings } from '../../listed-voters.ts';
import { asUsageError } from '../../server-errors.ts';
import { readVersion } from '../../version.ts';
import { checkExactPoint, unfinishedWarnings } from '../../backup/unfinished.ts';

interface RestoreFlags {
  readonly from: string;
  readonly toSequence?: number;
  readonly toTime?: string;
  readonly fromCluster?: string;
  readonly onlyNeeded?: boolean;
  readonly dryRun?: boolean;
}

/** The settings that determine the restored member and its cluster. */
const SETTINGS = ['node', 'cluster', 'listen', 'advertise', 'storage.secret_key_dir'] as const;

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('restore')
    .description(
      'Create a data directory from a backup or from a stopped member. The new directory appears only when it is complete and ' +
        'verified. Use the settings with which you will start the member. To restore several members, run this on each of them ' +
        'with the same --member flags (or configuration file) and the same --to-... flag.',
    )
    .requiredOption(
      '--from <place>',
      `the backup (${STORE_URL_HELP}), or the data directory of a stopped member, which is not changed`,
    )
    .addOption(
      new Option('--to-sequence <n>', 'restore the state after this entry')
        .argParser(parseCount('--to-sequence', 0))
        .conflicts('toTime'),
    )
    .addOption(
      new Option(
        '--to-time <time>',
        'restore the state at this time, for example 2026-11-24T08:00:00Z',
      ).argParser(parseTime),
    )
    // Every restore creates a new cluster now. The flag is still accepted for old scripts.
    .addOption(new Option('--as-new-cluster').hideHelp())
    .addOption(new Option('--same-cluster-id').hideHelp())
    .option('--from-cluster <id>', 'refuse a backup of any other cluster')
    .option('--only-needed', 'do not read the rest of the backup to look for damage')
    .option('--dry-run', 'check everything and show what would be restored; write nothing');
  addSettingFlags(command, SETTINGS).action((flags: RestoreFlags & Readonly<Record<string, unknown>>) =>
    run(context, flags).catch((error: unknown) => {
      throw withLastGoodPoint(error, program.args);
    }),
  );
}

async function run(
  context: CliContext,
  flags: RestoreFlags & Readonly<Record<string, unknown>>,
): Promise<void> {
  const { config, settings } = await loadConfig(configSources(flags, context.env)).catch(
    asUsageError(context),
  );
  const { dataDir, id: nodeId } = config.node;
  const founding = founders(config, readVersion());
  if (founding === undefined)
    throw new CliError(
      'usage',
      'cluster.join cannot be used with restore, because a restored member starts a new cluster. If the other members still have the journal, ' +
        'restore nothing: start this one with an empty data directory. If they are lost, remove cluster.join from the configuration, and repeat the command',
    );
  await requireTarget(dataDir);
  const dry = flags.dryRun === true;
  const target = targetOf(flags);
  const isEarlier = target.kind !== 'end';
  await withOrigin(context, flags, target, async (origin) => {
    const { source, readBytes } = origin;
    if (flags.fromCluster !== undefined && flags.fromCluster !== source.clusterId)
      throw new CliError(
        'refused',
        `${flags.from} belongs to the cluster ${source.clusterId}, not to ${flags.fromCluster}`,
      );
    const where = { clusterId: clusterIdOf(source.clusterId, config, settings), dataDir, nodeId };
    const progress = startByteProgress(context, readBytes, dry ? 'tried' : 'restored');
    let leftToDo: readonly string[] = [];
    const restored = await (dry ? rehearseRestore : restore)(source, {
      ...where,
      members: founding.members,
      learners: founding.learners ?? [],
      onProgress: ({ doneBytes, entries }) => progress.update(doneBytes, entries),
      pausesRollouts: isEarlier,
      complete: async (state, into) => {
        checkExactPoint(state, target);
        if (into !== undefined) await saveFormerMembers(into, await origin.members());
        const keys = await restoreKeys(state, {
          from: origin.directory,
          into,
          keyDir: config.storage.secretKeyDir,
        });
        const lost = isEarlier ? await takenBack(state, origin) : { warnings: [], notes: [] };
        if (into !== undefined) await leaveRestoreNotes(into, state, lost.notes);
        leftToDo = [...keys, ...unfinishedWarnings(state, isEarlier), ...lost.warnings];
      },
    }).finally(() => progress.stop());
    const warnings = [
      ...origin.warnings(restored),
      ...certificateWarnings(source.clusterId, where.clusterId, founding.members),
      ...archiveWarnings(restored),
      ...listedVotersWarnings(config),
      ...leftToDo,
    ];
    for (const warning of warnings) context.out.warn(warning);
    const report = { ...where, origin, restored, warnings };
    if (dry) printRehearsed(context, report);
    else printRestored(context, report);
  });
}

function targetOf({ toSequence, toTime }: RestoreFlags): Target {
  if (toSequence !== undefined) return { kind: 'sequence', sequence: toSequence };
  return toTime === undefined ? { kind: 'end' } : { kind: 'time', time: toTime };
}

/** Returns the new name of the cluster, or the old one if none is given. */
function clusterIdOf(sourceId: string, config: ServerConfig, settings: readonly EffectiveSetting[]): string {
  const isGiven = settings.some(({ row, origin }) => row.key === 'cluster.id' && origin !== 'default');
  return isGiven || sourceId === '' ? config.cluster.id : sourceId;
}

/** Member certificates contain the name of the cluster. Compute-node certificates stay valid. */
function certificateWarnings(
  sourceId: string,
  clusterId: string,
  members: readonly Member[],
): readonly string[] {
  if (clusterId === sourceId) return [];
  const ids = members.map(({ id }) => String(id)).join(', ');
  return [
    `the cluster is now called ${clusterId} instead of ${sourceId}: if members use certificates, create new peer certificates for ${ids} before you start them; the certificates of compute nodes stay valid`,
  ];
}

function archiveWarnings({ archiveUrls = [] }: Restored): readonly string[] {
  return archiveUrls.map(
    (url) =>
      `a restore neither copies nor checks the archived audit records in ${url}: keep that backup, and check it with "pact-journal backup verify"`,
  );
}

/** Requires a time zone, so that the text means the same on every machine. */
function parseTime(text: string): string {
  const ms = timestampToMs(text);
  if (ms !== undefined) return new Date(ms).toISOString();
  throw new CliError(
    'usage',
    `--to-time: "${text}" is not a time with a time zone, such as 2026-11-24T08:00:00Z or 2026-11-24T09:00:00+01:00`,
  );
}

interface Report {
  readonly origin: RestoreOrigin;
  readonly restored: Restored;
  readonly warnings: readonly string[];
  readonly clusterId: string;
  readonly dataDir: string;
  readonly nodeId: number;
}

function printRehearsed(context: CliContext, report: Report): void {
  const { origin, restored, clusterId, dataDir } = report;
  if (context.globals.json) {
    return context.out.json({
      restored: false,
      ...placeJson(report),
      would_restore: outcomeJson(restored),
      ...origin.json(restored, true),
      warnings: report.warnings,
    });
  }
  const { entries, clock, headHash, digest } = restored;
  printFields(context.out, [
    ['would restore', `${origin.description} into ${dataDir}`],
    ['which is', `${counted(entries, 'entries')}, state of ${formatMoment(clock)}`],
    ['head hash', headHash],
    ['digest', digest],
    ['cluster', clusterId],
    ...origin.lines(restored, true),
  ]);
}

function placeJson({ origin, clusterId, dataDir, nodeId }: Report): object {
  return {
    cluster_id: clusterId,
    source_cluster_id: origin.source.clusterId,
    data_dir: dataDir,
    node_id: nodeId,
  };
}

function outcomeJson({ index, term, entries, clock, headHash, digest }: Restored): object {
  return { index, term, entries, clock, head_hash: headHash, digest };
}

function printRestored(context: CliContext, report: Report): void {
  const { origin, restored, clusterId, dataDir, nodeId } = report;
  const { entries, clock, headHash, digest } = restored;
  if (context.globals.json) {
    return context.out.json({
      restored: true,
      ...placeJson(report),
      ...outcomeJson(restored),
      ...origin.json(restored, false),
      warnings: report.warnings,
    });
  }
  printFields(context.out, [
    ['restored', `${origin.description}: ${counted(entries, 'entries')}, state of ${formatMoment(clock)}`],
    ['head hash', headHash],
    ['digest', digest],
    ['data directory', dataDir],
    ['cluster', clusterId],
    ...origin.lines(restored, false),
  ]);
  context.out.note(
    `start it with --cluster-id ${clusterId} --node-id ${String(nodeId)} (or with cluster.id and node.id in its file)`,
  );
}
