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
import { withLaterJournal, type LaterJournal } from '../../backup/later-journal.ts';
import { acrossClockSteps, checkNotEmpty, checkRealTime, discardedBy } from '../../backup/restore-point.ts';
import { printRehearsed, printRestored, type Report } from '../../backup/restore-report.ts';
import { accessGivenBack, nameOf, takenBack, type DecisionAfterPoint } from '../../backup/taken-back.ts';
import { listedVotersWarnings } from '../../listed-voters.ts';
import { asUsageError } from '../../server-errors.ts';
import { readVersion } from '../../version.ts';
import { checkExactPoint, unfinishedWarnings } from '../../backup/unfinished.ts';

interface RestoreFlags {
  readonly from: string;
  readonly toSequence?: number;
  readonly toTime?: string;
  readonly fromCluster?: string;
  readonly exact?: boolean;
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
    .option('--exact', 'do not repeat the revocations, removals and erasures after that point')
    .option(
      '--from-cluster <id>',
      'the cluster that the backup must belong to (default: cluster.id, if it is set)',
    )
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
  const target = targetOf(flags);
  await withOrigin(context, flags, target, async (origin) => {
    const clusterId = clusterIdOf(origin.clusterId, config, settings);
    checkCluster(flags, origin.clusterId, clusterId);
    const job = { context, flags, config, founding, origin, where: { clusterId, dataDir, nodeId } };
    const report =
      target.kind === 'end'
        ? await restoreTo(job, target, {})
        : await withLaterJournal(origin, (later) => restoreTo(job, acrossClockSteps(target, later), later));
    for (const warning of report.warnings) context.out.warn(warning);
    if (flags.dryRun === true) printRehearsed(context, report);
    else printRestored(context, report);
  });
}

interface Job {
  readonly context: CliContext;
  readonly flags: RestoreFlags;
  readonly config: ServerConfig;
  readonly founding: NonNullable<ReturnType<typeof founders>>;
  readonly origin: RestoreOrigin;
  readonly where: Pick<Report, 'clusterId' | 'dataDir' | 'nodeId'>;
}

async function restoreTo(job: Job, target: Target, later: LaterJournal): Promise<Report> {
  const { config, context, flags, founding, origin, where } = job;
  const dry = flags.dryRun === true;
  const isEarlier = target.kind !== 'end';
  const source = await origin.source(target);
  const progress = startByteProgress(context, origin.readBytes(), dry ? 'tried' : 'restored');
  let leftToDo: readonly string[] = [];
  let decisions: {
    readonly repeated: readonly DecisionAfterPoint[];
    readonly left: readonly DecisionAfterPoint[];
  } = {
    repeated: [],
    left: [],
  };
  const restored = await (dry ? rehearseRestore : restore)(source, {
    ...where,
    members: founding.members,
    learners: founding.learners ?? [],
    onProgress: ({ doneBytes, entries }) => progress.update(doneBytes, entries),
    pausesRollouts: isEarlier,
    complete: async (state, into, { entryIndex, index }) => {
      const point = { state, entryIndex, index };
      checkRealTime(point, target, later, origin);
      checkNotEmpty(point, later, origin);
      checkExactPoint(state, target);
      if (into !== undefined) await saveFormerMembers(into, await origin.members());
      const keys = await restoreKeys(state, {
        from: origin.directory,
        into,
        keyDir: config.storage.secretKeyDir,
      });
      const access = accessGivenBack(state, later);
      if (into !== undefined) await leaveRestoreNotes(into, state, access.notes);
      leftToDo = [...keys, ...unfinishedWarnings(state, isEarlier), ...access.warnings];
    },
    append: (state) => {
      if (later.state === undefined) return 0;
      decisions =
        flags.exact === true
          ? { repeated: [], left: later.state.audit.decisionsSince(state.audit) }
          : state.repeatDecisionsOf(later.state);
      return decisions.repeated.length;
    },
  }).finally(() => progress.stop());
  const warnings = [
    ...origin.warnings(restored),
    ...certificateWarnings(origin.clusterId, where.clusterId, founding.members),
    ...archiveWarnings(restored),
    ...listedVotersWarnings(config),
    ...leftToDo,
    ...decisions.left.map(takenBack),
  ];
  const discarded = isEarlier ? discardedBy(restored.entries, later, origin) : undefined;
  return { ...where, origin, restored, discarded, repeated: decisions.repeated.map(nameOf), warnings };
}

/** A wrong URL would otherwise replace the journal of this cluster with another one. */
function checkCluster({ from, fromCluster }: RestoreFlags, sourceId: string, clusterId: string): void {
  const expected = fromCluster ?? clusterId;
  if (expected === sourceId || (sourceId === '' && fromCluster === undefined)) return;
  const advice =
    fromCluster === undefined
      ? `: check --from, or pass --from-cluster ${sourceId} to restore it as ${clusterId}`
      : '';
  throw new CliError('refused', `${from} belongs to the cluster ${sourceId}, not to ${expected}${advice}`);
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
