/** Decides which nodes revert or reboot next, after the undo of a rollout or of a replaced part of it. */
import type { Steps } from '../steps.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId, JournalCommand } from '../types.ts';
import { isConnected, isSilentFor, isUnseenFor } from './deadlines.ts';
import { decodedReports } from './decoded-report.ts';
import { Drains } from './drains.ts';
import {
  commandOf,
  NODES_PER_STEP,
  type SharedFacts,
  type RolloutDecision,
  type RolloutFacts,
} from './facts.ts';
import { owesReboot, phaseOf, PHASES, type NodePhase } from './phases.ts';
import { rebootOf, settingsOf } from './settings.ts';
import { checkedAs, wasDrained } from '../tables/rollout-nodes.ts';

interface WayBackFacts extends Pick<RolloutFacts, 'nowMs' | 'sightings' | 'isInEmergency'> {
  /** Since when this leader has watched the nodes. A rolling plan does not wait for a node that has been silent for long. */
  readonly watchedSinceMs?: number;
  /** Returns true for a removed or decommissioned node. */
  readonly isGone: (nodeId: ComputeNodeId) => boolean;
  /** Later commits have replaced the whole change, so a revert changes no value. @internal */
  readonly isReplaced?: boolean;
}

type Facts = Omit<WayBackFacts, 'sightings'> & SharedFacts;

/** The nodes that no longer have the change. */
interface Reverted {
  /** They can reboot now, and are out of service or still have jobs. */
  readonly drained: ComputeNodeId[];
  readonly working: ComputeNodeId[];
  /** Their reboot is over. */
  readonly back: ComputeNodeId[];
  readonly counts: { open: number; rebooting: number; down: number };
}

/** A node counts as down unless the leader has seen otherwise, so a new leader keeps the limit. */
function* revertedNodes(rollout: ActiveRollout, facts: Facts): Steps<Reverted> {
  const { end, plan, reached, waiting } = rollout;
  const { bootMs, silentMs } = settingsOf(plan).limits;
  const found: Reverted = { drained: [], working: [], back: [], counts: { open: 0, rebooting: 0, down: 0 } };
  const { counts } = found;
  let count = 0;
  for (const [nodeId, { wasOff, bootBack }] of reached) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (wasOff || facts.isGone(nodeId) || waiting?.has(nodeId) === true) continue;
    const report = facts.reportOf(nodeId);
    const { boot, check, isOutdated, turn } = report;
    // It might never report its reboot, and must not hold up the others.
    if (isOutdated) continue;
    if (rebootOf(plan, nodeId) === undefined) {
      // The node replaces this report once it has reverted and resumed.
      if (turn?.state === 'drained' && !isUnseenFor(facts, report, silentMs)) counts.down += 1;
      continue;
    }
    if (plan.rolling && isSilentFor(facts, nodeId, bootMs)) continue;
    const isSilent = isUnseenFor(facts, report, silentMs / 2);
    const code = check?.rollout === end ? report.code : undefined;
    if (!owesReboot(rollout, nodeId, report)) {
      if (check?.state !== 'passed') continue;
      found.back.push(nodeId);
      counts.down += Number(isSilent);
      continue;
    }
    counts.open += 1;
    if (isSilent || bootBack !== undefined || code !== 'awaitsReboot') counts.down += 1;
    if (bootBack !== undefined) counts.rebooting += 1;
    else if (!boot || !isConnected(facts, report) || facts.isInEmergency(nodeId)) continue;
    else if (code === 'awaitsReboot') found.working.push(nodeId);
    else if (code === 'drained') found.drained.push(nodeId);
  }
  return found;
}

/** Returns true if the node will go straight to the values of the rollout that has replaced these. */
function awaitsSuccessor({ successor }: ActiveRollout, { open }: Facts, nodeId: ComputeNodeId): boolean {
  const newer = open.find(({ id }) => id === successor);
  return newer !== undefined && (newer.end === undefined || newer.waiting?.has(nodeId) === true);
}

function hasJustPassed(
  { id, partOf = id, reached }: ActiveRollout,
  { reportOf }: Facts,
  nodeId: ComputeNodeId,
): boolean {
  const place = reached.get(nodeId);
  const { check } = reportOf(nodeId);
  return (
    place !== undefined &&
    place.result === undefined &&
    check?.rollout === checkedAs(partOf, place) &&
    check.state === 'passed'
  );
}

/** Returns true if a node that still has the change needs no drain, or cannot wait for one, possibly because of that change. */
function mustRevertNow(
  rollout: ActiveRollout,
  facts: Facts,
  nodeId: ComputeNodeId,
  { name }: NodePhase,
): boolean {
  const { id, partOf = id, plan, reached } = rollout;
  const { check, code, isKnown, isOutdated } = facts.reportOf(nodeId);
  const hasReported = isKnown || name === 'off';
  if ((check?.rollout === partOf && check.state === 'failed') || facts.isGone(nodeId) || isOutdated)
    return true;
  // Without a result, it is still drained or lacks the change. The check of a replaced part continues with the rest of its rollout.
  const isBeingChecked =
    facts.open.some((rest) => rest.id === partOf) && name !== 'off' && code !== 'draining';
  if (reached.get(nodeId)?.result === undefined && hasReported && !isBeingChecked) return true;
  // No user's job has started on a reserved canary since its change, and the observer waits to test its revert.
  const whole = facts.returning.find((each) => each.id === partOf);
  if (whole?.reached.get(nodeId)?.proof === 'reserved' && hasReported) return true;
  if (awaitsSuccessor(rollout, facts, nodeId)) return false;
  const isHarmless =
    !wasDrained(reached.get(nodeId)) || (facts.isReplaced === true && !rebootOf(plan, nodeId));
  return isHarmless || name === 'blocked' || name === 'off';
}

/** Gives the free places to the drained nodes that still have the change, and then invites idle ones. */
function* nextReverts(
  rollout: ActiveRollout,
  facts: Facts,
  drains: Drains,
  places: number,
): Steps<RolloutDecision | undefined> {
  const { limits } = settingsOf(rollout.plan);
  const by: Record<'urgent' | 'uninvited' | 'down' | 'ready' | 'arriving' | 'idle', ComputeNodeId[]> = {
    urgent: [],
    uninvited: [],
    down: [],
    ready: [],
    arriving: [],
    idle: [],
  };
  let count = 0;
  for (const [nodeId, { invited }] of rollout.waiting ?? []) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    const phase = phaseOf(facts, limits, nodeId);
    const readiness = PHASES[phase.name].drain;
    if (phase.isDown) by.down.push(nodeId);
    if (mustRevertNow(rollout, facts, nodeId, phase)) by.urgent.push(nodeId);
    else if (awaitsSuccessor(rollout, facts, nodeId)) continue;
    else if (invited === undefined) by.uninvited.push(nodeId);
    else if (
      (readiness === 'ready' || readiness === 'arriving' || readiness === 'idle') &&
      !drains.mustYield(rollout, nodeId)
    )
      by[readiness].push(nodeId);
  }
  if (by.uninvited.length > 0) return { step: 'invite', nodes: by.uninvited };
  let added = 0;
  const hasPlace = (nodeId: ComputeNodeId): boolean => {
    if (by.down.includes(nodeId)) return true;
    if (added >= Math.min(places, ...[rollout, ...drains.followersOf(rollout, nodeId)].map(drains.placesOf)))
      return false;
    added += 1;
    return true;
  };
  const [ready = [], , idle = []] = [by.ready, by.arriving, by.idle].map((nodes) => nodes.filter(hasPlace));
  const nodes = [...by.urgent, ...ready];
  const step =
    nodes.length > 0 ? ({ step: 'revert', nodes } as const) : ({ step: 'invite', nodes: idle } as const);
  return (
    drains.upkeep(rollout, by.down) ??
    drains.reservationBefore(rollout, ready) ??
    (step.nodes.length > 0 ? step : undefined)
  );
}

/** A node can still run these values although a newer rollout has taken it over, if that one was undone before its reboot. See `wayBackOf`. */
function awaitsNewerReboot({ held = [], id, plan }: ActiveRollout, facts: Facts): boolean {
  const owes = (newer: ActiveRollout, nodeId: ComputeNodeId): boolean => {
    const { boot, bootBack, result } = newer.reached.get(nodeId) ?? {};
    return boot !== undefined && bootBack === undefined && result !== 'passed';
  };
  return (
    plan.reboot !== undefined &&
    facts.returning.some((newer) => newer.id > id && held.some((nodeId) => owes(newer, nodeId)))
  );
}

function* decide(rollout: ActiveRollout, facts: Facts): Steps<RolloutDecision | undefined> {
  const { plan, successor, waiting } = rollout;
  const resumed = [...(waiting?.keys() ?? [])].filter((nodeId) => hasJustPassed(rollout, facts, nodeId));
  if (resumed.length > 0) return { nodes: resumed, step: 'pass' };
  const { back, counts, drained, working } = yield* revertedNodes(rollout, facts);
  // The check of a successor compares its nodes with the values that they had before.
  const isInUse = facts.open.some(
    ({ id, reached }) =>
      id === successor &&
      rollout.held?.some(
        (nodeId) => reached.get(nodeId)?.wasOff === false && reached.get(nodeId)?.result === undefined,
      ),
  );
  if (counts.open + (waiting?.size ?? 0) === 0 && !isInUse && !awaitsNewerReboot(rollout, facts))
    return { step: 'settle' };
  // The node's next check for another rollout replaces the report that it is back.
  if (back.length > 0 && plan.rolling) return { nodes: back, step: 'release' };
  const room = (used: number): number => Math.max(0, settingsOf(plan).maxDown - used);
  // A drained node is down already, so a dead one does not hold it up.
  const nodes = [...drained.slice(0, room(counts.rebooting)), ...working.slice(0, room(counts.down))].sort();
  const boots = nodes.map((nodeId) => facts.reportOf(nodeId).boot ?? '');
  return nodes.length > 0
    ? { boots, nodes, step: 'reboot' }
    : yield* nextReverts(rollout, facts, new Drains(facts), room(counts.down));
}

/** Returns undefined if it waits. `facts` can also have the fields of `SharedFacts`. */
export function* wayBackSteps(
  rollout: ActiveRollout,
  facts: WayBackFacts,
): Steps<JournalCommand | undefined> {
  const { last } = rollout;
  const alone = { open: [], returning: [rollout], knownAbout: () => undefined, watchedSinceMs: facts.nowMs };
  const decision = yield* decide(rollout, { ...alone, reportOf: decodedReports(facts.sightings), ...facts });
  return typeof decision === 'object' ? commandOf(rollout.id, last, decision) : undefined;
}
