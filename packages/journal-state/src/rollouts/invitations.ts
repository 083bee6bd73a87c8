/**
 * Decides how many nodes stop accepting jobs.
 *
 * A node that has waited for its jobs keeps its drain until a place is free, and does no work meanwhile. So the leader invites only as
 * many busy nodes as the places can serve. Long jobs go first: they decide when the rollout ends, and hardly add to the queue.
 */
import type { RolloutPlan } from '../rollout-types.ts';
import type { ComputeNodeId } from '../types.ts';
import type { Census } from './census.ts';
import { rebootOf, settingsOf } from './settings.ts';

type Nodes = readonly ComputeNodeId[];

/** A draining node that is shared between jobs leaves processors unused, so at most this many drain for each place of `maxDown`. */
export const INVITED_PER_PLACE = 32;
/** How long a node usually keeps its place. */
const TURN_SECONDS = { reboot: 600, other: 60 };

/** Returns the most nodes that stop accepting jobs at a time, if `count` of them must drain. */
export function mostDraining(plan: RolloutPlan, count: number): number {
  const { maxDown, maxDraining } = settingsOf(plan);
  return Math.min(count, maxDraining, (INVITED_PER_PLACE + 1) * maxDown);
}

/** Returns the rollout's nodes that any rollout has asked to drain, or keeps out of service. */
function closedNodes({ by, down, facts, remaining }: Census): Set<ComputeNodeId> {
  const off = new Set(by.off);
  const asking = [...facts.open, ...facts.returning].filter(({ isPaused }) => !isPaused);
  const isInvited = (nodeId: ComputeNodeId): boolean =>
    !off.has(nodeId) && asking.some(({ waiting }) => waiting?.get(nodeId)?.invited !== undefined);
  return new Set([...down, ...remaining.filter(isInvited)]);
}

/** Returns how many nodes a proof can reserve within `max_draining`. */
export const drainingRoom = (census: Census): number =>
  census.settings.maxDraining === Infinity
    ? Infinity
    : census.settings.maxDraining - closedNodes(census).size;

/** Returns the nodes for which `max_draining` has room. A node that already accepts no jobs needs none. */
export function withinDraining(census: Census, nodes: Nodes): Nodes {
  const { rollout, settings } = census;
  if (settings.maxDraining === Infinity) return nodes;
  const { nodes: sample = [], peers = [], reserves } = rollout.survey ?? {};
  const closed = new Set([...closedNodes(census), ...(reserves ? [...sample, ...peers] : [])]);
  return nodes.filter(
    (nodeId) => closed.has(nodeId) || (closed.size < settings.maxDraining && closed.add(nodeId)),
  );
}

/** Returns the busy nodes among these that can expect a place when their jobs end. */
export function withinPace(census: Census, nodes: Nodes): Nodes {
  if (nodes.length === 0) return nodes;
  const { by, facts, rollout, settings } = census;
  /** The chance that the node needs a place within one turn, if its jobs can end at any time until their limit. */
  const loadOf = (nodeId: ComputeNodeId): number => {
    const { endsAt = Infinity } = census.nodes.get(nodeId) ?? {};
    const turnSeconds = TURN_SECONDS[rebootOf(rollout.plan, nodeId) ? 'reboot' : 'other'];
    return turnSeconds / Math.max(turnSeconds, endsAt - facts.nowMs / 1_000);
  };
  const closed = closedNodes(census);
  const queued = by.ready.filter((nodeId) => closed.has(nodeId)).length;
  let load = by.busy.reduce((sum, nodeId) => sum + (closed.has(nodeId) ? loadOf(nodeId) : 0), queued);
  return nodes
    .map((nodeId) => ({ nodeId, own: closed.has(nodeId) ? 0 : loadOf(nodeId) }))
    .sort((a, b) => a.own - b.own)
    .filter(({ own }) => {
      const hasRoom = own === 0 || load < settings.maxDown;
      load += own;
      return hasRoom;
    })
    .map(({ nodeId }) => nodeId);
}
