/** The versions of a rollout's change, as newer changes replace parts of it. */
import { canonicalJson } from '../canonical.ts';
import { assert } from '../errors.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { deltaIn, packParts, partsOf } from '../parse/change-parts.ts';
import { deltaSize, mapKinds } from '../parse/delta.ts';
import type { Change } from '../types.ts';

/** Returns the change of a rollout right after an entry, or its last version. */
export function changeAt(
  { id, revisions }: { readonly id: number; readonly revisions?: readonly number[] },
  entries: EntryLog,
  at = Infinity,
): Change {
  const { change } = entries.get(revisions?.findLast((each) => each <= at) ?? id);
  assert(change !== undefined, 'a rollout has a change');
  return change;
}

/** Returns the items of `before` that `after` lacks, or has with other fields. */
export function replacedPart(before: Change, after: Change): Change {
  const parts = Array.from(partsOf(before), ({ scope, delta }) => ({
    scope,
    delta: mapKinds((kind) => {
      const left = new Set(deltaIn(after, scope)?.[kind].map((item) => canonicalJson(item)));
      return delta[kind].filter((item) => !left.has(canonicalJson(item)));
    }),
  }));
  return { groups: [], moves: [], values: packParts(parts.filter(({ delta }) => deltaSize(delta) > 0)) };
}
