/** The newest intent wins: decides what a change takes from the uncommitted rollouts. docs/internals/rollouts.md describes the rules. */
import { VARIABLES_FOLDER } from '../config/template.ts';
import { Moment } from '../moment/moment.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { packParts, partsOf } from '../parse/change-parts.ts';
import { EMPTY_DELTA, restoredKeys } from '../parse/delta.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { entrySeq } from '../parse/fields.ts';
import { nodesIn, scopeKey, scopesIn } from '../parse/scope.ts';
import { footprintOf, keysOf, rearranges } from '../policy/reach.ts';
import type { RolloutStep } from '../rollout-types.ts';
import { asksFor, disruptionBy } from '../policy/disruptions.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ConfigEntry, DeltaItem, StateDelta } from '../types.ts';
import { cellAt, declaredAs, isAccount, isSame, placeName, type ScopedKey } from '../moment/fields.ts';
import { itemIn, startingValue, type ItemMerge } from '../moment/item-merge.ts';
import { isPartial, namedBy } from './merge.ts';
import { differingFields, policyAt } from './policies.ts';
import { placesIn, RemainingValues, type ArrivingChange, type Intention } from './remaining-values.ts';

/** An entry, or a proposal in the same form. Its `Modify` items must be complete. */
export type ChangingEntry = Pick<ConfigEntry, 'entry_type' | 'parent' | 'scope' | 'state_delta'> &
  Partial<
    Pick<ConfigEntry, 'assignment' | 'change' | 'group' | 'intent' | 'policy' | 'rollout' | 'ttl_seconds'>
  >;

export interface Replacement {
  readonly rollout: ActiveRollout;
  /** What the rollout still changes. Undefined if it ends. */
  readonly rest: Change | undefined;
  /** The replaced items, groups, moves and fields of policies. Empty if the rollout only takes over newly committed fields. */
  readonly names: readonly string[];
  /** The items in which the rollout loses other fields than those that the newer change names. */
  readonly unnamed: readonly ScopedKey[];
  /** Why the rollout also loses parts that the newer change does not name. */
  readonly cause?: string | undefined;
  readonly kept?: RolloutStep['kept'] | undefined;
}

const NOTHING: Change = { groups: [], moves: [], values: [] };

/** Returns what an entry writes. Of a rollback, only the keys are reliable. */
function changeBy(tables: Tables, entry: ChangingEntry, before: number): Change {
  const { assignment, change, entry_type, group, intent, parent, policy, scope, state_delta } = entry;
  if (change !== undefined) return change;
  if (group !== undefined) return { ...NOTHING, groups: [group] };
  if (assignment !== undefined) return { ...NOTHING, moves: [{ ...assignment, nodes: nodesIn(scope) }] };
  if (policy !== undefined) {
    const { vcluster_id } = policy;
    const names = intent?.fields ?? differingFields(policyAt(tables, vcluster_id, before), policy);
    return {
      ...NOTHING,
      policies: [{ fields: Object.fromEntries(names.map((name) => [name, null])), vcluster_id }],
    };
  }
  if (!changesConfiguration(entry_type)) return NOTHING;
  if (entry_type !== 'Rollback' || restoredKeys(state_delta) !== undefined)
    return { ...NOTHING, values: [{ scope, state_delta: state_delta ?? EMPTY_DELTA }] };
  const [now, then] = [new Moment(tables, before), new Moment(tables, parent ?? -1)];
  return {
    ...NOTHING,
    values: scopesIn(scope).map((each) => ({
      scope: each,
      state_delta: now.difference(then, each, null, true),
    })),
  };
}

/** `asked`: the items as the author has sent them, before the journal completed them. */
function intentionOf(
  id: number,
  { intent, ttl_seconds }: ChangingEntry,
  change: Change,
  asked?: StateDelta | null,
): Intention {
  const named = ({ kind, key }: ScopedKey): readonly string[] | undefined => {
    if (kind === 'network' || isAccount(kind, key)) return intent?.fields;
    const item = asked?.[kind].find((each) => canonicalKey(kind, each.key) === canonicalKey(kind, key));
    if (item !== undefined) return isPartial(kind, item) ? namedBy(kind, item) : undefined;
    return keysOf(change).size === 1 ? intent?.fields : undefined;
  };
  return { id: entrySeq(id), change, isWhole: (ttl_seconds ?? change.restores) !== undefined, named };
}

/** `sequence`: the number that the entry has, or would get. A proposal commits nothing yet, like the start of a rollout. */
export function arrivalOf(
  tables: Tables,
  entry: ChangingEntry,
  sequence: number,
  asked?: StateDelta | null,
): ArrivingChange {
  const [{ rollout }, before] = [entry, sequence - 1];
  const change = changeBy(tables, entry, before);
  if (rollout?.step === 'complete')
    return { ...intentionOf(rollout.id, entry, change), event: 'complete', before };
  const event = rollout === undefined && sequence < tables.entries.length ? 'commit' : 'start';
  return { ...intentionOf(sequence, entry, change, rollout ? undefined : asked), event, before };
}

/** Returns the groups, moves and policies that a newer change leaves to an older one, and adds the others to `names`. */
function remainingStructure(older: Change, newer: Change, names: string[]): Change {
  const keeps = (name: string, isReplaced: boolean): boolean => {
    if (isReplaced) names.push(name);
    return !isReplaced;
  };
  const moved = new Set(newer.moves.flatMap(({ nodes }) => nodes));
  const { policies: before = [], ...others } = older;
  const policies = before.flatMap(({ fields, vcluster_id }) => {
    const taken = newer.policies?.find((each) => each.vcluster_id === vcluster_id)?.fields ?? {};
    const left = Object.entries(fields).filter(([name]) =>
      keeps(`policy ${name} (vcluster ${vcluster_id})`, name in taken),
    );
    return left.length === 0 ? [] : { fields: Object.fromEntries(left), vcluster_id };
  });
  return {
    ...others,
    groups: older.groups.filter(({ name }) =>
      keeps(
        `group ${name}`,
        newer.groups.some((each) => each.name === name),
      ),
    ),
    moves: older.moves
      .map((move) => ({ ...move, nodes: move.nodes.filter((id) => keeps(`node ${id}`, moved.has(id))) }))
      .filter(({ nodes }) => nodes.length > 0),
    ...(policies.length > 0 && { policies }),
  };
}

/** The commit of a rollout must not bring a removed node back. */
function withoutNodes(change: Change, removed: ReadonlySet<string>, names: string[]): Change {
  const named = [
    ...change.values.flatMap(({ scope }) => nodesIn(scope)),
    ...change.groups.flatMap(({ nodes }) => nodes ?? []),
  ];
  const lost = named.filter((id) => removed.has(id));
  if (lost.length === 0) return change;
  for (const id of lost) names.push(`node ${id}`);
  const groups = change.groups.map((group) => {
    const nodes = group.nodes?.filter((id) => !removed.has(id)) ?? [];
    return { ...group, nodes: nodes.length === 0 ? null : nodes };
  });
  const parts = [...partsOf(change)].filter(({ scope }) => !nodesIn(scope).some((id) => removed.has(id)));
  return { ...change, groups, values: packParts(parts) };
}

/** Returns true if a move or a group of `carrier` takes the values of `load` into a virtual cluster whose approver has not seen that. */
function carries(tables: Tables, carrier: Change, load: Change): boolean {
  const isProtected = (vcluster: string | null): boolean => tables.policies.twoPersons.has(vcluster ?? '');
  const arriving = carrier.moves.flatMap(({ nodes, to }) => (isProtected(to) ? nodes : []));
  const groups = carrier.groups.filter(({ nodes }) =>
    nodes?.some((id) => isProtected(tables.nodes.assignment(id))),
  );
  if (arriving.length + groups.length === 0) return false;
  const values = load.values.filter(({ scope }) => scope !== 'Global' && !('VCluster' in scope));
  const { nodes, scopes } = footprintOf(tables, { ...NOTHING, values });
  const grouped = new Set(load.groups.flatMap((group) => group.nodes ?? []));
  return (
    arriving.some((id) => nodes.has(id) || grouped.has(id)) ||
    groups.some(({ name }) => scopes.has(scopeKey({ Group: name })))
  );
}

const withPrevious = (
  before: Moment,
  place: ScopedKey,
  item: DeltaItem | undefined,
): Parameters<typeof disruptionBy>[1] => ({
  action: 'Modify',
  value: null,
  spec: item?.spec,
  previous_spec: startingValue(before, place)?.spec,
});

function arrivesTogether(before: Moment, { change, plan, waiting }: ActiveRollout): boolean {
  if (plan.rolling === undefined) return false;
  if (plan.rolling.together === true || [...(waiting?.values() ?? [])].some(({ task }) => task === 'prepare'))
    return true;
  for (const [place, item] of placesIn(change))
    if (place.kind === 'files' && asksFor('together', withPrevious(before, place, item))) return true;
  return false;
}

/** Returns what a node needs to give up the replaced values of a rollout that continues. */
function wayBackFrom(
  before: Moment,
  { change, plan }: ActiveRollout,
  replaced: readonly ScopedKey[],
  newer: ChangingEntry,
): RolloutStep['kept'] {
  if (plan.reboot && newer.rollout?.step === 'start' && newer.rollout.plan.reboot) return 'reboot';
  const disturbs = (place: ScopedKey): boolean =>
    place.key.startsWith(VARIABLES_FOLDER) ||
    disruptionBy(place.kind, withPrevious(before, place, itemIn(change, place)), true) !== undefined;
  return (plan.reboot ?? plan.rolling?.drain) !== undefined || replaced.some(disturbs) ? 'drain' : 'live';
}

function replacementOf(
  tables: Tables,
  merge: ItemMerge,
  rollout: ActiveRollout,
  entry: ChangingEntry,
  arrival: ArrivingChange,
): Replacement | undefined {
  const { change, id } = rollout;
  const [before, isNew] = [new Moment(tables, arrival.before), arrival.event !== 'complete'];
  const values = [...keysOf(arrival.change)].some((key) => keysOf(change).has(key))
    ? new RemainingValues(tables, merge, intentionOf(id, tables.entries.get(id), change), arrival)
    : undefined;
  const replaced = values?.replaced ?? [];
  const names = replaced.map(placeName);
  let rest = values?.isChanged === true ? { ...change, values: packParts(values.parts) } : change;
  if (isNew) rest = remainingStructure(rest, arrival.change, names);
  if (entry.assignment?.removed === true) rest = withoutNodes(rest, new Set(nodesIn(entry.scope)), names);

  const unnamed = values?.unnamed ?? [];
  const ending = { rollout, rest: undefined, names, unnamed, kept: 'reboot' } as const;
  if (isNew && (carries(tables, rest, arrival.change) || carries(tables, arrival.change, rest)))
    return { ...ending, cause: 'its approval does not cover the result of both changes' };
  if (names.length === 0 && values?.isChanged !== true) return undefined;
  if (rest.values.length + rest.groups.length + rest.moves.length + (rest.policies?.length ?? 0) === 0) {
    const isCommitted = ([place, item]: readonly [ScopedKey, DeltaItem]): boolean =>
      isSame(cellAt(tables, place)?.declared, declaredAs(item));
    // The nodes that already have these values need no way back.
    const isOvertaken =
      arrival.event === 'commit' && !rearranges(change) && [...placesIn(change)].every(isCommitted);
    return isOvertaken ? { ...ending, kept: 'live' } : ending;
  }
  const isTemporary = tables.expiryOf(id) !== undefined;
  if (
    (names.length > 0 && arrivesTogether(before, rollout)) ||
    (isTemporary && rest.values.length > change.values.length)
  )
    return { ...ending, cause: 'its parts must arrive together' };
  const isKept = arrival.event === 'start' && replaced.length > 0 && !isTemporary;
  return {
    rollout,
    rest,
    names,
    unnamed,
    kept: isKept ? wayBackFrom(before, rollout, replaced, entry) : undefined,
  };
}

/** Changes nothing in the tables. `merge` collects the contents that the results need. */
export const replacementsBy = (
  tables: Tables,
  merge: ItemMerge,
  entry: ChangingEntry,
  arrival: ArrivingChange,
): readonly Replacement[] =>
  [...tables.rollouts.active.values()].flatMap((rollout) =>
    rollout.id === arrival.id ? [] : (replacementOf(tables, merge, rollout, entry, arrival) ?? []),
  );
