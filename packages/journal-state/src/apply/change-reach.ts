/** Decides whose rights and approval a change of several scopes needs. */
import { twoPersonVCluster } from './approval.ts';
import { changesInputs, protectedReaders } from '../policy/reach.ts';
import { scopesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ComputeNodeId, Scope } from '../types.ts';

/**
 * Returns the scopes on which a change has an effect, for rights and approvals. A group counts as its nodes, before and after the
 * change. If it has none, it counts as the global scope, because any node can join it.
 */
export function reachOf({ groups }: Pick<Tables, 'groups'>, change: Change): readonly Scope[] {
  const nodes = (names: readonly ComputeNodeId[]): readonly Scope[] => names.map((Node) => ({ Node }));
  const membersOf = (name: string): readonly Scope[] => {
    const all = [
      ...(groups.get(name) ?? []),
      ...(change.groups.find((group) => group.name === name)?.nodes ?? []),
    ];
    return all.length === 0 ? ['Global'] : nodes(all);
  };
  return [
    ...change.values.flatMap(({ scope }) =>
      scope !== 'Global' && 'Group' in scope ? membersOf(scope.Group) : scopesIn(scope),
    ),
    ...(change.policies ?? []).map(({ vcluster_id }) => ({ VCluster: vcluster_id })),
    ...change.groups.flatMap(({ name }) => membersOf(name)),
    ...change.moves.flatMap((move) => [
      ...nodes(move.nodes),
      ...[move.from, move.to].flatMap((VCluster) => (VCluster === null ? [] : [{ VCluster }])),
    ]),
  ];
}

/** Returns true if the change has an effect in a virtual cluster that requires a second person. */
export function wantsApproval(tables: Tables, change: Change): boolean {
  return (
    tables.policies.twoPersons.size > 0 &&
    (reachOf(tables, change).some((scope) => twoPersonVCluster(tables, scope) !== undefined) ||
      protectedReaders(tables, () => changesInputs(tables, change)).length > 0)
  );
}
