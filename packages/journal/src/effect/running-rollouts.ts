/** Relates a proposed change to the rollouts that are running. */
import {
  canonicalKey,
  DELTA_KINDS,
  formatScope,
  nodesIn,
  restoredKeys,
  scopesIn,
  type Change,
  type JournalState,
} from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import type { Proposed, Steps } from '@pact-journal/journal-state/internal/config';
import type { SidesOfNode } from './compare.ts';
import { Side, type ContentToStore, type Rights } from './side.ts';
import { itemName } from '@pact-journal/journal-state/internal/effect';

export const hasRunningRollouts = ({ rollouts }: JournalState): boolean =>
  rollouts.active.length + rollouts.catchingUp.length + rollouts.returning.length > 0;

/** Returns the entries as changes. A rollback of whole scopes names no keys, so its change has those that it writes. */
export function* changesOf(state: JournalState, entries: readonly Proposed[]): Steps<readonly Change[]> {
  const changes: Change[] = [];
  for (const { assignment, change, entry_type, parent, scope, state_delta } of entries) {
    const values = state_delta === null ? [] : [{ scope, state_delta }];
    if (
      change === undefined &&
      entry_type === 'Rollback' &&
      parent !== null &&
      restoredKeys(state_delta) === undefined
    ) {
      const [now, then] = [state.config.at(), state.config.at(parent)];
      for (const each of scopesIn(scope)) {
        values.push({ scope: each, state_delta: now.difference(then, each, null, true) });
        yield;
      }
    }
    const moves = assignment === undefined ? [] : [{ ...assignment, nodes: nodesIn(scope) }];
    changes.push(change ?? { groups: [], moves, values });
  }
  return changes;
}

/** Lists what a change sets, as pairs of a name and a comparable value. */
export function* settingsIn(change: Change): Generator<readonly [string, string]> {
  for (const { name, nodes, order } of change.groups) yield [`group ${name}`, JSON.stringify([nodes, order])];
  for (const { fields, vcluster_id } of change.policies ?? [])
    for (const [name, value] of Object.entries(fields))
      yield [`policy ${name} (vcluster ${vcluster_id})`, JSON.stringify(value)];
  for (const { nodes, to } of change.moves) for (const id of nodes) yield [`node ${id}`, to ?? ''];
  for (const { scope, delta } of partsOf(change))
    for (const kind of DELTA_KINDS)
      for (const { action, key, value, spec = {} } of delta[kind])
        yield [
          `${itemName({ kind, key: canonicalKey(kind, key) })} (${formatScope(scope)})`,
          JSON.stringify([action, value, Object.entries(spec).sort()]),
        ];
}

/** Compares the changes with uncommitted rollouts. `alreadyIn` is set if these contain all of it. */
export function* overlapOf(
  state: JournalState,
  changes: readonly Change[],
  rollouts: JournalState['rollouts']['active'],
): Steps<{ readonly overlaps: boolean; readonly alreadyIn?: number }> {
  const staged = new Map<string, { readonly id: number; readonly value?: string }>();
  for (const { id, change } of rollouts)
    for (const [name, value] of settingsIn(change)) {
      // A temporary value is not the same as a lasting one.
      staged.set(name, state.expiresAt(id) === undefined ? { id, value } : { id });
      yield;
    }
  let [newest, isSame] = [-1, true];
  for (const change of staged.size === 0 ? [] : changes)
    for (const [name, value] of settingsIn(change)) {
      newest = Math.max(newest, staged.get(name)?.id ?? -1);
      isSame &&= staged.get(name)?.value === value;
      yield;
    }
  return { overlaps: newest >= 0, ...(newest >= 0 && isSame && { alreadyIn: newest }) };
}

/**
 * Returns the sides for the nodes whose configuration is not the committed one. For example, a canary already has a template of its
 * rollout, so a new variable changes that file there.
 *
 * Returns undefined if a queued change, or one from `AppendEntry`, sets a value of an open rollout. It can then only take effect after that rollout.
 */
export function* sidesInRollouts(
  {
    state,
    rights,
    supersedes = false,
  }: { readonly state: JournalState; readonly rights: Rights; readonly supersedes?: boolean },
  changes: readonly Proposed[],
  contents: ReadonlyMap<string, ContentToStore>,
): Steps<SidesOfNode | undefined> {
  if (!hasRunningRollouts(state)) return undefined;
  const { overlaps } = yield* overlapOf(state, yield* changesOf(state, changes), state.rollouts.active);
  if (overlaps && !supersedes) return undefined;
  const known = new Map<string, readonly [Side, Side]>();
  return function* (nodeId) {
    const deviations = state.rollouts.deviationsOf(nodeId);
    if (deviations.length === 0) return undefined;
    const name = JSON.stringify(deviations);
    if (known.has(name)) return known.get(name);
    const [earlier = [], later = []] = [false, true].map((wanted) =>
      deviations.filter(({ isAhead }) => isAhead === wanted).map(({ proposal }) => proposal()),
    );
    const [first, second] = [state.config.versionAfter(), state.config.versionAfter()];
    const [before, after] = [yield* first, yield* second];
    for (const each of [...earlier, ...later]) yield* before.propose(each);
    for (const each of overlaps ? [...earlier, ...later, ...changes] : [...earlier, ...changes, ...later])
      yield* after.propose(each);
    const sides = [new Side(state, before, rights), new Side(state, after, rights, contents)] as const;
    known.set(name, sides);
    return sides;
  };
}
