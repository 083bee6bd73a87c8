/** Judges one node that has joined a wave. */
import { textOf } from '../reasons.ts';
import { checkedAs, type Place } from '../tables/rollout-nodes.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import { isConnected, isSilentFor, isUnseenFor } from './deadlines.ts';
import { CANNOT_TAKE_PART, NOT_REBOOTED, type DecisionFacts, type NodeVerdict } from './facts.ts';
import { namesAbsentClasses } from './observers/absent-reason.ts';
import { NEEDS_UPGRADE } from './outdated.ts';
import { rebootOf, type RolloutSettings, type TimeLimits } from './settings.ts';
import { isOccupied, isOverdue, type NodePhase } from './phases.ts';
import { codeOf, recordedCodeOf } from './reports.ts';

export const SUBSCRIBER: NodeVerdict = { state: 'off', output: CANNOT_TAKE_PART };
export const OUTDATED: NodeVerdict = { state: 'off', output: NEEDS_UPGRADE };
export const OFF: NodeVerdict = { state: 'off', output: '' };
/** The node will never be checked, so no catch-up waits for it. */
export const UNCHECKED: NodeVerdict = { state: 'off', output: 'was not checked' };
export const WAITS_FOR_JOBS: NodeVerdict = { state: 'waiting', output: 'waits for its jobs' };
export const TOO_SLOW = 'did not pass in time';

/** The node was off during a rollout with reboots. */
export const SKIPPED: NodeVerdict = { state: 'off', output: NOT_REBOOTED };

const NOT_CONNECTED: NodeVerdict = { state: 'checking', output: 'not connected' };

const excused = (output: string): NodeVerdict => ({ state: 'failed', output, isExcused: true });

/** Returns what the reports of a node show. */
function observe(
  { id, plan }: ActiveRollout,
  facts: DecisionFacts,
  nodeId: ComputeNodeId,
  place: Place,
  { bootMs, silentMs: usualMs }: TimeLimits,
): NodeVerdict {
  const { wasOff, result } = place;
  const report = facts.reportOf(nodeId);
  const check = report.check?.rollout === checkedAs(id, place) ? report.check : undefined;
  if (check?.state === 'failed') return { state: 'failed', output: check.output };
  if (report.isOutdated && result !== 'passed') {
    if (wasOff || result === 'aside') return OUTDATED;
    // The wave must not wait for this node. A strict plan cannot set it aside, and is undone.
    return plan.rolling ? excused(NEEDS_UPGRADE) : { state: 'failed', output: NEEDS_UPGRADE };
  }
  if (facts.isInEmergency(nodeId))
    return { state: wasOff ? 'off' : 'checking', output: 'the node has an emergency' };
  if (wasOff && facts.subscribers?.has(nodeId) === true) return SUBSCRIBER;
  const reboot = rebootOf(plan, nodeId);
  if (wasOff && reboot) return SKIPPED;
  const silentMs = reboot && result === undefined && check?.state !== 'passed' ? bootMs : usualMs;
  const isSilent = isSilentFor(facts, nodeId, silentMs);
  if (wasOff && check === undefined && (!report.isKnown || isSilent)) return OFF;
  if (isSilent) return { state: 'silent', output: `silent for ${String(silentMs / 1000)} s` };
  // An earlier success does not count while the node may be about to go silent.
  if (isUnseenFor(facts, report, silentMs / 2)) return NOT_CONNECTED;
  return check ?? { state: 'checking', output: 'applies the change' };
}

/** Returns true if this leader knows that the node has not begun to apply the change. */
function lacksChange(
  id: number,
  facts: DecisionFacts,
  nodeId: ComputeNodeId,
  { sinceMs = 0 }: Place,
): boolean {
  const { accepted, check, code, seenMs } = facts.reportOf(nodeId);
  if (accepted?.rollout === id) return false;
  const wasDraining = check?.rollout === id && code === 'draining';
  return wasDraining || (seenMs > 0 && facts.watchedSinceMs <= sinceMs);
}

/** A pause for a class that is off can last for days, on a site that powers idle nodes down. So the nodes before it can go silent. */
const maySleep = ({ unknown }: ActiveRollout, facts: DecisionFacts, { wave }: Place): boolean =>
  unknown !== undefined && wave < unknown.entry && namesAbsentClasses(facts.reasonOf?.(unknown.entry));

/** Returns `failed` or `silent` only for a failure that the journal has not recorded yet. */
export function judge(
  rollout: ActiveRollout,
  facts: DecisionFacts,
  { limits, tracksNodes }: RolloutSettings,
  nodeId: ComputeNodeId,
  place: Place,
  phase: NodePhase,
): NodeVerdict {
  const seen = observe(rollout, facts, nodeId, place, limits);
  if (!tracksNodes) return seen;
  const { drains, output = '', result, sinceMs = 0, wasOff } = place;
  if (facts.isGone?.(nodeId) === true) return UNCHECKED;
  if (seen === OUTDATED) return seen;
  if (result === 'aside') {
    // A lockout can show later than the first failure. The journal records only a summary, which makes it count once.
    if (seen.state === 'failed' && recordedCodeOf(seen) === 'lockout' && codeOf(place) !== 'lockout')
      return seen;
    // The node's own checks have never seen this loss, so they cannot show its repair.
    const needsPerson =
      codeOf(place) === 'observedLoss' && (rollout.forgivenMs ?? 0) <= (place.failedMs ?? 0);
    return seen.state === 'passed' && !needsPerson ? seen : { state: 'aside', output };
  }
  const { accepted, check, drainingMs } = facts.reportOf(nodeId);
  const hasFailed = seen.state === 'failed' || seen.state === 'silent';
  if (result === 'passed') {
    const isAsleep = seen.state === 'silent' && maySleep(rollout, facts, place);
    const isWatched = hasFailed && !isAsleep && rollout.isResting !== true && !isOccupied(phase);
    if (!isWatched) return { state: 'passed', output };
    // The node was lost during the check of another change.
    const isOthers =
      seen.state === 'silent' &&
      accepted !== undefined &&
      accepted.rollout !== rollout.id &&
      accepted.rollout !== place.lead &&
      check?.state !== 'passed';
    return { ...seen, isExcused: isOthers };
  }
  const [id, code] = [checkedAs(rollout.id, place), codeOf(seen)];
  const own = accepted?.rollout === id ? accepted : undefined;
  if (seen.state === 'failed') {
    if (own?.wasUnhealthy === true && code === 'healthFails')
      return excused(textOf({ code: 'wasUnhealthy' }));
    return code === 'idleFails' ? excused(seen.output) : seen;
  }
  if (wasOff) return code === 'draining' ? WAITS_FOR_JOBS : seen;
  if (isSilentFor(facts, nodeId, limits.silentMs) && lacksChange(id, facts, nodeId, place))
    return excused('never got the change');
  if (seen.state !== 'checking') return seen;
  if (facts.isInEmergency(nodeId)) return excused(seen.output);
  // A shutdown can stop the node before it has reported the end of its drain.
  if (code === 'draining' && rebootOf(rollout.plan, nodeId) && !isConnected(facts, facts.reportOf(nodeId)))
    return NOT_CONNECTED;
  if (code === 'draining') return isOverdue(facts, limits, 'draining', sinceMs) ? WAITS_FOR_JOBS : seen;
  const startedMs = Math.max(sinceMs, facts.watchedSinceMs, drainingMs);
  return isOverdue(facts, limits, drains === true ? 'updating' : 'checking', startedMs)
    ? { state: 'failed', output: TOO_SLOW }
    : seen;
}
