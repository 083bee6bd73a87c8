/** Finds the changes whose authors did not get what they asked for, and what ends that. */
import { placesIn } from '../../intent/remaining-values.ts';
import { cellAt, stagedAt } from '../../moment/fields.ts';
import type { Steps } from '../../steps.ts';
import { changeAt } from '../../tables/rollout-revisions.ts';
import type { Tables } from '../../tables/tables.ts';
import { timestampToMs } from '../../timestamp.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import type { SiteComparison } from './comparison.ts';
import type { RecentChanges } from './recent.ts';
import { askedIn, courseOf, type ChangeCourse } from './summary.ts';

/** A site states a lasting wish. A single command does not, so its failure is forgotten after this time. */
const COMMAND_DAYS = 30;

export interface ComparedSites {
  readonly comparisons: ReadonlyMap<string, SiteComparison>;
  /** The comparisons can lack the entries from this one on. */
  readonly entryCount: number;
}

export interface UnsettledChange {
  readonly first: ConfigEntry;
  readonly site: string | undefined;
  readonly course: ChangeCourse;
  /** What it still asks for, or had asked for at its end. */
  readonly asked: Change;
  /** It has ended without its commit, and nothing has made up for that. */
  readonly hasFailed: boolean;
}

/** Returns true if later changes have named everything again. `removals.ts` decides about the access that a change removes. */
function wasRepeated(tables: Tables, asked: Change, end: number): boolean {
  const { groups, nodes, policies } = tables;
  const isNamed = (place: Parameters<typeof cellAt>[1]): boolean =>
    ((stagedAt(tables, place)[0] ?? cellAt(tables, place))?.seq ?? -1) > end;
  const checks = [
    ...Array.from(placesIn(asked), ([place]) => isNamed(place)),
    ...asked.groups.map(({ name }) => groups.at(name).sequence > end),
    ...asked.moves.map((move) => move.nodes.every((id) => nodes.assignment(id) === move.to)),
    ...(asked.policies ?? []).map(({ vcluster_id }) => (policies.version(vcluster_id) ?? -1) > end),
  ];
  return checks.length > 0 && checks.every(Boolean);
}

/** Returns the entry that has ended the rollout of a change, or undefined if it has none or still waits for nodes. */
function endOf({ approvals, rollouts }: Tables, id: number): number | undefined {
  const start = approvals.decidedBy(id) ?? id;
  return rollouts.catchingUp.has(start) || rollouts.returning.has(start)
    ? undefined
    : rollouts.all.get(start)?.end;
}

/** Returns the open changes, and the ended ones that are still unmet. The oldest comes first. */
export function* unsettledChanges(
  tables: Tables,
  recent: RecentChanges,
  { comparisons, entryCount }: ComparedSites,
  nowMs: number,
): Steps<readonly UnsettledChange[]> {
  const { entries, rollouts } = tables;
  const found: UnsettledChange[] = [];
  // The times of entries never go back, so all entries up to this one are older than `COMMAND_DAYS`.
  let forgotten = -1;
  for (const id of [...recent.unsettled].sort((a, b) => b - a)) {
    yield;
    // Most rollouts are settled. Reading their entries would load the history a second time.
    const end = endOf(tables, id);
    const isWanted = id >= entryCount || [...comparisons.values()].some(({ isUnmet }) => isUnmet.has(id));
    if (end !== undefined && (entries.typeOf(end) === 'Commit' || (end <= forgotten && !isWanted))) {
      recent.unsettled.delete(id);
      continue;
    }
    yield* entries.prepare(id);
    const first = entries.get(id);
    const [site, course] = [recent.siteOf(first), yield* courseOf(tables, first)];
    const { commit, ended_by = Infinity, rollout = -1, since, state } = course;
    const isForgotten = nowMs - (timestampToMs(since) ?? 0) >= COMMAND_DAYS * 86_400_000;
    if (isForgotten && ended_by < Infinity) forgotten = Math.max(forgotten, ended_by);
    const record = rollouts.all.get(rollout);
    const asked = record ? changeAt(record, entries) : askedIn(first);
    // It is undefined once later revisions have replaced or dropped all that the change has asked for.
    const isUnmet = id >= entryCount || comparisons.get(site ?? '')?.isUnmet.get(id);
    if (state === 'requested' && site !== undefined && isUnmet !== true) continue;
    // A person who aborts or denies a command knows the outcome. The files of a site still ask for the change.
    const isMissed =
      site === undefined
        ? ['reverted', 'expired'].includes(state) && !recent.acknowledged.has(id) && !isForgotten
        : ['reverted', 'expired', 'aborted', 'denied'].includes(state) && isUnmet !== undefined;
    const hasFailed =
      isMissed &&
      (site === undefined ? !wasRepeated(tables, asked, record ? ended_by : id) : isUnmet === true);
    const isOpen =
      (commit ?? ended_by) === Infinity ||
      rollouts.catchingUp.has(rollout) ||
      rollouts.returning.has(rollout);
    if (isOpen || hasFailed) found.push({ first, site, course, asked, hasFailed });
    // The change that repeats a missed one can still be aborted.
    else if (!isMissed) recent.unsettled.delete(id);
  }
  return found.reverse();
}
