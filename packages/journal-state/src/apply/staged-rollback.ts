/**
 * A rollout commits values, so a rollback in waves becomes a change that lists what the rollback would write. If a plain commit of
 * these values would lose a TTL or pin a kept value, the change gets the field `restores`.
 */
import type { CommitChange } from './change.ts';
import { inverseSteps } from './inverse.ts';
import { canonicalJson } from '../canonical.ts';
import type { KeyVersion } from '../config/cell.ts';
import { itemDeclaring } from '../config/resolve.ts';
import { restoredVersions } from '../config/restored-versions.ts';
import type { Moment } from '../moment/moment.ts';
import { packParts, type ChangePart } from '../parse/change-parts.ts';
import { compareKeys, mapKinds } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import { scopesIn } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, DeltaItem, NewConfigEntry } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { rollbackReference } from '../rollouts/rollback-reference.ts';

const hadTtl = ({ expirations, fold }: Tables, { setBy }: KeyVersion): boolean =>
  (expirations.dueMs(setBy) ?? fold.endedBy(setBy)) !== undefined;

export const nothingToRollOut = (parent: number | null): string =>
  `nothing to roll out: the configuration is as after entry ${String(parent)}`;

/** Returns an undo in the form for a rollout, which lists the earlier values. Returns other commands unchanged. */
export function undoAsValues(command: CommitChange): CommitChange {
  const { undoes, ...change } = command.change;
  if (undoes === undefined) return command;
  const { message = `undoes ${String(undoes)}` } = command;
  return { ...command, change, message, policy_ref: rollbackReference(undoes - 1) };
}

/** `after`: the present moment with the rollback on top. Returns a reason if there can be no such rollout. */
export function* stagedRollbackSteps(
  now: Moment,
  after: Moment,
  entry: NewConfigEntry,
  rollout: RolloutPlan,
): Steps<CommitChange | string> {
  const { author, parent, message = `back to entry ${String(parent)}` } = entry;
  const parts: ChangePart[] = [];
  let isPlain = true;
  for (const scope of scopesIn(entry.scope)) {
    const layer = after.layer(scope);
    const cells = layer.keysWrittenSince(now.layer(scope)).flatMap((of) => layer.cell(of) ?? []);
    const delta = mapKinds((): DeltaItem[] => []);
    for (const cell of cells.sort((a, b) => compareKeys(a.of.key, b.of.key))) {
      const { of, declared, isKept, isUnset } = cell;
      const isTemporary = !isUnset && hadTtl(now.tables, cell);
      if (isKept && isTemporary)
        return `${of.kind} ${of.key} was inherited with a TTL, and this scope would keep it without one: choose other keys with --only, or pass --now`;
      isPlain &&= !isKept && !isTemporary;
      delta[of.kind].push(itemDeclaring(of.key, declared));
    }
    if (cells.length > 0) parts.push({ scope, delta });
    yield;
  }
  if (parts.length === 0) return nothingToRollOut(parent);
  const restoring = !isPlain && parent !== null && { restores: parent };
  return {
    author,
    change: { groups: [], moves: [], ...restoring, values: packParts(parts) },
    message,
    rollout,
    type: 'CommitChange',
  };
}

/** Adds `restores` to a change that needs it, if its values are those that undo the entry after `target`. */
export function* stagedUndoSteps(tables: Tables, change: Change, target: number): Steps<Change> {
  for (const [, version] of restoredVersions(tables.scopes, change, target)) {
    yield;
    if (version.isKept !== true && !hadTtl(tables, version)) continue;
    const { values } = yield* inverseSteps(tables, entrySeq(target + 1));
    return canonicalJson(values) === canonicalJson(change.values)
      ? { ...change, restores: entrySeq(target) }
      : change;
  }
  return change;
}
