/**
 * Finds the values that the journal or a person has turned down. A site keeps such a value in Git until someone reverts it there, so
 * `apply` must not commit it together with an unrelated change.
 */
import type { Declared } from '../../config/cell.ts';
import { VersionReader } from '../../config/resolve.ts';
import { cellAt, isSame } from '../../moment/fields.ts';
import type { Steps } from '../../steps.ts';
import { changeAt } from '../../tables/rollout-revisions.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change } from '../../types.ts';
import { changeIdOf } from './identity.ts';
import { askedIn, courseOf, isRollback } from './summary.ts';
import { differenceFrom, wantsIn, type Want } from './wants.ts';

/** Per kind of change. Older failures are forgotten. */
const FAILURES_MAX = 1_000;
/** A key can have millions of versions. */
const VERSIONS_MAX = 100;

export interface TurnedDown {
  /** The ID of the change that has asked for the value. */
  readonly change: number;
  /** What has become of that value, such as `reverted`. */
  readonly state: string;
  readonly want: Want;
  /** For an item: what its scope declared without that change, and what it declares now. */
  readonly base?: Declared;
  readonly present?: Declared;
}

/** Returns the changes that can have lost a value before their commit, the oldest first. */
function failedChanges(tables: Tables): readonly number[] {
  const { approvals, entries, rollouts } = tables;
  const undone = [...rollouts.all.values()]
    .filter(({ end, partOf, revisions }) => {
      const isUndone = end !== undefined && entries.typeOf(end) !== 'Commit';
      return partOf === undefined && (isUndone || revisions !== undefined);
    })
    .map(({ id }) => id);
  const requests = entries.ofType('PendingApproval');
  const ended: number[] = [];
  for (let at = requests.length - 1; at >= Math.max(0, requests.length - FAILURES_MAX); at -= 1) {
    const request = requests.at(at) ?? 0;
    const decision = approvals.decidedBy(request);
    if (decision !== undefined && entries.get(decision).decision?.outcome !== 'approved') ended.push(request);
  }
  return [...undone.slice(-FAILURES_MAX), ...ended].sort((a, b) => a - b);
}

/** Returns true if the journal has declared a value at some time after an entry. */
function wasCommitted(tables: Tables, want: Want, after: number): boolean {
  if (differenceFrom(tables, want) === undefined) return true;
  const cell = want.type === 'item' ? cellAt(tables, want.place) : undefined;
  if (cell === undefined || want.type !== 'item') return false;
  const reader = new VersionReader(tables.entries);
  let count = 0;
  for (const version of cell.versions()) {
    count += 1;
    if (version.seq <= after || count > VERSIONS_MAX) return false;
    if (isSame(reader.read(cell, version), want.value)) return true;
  }
  return false;
}

function baseOf(tables: Tables, want: Want, at: number): Declared {
  const cell = want.type === 'item' ? cellAt(tables, want.place) : undefined;
  return cell && new VersionReader(tables.entries).at(at)(cell);
}

/** Returns the value that a rollback has taken from an item, a group or a node, if that rollback is its last change. */
function rolledBack(tables: Tables, want: Want): TurnedDown | undefined {
  const { entries } = tables;
  const last = differenceFrom(tables, want)?.sequence ?? -1;
  if (last < 0 || last >= entries.length || !isRollback(entries.get(last))) return undefined;
  const found = (by: number, taken: Want): TurnedDown | undefined =>
    by < 0 || by >= entries.length
      ? undefined
      : {
          change: changeIdOf(tables, entries.get(by)) ?? by,
          state: 'rolled back',
          want: taken,
          base: baseOf(tables, want, last),
        };
  if (want.type === 'item') {
    const by = cellAt(tables, want.place)?.versionAt(last - 1)?.seq ?? -1;
    return found(by, { ...want, value: baseOf(tables, want, last - 1) });
  }
  if (want.type === 'group') {
    const { nodes, order = 0, sequence } = tables.groups.at(want.value.name, last - 1);
    return found(sequence, { ...want, value: { name: want.value.name, nodes, order } });
  }
  if (want.type !== 'move') return undefined;
  const by = tables.nodes.assignmentsOf(want.node).at(-2)?.at ?? -1;
  return found(by, { ...want, value: tables.nodes.assignmentAt(want.node, last - 1) ?? null });
}

/** Returns the turned-down values for the items, groups, nodes and policy fields that a change names, the oldest first. */
export function* turnedDownIn(tables: Tables, change: Change): Steps<readonly TurnedDown[]> {
  const { entries, rollouts } = tables;
  const named = new Map(wantsIn(change));
  const found: TurnedDown[] = [];
  for (const sequence of failedChanges(tables)) {
    yield* entries.prepare(sequence);
    const entry = entries.get(sequence);
    const { commit, ended_by, state } = yield* courseOf(tables, entry);
    const continues = commit !== undefined || ended_by === undefined;
    const record = continues ? rollouts.all.get(sequence) : undefined;
    const rest = new Map(record && wantsIn(changeAt(record, entries)));
    const id = changeIdOf(tables, entry) ?? sequence;
    for (const [name, want] of wantsIn(askedIn(entry))) {
      yield;
      // An item that has only taken over the fields of a newer change is still under way.
      if (!named.has(name) || rest.has(name) || wasCommitted(tables, want, sequence)) continue;
      found.push({
        change: id,
        state: continues ? 'replaced' : state,
        want,
        base: baseOf(tables, want, sequence),
      });
    }
  }
  for (const want of named.values()) {
    const taken = rolledBack(tables, want);
    if (taken !== undefined) found.push(taken);
    yield;
  }
  return found
    .sort((a, b) => a.change - b.change)
    .map((each) => ({ ...each, present: baseOf(tables, each.want, entries.length - 1) }));
}
