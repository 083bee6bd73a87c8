/** Finds an observer that can take an order, and decides how long a rollout waits for it. */
import type { ComputeNodeId } from '../../types.ts';
import type { Census } from '../census.ts';
import { hasCome, isSilentFor, isUnseenFor } from '../deadlines.ts';
import { NEEDS_UPGRADE } from '../outdated.ts';

/** A running observer has found a member within this time. */
const RECONNECT_MS = 20_000;
/** The hook has five minutes, and can be queued behind the orders of other rollouts. */
const REPORT_MS_MAX = 900_000;

export const observersOf = ({ facts }: Census, nodeId: ComputeNodeId): readonly ComputeNodeId[] =>
  facts.policyOf?.(nodeId)?.observers ?? [];

/** Returns undefined if the observer can take an order. */
export function whyAbsent({ facts, rollout }: Census, observer: ComputeNodeId): string | undefined {
  const report = facts.reportOf(observer);
  if (isUnseenFor(facts, report, rollout.plan.silent_seconds * 1000)) return `${observer} is not connected`;
  if (facts.isInEmergency(observer)) return `${observer} has an emergency`;
  return report.isOutdated ? `${observer} ${NEEDS_UPGRADE}` : undefined;
}

/** Returns true if this leader has watched too briefly to tell whether the observer is dead. */
export function mayReconnect({ facts, rollout }: Census, observer: ComputeNodeId): boolean {
  if (facts.reportOf(observer).isKnown) return false;
  const { plan, survey } = rollout;
  const silentMs = plan.silent_seconds * 1000;
  const isAtWork =
    survey?.observer === observer && (survey.phase !== 'wave' || survey.baseline !== undefined);
  const memberLostMs = facts.nowMs - (facts.memberLostAgoMs ?? Infinity);
  // Only the lost member may have known the observer, which needs most of a minute to notice a power cut there.
  if (isAtWork || !hasCome(facts, memberLostMs + silentMs)) return !isSilentFor(facts, observer, silentMs);
  return facts.followers?.has(observer) === true && !isSilentFor(facts, observer, RECONNECT_MS);
}

/** Returns why the present survey will get no report, or undefined if it still can. */
export function whyNoReport(census: Census): string | undefined {
  const { facts, rollout } = census;
  if (rollout.survey === undefined || mayReconnect(census, rollout.survey.observer)) return undefined;
  const { atMs, awaits_job, observer, phase } = rollout.survey;
  const isOverdue =
    !awaits_job && phase !== 'wave' && hasCome(facts, Math.max(atMs, facts.watchedSinceMs) + REPORT_MS_MAX);
  return isOverdue ? `${observer} did not report in time` : whyAbsent(census, observer);
}
