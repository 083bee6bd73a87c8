/** Prints the outcome of a restore, or of its dry run. */
import type { Restored } from '@pact-journal/journal-backup/internal/backup';
import {
  counted,
  formatMoment,
  printFields,
  type CliContext,
} from '@pact-journal/journal-cli/internal/commands';
import type { RestoreOrigin } from './restore-origins.ts';
import type { Discarded } from './restore-point.ts';

export interface Report {
  readonly origin: RestoreOrigin;
  readonly restored: Restored;
  /** Undefined for a restore of the end. */
  readonly discarded: Discarded | undefined;
  /** The later decisions that the restore has appended. */
  readonly repeated: readonly string[];
  readonly warnings: readonly string[];
  readonly clusterId: string;
  readonly dataDir: string;
  readonly nodeId: number;
}

export function printRehearsed(context: CliContext, report: Report): void {
  const { origin, restored, clusterId, dataDir } = report;
  if (context.globals.json) {
    return context.out.json({
      restored: false,
      ...placeJson(report),
      would_restore: outcomeJson(restored),
      ...origin.json(restored, true),
      ...laterJson(report),
      warnings: report.warnings,
    });
  }
  const { entries, clock, headHash, digest } = restored;
  printFields(context.out, [
    ['would restore', `${origin.description} into ${dataDir}`],
    ['which is', `${counted(entries, 'entries')}, state of ${formatMoment(clock)}`],
    ...laterLines(report),
    ['head hash', headHash],
    ['digest', digest],
    ['cluster', clusterId],
    ...origin.lines(restored, true),
  ]);
}

function laterLines({ discarded, repeated }: Report): readonly (readonly [string, string])[] {
  if (discarded === undefined) return [];
  return [['discards', discarded.text], ...repeated.map((name) => ['repeats', name] as const)];
}

function laterJson({ discarded, repeated }: Report): object {
  return { discarded_entries: discarded?.entries ?? 0, repeated };
}

function placeJson({ origin, clusterId, dataDir, nodeId }: Report): object {
  return {
    cluster_id: clusterId,
    source_cluster_id: origin.clusterId,
    data_dir: dataDir,
    node_id: nodeId,
  };
}

function outcomeJson({ index, term, entries, clock, headHash, digest }: Restored): object {
  return { index, term, entries, clock, head_hash: headHash, digest };
}

export function printRestored(context: CliContext, report: Report): void {
  const { origin, restored, clusterId, dataDir, nodeId } = report;
  const { entries, clock, headHash, digest } = restored;
  if (context.globals.json) {
    return context.out.json({
      restored: true,
      ...placeJson(report),
      ...outcomeJson(restored),
      ...origin.json(restored, false),
      ...laterJson(report),
      warnings: report.warnings,
    });
  }
  printFields(context.out, [
    ['restored', `${origin.description}: ${counted(entries, 'entries')}, state of ${formatMoment(clock)}`],
    ...laterLines(report),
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
