/** Refuses changes that overlap a rollout, and changes that lack the rollout which a policy requires. */
import { restoredVersions } from '../config/restored-versions.ts';
import { JournalStateError } from '../errors.ts';
import { EMPTY_DELTA, restoredKeys } from '../parse/delta.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { refuse } from '../parse/fields.ts';
import { RULES_FOR_OPEN_CHANGES } from '../parse/rules.ts';
import { nodesIn, scopeKey } from '../parse/scope.ts';
import { footprintOf, keysOf, nodesSeeing, rearranges } from '../policy/reach.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ComputeNodeId, NewConfigEntry, VClusterId } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { rolloutName } from '../parse/step-in.ts';
import { conflicts, movesSameNode, type ChangeMethod } from './conflicts.ts';
import { waveSizes } from '../parse/waves.ts';

/** Only a command without `supersedes`, such as a queued rollout, can conflict. @throws JournalStateError `rolloutActive` */
export function checkOverlap(tables: Tables, change: Change, proposal: ChangeMethod = {}): void {
  if (tables.supersedes) return;
  const { active, returning } = tables.rollouts;
  const { plan } = proposal;
  for (const other of [...active.values(), ...(plan ? returning.values() : [])]) {
    if (!conflicts(tables, change, proposal, other)) continue;
    // A move names the virtual cluster that its nodes come from, which the other rollout could change.
    const canQueue = plan?.rolling !== undefined && !movesSameNode(change, other.change);
    if (canQueue && plan.rolling.queue === true) continue;
    const name = rolloutName(other.id);
    throw new JournalStateError(
      'rolloutActive',
      `this change overlaps ${name}: ${canQueue ? 'add --queue, ' : ''}wait for its end, or ${other.end === undefined ? 'undo it' : 'stop the reboots of its undo'} with "pact-journal rollout abort ${name}"`,
    );
  }
}

/** Returns the nodes that an open rollout has already put into a scope of the change, each with the virtual cluster that it moves to. */
function arrivalsIn(tables: Tables, { values }: Change): ReadonlyMap<ComputeNodeId, VClusterId | null> {
  const arrivals = new Map<ComputeNodeId, VClusterId | null>();
  if (tables.rules < RULES_FOR_OPEN_CHANGES) return arrivals;
  const open = tables.rollouts.uncommitted.filter(({ change }) => rearranges(change));
  if (open.length === 0) return arrivals;
  const { scopes } = footprintOf(tables, { groups: [], moves: [], values });
  for (const { change, reached } of open) {
    const joining = [
      ...change.groups.flatMap(({ name, nodes }) =>
        scopes.has(scopeKey({ Group: name })) ? { nodes: nodes ?? [], to: null } : [],
      ),
      ...change.moves.filter(({ to }) => to !== null && scopes.has(scopeKey({ VCluster: to }))),
    ];
    for (const { nodes, to } of joining)
      for (const nodeId of nodes.filter((each) => reached.has(each)))
        arrivals.set(nodeId, to ?? arrivals.get(nodeId) ?? null);
  }
  return arrivals;
}

/** Nodes in an emergency need no rollout, and neither does an undoing. @throws JournalStateError `rolloutRequired` */
export function checkRequired(tables: Tables, change: Change, plan: RolloutPlan | undefined): void {
  const { requiredRollouts } = tables.policies;
  if (requiredRollouts.size === 0 || change.undoes !== undefined) return;
  if (change.values.length + change.groups.length === 0) return;
  const arrivals = arrivalsIn(tables, change);
  const nodes = [...new Set([...nodesSeeing(tables, change), ...arrivals.keys()])];
  const moved = new Map(change.moves.flatMap((move) => move.nodes.map((name) => [name, move.to] as const)));
  const vclusters = new Set<VClusterId | null | undefined>();
  for (const nodeId of nodes) {
    const present = tables.nodes.assignment(nodeId);
    if (present !== null && !tables.inEmergency(nodeId, present))
      vclusters.add(present).add(moved.get(nodeId)).add(arrivals.get(nodeId));
  }
  const sizes = plan && waveSizes(plan.waves, nodes.length);
  // Digests contain the refusals of stored commands without `supersedes`.
  const advice = tables.supersedes
    ? 'give the policy "rollout" such waves, and leave out --now'
    : 'add --rollout, or use "apply" if the command has no such option';
  for (const [vclusterId, waves] of requiredRollouts) {
    const isAsCareful = waveSizes(waves, nodes.length).every(
      (limit, at) => (sizes?.[at] ?? nodes.length) <= limit,
    );
    if (!vclusters.has(vclusterId) || (plan !== undefined && isAsCareful)) continue;
    throw new JournalStateError(
      'rolloutRequired',
      `the policy of vcluster ${vclusterId} requires a rollout with the waves ${waves}, or smaller ones: ${advice}`,
    );
  }
}

/** A value whose TTL has ended would come back without one. @throws JournalStateError `previousChanged` */
export function checkRestored(tables: Tables, change: Change, plan: RolloutPlan | undefined): void {
  const { restores } = change;
  if (restores === undefined) return;
  if (plan === undefined || restores >= tables.entries.length)
    refuse('change.restores', 'an earlier entry, in a rollout', restores);
  for (const [{ of }, { seq, setBy }] of restoredVersions(tables.scopes, change, restores))
    if (seq < (tables.fold.endedBy(setBy) ?? -1))
      throw new JournalStateError(
        'previousChanged',
        `${of.kind} ${of.key} had a TTL that has ended, and would come back without one: set it again, or pass --now`,
      );
}

/** Checks an ordinary entry. The end of a TTL is never refused. */
export function checkEntryAgainstRollouts(tables: Tables, entry: NewConfigEntry): void {
  if (tables.rollouts.active.size + tables.policies.requiredRollouts.size === 0) return;
  const { entry_type, expires, scope, state_delta } = entry;
  // A PendingApproval is checked when it is approved.
  if (!changesConfiguration(entry_type) || expires !== undefined) return;
  const change = { groups: [], moves: [], values: [{ scope, state_delta: state_delta ?? EMPTY_DELTA }] };
  const isRollback = entry_type === 'Rollback';
  checkOverlap(
    tables,
    change,
    isRollback && restoredKeys(state_delta) === undefined ? { rollback: entry } : {},
  );
  // With AutoConverge, a node declares what it already has.
  const isFromNode = entry_type === 'AutoConverge' && nodesIn(scope).length > 0;
  if (!isRollback && !isFromNode && keysOf(change).size > 0) checkRequired(tables, change, undefined);
}

/** Checks nodes that move to a virtual cluster, or are removed. */
export function checkMovedAgainstRollouts(
  tables: Tables,
  names: readonly ComputeNodeId[],
  to: VClusterId | null,
): void {
  if (tables.rollouts.active.size === 0) return;
  const nodes = names.filter((name) => to === null || tables.nodes.assignment(name) !== to);
  if (nodes.length > 0) checkOverlap(tables, { groups: [], moves: [{ from: null, nodes, to }], values: [] });
}
