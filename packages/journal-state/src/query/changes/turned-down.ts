/**
 * Finds the values that the journal or a person has turned down. A site keeps such a value in Git until someone reverts it there, so
 * `apply` must not commit it together with an unrelated change.
 */
import type { Declared } from '../../config/cell.ts';
import { VersionReader } from '../../config/resolve.ts';
import { hasKey } from '../../intent/remaining-values.ts';
import { cellAt, isSame, type ScopedKey } from '../../moment/fields.ts';
import { EMPTY_DELTA } from '../../parse/delta.ts';
import type { LayerScope } from '../../parse/scope.ts';
import { nodesSeeing } from '../../policy/reach.ts';
import type { Steps } from '../../steps.ts';
import { changeAt } from '../../tables/rollout-revisions.ts';
import type { Tables } from '../../tables/tables.ts';
import type { Change } from '../../types.ts';
import { accessLostBy, textOf } from '../grants.ts';
import { changeIdOf } from './identity.ts';
import type { WantedSite } from './site-wants.ts';
import { askedIn, courseOf, isRollback } from './summary.ts';
import { differenceFrom, isSameWant, itemName, wantsIn, type Want } from './wants.ts';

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

/** What a rollback in waves will restore, by the names of its wants. */
type OpenRollback = ReadonlyMap<string, Want>;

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

const presentOf = (tables: Tables, want: Want): Declared => baseOf(tables, want, tables.entries.length - 1);

const isSamePlace = (a: ScopedKey, b: ScopedKey): boolean => itemName(a) === itemName(b);

/** Returns a want like this one, with the value that the journal declared right after an entry, and the entry that had set it. */
function wantAt(
  tables: Tables,
  want: Want,
  at: number,
): { readonly want: Want; readonly by: number } | undefined {
  if (want.type === 'item') {
    const by = cellAt(tables, want.place)?.versionAt(at)?.seq ?? -1;
    return { want: { ...want, value: baseOf(tables, want, at) }, by };
  }
  if (want.type === 'group') {
    const { nodes, order = 0, sequence } = tables.groups.at(want.value.name, at);
    return { want: { ...want, value: { name: want.value.name, nodes, order } }, by: sequence };
  }
  if (want.type !== 'move') return undefined;
  const by = tables.nodes.assignmentsOf(want.node).findLast((each) => each.at <= at)?.at ?? -1;
  return { want: { ...want, value: tables.nodes.assignmentAt(want.node, at) ?? null }, by };
}

/** Returns the newest entries that have changed the subject of a want. */
function changesOf(tables: Tables, want: Want): readonly number[] {
  if (want.type !== 'item') return [differenceFrom(tables, want)?.sequence ?? -1];
  const found: number[] = [];
  for (const { seq } of cellAt(tables, want.place)?.versions() ?? [])
    if (found.push(seq) >= VERSIONS_MAX) break;
  return found;
}

/** Returns the values that rollbacks have taken from an item, a group or a node. A rollback that is still rolling out counts too. */
function* rolledBack(
  tables: Tables,
  name: string,
  named: Want,
  open: readonly OpenRollback[],
): Steps<readonly TurnedDown[]> {
  const { entries } = tables;
  const found: TurnedDown[] = [];
  const add = (at: number, base: Declared, isOpen: boolean): void => {
    const { by = -1, want = named } = wantAt(tables, named, at) ?? {};
    if (by < 0 || by >= entries.length || (!isOpen && wasCommitted(tables, want, at + 1))) return;
    const change = changeIdOf(tables, entries.get(by)) ?? by;
    found.push({
      change,
      state: 'rolled back',
      want,
      base,
      present: isOpen ? base : presentOf(tables, want),
    });
  };
  for (const at of changesOf(tables, named).filter((each) => each >= 0 && each < entries.length)) {
    yield* entries.prepare(at);
    if (isRollback(entries.get(at))) add(at - 1, baseOf(tables, named, at), false);
  }
  for (const restored of open.flatMap((wants) => wants.get(name) ?? []))
    add(entries.length - 1, restored.type === 'item' ? restored.value : undefined, true);
  return found;
}

/** Returns the parts of a change that give a turned-down item to the same nodes through another scope, with those that it replaces there. */
function movedTo(tables: Tables, earlier: TurnedDown, wants: readonly Want[]): readonly TurnedDown[] {
  const { want: refused } = earlier;
  if (refused.type !== 'item' || !refused.value) return [];
  const nodesOf = (scope: LayerScope): readonly string[] =>
    nodesSeeing(tables, { groups: [], moves: [], values: [{ scope, state_delta: EMPTY_DELTA }] });
  const alike = wants.flatMap((want) =>
    want.type === 'item' && want.place.kind === refused.place.kind && want.place.key === refused.place.key
      ? want
      : [],
  );
  const copies = alike.filter((want) => isSameWant(want, refused) && !isSamePlace(want.place, refused.place));
  if (copies.length === 0) return [];
  const reached = new Set(nodesOf(refused.place.scope));
  const moved = copies.filter(({ place }) => nodesOf(place.scope).some((node) => reached.has(node)));
  const vacated = moved.length === 0 ? [] : alike.filter(({ value }) => value === undefined);
  return [...moved, ...vacated].map((want) => ({ ...earlier, want, base: undefined, present: undefined }));
}

/** A leaver can leave a second time. So a removal of access is new if a site has dropped the turned-down one in between. */
function isNewRemoval(
  tables: Tables,
  { change, present, want }: TurnedDown,
  sites: readonly WantedSite[],
): boolean {
  if (want.type !== 'item' || want.place.kind !== 'files') return false;
  const [before, after] = [present, want.value].map((declared) => textOf(tables, declared?.value ?? null));
  if (before === undefined || after === undefined || accessLostBy(want.place.key, before, after).length === 0)
    return false;
  return sites.some(({ wants }) => {
    const known = wants.get(itemName(want.place));
    return known !== undefined && known.by > change && !isSameWant(known.want, want);
  });
}

/** Lists the values that a change has lost before its commit, and that the journal has not declared since. */
function* lostBy(
  tables: Tables,
  sequence: number,
  isWanted: (name: string, want: Want) => boolean,
): Steps<readonly TurnedDown[]> {
  const { entries, rollouts } = tables;
  yield* entries.prepare(sequence);
  const entry = entries.get(sequence);
  const { commit, ended_by, state } = yield* courseOf(tables, entry);
  const continues = commit !== undefined || ended_by === undefined;
  const record = continues ? rollouts.all.get(sequence) : undefined;
  const rest = new Map(record && wantsIn(changeAt(record, entries)));
  const change = changeIdOf(tables, entry) ?? sequence;
  const found: TurnedDown[] = [];
  for (const [name, want] of wantsIn(askedIn(entry))) {
    yield;
    // An item that has only taken over the fields of a newer change is still under way.
    if (!isWanted(name, want) || rest.has(name) || wasCommitted(tables, want, sequence)) continue;
    const base = baseOf(tables, want, sequence);
    found.push({
      change,
      state: continues ? 'replaced' : state,
      want,
      base,
      present: presentOf(tables, want),
    });
  }
  return found;
}

/** Returns the turned-down values for the items, groups, nodes and policy fields that a change names, the oldest first. */
export function* turnedDownIn(
  tables: Tables,
  change: Change,
  sites: readonly WantedSite[],
): Steps<readonly TurnedDown[]> {
  const named = new Map(wantsIn(change));
  const isWanted = (name: string, want: Want): boolean =>
    named.has(name) || (want.type === 'item' && hasKey(change, want.place));
  const open = [...tables.rollouts.active.values()]
    .filter(({ id }) => isRollback(tables.entries.get(id)))
    .map((rollout) => new Map(wantsIn(rollout.change)));
  const found: TurnedDown[] = [];
  for (const sequence of failedChanges(tables)) found.push(...(yield* lostBy(tables, sequence, isWanted)));
  for (const [name, want] of named) {
    found.push(...(yield* rolledBack(tables, name, want, open)));
    yield;
  }
  const wants = [...named.values()];
  const shown: TurnedDown[] = [];
  for (const each of found.filter((earlier) => !isNewRemoval(tables, earlier, sites))) {
    // The caller may be unable to read the scopes that the change does not name.
    if (each.want.type !== 'item' || named.has(itemName(each.want.place))) shown.push(each);
    shown.push(...movedTo(tables, each, wants));
    yield;
  }
  return shown.sort((a, b) => a.change - b.change);
}
