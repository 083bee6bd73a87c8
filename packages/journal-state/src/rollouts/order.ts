/** The one order of nodes, for every kind of rollout and for its plan. */
import { waveSizes } from '../parse/waves.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { toEnd } from '../steps.ts';
import type { ComputeNodeId } from '../types.ts';
import type { NodeKind, RolloutFacts } from './facts.ts';
import { settingsOf } from './settings.ts';

type Nodes = readonly ComputeNodeId[];

/** A lower rank goes first. */
export const RANKS = { leaving: 0, needed: 1, ordinary: 2, server: 3 } as const;

export function rankOf(kind: NodeKind | undefined): number {
  if (kind?.isLeaving === true) return RANKS.leaving;
  if (kind?.isServer !== true) return RANKS.ordinary;
  return kind.isNeededFirst === true ? RANKS.needed : RANKS.server;
}

/**
 * Sorts the nodes of several virtual clusters. A change can be wrong in only one of them, so each wave has its share of all. Nodes that
 * get more items prove more, and go first.
 */
export function orderNodes(vclusters: Iterable<Nodes>, kinds: ReadonlyMap<ComputeNodeId, NodeKind>): Nodes {
  const byRank = (a: ComputeNodeId, b: ComputeNodeId): number => rankOf(kinds.get(a)) - rankOf(kinds.get(b));
  const byProof = (a: ComputeNodeId, b: ComputeNodeId): number =>
    (kinds.get(b)?.itemCount ?? 0) - (kinds.get(a)?.itemCount ?? 0) || (a < b ? -1 : 1);
  return [...vclusters]
    .flatMap((alike) =>
      alike
        .toSorted((a, b) => byRank(a, b) || byProof(a, b))
        .map((nodeId, at) => ({ nodeId, share: at / alike.length })),
    )
    .sort((a, b) => byRank(a.nodeId, b.nodeId) || a.share - b.share || byProof(a.nodeId, b.nodeId))
    .map(({ nodeId }) => nodeId);
}

export interface RolloutForecast {
  /** In their order. A similar node takes the place of one that is busy or off. */
  readonly canaries: Nodes;
  /** The nodes that go before and after the ordinary ones. */
  readonly first: Nodes;
  readonly last: Nodes;
  /** How many nodes have the change after each wave. */
  readonly waveSizes: readonly number[];
}

/** Predicts a rollout on a cluster whose nodes are all idle and connected. */
export function forecastOf(
  plan: RolloutPlan,
  { affected, isTogether, kinds, trials }: Pick<RolloutFacts, 'affected' | 'isTogether' | 'kinds' | 'trials'>,
): RolloutForecast {
  if (settingsOf(plan, isTogether).isTogether)
    return { canaries: [], first: [], last: [], waveSizes: [affected.length] };
  const sizes = waveSizes(plan.waves, affected.length);
  const [most = 1] = sizes;
  const ranked = (isWanted: (rank: number) => boolean): Nodes =>
    affected.filter((nodeId) => isWanted(rankOf(kinds?.get(nodeId))));
  const [first, last] = [ranked((rank) => rank < RANKS.ordinary), ranked((rank) => rank > RANKS.ordinary)];
  const others = last.length < affected.length ? ranked((rank) => rank <= RANKS.ordinary) : affected;
  const ofKinds = others.filter(limitPerKind(plan.rolling && kinds, most));
  const ofValues = trials
    ? toEnd(trials.limit(others.filter(trials.untriedAfter(ofKinds)), ofKinds, most))
    : [];
  return {
    canaries: [...ofKinds, ...ofValues],
    first,
    last: others === affected ? [] : last,
    waveSizes: sizes,
  };
}

/** Returns a filter that accepts at most `most` nodes of each kind. */
export function limitPerKind(kinds: RolloutFacts['kinds'], most: number): (nodeId: ComputeNodeId) => boolean {
  const counts = new Map<NodeKind | undefined, number>();
  return (nodeId) => {
    const count = (counts.get(kinds?.get(nodeId)) ?? 0) + 1;
    counts.set(kinds?.get(nodeId), count);
    return count <= most;
  };
}
