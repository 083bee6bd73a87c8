/**
 * Compares times for the decisions. Each comparison that can turn out differently later reports when, so the leader can sleep until
 * the earliest of these times, or until news. A decision that reads `nowMs` in another way must always end in a step.
 */
import type { ComputeNodeId } from '../types.ts';
import { CONNECTED_MS, type DecodedReport, type SharedFacts } from './facts.ts';

type Clocked = Pick<SharedFacts, 'nowMs' | 'onDeadline'>;

/** Returns true from this time on. */
export function hasCome({ nowMs, onDeadline }: Clocked, atMs: number): boolean {
  if (nowMs >= atMs) return true;
  onDeadline?.(atMs);
  return false;
}

/** Returns true after this time. The journal counts whole milliseconds. */
export const hasPassed = (facts: Clocked, atMs: number): boolean => hasCome(facts, Math.floor(atMs) + 1);

/**
 * Returns true if the node has not been seen for this long. The time before `fromMs` does not count. A node with an open request has
 * no deadline, because the end of that request is news.
 */
export function isUnseenFor(
  facts: Clocked,
  { seenMs }: DecodedReport,
  limitMs: number,
  fromMs = -Infinity,
): boolean {
  const atMs = Math.max(seenMs, fromMs) + limitMs;
  // The last contact can also be later than now, because the clock follows small corrections.
  return seenMs === facts.nowMs ? facts.nowMs >= atMs : hasCome(facts, atMs);
}

export const isConnected = (facts: Clocked, report: DecodedReport): boolean =>
  !isUnseenFor(facts, report, CONNECTED_MS + 1);

/** Like `isUnseenFor`, but only counts the time for which this leader has watched. It cannot know about earlier contacts. */
export const isSilentFor = (facts: SharedFacts, nodeId: ComputeNodeId, limitMs: number): boolean =>
  isUnseenFor(facts, facts.reportOf(nodeId), limitMs, facts.watchedSinceMs);
