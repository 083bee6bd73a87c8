/** Tells a declaration that was undone from one that a later change has replaced. */
import { isDeepStrictEqual } from 'node:util';
import { fileSpecOf, VARIABLES_FOLDER } from '@pact-journal/boot-files/internal/translation';
import { entrySeq, type JournalState } from '@pact-journal/journal-state';
import { rollbackTargetIn } from '@pact-journal/journal-state/internal/rollouts';

const CHANGES_MAX = 200;

/** Returns the entry to which a rollback in waves returns, given one of its waves or its commit. Returns undefined for other entries. */
function stagedTargetOf(state: JournalState, sequence: number): number | undefined {
  const mark = state.entry(entrySeq(sequence))?.rollout;
  return mark?.step === 'wave' || mark?.step === 'complete'
    ? rollbackTargetIn(state.entry(entrySeq(mark.id))?.policy_ref)
    : undefined;
}

/** Returns true if a commit after the entry `since` has set a package of the node, and was not reverted up to the entry `applied`. */
export function isPackageSet(
  state: JournalState,
  Node: string,
  key: string,
  since: number,
  applied: number,
): boolean {
  const to_sequence = entrySeq(Math.min(applied, state.entryCount - 1));
  const search = { kind: 'packages', key, scope: { Node }, to_sequence, limit: CHANGES_MAX } as const;
  const changes = [...state.search.valueChanges(search)].filter((change) => change !== undefined).reverse();
  let newest = applied;
  for (const { sequence, after } of changes) {
    if (sequence > newest) continue;
    if (sequence <= since || (after?.set_by ?? -1) <= since) return false;
    const { entry_type, expires, parent, rollout } = state.entry(sequence) ?? {};
    const isRollback = entry_type === 'Rollback' && expires === undefined;
    const target =
      rollout?.step === 'undo' || rollout?.step === 'revert'
        ? rollout.id
        : isRollback
          ? (parent ?? -1)
          : stagedTargetOf(state, sequence);
    if (target === undefined) return true;
    // A return to the middle of a rollout also reverts its waves.
    newest = state.rollouts.stagedAt({ Node }, target)?.id ?? target;
  }
  return false;
}

/** Returns true if the declaration of a path that a node had at the entry `had` is undone, with all later changes of it. */
export function isUndone(state: JournalState, Node: string, key: string, had: number): boolean {
  // The journal was restored from an older backup.
  if (had >= state.entryCount) return true;
  const search = { kind: 'files', key, scope: { Node }, limit: CHANGES_MAX } as const;
  const changes = [...state.search.valueChanges(search)].filter((change) => change !== undefined).reverse();
  const [newest] = changes;
  // A variable or a part has changed, so only the end of the node's rollout can tell.
  if (newest === undefined || newest.sequence <= had) {
    const end = state.rollouts.endOf(state.rollouts.stagedAt({ Node }, had)?.id ?? -1);
    return end !== undefined && state.entry(entrySeq(end))?.rollout?.step === 'undo';
  }
  // A variable can have changed the output of a template after the undo.
  if (newest.after !== null && fileSpecOf(newest.after).template === true)
    for (const [path, { set_by }] of state.effectiveConfig({ Node }).files)
      if (path.startsWith(VARIABLES_FOLDER) && set_by > newest.sequence) return false;
  let undo: { readonly to: number; readonly scope?: unknown } = { to: Infinity };
  for (const { sequence, before, after } of changes) {
    const { entry_type, expires, parent, rollout } = state.entry(sequence) ?? {};
    const commit = entrySeq(
      (rollout?.step === 'wave' ? state.rollouts.endOf(rollout.id) : undefined) ?? sequence,
    );
    const hasExpired =
      typeof state.entry(commit)?.ttl_seconds === 'number' && state.expiresAt(commit) === undefined;
    const isTakenBack = sequence > undo.to || hasExpired;
    if (sequence <= had) return isTakenBack;
    const start = rollout !== undefined && 'id' in rollout ? rollout.id : undefined;
    const target = stagedTargetOf(state, sequence);
    if (entry_type === 'Rollback' || target !== undefined) {
      if (!isTakenBack && expires === undefined)
        undo = { to: target ?? start ?? parent ?? -1, scope: before?.scope };
    } else if (!isTakenBack) return false;
    // The rollback of a scope does not undo what was in effect before that scope.
    else if (isDeepStrictEqual(after?.scope, undo.scope) && !isDeepStrictEqual(before?.scope, undo.scope))
      undo = { to: Infinity };
    // The waves of a rollout belong to its commit.
    else if (start !== undefined) undo = { ...undo, to: Math.min(undo.to, start) };
  }
  return false;
}
