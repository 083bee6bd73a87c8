/** Tells a declaration that was undone from one that a later change has replaced or ended. */
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import type { JournalState } from '@pact-journal/journal-state';
import { isDeepStrictEqual } from 'node:util';

const CHANGES_MAX = 200;

/** Returns what became of the declaration of a path that a node had at the entry `had`, or undefined if the log does not show it. */
export function fateOf(
  state: JournalState,
  Node: string,
  key: string,
  had: number,
): 'undone' | 'dropped' | undefined {
  // The journal was restored from an older backup.
  if (had >= state.entryCount) return 'undone';
  const search = { kind: 'files', key, scope: { Node }, limit: CHANGES_MAX } as const;
  const changes = [...state.search.valueChanges(search)].filter((change) => change !== undefined).reverse();
  const [newest] = changes;
  if (newest === undefined || newest.sequence <= had) return undefined;
  // A variable can have changed the output of a template after the undo.
  const undone = newest.after !== null && fileSpecOf(newest.after).template === true ? undefined : 'undone';
  let undo: { readonly to: number; readonly scope?: unknown } = { to: Infinity };
  for (const { sequence, before, after } of changes) {
    const { entry_type, expires, parent, rollout, ttl_seconds } = state.entry(sequence) ?? {};
    const hasExpired = typeof ttl_seconds === 'number' && state.expiresAt(sequence) === undefined;
    const isUndone = sequence > undo.to || hasExpired;
    if (sequence <= had) return isUndone ? undone : 'dropped';
    const start = rollout !== undefined && 'id' in rollout ? rollout.id : undefined;
    if (entry_type === 'Rollback') {
      if (!isUndone && expires === undefined) undo = { to: start ?? parent ?? -1, scope: before?.scope };
    } else if (!isUndone) return 'dropped';
    // The rollback of a scope does not undo what was in effect before that scope.
    else if (isDeepStrictEqual(after?.scope, undo.scope) && !isDeepStrictEqual(before?.scope, undo.scope))
      undo = { to: Infinity };
    // The waves of a rollout belong to its commit.
    else if (start !== undefined) undo = { ...undo, to: Math.min(undo.to, start) };
  }
  return undefined;
}
