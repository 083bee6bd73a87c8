/** Tells a declaration that was undone from one that a later change has replaced. */
import { fileSpecOf, VARIABLES_FOLDER } from '@pact-journal/boot-files/internal/translation';
import { entrySeq, type JournalState } from '@pact-journal/journal-state';
import { isDeepStrictEqual } from 'node:util';

const CHANGES_MAX = 200;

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
    const { entry_type, expires, parent, rollout, ttl_seconds } = state.entry(sequence) ?? {};
    const hasExpired = typeof ttl_seconds === 'number' && state.expiresAt(sequence) === undefined;
    const isTakenBack = sequence > undo.to || hasExpired;
    if (sequence <= had) return isTakenBack;
    const start = rollout !== undefined && 'id' in rollout ? rollout.id : undefined;
    if (entry_type === 'Rollback') {
      if (!isTakenBack && expires === undefined) undo = { to: start ?? parent ?? -1, scope: before?.scope };
    } else if (!isTakenBack) return false;
    // The rollback of a scope does not undo what was in effect before that scope.
    else if (isDeepStrictEqual(after?.scope, undo.scope) && !isDeepStrictEqual(before?.scope, undo.scope))
      undo = { to: Infinity };
    // The waves of a rollout belong to its commit.
    else if (start !== undefined) undo = { ...undo, to: Math.min(undo.to, start) };
  }
  return false;
}
