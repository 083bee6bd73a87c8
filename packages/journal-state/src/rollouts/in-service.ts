/**
 * A node that its scheduler has out of service runs no jobs, so its success says nothing about the nodes that do. It waits until a
 * working node has passed, and does not count toward a wave or the commit. If no working node is connected, as in a maintenance or a
 * change of that one node, nothing better is available and it counts.
 */
import type { ComputeNodeId } from '../types.ts';
import type { Census } from './census.ts';
import type { NodeKind, NodeVerdict, RolloutDecision } from './facts.ts';
import { rankOf, RANKS } from './order.ts';
import { hasNotReturned, warnsOfOutage } from './reports.ts';

type Nodes = readonly ComputeNodeId[];
type Grouping = (kind: NodeKind | undefined) => unknown;

const HELD: NodeVerdict = { state: 'pending', output: 'is out of service, and waits for a working node' };

const byKind: Grouping = (kind) => kind;
const byRank: Grouping = (kind) => rankOf(kind) === RANKS.server;

/** A node's own report is more recent than an observer's, but it has one before its wave only if it must drain. */
function isOutOfService({ facts, nodes, rollout }: Census, nodeId: ComputeNodeId): boolean {
  const verdict = nodes.get(nodeId);
  if (rollout.reached.has(nodeId)) return warnsOfOutage(verdict?.output);
  return facts.reportOf(nodeId).isOutOfService || facts.isOutOfService?.(nodeId) === true;
}

/** Returns a test whether a node is out of service, while a working node of its group has passed or still can. */
function standInTest(census: Census, groupOf: Grouping): (nodeId: ComputeNodeId) => boolean {
  const groupOfNode = (nodeId: ComputeNodeId): unknown => groupOf(census.facts.kinds?.get(nodeId));
  let working: Set<unknown> | undefined;
  const findWorking = (): Set<unknown> => {
    const groups = new Set<unknown>();
    const off = new Set(census.by.off);
    for (const [nodeId, { state }] of census.nodes)
      if (
        ['pending', 'waiting', 'checking', 'passed'].includes(state) &&
        !off.has(nodeId) &&
        !isOutOfService(census, nodeId)
      )
        groups.add(groupOfNode(nodeId));
    return groups;
  };
  return (nodeId) => isOutOfService(census, nodeId) && (working ??= findWorking()).has(groupOfNode(nodeId));
}

/** Returns the nodes whose success counts for the other nodes of their group, by default their kind. */
export function witnessesIn(census: Census, groupOf: Grouping = byKind): Nodes {
  const hasStandIn = standInTest(census, groupOf);
  return census.passed.filter((nodeId) => !hasStandIn(nodeId));
}

/** Returns the nodes that count toward the size of a wave and toward the commit. */
export const countedPasses = (census: Census): Nodes => witnessesIn(census, byRank);

/** Moves the nodes that must wait for a working node to `by.held`. */
export function holdBack(census: Census): void {
  const { by, facts, nodes, remaining, rollout, settings } = census;
  if (settings.isTogether || rollout.isResting === true) return;
  const closed = remaining.filter(
    (nodeId) => isOutOfService(census, nodeId) && rollout.waiting?.get(nodeId)?.reservedMs === undefined,
  );
  if (closed.length === 0) return;
  const held = new Set(
    [byKind, byRank].flatMap((groupOf) => {
      const groupOfNode = (nodeId: ComputeNodeId): unknown => groupOf(facts.kinds?.get(nodeId));
      const tried = new Set(witnessesIn(census, groupOf).map(groupOfNode));
      const hasStandIn = standInTest(census, groupOf);
      // The working nodes wait for a node of an earlier rank.
      return closed.filter(
        (nodeId) =>
          hasStandIn(nodeId) &&
          !tried.has(groupOfNode(nodeId)) &&
          (groupOf === byKind || rankOf(facts.kinds?.get(nodeId)) >= RANKS.ordinary),
      );
    }),
  );
  for (const list of [by.ready, by.arriving, by.idle, by.busy, by.elsewhere]) {
    const others = list.filter((nodeId) => !held.has(nodeId));
    for (const nodeId of list.splice(0)) if (held.has(nodeId)) by.held.push(nodeId);
    for (const nodeId of others) list.push(nodeId);
  }
  for (const nodeId of by.held) nodes.set(nodeId, HELD);
}

/**
 * A script that replaces the reason of each drain looks like a person, and would take the cluster out of service wave by wave. So
 * such nodes have the same budget as failures, and at least one. A person who resumes the rollout accepts the lost nodes of the waves so far.
 */
export function pauseForLostNodes(census: Census): RolloutDecision | undefined {
  const { nodes, passed, remaining, rollout, settings } = census;
  if (rollout.isPaused || remaining.length === 0) return undefined;
  const lost = passed.filter(
    (nodeId) =>
      hasNotReturned(nodes.get(nodeId)) &&
      (rollout.reached.get(nodeId)?.wave ?? 0) >= (rollout.unknown?.entry ?? 0),
  );
  if (lost.length <= Math.max(1, settings.maxFailed)) return undefined;
  const reason = `${String(lost.length)} nodes have not returned to service after their drain`;
  return { reason, step: 'pause', unknown: true };
}
