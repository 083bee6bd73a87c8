/** Decides whether a change conflicts with a rollout that has not ended. */
import { Moment } from '../moment/moment.ts';
import { nodesIn, scopesIn } from '../parse/scope.ts';
import { footprintOf, keysOf, reachesTemplates, rearranges } from '../policy/reach.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ComputeNodeId, NewConfigEntry } from '../types.ts';
import { setSamePolicyField } from '../intent/policies.ts';

/** How a change would be made. Without a field, it is a plain commit. */
export interface ChangeMethod {
  readonly plan?: RolloutPlan | undefined;
  /** The rollback of whole scopes. Its change lists no keys. */
  readonly rollback?: Pick<NewConfigEntry, 'parent' | 'scope'>;
}

const meet = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean =>
  a.size > b.size ? meet(b, a) : [...a].some((each) => b.has(each));

const movedBy = ({ moves }: Change): ReadonlySet<ComputeNodeId> =>
  new Set(moves.flatMap(({ nodes }) => nodes));

export const movesSameNode = (a: Change, b: Change): boolean => meet(movedBy(a), movedBy(b));

export function conflicts(
  tables: Tables,
  change: Change,
  proposal: ChangeMethod,
  other: ActiveRollout,
): boolean {
  const { plan, rollback } = proposal;
  if (other.end === undefined && setSamePolicyField(change, other.change)) return true;
  if (change.policies !== undefined && change.values.length === 0 && !rearranges(change)) return false;
  const isRearranged = rearranges(change) || rearranges(other.change);
  // An approver sees the nodes where they are now. A move could carry a change into a virtual cluster that never approved it.
  const isGuarded = isRearranged && tables.policies.twoPersons.size > 0;
  if (other.plan.rolling && (plan === undefined || plan.rolling) && !isGuarded)
    return (
      other.end === undefined &&
      ((isRearranged && rearrangeAlike(change, other.change)) ||
        changesSameValue(tables, rollback ? restoredBy(tables, rollback) : change, other))
    );
  if (!plan && !rollback && !isRearranged && !meet(keysOf(change), keysOf(other.change))) return false;
  const [a, b] = [footprintOf(tables, change), footprintOf(tables, other.change)];
  return (
    a.isGlobal ||
    b.isGlobal ||
    meet(a.scopes, b.scopes) ||
    meet(a.nodes, b.nodes) ||
    (plan !== undefined && (reachesTemplates(tables, change) || reachesTemplates(tables, other.change)))
  );
}

/** Returns true if both changes set the nodes of one group, or if one moves a node that the other names. */
function rearrangeAlike(a: Change, b: Change): boolean {
  const namedBy = ({ groups, moves, values }: Change): ReadonlySet<ComputeNodeId> =>
    new Set([
      ...[...groups, ...moves].flatMap(({ nodes }) => nodes ?? []),
      ...values.flatMap(({ scope }) => nodesIn(scope)),
    ]);
  return (
    a.groups.some(({ name }) => b.groups.some((each) => each.name === name)) ||
    meet(movedBy(a), namedBy(b)) ||
    meet(movedBy(b), namedBy(a))
  );
}

function restoredBy(tables: Tables, { parent, scope }: NonNullable<ChangeMethod['rollback']>): Change {
  const [now, then] = [new Moment(tables), new Moment(tables, parent ?? -1)];
  const values = scopesIn(scope).map((each) => ({ scope: each, state_delta: now.difference(then, each) }));
  return { groups: [], moves: [], values };
}

/** A change can override a key on nodes that have passed. It cannot change the key in the rollout's own scope, which would overwrite it. */
function changesSameValue(tables: Tables, change: Change, other: ActiveRollout): boolean {
  const partsMeeting = ({ values }: Change, keys: ReadonlySet<string>): Change => ({
    groups: [],
    moves: [],
    values: values.filter((part) => meet(keysOf({ groups: [], moves: [], values: [part] }), keys)),
  });
  if (!meet(keysOf(change), keysOf(other.change))) return false;
  const a = footprintOf(tables, partsMeeting(change, keysOf(other.change)));
  const b = footprintOf(tables, partsMeeting(other.change, keysOf(change)));
  // A value that the commit keeps would hide a change of a wider scope, which must end it instead.
  const canKeep = other.change.restores !== undefined;
  const isTaken = (nodeId: ComputeNodeId): boolean =>
    (b.isGlobal || b.nodes.has(nodeId)) && (canKeep || other.reached.get(nodeId)?.result !== 'passed');
  return a.isGlobal || meet(a.scopes, b.scopes) || [...a.nodes].some(isTaken);
}

/** Returns the older rollout for which this one waits: because of `--queue`, or because a strict rollout does not share its nodes. */
export function blockerOf(tables: Tables, { id, change, plan, reached }: ActiveRollout): number | undefined {
  if (reached.size > 0) return undefined;
  const { active, returning } = tables.rollouts;
  const waitsForAll = plan.rolling === undefined || plan.rolling.queue === true;
  return [...active.values(), ...returning.values()].find(
    (other) =>
      // Replaced values wait for their successor, which can wait for this rollout.
      Math.max(other.partOf ?? other.id, other.successor ?? 0) < id &&
      (waitsForAll || other.plan.rolling === undefined) &&
      conflicts(tables, change, { plan }, other),
  )?.id;
}
