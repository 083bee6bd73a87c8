/** Finds the changes whose authors did not get what they asked for, and what ends that. */
import { placesIn } from '../../intent/remaining-values.ts';
import { cellAt, declaredAs, isSame, stagedAt } from '../../moment/fields.ts';
import type { Steps } from '../../steps.ts';
import { changeAt, replacedPart } from '../../tables/rollout-revisions.ts';
import type { Tables } from '../../tables/tables.ts';
import { timestampToMs } from '../../timestamp.ts';
import type { Change, ConfigEntry } from '../../types.ts';
import { accessChangeBy } from '../access.ts';
import { siteIn } from './identity.ts';
import type { RecentChanges } from './recent.ts';
import { askedIn, courseOf, type ChangeCourse } from './summary.ts';

/** A site states a lasting wish. A single command does not, so its failure is forgotten after this time. */
const COMMAND_DAYS = 30;

export interface UnsettledChange {
  readonly first: ConfigEntry;
  readonly site: string | undefined;
  readonly course: ChangeCourse;
  /** What it still asks for, or had asked for at its end. */
  readonly asked: Change;
  /** It has ended without its commit, and nothing has made up for that. */
  readonly hasFailed: boolean;
  /** The parts of a site's revision that other commands have replaced, each with the entry that records this. */
  readonly replaced: readonly { readonly part: Change; readonly entry: ConfigEntry; readonly by: number }[];
}

/** Returns true if later changes have named everything again. Another field of an account does not make up for its lock. */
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
  return checks.length > 0 && checks.every(Boolean) && accessChangeBy(tables, asked).removed.length === 0;
}

/** A command can speed up a site's value by committing it. */
const isDeclared = (tables: Tables, part: Change): boolean =>
  part.values.length > 0 &&
  [...placesIn(part)].every(([place, item]) => isSame(cellAt(tables, place)?.declared, declaredAs(item)));

function replacedParts({ entries, rollouts }: Tables, id = -1): UnsettledChange['replaced'] {
  const record = rollouts.all.get(id);
  return [...(record?.revisions ?? []), record?.end ?? []].flat().flatMap((at) => {
    const entry = entries.get(at);
    const { change, rollout: step } = entry;
    if (!record || (step?.step !== 'replace' && step?.step !== 'undo') || step.by === undefined) return [];
    const before = changeAt(record, entries, at - 1);
    return { entry, by: step.by, part: change ? replacedPart(before, change) : before };
  });
}

/** Returns the open changes, and the ended ones that are still unmet. The oldest comes first. */
export function* unsettledChanges(
  tables: Tables,
  recent: RecentChanges,
  nowMs: number,
): Steps<readonly UnsettledChange[]> {
  const { entries, rollouts } = tables;
  const found: UnsettledChange[] = [];
  for (const { id } of [...rollouts.active.values(), ...rollouts.catchingUp.values()])
    recent.note(entries.get(id));
  for (const id of [...recent.unsettled].sort((a, b) => a - b)) {
    yield* entries.prepare(id);
    const first = entries.get(id);
    const [site, course] = [siteIn(first), yield* courseOf(tables, first)];
    const { commit, ended_by = Infinity, rollout = -1, since, state } = course;
    const record = rollouts.all.get(rollout);
    const asked = record ? changeAt(record, entries) : askedIn(first);
    const isUnanswered = (at: number): boolean =>
      site !== undefined && recent.lastApplied(site, first.author.role) < at;
    // A later change has counted on an open rollout, but not on a request.
    const end = record ? ended_by : id + 1;
    if (state === 'requested' && site !== undefined && !isUnanswered(end)) continue;
    // An `apply` without --prune does not repeat a removal. Only one without changes and leftovers shows that the site has dropped it.
    const owesRemoval = (): boolean =>
      (recent.sites.get(site ?? '')?.confirmed ?? -1) < end &&
      [...placesIn(asked)].some(([, { action }]) => action === 'Unset') &&
      accessChangeBy(tables, asked).removed.length > 0;
    // A person who aborts or denies a command knows the outcome. The files of a site still ask for the change.
    const isMissed =
      site === undefined
        ? ['reverted', 'expired'].includes(state) &&
          !recent.acknowledged.has(id) &&
          nowMs - (timestampToMs(since) ?? 0) < COMMAND_DAYS * 86_400_000
        : ['reverted', 'expired', 'aborted', 'denied'].includes(state) &&
          (isUnanswered(end) || owesRemoval());
    const hasFailed = isMissed && (site !== undefined || !wasRepeated(tables, asked, record ? ended_by : id));
    const replaced =
      site === undefined
        ? []
        : replacedParts(tables, rollout).filter(
            ({ by, part }) =>
              siteIn(entries.get(by)) !== site && isUnanswered(by) && !isDeclared(tables, part),
          );
    const isOpen =
      (commit ?? ended_by) === Infinity ||
      rollouts.catchingUp.has(rollout) ||
      rollouts.returning.has(rollout);
    if (isOpen || hasFailed || replaced.length > 0)
      found.push({ first, site, course, asked, hasFailed, replaced });
    // The change that repeats a missed one can still be aborted.
    else if (!isMissed) recent.unsettled.delete(id);
    yield;
  }
  return found;
}
