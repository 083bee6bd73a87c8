/** Judges one node that has joined a wave. */
import { failedHookIn, isLockout, isObservedLoss, summaryOf, textOf } from '../reasons.ts';
import type { Place } from '../tables/rollout-nodes.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId } from '../types.ts';
import { CANNOT_TAKE_PART, NOT_REBOOTED, unseenMs, type NodeVerdict, type RolloutFacts } from './facts.ts';
import { rebootOf, type RolloutSettings } from './settings.ts';

export const SUBSCRIBER: NodeVerdict = { state: 'off', output: CANNOT_TAKE_PART };
export const OFF: NodeVerdict = { state: 'off', output: '' };
/** The node will never be checked, so no catch-up waits for it. */
export const UNCHECKED: NodeVerdict = { state: 'off', output: 'was not checked' };
export const WAITS_FOR_JOBS: NodeVerdict = { state: 'waiting', output: 'waits for its jobs' };
export const TOO_SLOW = 'did not pass in time';

/** A node without a job is drained within this time. */
export const DRAIN_MS = 60_000;

const DRAINING = textOf({ code: 'draining' });

const excused = (output: string): NodeVerdict => ({ state: 'failed', output, isExcused: true });

/** Returns what the reports of a node show. */
function observe(
  { id, plan }: ActiveRollout,
  facts: RolloutFacts,
  nodeId: ComputeNodeId,
  { wasOff, result }: Place,
): NodeVerdict {
  const sighting = facts.sightings.get(nodeId);
  const check = sighting?.check?.rollout === id ? sighting.check : undefined;
  if (check?.state === 'failed') return { state: 'failed', output: check.output };
  if (facts.isInEmergency(nodeId))
    return { state: wasOff ? 'off' : 'checking', output: 'the node has an emergency' };
  if (wasOff && facts.subscribers?.has(nodeId) === true) return SUBSCRIBER;
  const reboot = rebootOf(plan, nodeId);
  if (wasOff && reboot) return { state: 'off', output: NOT_REBOOTED };
  const silentS =
    reboot && result === undefined && check?.state !== 'passed' ? reboot.boot_seconds : plan.silent_seconds;
  const [unseen, silentMs] = [unseenMs(facts, nodeId), silentS * 1000];
  if (wasOff && check === undefined && (sighting === undefined || unseen >= silentMs)) return OFF;
  if (unseen >= silentMs) return { state: 'silent', output: `silent for ${String(silentS)} s` };
  // An earlier success does not count while the node may be about to go silent.
  if (sighting === undefined || facts.nowMs - sighting.seenMs >= silentMs / 2)
    return { state: 'checking', output: 'not connected' };
  return check ?? { state: 'checking', output: 'applies the change' };
}

/** Returns true if this leader knows that the node has not begun to apply the change. */
function lacksChange(
  { id }: ActiveRollout,
  facts: RolloutFacts,
  nodeId: ComputeNodeId,
  { sinceMs = 0 }: Place,
): boolean {
  const { accepted, check, isOlder, seenMs = 0 } = facts.sightings.get(nodeId) ?? {};
  if (accepted?.rollout === id) return false;
  const wasDraining = check?.rollout === id && check.output === DRAINING;
  // An older node confirms nothing. The change can have ended it right after its last report.
  if (isOlder === true) return false;
  return wasDraining || (seenMs > 0 && facts.watchedSinceMs <= sinceMs);
}

/** Returns `failed` or `silent` only for a failure that the journal has not recorded yet. */
export function judge(
  rollout: ActiveRollout,
  facts: RolloutFacts,
  { limitSeconds, tracksNodes }: RolloutSettings,
  nodeId: ComputeNodeId,
  place: Place,
): NodeVerdict {
  const seen = observe(rollout, facts, nodeId, place);
  if (!tracksNodes) return seen;
  const { drains, output = '', result, sinceMs = 0, wasOff } = place;
  if (facts.isGone?.(nodeId) === true) return UNCHECKED;
  if (result === 'aside') {
    // A lockout can show later than the first failure. The journal records only a summary, which makes it count once.
    if (seen.state === 'failed' && isLockout(summaryOf(seen.output)) && !isLockout(output)) return seen;
    // The node's own checks have never seen this loss, so they cannot show its repair.
    const needsPerson = isObservedLoss(output) && (rollout.forgivenMs ?? 0) <= (place.failedMs ?? 0);
    return seen.state === 'passed' && !needsPerson ? seen : { state: 'aside', output };
  }
  const { accepted, check, drainingMs = 0, isOlder } = facts.sightings.get(nodeId) ?? {};
  const hasFailed = seen.state === 'failed' || seen.state === 'silent';
  if (result === 'passed') {
    const isWatched = hasFailed && rollout.isResting !== true && facts.occupationOf?.(nodeId) === undefined;
    if (!isWatched) return { state: 'passed', output };
    // The node was lost during the check of another change.
    const isOthers =
      seen.state === 'silent' &&
      accepted !== undefined &&
      accepted.rollout !== rollout.id &&
      check?.state !== 'passed';
    return { ...seen, isExcused: isOthers && isOlder !== true };
  }
  const own = accepted?.rollout === rollout.id ? accepted : undefined;
  if (seen.state === 'failed') {
    if (own?.wasUnhealthy === true && failedHookIn(seen.output) === 'health')
      return excused(textOf({ code: 'wasUnhealthy' }));
    return failedHookIn(seen.output) === 'idle' ? excused(seen.output) : seen;
  }
  if (wasOff && isOlder === true && drains !== true) return UNCHECKED;
  if (wasOff) return seen.output.startsWith(DRAINING) ? WAITS_FOR_JOBS : seen;
  if (
    unseenMs(facts, nodeId) >= rollout.plan.silent_seconds * 1000 &&
    lacksChange(rollout, facts, nodeId, place)
  )
    return excused('never got the change');
  if (seen.state !== 'checking') return seen;
  if (facts.isInEmergency(nodeId)) return excused(seen.output);
  if (seen.output.startsWith(DRAINING)) return facts.nowMs - sinceMs < DRAIN_MS ? seen : WAITS_FOR_JOBS;
  const startedMs = Math.max(sinceMs, facts.watchedSinceMs, drainingMs);
  return facts.nowMs - startedMs >= limitSeconds * 1000 ? { state: 'failed', output: TOO_SLOW } : seen;
}
