/** The moments of the nodes in the waves of a rollout. */
import type { LayerScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, EntrySeq } from '../types.ts';
import { Moment } from './moment.ts';

/** A change that is not committed, and the entry that contains it. */
export interface Staged {
  readonly id: EntrySeq;
  readonly change: Change;
}

/** Returns the change that a wave has given to a node, right after an entry or now. Other scopes have none. */
export function stagedAt(
  { entries, rollouts }: Tables,
  scope: LayerScope,
  at = Infinity,
): Staged | undefined {
  if (scope === 'Global' || !('Node' in scope)) return undefined;
  for (const record of rollouts.all.values()) {
    if (record.id >= at || (record.end !== undefined && record.end <= at)) continue;
    const reach = rollouts.reachOf(record, entries);
    const wave = reach.reached.get(scope.Node)?.wave;
    if (wave !== undefined && wave <= at) return reach;
  }
  return undefined;
}

/** Returns the moment right after an entry, or now, with the change of a rollout on top. */
export const momentWith = (tables: Tables, staged: Staged | undefined, at?: number): Moment =>
  new Moment(
    tables,
    at,
    staged && {
      change: staged.change,
      entry_type: 'Commit',
      parent: null,
      scope: 'Global',
      sequence: staged.id,
      state_delta: null,
    },
  );
