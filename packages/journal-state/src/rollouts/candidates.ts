/** Lists the nodes that can take a rolling plan now, the best one first, and gives them the free places. */
import type { ComputeNodeId } from '../types.ts';
import { kindOf, mustDrain, type Census } from './census.ts';
import { isReservedFor } from './drains.ts';

import { countedPasses } from './in-service.ts';
import { unprovenAmong } from './observers/proofs.ts';
import { rankOf, RANKS } from './order.ts';
import { rebootOf } from './settings.ts';

type Nodes = readonly ComputeNodeId[];

/** Returns the highest rank whose nodes may go now. */
export function openRank(census: Census): number {
  const { by, checking, phases } = census;
  const lowest = (...lists: readonly Nodes[]): number =>
    lists.reduce<number>(
      (least, list) => list.reduce((found, nodeId) => Math.min(found, rankOf(kindOf(census, nodeId))), least),
      RANKS.server,
    );
  const [underWay, late] = [
    lowest(checking, by.ready, by.arriving, by.idle, by.soon, by.unsure),
    [...by.busy, ...by.elsewhere],
  ];
  if (underWay < RANKS.server || lowest(late) < RANKS.ordinary) return Math.min(underWay, lowest(late));
  // The change can be the repair of the controller, without which no node can drain.
  return lowest(countedPasses(census)) < RANKS.server || census.rollout.end !== undefined
    ? RANKS.server
    : lowest(late.filter((nodeId) => phases.get(nodeId)?.name !== 'blocked'));
}

/** A change that has no canary yet can reserve a node that is drained anyway, unless an observer needs that node back in service. */
function laterCanaries({ by, down, drains, facts, rollout }: Census): Nodes {
  const isExamined = (nodeId: ComputeNodeId): boolean =>
    facts.open.some((other) => {
      const place = other.reached.get(nodeId);
      return (
        place !== undefined &&
        place.result === undefined &&
        (place.isCanary === true || other.survey?.nodes.includes(nodeId))
      );
    });
  return down.filter(
    (nodeId) =>
      rollout.waiting?.has(nodeId) === true &&
      !by.held.includes(nodeId) &&
      !drains.progressOf(rollout).isProven(nodeId) &&
      (isReservedFor(rollout, nodeId) ||
        (drains.canStay(nodeId) && !drains.isHidden(rollout, nodeId) && !isExamined(nodeId))),
  );
}

/** One proof runs at a time, and the nodes that wait for a later one must not take the places of the others. */
function withoutUnproven(census: Census, nodes: Nodes): Nodes {
  const { survey } = census.rollout;
  if (survey?.reserves !== true) return nodes;
  const unproven = new Set(unprovenAmong(census, nodes));
  const isPrepared = (nodeId: ComputeNodeId): boolean =>
    survey.phase === 'wave' && survey.nodes.includes(nodeId);
  return nodes.filter((nodeId) => !unproven.has(nodeId) || isPrepared(nodeId));
}

/** A reserved node goes first. The sample of a survey is next, and a node that is set aside is last. Drained nodes keep their order. */
export function candidatesOf(census: Census): Nodes {
  const { by, down, facts, phases, rollout, settings } = census;
  const needsPlace = (nodeId: ComputeNodeId): boolean =>
    mustDrain(census, nodeId) && phases.get(nodeId)?.isDown !== true;
  const [free, later] = [[...by.ready, ...by.arriving, ...by.idle], laterCanaries(census)];
  const all = withoutUnproven(census, [...new Set([...free, ...later])]).filter(
    (nodeId) => down.length < settings.maxDown || !needsPlace(nodeId),
  );
  if (all.length === 0) return all;
  const [rank, isFree] = [openRank(census), new Set(free)];
  const meritOf = (nodeId: ComputeNodeId): number => {
    if (isReservedFor(rollout, nodeId)) return isFree.has(nodeId) ? 2 : 0;
    if (facts.open.some(({ reached }) => reached.get(nodeId)?.result === 'aside')) return -2;
    return isFree.has(nodeId) ? Number(rollout.survey?.nodes.includes(nodeId) === true) : -1;
  };
  const drainedSince = (nodeId: ComputeNodeId): number => {
    const phase = phases.get(nodeId);
    return phase?.name === 'drained' ? phase.sinceMs : Number.MAX_SAFE_INTEGER;
  };
  return all
    .filter((nodeId) => isReservedFor(rollout, nodeId) || rankOf(kindOf(census, nodeId)) <= rank)
    .map((nodeId) => ({ nodeId, merit: meritOf(nodeId), sinceMs: drainedSince(nodeId) }))
    .sort((a, b) => b.merit - a.merit || a.sinceMs - b.sinceMs)
    .map(({ nodeId }) => nodeId);
}

/** Returns the nodes for which this rollout, and each other one of the same drain, has a place. */
export function withinPlaces(census: Census, allowed: Nodes): Nodes {
  const { checking, down, drains, phases, rollout, settings } = census;
  const isServer = (nodeId: ComputeNodeId): boolean =>
    rebootOf(rollout.plan, nodeId) !== undefined && kindOf(census, nodeId).isServer;
  const [{ activity }, server] = [drains, allowed.find(isServer)];
  if (activity === 'server' || (server !== undefined && activity !== 'none')) return [];
  const own = settings.maxDown - checking.filter((nodeId) => rollout.reached.get(nodeId)?.drains).length;
  let [taken, added] = [0, 0];
  return (server === undefined ? allowed : [server]).filter((nodeId) => {
    if (!mustDrain(census, nodeId)) return true;
    const isDown = phases.get(nodeId)?.isDown === true;
    if (taken >= own || (!isDown && added >= settings.maxDown - down.length)) return false;
    // An idle node loses nothing by that wait.
    if (phases.get(nodeId)?.name === 'idle' && drains.expectsRider(rollout, nodeId)) return false;
    if (drains.ridersOf(rollout, nodeId).some((rider) => taken >= drains.progressOf(rider).room))
      return false;
    if (!isDown && drains.followersOf(rollout, nodeId).some((other) => added >= drains.placesOf(other)))
      return false;
    taken += 1;
    added += Number(!isDown);
    return true;
  });
}
