/** The sources of `restore`: a backup, or the data directory of a stopped member. */
import { isBackupError } from '@pact-journal/journal-backup';
import type { Member } from '@pact-journal/raft-core';
import { openRemains, type DirectoryRemains } from '@pact-journal/wal-storage';
import {
  backupSource,
  directorySource,
  Repository,
  planRestore,
  type Reach,
  type RestorePlan,
  type Target,
  type Restored,
  type RestoreSource,
  CountedStore,
  localDirectory,
  membersOfBackup,
  membersOfDirectory,
  verifyBackup,
} from '@pact-journal/journal-backup/internal/backup';
import {
  counted as plural,
  startByteProgress,
  type ByteProgress,
  type CliContext,
  formatBytes,
  formatMoment,
} from '@pact-journal/journal-cli/internal/commands';
import { refuseForeignDirectory } from '../../server/lifecycle/foreign-directory.ts';
import { directoryContains, findingLine, withRepository } from './repository.ts';
import { reachJson } from '../commands/cluster/backup.ts';

const DAMAGE_LINES_MAX = 10;

export interface RestoreOrigin {
  /** The name of the cluster that has written the source. */
  readonly clusterId: string;
  /** Returns the source for the requested point. `target` can say more about that point than the request. */
  readonly source: (target: Target) => Promise<RestoreSource>;
  /** Returns when the store has received this log index by its own clock, in milliseconds since 1970. An earlier index counts as its oldest one. */
  readonly storedMs: (index: number) => number | undefined;
  /** Returns the source for the end of the backup or the directory, or for the last good state before it. */
  readonly newest: () => Promise<RestoreSource>;
  /** The log index of that end. */
  readonly lastIndex: number;
  /** The number of entries at that end, if the source records it. */
  readonly lastEntries?: number | undefined;
  /** Returns the members at that end. */
  readonly members: () => Promise<readonly Member[]>;
  /** The data directory, if the source is one. */
  readonly directory?: string;
  /** Returns the total number of bytes to read. Call `source` first. */
  readonly readBytes: () => number;
  /** Completes the text "restored ..." or "would restore ...". */
  readonly description: string;
  /** Warnings for the operator. */
  warnings(restored: Restored): readonly string[];
  /** More facts about the source, as text and as JSON. A rehearsal returns everything that helps to decide. */
  lines(restored: Restored, rehearsed: boolean): readonly (readonly [string, string])[];
  json(restored: Restored, rehearsed: boolean): object;
}

export interface OriginFlags {
  readonly from: string;
  readonly onlyNeeded?: boolean;
}

/** Opens the backup or the directory, and closes it after `use`. */
export async function withOrigin<Result>(
  context: CliContext,
  flags: OriginFlags,
  target: Target,
  use: (origin: RestoreOrigin) => Promise<Result>,
): Promise<Result> {
  const directory = localDirectory(flags.from);
  if (directory === undefined || !(await directoryContains(context, flags.from, 'raft'))) {
    return withRepository(context, flags.from, async ({ store }) => {
      const counted = new CountedStore(store);
      return use(await backupOrigin(context, new Repository(counted), counted, flags, target));
    });
  }
  await refuseForeignDirectory(directory);
  const remains = await openRemains(directory);
  try {
    return await use(directoryOrigin(directory, remains, target));
  } finally {
    await remains.close();
  }
}

async function backupOrigin(
  context: CliContext,
  repository: Repository,
  counted: CountedStore,
  flags: OriginFlags,
  target: Target,
): Promise<RestoreOrigin> {
  // The restore point for a time depends on what the newest state says about the clocks.
  let plan = await planRestore(repository, target.kind === 'time' ? { kind: 'end' } : target);
  const damage = flags.onlyNeeded === true ? [] : await findDamage(context, repository);
  let avoided: readonly string[] = [];
  const onArrival = (used: RestorePlan, warnings: readonly string[]): void => {
    plan = used;
    avoided = warnings;
  };
  return {
    clusterId: plan.clusterId,
    source: async (exact) => {
      if (exact.kind === 'time') plan = await planRestore(repository, exact);
      return backupSource(repository, plan, { onArrival });
    },
    storedMs: (index) => {
      const { batches } = plan.contents;
      return (batches.findLast(({ firstIndex }) => firstIndex <= index) ?? batches[0])?.modifiedMs;
    },
    newest: async () =>
      backupSource(repository, await planRestore(repository, { kind: 'end' }), { acceptsLess: true }),
    lastIndex: plan.reach.index,
    lastEntries: plan.reach.entries,
    members: () => membersOfBackup(repository, plan.contents),
    readBytes: () => plan.readBytes,
    description: `${describeTarget(target, 'the end of the backup')} of cluster ${plan.clusterId}`,
    warnings: (restored) => {
      const known =
        flags.onlyNeeded === true ? [...plan.contents.faults.values()].map(({ message }) => message) : damage;
      return [...avoided, ...unneededDamage(known), ...warningsOf(plan, restored)];
    },
    lines: (_, rehearsed) =>
      rehearsed
        ? [
            [
              'from the snapshot',
              `of ${formatMoment(plan.snapshot.clock)}, ${plural(plan.snapshot.entries, 'entries')}`,
            ],
            ['and log', plural(plan.batches.length, 'objects')],
            ['read', formatBytes(counted.readBytes)],
            ['the backup ends at', describeReach(plan.reach)],
          ]
        : [],
    json: (_, rehearsed) => ({
      ...(rehearsed && {
        snapshot: { index: plan.snapshot.index, entries: plan.snapshot.entries, clock: plan.snapshot.clock },
        log_objects: plan.batches.length,
        size_bytes: plan.sizeBytes,
        read_bytes: counted.readBytes,
      }),
      reach: reachJson(plan.reach),
    }),
  };
}

function directoryOrigin(directory: string, remains: DirectoryRemains, target: Target): RestoreOrigin {
  const { commitIndex, lastIndex, nodeId } = remains;
  const unread = ({ index }: Restored): number => (target.kind === 'end' ? lastIndex - index : 0);
  return {
    clusterId: remains.clusterId ?? '',
    source: (exact) => Promise.resolve(directorySource(directory, remains, exact)),
    storedMs: () => undefined,
    newest: () => Promise.resolve(directorySource(directory, remains, { kind: 'end' })),
    lastIndex,
    members: () => Promise.resolve(membersOfDirectory(remains)),
    directory,
    readBytes: () => remains.snapshots[0]?.chunks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? 0,
    description: `${describeTarget(target, 'everything')} in ${directory}`,
    warnings: (restored) => (unread(restored) > 0 ? [lostEntries(remains, restored)] : []),
    lines: (restored) => [
      ['last log entry', `index ${String(restored.index)}, term ${String(restored.term)}`],
      ['committed', describeCommitted(restored, commitIndex)],
      ['possibly missing', `entries that the other members committed after index ${String(lastIndex)}`],
    ],
    json: (restored) => ({
      source_node_id: nodeId ?? null,
      committed_index: commitIndex,
      last_index: lastIndex,
      unreadable_entries: unread(restored),
    }),
  };
}

function describeCommitted({ index }: Restored, commitIndex: number): string {
  const after = index - commitIndex;
  if (after <= 0) return 'all of it';
  return `up to index ${String(commitIndex)}; the ${plural(after, 'log entries')} after it ${after === 1 ? 'is' : 'are'} restored too`;
}

/** Warns about entries that are no longer readable. */
function lostEntries({ findings, lastIndex }: DirectoryRemains, { index }: Restored): string {
  const first = index + 1;
  const damage = findings.filter(({ severity }) => severity === 'damage');
  const reason = damage.find((finding) => finding.index === first) ?? damage[0];
  const why = reason === undefined ? '' : ` (${reason.message})`;
  return `log entries ${String(first)} to ${String(lastIndex)} are lost${why}; if another member's directory contains them, restore from that one`;
}

/** Reads the whole backup, and returns one line per damaged object. Its failure must not prevent the restore. */
async function findDamage(context: CliContext, repository: Repository): Promise<readonly string[]> {
  let progress: ByteProgress | undefined;
  try {
    const { findings } = await verifyBackup(repository, {
      replay: false,
      onProgress: (doneBytes, totalBytes) => {
        progress ??= startByteProgress(context, totalBytes, 'checked');
        progress.update(doneBytes);
      },
    });
    return findings.map(findingLine);
  } catch (error) {
    if (!isBackupError(error)) throw error;
    return [error.message];
  } finally {
    progress?.stop();
  }
}

function unneededDamage(lines: readonly string[]): readonly string[] {
  const more = lines.length - DAMAGE_LINES_MAX;
  return [
    ...lines
      .slice(0, DAMAGE_LINES_MAX)
      .map((line) => `the backup has a problem in an object that this point does not need: ${line}`),
    ...(more > 0 ? [`the backup has ${plural(more, 'more problems')}`] : []),
  ];
}

/** Warns if the requested time is after the end of the backup. */
function warningsOf({ target, reach }: RestorePlan, { clock, entries }: Restored): readonly string[] {
  if (target.kind !== 'time' || target.time <= reach.time) return [];
  const last = entries === 0 ? 'without entries' : `sequence ${String(entries - 1)} of ${clock}`;
  return [
    `the backup ends before ${target.time}, at log index ${String(reach.index)} (${last}); later commits are not in it`,
  ];
}

function describeTarget(target: Target, end: string): string {
  switch (target.kind) {
    case 'end':
      return end;
    case 'sequence':
      return `sequence ${String(target.sequence)}`;
    case 'time':
      return target.time;
  }
}

function describeReach({ time, entries, index }: Reach): string {
  const last =
    entries === undefined ? '' : entries === 0 ? ', no entries' : `, sequence ${String(entries - 1)}`;
  return `${formatMoment(time)}${last}, log index ${String(index)}`;
}
