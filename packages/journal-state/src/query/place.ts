/** Decides whether an operation has reached some scopes. A search and an operation can each name 250,000 nodes. */
import { hashOfScope, NODE_SET_HASH } from '../log/operation-log.ts';
import { nodeSetOf, type NodeSet } from '../parse/node-set.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { AdminOperation, ComputeNodeId, Scope, Timestamp } from '../types.ts';
import { SKIPS_PER_PAUSE } from './scan.ts';

/** Most records repeat a few lists of nodes. */
const KNOWN_LISTS_MAX = 16;

export interface SearchedPlace {
  /** The hashes of all scopes that can match. Undefined if there are too many. */
  readonly hashes: ReadonlySet<number> | undefined;
  readonly hasReached: (operation: AdminOperation) => Steps<boolean>;
}

/** Like `Array.some`, with pauses. */
function* some<Item>(items: Iterable<Item>, isMatch: (item: Item) => boolean): Steps<boolean> {
  let seen = 0;
  for (const item of items) {
    if (isMatch(item)) return true;
    if ((seen += 1) % SKIPS_PER_PAUSE === 0) yield undefined;
  }
  return false;
}

const each = <Item>(items: Iterable<Item>, visit: (item: Item) => void): Steps<boolean> =>
  some(items, (item) => (visit(item), false));

export function* placeOf(tables: Tables, scopes: readonly Scope[]): Steps<SearchedPlace> {
  const nodes = new Set<ComputeNodeId>();
  const vclusters = new Set<string>();
  /** The virtual clusters in which one of the nodes has ever been. */
  const homes = new Set<string>();
  const hashes = new Set([NODE_SET_HASH, hashOfScope('Global')]);
  let hasGlobal = false;
  yield* each(scopes, (scope) => {
    hashes.add(hashOfScope(scope));
    if (scope === 'Global') hasGlobal = true;
    else if ('VCluster' in scope) vclusters.add(scope.VCluster);
    else {
      nodes.add(scope.Node);
      for (const { vcluster_id } of tables.nodes.assignmentsOf(scope.Node))
        if (vcluster_id !== null) homes.add(vcluster_id);
    }
  });
  for (const VCluster of homes) hashes.add(hashOfScope({ VCluster }));

  const times = new Map<number, Timestamp>();
  const timeOf = (sequence: number): Timestamp => {
    const time = times.get(sequence) ?? tables.entries.get(sequence).timestamp;
    times.set(sequence, time);
    return time;
  };
  const homeOf = (id: ComputeNodeId, time: Timestamp): string =>
    tables.nodes.assignmentsOf(id).findLast(({ at }) => at < 0 || timeOf(at) <= time)?.vcluster_id ?? '';

  const lists = new Map<string, readonly ComputeNodeId[]>();
  /** Returns the nodes of a list that have ever been in one of the virtual clusters. */
  function* membersIn(list: string, set: NodeSet): Steps<readonly ComputeNodeId[]> {
    const known = lists.get(list);
    if (known !== undefined) return known;
    const members: ComputeNodeId[] = [];
    yield* each(set, (id) => {
      if (tables.nodes.assignmentsOf(id).some(({ vcluster_id }) => vclusters.has(vcluster_id ?? '')))
        members.push(id);
    });
    if (lists.size >= KNOWN_LISTS_MAX) lists.clear();
    lists.set(list, members);
    return members;
  }

  function* hasReached({ occurred_at, operation_type, scope }: AdminOperation): Steps<boolean> {
    // The registry uses the global scope for attempts of unknown machines.
    if (scope === 'Global') return operation_type !== 'Enrollment' || hasGlobal;
    if ('VCluster' in scope) {
      const { VCluster } = scope;
      if (vclusters.has(VCluster)) return true;
      return homes.has(VCluster) && (yield* some(nodes, (id) => homeOf(id, occurred_at) === VCluster));
    }
    const isAtHome = (id: ComputeNodeId): boolean => vclusters.has(homeOf(id, occurred_at));
    const set = nodeSetOf(scope);
    if (set === undefined) return nodes.has(scope.Node) || (vclusters.size > 0 && isAtHome(scope.Node));
    const isCheaperByName = nodes.size * set.ranges.length < set.size;
    if (yield* isCheaperByName ? some(nodes, (id) => set.has(id)) : some(set, (id) => nodes.has(id)))
      return true;
    return vclusters.size > 0 && (yield* some(yield* membersIn(scope.Node, set), isAtHome));
  }
  return { hashes: vclusters.size > 0 ? undefined : hashes, hasReached };
}
