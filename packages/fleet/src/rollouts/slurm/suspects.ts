/** Finds the change after which Slurm has drained or lost clearly more nodes than before. Jobs and an administrator's drains do not count. */
import type { SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { DELTA_KINDS, entrySeq, type JournalState } from '@pact-journal/journal-state';
import { JobItems } from './items.ts';

export interface SuspectChange {
  /** The entry that has committed it. */
  readonly sequence: number;
  /** When it or its rollout began, in seconds since 1970. */
  readonly began: number;
  readonly affectsJobs: boolean;
}

/** A bad epilog shows only when a job ends. */
const WINDOW_SECONDS = 86_400;
/** Hardware fails at any time, so one node and this share of the cluster can be lost in that time. */
const USUAL_SHARE = 0.02;
export const NODES_READ = 8;
const SUSPECTS_MAX = 4;

export const isUnusual = (lost: number, total: number): boolean => lost > 1 + USUAL_SHARE * total;

/** Returns the commits whose values these nodes have, and the newest commit of each node, which can be a removal. */
export function changesOn(journal: JournalState, nodes: readonly string[]): readonly SuspectChange[] {
  const [found, items] = [new Map<number, boolean>(), new JobItems(journal)];
  for (const Node of nodes) {
    const [config, affectsJobs, newest] = [
      journal.effectiveConfig({ Node }),
      items.testFor(Node),
      journal.reports.configVersion(Node),
    ];
    if (newest !== undefined && !found.has(newest)) found.set(newest, false);
    for (const [key, { set_by, spec }] of DELTA_KINDS.flatMap((kind) => [...config[kind]]))
      found.set(set_by, found.get(set_by) === true || affectsJobs({ key, spec }));
  }
  return [...found].flatMap(([sequence, affectsJobs]) => {
    const entry = journal.entry(entrySeq(sequence));
    const mark = entry?.rollout;
    if (mark !== undefined && mark.step !== 'complete') return [];
    const beganMs = journal.times.realMsOf(mark?.id ?? sequence);
    return beganMs === undefined ? [] : { sequence, began: Math.floor(beganMs / 1_000), affectsJobs };
  });
}

/** Returns how many of the nodes went out of service in the day after the change, or 0 if that is not clearly more than in the day before. */
export function lossAfter(
  { outages, total }: Pick<SlurmReport, 'outages' | 'total'>,
  { began }: Pick<SuspectChange, 'began'>,
): number {
  const countFrom = (start: number): number =>
    outages.filter(
      ({ isAutomatic, since }) => isAutomatic && since >= start && since < start + WINDOW_SECONDS,
    ).length;
  const after = countFrom(began);
  return isUnusual(after - 2 * countFrom(began - WINDOW_SECONDS), total) ? after : 0;
}

/**
 * Returns the newest change that nearly all of the losses have followed. A bad epilog shows late, so the newest earlier changes
 * that can break jobs come after it.
 */
export function likeliestOf(
  report: Pick<SlurmReport, 'outages' | 'total'>,
  changes: readonly SuspectChange[],
): readonly SuspectChange[] {
  const losses = changes.map((change) => lossAfter(report, change));
  const most = Math.max(0, ...losses);
  const likely = changes
    .filter((_, at) => losses[at] !== 0 && !isUnusual(most - (losses[at] ?? 0), report.total))
    .sort((a, b) => b.began - a.began || b.sequence - a.sequence);
  const named = likely.filter(({ affectsJobs }, at) => at === 0 || affectsJobs);
  return [...new Map(named.map((change) => [change.sequence, change])).values()].slice(0, SUSPECTS_MAX);
}
