/** Names the nodes that stay out of service after a rollout has ended. */
import { foldNames, type JournalState } from '@pact-journal/journal-state';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import type { OutputFilter } from '../../requests/node-output.ts';
import type { SlurmReports } from './reports.ts';

const REASONS_MAX = 20;

/** Returns the nodes of its waves, and those that Slurm drained while it ran, because a controller can drain any node. */
export function outOfServiceAfter(
  journal: JournalState,
  reports: SlurmReports,
  id: number,
  { filter, isShown }: { readonly filter: OutputFilter; readonly isShown: (nodeId: string) => boolean },
): Pick<RolloutStatus, 'out_of_service'> {
  const [end, outages] = [journal.rollouts.endOf(id), reports.all.flatMap((report) => report.outages)];
  if (end === undefined || outages.length === 0) return {};
  const secondsOf = (sequence: number): number => (journal.times.realMsOf(sequence) ?? 0) / 1_000;
  const [places, from, to] = [journal.rollouts.places(id), secondsOf(id), secondsOf(end)];
  const byReason = new Map<string, string[]>();
  for (const { name, since } of outages) {
    if (!isShown(name) || !(places.has(name) || (since >= from && since <= to))) continue;
    const own = reports.describe(name, filter) ?? '';
    const reason = byReason.size < REASONS_MAX || byReason.has(own) ? own : 'other reasons';
    if (byReason.get(reason)?.push(name) === undefined) byReason.set(reason, [name]);
  }
  const out_of_service = Array.from(byReason, ([reason, nodes]) => ({
    reason,
    names: foldNames(nodes.sort()),
  }));
  return byReason.size === 0 ? {} : { out_of_service };
}
