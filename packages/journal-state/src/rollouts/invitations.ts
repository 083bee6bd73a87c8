/**
 * Decides how many nodes stop accepting jobs.
 *
 * A node that has waited for its jobs keeps its drain until a place is free, and does no work meanwhile. So the leader invites only as
 * many busy nodes as the places can serve. Long jobs go first: they decide when the rollout ends, and hardly add to the queue.
 */
import type { RolloutPlan } from '../rollout-types.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import type { Census } from './census.ts';
import { rebootOf, settingsOf } from './settings.ts';

type Nodes = readonly ComputeNodeId[];

/** A draining node that is shared between jobs leaves processors unused, so at most this many drain for each place of `maxDown`. */
export const INVITED_PER_PLACE = 32;
/** How long a node usually keeps its place. */
const TURN_SECONDS = { reboot: 600, other: 60 };

/** Returns the most nodes that stop accepting jobs at a time, if `count` of the rollout's `total` nodes must drain. */
export function mostDraining(plan: RolloutPlan, count: number, total: number): number {
  const { maxDown, maxDraining } = settingsOf(plan);
  const beforeCommit = (INVITED_PER_PLACE + 1) * maxDown;
  // The commit comes when half of the nodes have passed, and invites all others.
  const afterCommit = Math.floor(total / 2);
  return Math.min(count, maxDraining, Math.max(beforeCommit, afterCommit));
}

const askingRollouts = ({ facts }: Census): readonly ActiveRollout[] =>
  [...facts.open, ...facts.returning].filter(({ isPaused }) => !isPaused);

/** Returns the rollout's nodes that any rollout has asked to drain, or keeps out of service. */
function closedNodes(census: Census): Set<ComputeNodeId> {
  const { by, down, remaining } = census;
  const off = new Set(by.off);
  const asking = askingRollouts(census);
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

/** Returns the chance that a busy node needs a place within one turn, if its jobs can end at any time until their limit. */
function loadOf({ facts }: Census, asking: readonly ActiveRollout[], nodeId: ComputeNodeId): number {
  const plans = asking.filter(({ waiting }) => waiting?.has(nodeId)).map(({ plan }) => plan);
  const live = plans.filter((plan) => rebootOf(plan, nodeId) === undefined);
  // One drain serves all rollouts, and one reboot all that need it.
  const turnSeconds =
    live.length * TURN_SECONDS.other + (live.length < plans.length ? TURN_SECONDS.reboot : 0);
  const { endsAt = Infinity } = facts.reportOf(nodeId).turn ?? {};
  // A job that is long past its limit is stuck, and must not stop the drains of the other nodes.
  return turnSeconds / Math.max(turnSeconds, Math.abs(endsAt - facts.nowMs / 1_000), 1);
}

/** Returns the busy nodes among these that can expect a place when their jobs end. All rollouts of these nodes share the places. */
export function withinPace(census: Census, nodes: Nodes): Nodes {
  if (nodes.length === 0) return nodes;
  const { by, down, facts, settings } = census;
  const asking = askingRollouts(census);
  const invited = new Set<ComputeNodeId>();
  for (const { waiting = [] } of asking)
    for (const [nodeId, turn] of waiting) if (turn.invited && census.nodes.has(nodeId)) invited.add(nodeId);
  const skipped = new Set([...down, ...by.off, ...by.unsure]);
  let load = 0;
  for (const nodeId of invited) {
    const state = skipped.has(nodeId) ? undefined : facts.reportOf(nodeId).turn?.state;
    if (state === 'drained') load += 1;
    else if (state === 'busy') load += loadOf(census, asking, nodeId);
  }
  return nodes
    .map((nodeId) => ({ nodeId, own: invited.has(nodeId) ? 0 : loadOf(census, asking, nodeId) }))
    .sort((a, b) => a.own - b.own)
    .filter(({ own }) => {
      const hasRoom = own === 0 || load < settings.maxDown;
      load += own;
      return hasRoom;
    })
    .map(({ nodeId }) => nodeId);
}
