/** A rollout commits values, so a rollback in waves becomes a change that declares what the rollback would write. */
import type { CommitChange } from '../apply/change.ts';
import { itemDeclaring } from '../config/resolve.ts';
import type { Moment } from '../moment/moment.ts';
import { packParts, type ChangePart } from '../parse/change-parts.ts';
import { compareKeys, mapKinds } from '../parse/delta.ts';
import { scopesIn } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import type { DeltaItem, NewConfigEntry } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';

/** `after`: the present moment with the rollback on top. Returns a reason if no commit has the same result. */
export function* stagedRollbackSteps(
  now: Moment,
  after: Moment,
  entry: NewConfigEntry,
  rollout: RolloutPlan,
): Steps<CommitChange | string> {
  const { author, parent, message = `back to entry ${String(parent)}` } = entry;
  const parts: ChangePart[] = [];
  const lasting = new Set<number>();
  for (const scope of scopesIn(entry.scope)) {
    const layer = after.layer(scope);
    const cells = layer.keysWrittenSince(now.layer(scope)).flatMap((of) => layer.cell(of) ?? []);
    const delta = mapKinds((): DeltaItem[] => []);
    for (const { of, declared, isKept, isUnset, setBy } of cells.sort((a, b) =>
      compareKeys(a.of.key, b.of.key),
    )) {
      if (isKept || (!isUnset && !lasting.has(setBy) && now.tables.entries.get(setBy).ttl_seconds !== null))
        return `${of.kind} ${of.key} would ${isKept ? 'be kept until a wider scope changes it' : 'have a TTL'}, which a rollout cannot declare: roll back without --rollout, or choose keys with --only`;
      lasting.add(setBy);
      delta[of.kind].push(itemDeclaring(of.key, declared));
    }
    if (cells.length > 0) parts.push({ scope, delta });
    yield;
  }
  if (parts.length === 0) return `nothing to roll out: the configuration is as after entry ${String(parent)}`;
  return {
    author,
    change: { groups: [], moves: [], values: packParts(parts) },
    message,
    rollout,
    type: 'CommitChange',
  };
}
