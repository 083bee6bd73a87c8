/** The one phase of a node across all rollouts, and the table of all phases. docs/internals/rollouts.md explains each of them. */
import { checkedAs, wasDrained, type NodeTurn, type Place } from '../tables/rollout-nodes.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import { timestampToMs } from '../timestamp.ts';
import type { ComputeNodeId } from '../types.ts';
import { hasCome, isConnected, isSilentFor } from './deadlines.ts';
import type { DecodedReport, SharedFacts } from './facts.ts';
import { rebootOf, type TimeLimits } from './settings.ts';

export type PhaseName =
  | 'serving'
  | 'asked'
  | 'idle'
  | 'invited'
  | 'draining'
  | 'busy'
  | 'blocked'
  | 'drained'
  | 'reserved'
  | 'prepared'
  | 'checking'
  | 'updating'
  | 'reverting'
  | 'emergency'
  | 'unreachable'
  | 'off';

/**
 * What a phase means for a rollout that the node has not joined yet.
 *
 * - `ready`: it can join now.
 * - `soon`: its next report, or the end of a short check, will tell.
 * - `idle`, `busy`: it must drain, and has no job or has one.
 * - `arriving`: it has a claim to a place.
 * - `elsewhere`: another rollout goes first.
 * - `unsure`, `off`: it cannot try the change, maybe or certainly.
 */
export type Readiness = 'ready' | 'soon' | 'idle' | 'busy' | 'arriving' | 'elsewhere' | 'unsure' | 'off';

interface PhaseRow {
  /** For a change that runs under jobs. */
  readonly live: Readiness;
  /** For a change that needs a drain. */
  readonly drain: Readiness;
  /** After this limit, the node has the phase `next`. Without `next`, its check has failed. */
  readonly limit?: keyof TimeLimits;
  readonly next?: PhaseName;
  /** A reserved node still has no job in this phase, and so keeps its place. */
  readonly keepsPlace?: true;
  /** The node does not leave this phase by itself. */
  readonly isStuck?: true;
}

export const PHASES: Readonly<Record<PhaseName, PhaseRow>> = {
  serving: { live: 'ready', drain: 'ready' },
  asked: { live: 'ready', drain: 'soon', limit: 'checkMs', next: 'blocked', keepsPlace: true },
  idle: { live: 'ready', drain: 'idle' },
  invited: { live: 'ready', drain: 'arriving', limit: 'drainMs', next: 'idle', keepsPlace: true },
  draining: { live: 'ready', drain: 'arriving', limit: 'drainMs', next: 'busy', keepsPlace: true },
  busy: { live: 'ready', drain: 'busy' },
  blocked: { live: 'ready', drain: 'busy', isStuck: true },
  drained: { live: 'ready', drain: 'ready', keepsPlace: true },
  reserved: { live: 'ready', drain: 'idle', limit: 'checkMs', next: 'idle', keepsPlace: true },
  prepared: { live: 'ready', drain: 'soon', keepsPlace: true },
  checking: { live: 'soon', drain: 'soon', limit: 'checkMs', keepsPlace: true },
  updating: { live: 'elsewhere', drain: 'elsewhere', limit: 'checkMs' },
  reverting: { live: 'elsewhere', drain: 'elsewhere', limit: 'bootMs', next: 'off' },
  emergency: { live: 'off', drain: 'off' },
  unreachable: {
    live: 'unsure',
    drain: 'unsure',
    limit: 'silentMs',
    next: 'off',
    keepsPlace: true,
    isStuck: true,
  },
  off: { live: 'off', drain: 'off', isStuck: true },
};

export interface NodePhase {
  readonly name: PhaseName;
  /** A phase that follows a time limit keeps the start of the previous one. A new leader starts all phases again. */
  readonly sinceMs: number;
  /** Rollouts keep the node out of service, so it occupies a place of `maxDown`. */
  readonly isDown: boolean;
}

/** Returns true if the node is taking or reverting a change, which is then the suspect for a failure. */
export const isOccupied = (phase: NodePhase | undefined): boolean =>
  phase?.name === 'checking' || phase?.name === 'updating' || phase?.name === 'reverting';

/** Returns true if a phase that began at this time has passed its limit. */
export function isOverdue(facts: SharedFacts, limits: TimeLimits, name: PhaseName, sinceMs: number): boolean {
  const { limit } = PHASES[name];
  return limit !== undefined && hasCome(facts, sinceMs + limits[limit]);
}

function phaseSince(
  facts: SharedFacts,
  limits: TimeLimits,
  first: PhaseName,
  startMs: number,
  isReserved = false,
): NodePhase {
  const sinceMs = Math.max(startMs, facts.watchedSinceMs);
  const name = isOverdue(facts, limits, first, sinceMs) ? (PHASES[first].next ?? first) : first;
  return { name, sinceMs, isDown: name === 'reverting' || (isReserved && PHASES[name].keepsPlace === true) };
}

/** Returns true if a node has lost the change of an undone rollout, but has not come back from the reboot for that. */
export function owesReboot(
  { end, plan, reached, waiting }: ActiveRollout,
  nodeId: ComputeNodeId,
  report: DecodedReport,
): boolean {
  const place = reached.get(nodeId);
  if (place?.boot === undefined || !rebootOf(plan, nodeId) || waiting?.has(nodeId) === true) return false;
  const { boot = place.bootBack, check } = report;
  // Broken hardware stays unhealthy after its reboot, and must not keep the other nodes on the bad change.
  if (place.result === 'aside' && place.bootBack !== undefined && boot !== place.bootBack) return false;
  return check?.rollout !== end || check?.state !== 'passed';
}

/** Returns true if a node's last report is from its drain for a change that is now undone. So it has not resumed yet. */
function reportsDrain(
  { id, reached, waiting }: ActiveRollout,
  facts: SharedFacts,
  nodeId: ComputeNodeId,
): boolean {
  const place = reached.get(nodeId);
  const { check, code, isKnown, turn } = facts.reportOf(nodeId);
  if (place === undefined || place.wasOff || !wasDrained(place) || !isKnown) return false;
  const hasNoResult = place.result === undefined;
  if (hasNoResult && check?.rollout === checkedAs(id, place))
    return check.state !== 'passed' && code !== 'draining';
  if (waiting?.has(nodeId) === true) return hasNoResult;
  // The node replaces the report of its turn once it has reverted. With an invitation, that turn can be for another rollout.
  return (
    turn?.state === 'drained' &&
    [...facts.open, ...facts.returning].every((each) => each.waiting?.get(nodeId)?.invited === undefined)
  );
}

/** A node keeps its place while it reverts, but only briefly: a stale report must not hold up the other rollouts. */
const isStillDrained = (undone: ActiveRollout, facts: SharedFacts, nodeId: ComputeNodeId): boolean =>
  undone.partOf === undefined &&
  reportsDrain(undone, facts, nodeId) &&
  !hasCome(facts, (timestampToMs(undone.since) ?? 0) + undone.plan.silent_seconds * 1000);

/** A node that has joined a wave while it was away is occupied only once it reports that check. */
const isOnTrial = (id: number, { result, wasOff }: Place, report: DecodedReport): boolean =>
  result === undefined && (!wasOff || report.check?.rollout === id);

/** What the rollouts have recorded about one node. */
interface Orders {
  /** A rollout waits for the node's turn. */
  isAsked: boolean;
  invited: NodeTurn['invited'];
  reservedMs: number | undefined;
}

function addTurn(orders: Orders, { isPaused }: ActiveRollout, turn: NodeTurn | undefined): void {
  if (turn === undefined) return;
  orders.isAsked = true;
  if (isPaused) return;
  if ((turn.invited?.entry ?? -1) > (orders.invited?.entry ?? -1)) orders.invited = turn.invited;
  if (turn.reservedMs !== undefined) orders.reservedMs = Math.max(turn.reservedMs, orders.reservedMs ?? 0);
}

/** Returns the phase of a connected node that is in no wave. */
function reportedPhase({ isAsked, invited, reservedMs }: Orders, { turn }: DecodedReport): PhaseName {
  if (!isAsked) return 'serving';
  // A node that is drained without an invitation is about to resume.
  if (turn === undefined || (turn.state === 'drained' && invited === undefined)) return 'asked';
  if (turn.state === 'failed') return 'blocked';
  if (turn.state !== 'idle' && turn.state !== 'unknown') return turn.state;
  if (invited === undefined) return 'idle';
  if (turn.state === 'unknown') return 'draining';
  if (turn.entry < invited.entry) return 'invited';
  return reservedMs === undefined ? 'idle' : 'reserved';
}

function phaseOutsideWaves(
  facts: SharedFacts,
  limits: TimeLimits,
  orders: Orders,
  report: DecodedReport,
): NodePhase {
  const name = report.isKnown ? reportedPhase(orders, report) : 'unreachable';
  const { blockedSinceMs, seenMs, turnSinceMs } = report;
  const isReserved = orders.reservedMs !== undefined;
  // A node that runs its hooks has no open request.
  const isWorking = PHASES[name].drain === 'busy' || PHASES[name].drain === 'arriving';
  if (!isWorking && !isConnected(facts, report))
    return phaseSince(facts, limits, 'unreachable', seenMs, isReserved);
  const orderedMs = name === 'busy' ? 0 : Math.max(orders.invited?.atMs ?? 0, orders.reservedMs ?? 0);
  return phaseSince(
    facts,
    limits,
    name,
    name === 'blocked' ? blockedSinceMs : Math.max(turnSinceMs, orderedMs),
    isReserved,
  );
}

/** A node resumes as soon as its own check has passed, and frees its place even if an observer still tests it. */
function updating(facts: SharedFacts, id: number, place: Place, nodeId: ComputeNodeId): NodePhase {
  const { check } = facts.reportOf(nodeId);
  const hasResumed =
    check?.rollout === checkedAs(id, place) &&
    check.state === 'passed' &&
    [...facts.open, ...facts.returning].every(
      ({ waiting }) => waiting?.get(nodeId)?.reservedMs === undefined,
    );
  return {
    name: 'updating',
    sinceMs: place.sinceMs ?? facts.watchedSinceMs,
    isDown: !place.wasOff && !hasResumed,
  };
}

/** `limits` come from the plan of the rollout that asks. */
export function phaseOf(facts: SharedFacts, limits: TimeLimits, nodeId: ComputeNodeId): NodePhase {
  const report = facts.reportOf(nodeId);
  const seenMs = Math.max(report.seenMs, facts.watchedSinceMs);
  if (report.isOutdated) return phaseSince(facts, limits, 'off', facts.watchedSinceMs);
  const orders: Orders = { isAsked: false, invited: undefined, reservedMs: undefined };
  let checkedMs: number | undefined;
  for (const rollout of facts.open) {
    const place = rollout.reached.get(nodeId);
    if (place === undefined) addTurn(orders, rollout, rollout.waiting?.get(nodeId));
    else if (!isOnTrial(rollout.id, place, report)) continue;
    else if (place.drains === false) checkedMs = place.sinceMs;
    else return updating(facts, rollout.id, place, nodeId);
  }
  for (const rollout of facts.returning) {
    const turn = rollout.waiting?.get(nodeId);
    if (turn?.invited !== undefined) addTurn(orders, rollout, turn);
    if (!owesReboot(rollout, nodeId, report)) continue;
    const isInService = rollout.reached.get(nodeId)?.bootBack === undefined && report.code === 'awaitsReboot';
    if (!isInService) return phaseSince(facts, limits, 'reverting', seenMs);
  }
  if (facts.isInEmergency(nodeId)) return phaseSince(facts, limits, 'emergency', report.turnSinceMs);
  if (facts.returning.some((each) => isStillDrained(each, facts, nodeId)))
    return phaseSince(facts, limits, 'reverting', seenMs);
  if (checkedMs !== undefined)
    return phaseSince(facts, limits, 'checking', checkedMs, orders.reservedMs !== undefined);
  return isSilentFor(facts, nodeId, limits.silentMs)
    ? phaseSince(facts, limits, 'off', seenMs)
    : phaseOutsideWaves(facts, limits, orders, report);
}
