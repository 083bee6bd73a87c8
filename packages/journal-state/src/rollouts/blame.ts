/** Tells a bad change from broken hardware. */
import type { ComputeNodeId } from '../types.ts';
import { kindOf, type Census } from './census.ts';
import type { NodeKind } from './facts.ts';
import { isOccupied } from './phases.ts';
import { codeOf, warnsOfOutage } from './reports.ts';

/** Hardware fails at a steady rate, so the budget applies to a sliding window. */
const WINDOW_MS = 86_400_000;
/** A share of failures below one half only counts from this many nodes on. */
const PATTERN = { count: 5, share: 0.2 };
/** If this many canaries could not try the change, further ones are unlikely to. */
const EXCUSED_CANARIES_MAX = 3;

/** Excuses the silence of nodes that have passed, if nodes without the change have just lost contact at a similar rate. */
export function excuseOutage({ facts, failed, nodes, passed, phases, remaining, rollout }: Census): void {
  const silentMs = rollout.plan.silent_seconds * 1000;
  const isOnTrial = (nodeId: ComputeNodeId): boolean =>
    rollout.reached.has(nodeId) && rollout.reached.get(nodeId)?.result === undefined;
  const isJustLost = (nodeId: ComputeNodeId): boolean => {
    const agoMs = facts.nowMs - facts.reportOf(nodeId).seenMs;
    return (
      agoMs >= silentMs / 3 && agoMs < 2 * silentMs && (!isOccupied(phases.get(nodeId)) || isOnTrial(nodeId))
    );
  };
  const [controls, changed] = [remaining.filter(isJustLost).length, [...passed, ...failed]];
  if (controls < 2 || controls / remaining.length < changed.filter(isJustLost).length / changed.length / 2)
    return;
  for (const nodeId of failed)
    if (nodes.get(nodeId)?.state === 'silent' && rollout.reached.get(nodeId)?.result === 'passed')
      nodes.set(nodeId, {
        state: 'silent',
        output: 'lost contact, like nodes without the change',
        isExcused: true,
      });
}

/** Returns why the new failures stop the rollout, or undefined if their nodes can be set aside. The text names no node. */
export function reasonToStop(census: Census): string | undefined {
  const { facts, failed, nodes, passed, remaining, rollout, settings } = census;
  const { end, forgivenMs = 0, isResting, reached, waves } = rollout;
  // A person has already decided about a failure with `suspect`.
  const suspects = new Set(
    failed.filter(
      (nodeId) => nodes.get(nodeId)?.isExcused !== true && nodes.get(nodeId)?.suspect === undefined,
    ),
  );
  const isStrict = (nodeId: ComputeNodeId): boolean =>
    !settings.tracksNodes ||
    reached.get(nodeId)?.isCanary === true ||
    nodes.get(nodeId)?.standsForWave === true ||
    // Hardware does not take away one login, and an administrator could not repair such a node.
    codeOf(nodes.get(nodeId)) === 'lockout';
  if ([...suspects].some(isStrict)) return `wave ${String(waves.length)} failed`;
  if (suspects.size === 0) {
    const isUntried = end === undefined && passed.length + census.checking.length === 0;
    const hasNoHope = remaining.length === census.by.off.length || reached.size >= EXCUSED_CANARIES_MAX;
    const hasOnlyFailed = [...reached.values()].every(
      ({ result, isCanary }) => result === undefined || isCanary,
    );
    return isUntried && hasNoHope && hasOnlyFailed ? 'no node could try the change' : undefined;
  }

  const total = { tried: 0, failed: 0 };
  const byKind = new Map<NodeKind, typeof total>();
  for (const [nodeId, { failedMs = 0 }] of reached) {
    const hasFailed = suspects.has(nodeId) || failedMs > Math.max(forgivenMs, facts.nowMs - WINDOW_MS);
    const { output, state } = nodes.get(nodeId) ?? {};
    if (!hasFailed && ((state !== 'passed' && state !== 'checking') || warnsOfOutage(output))) continue;
    const alike = byKind.get(kindOf(census, nodeId)) ?? { tried: 0, failed: 0 };
    byKind.set(kindOf(census, nodeId), alike);
    for (const tally of [total, alike]) {
      tally.tried += 1;
      tally.failed += Number(hasFailed);
    }
  }
  if (total.failed > settings.maxFailed)
    return `${String(total.failed)} of ${String(total.tried)} nodes failed, and the budget is ${String(settings.maxFailed)}`;
  // Only repaired nodes are left, and they fail more often than the others did.
  if (isResting === true) return undefined;
  const tallies = [total, ...[...suspects].flatMap((nodeId) => byKind.get(kindOf(census, nodeId)) ?? [])];
  const worst = tallies.find(
    ({ tried, failed: count }) => count > tried * (count < PATTERN.count ? 0.5 : PATTERN.share),
  );
  return (
    worst &&
    `${String(worst.failed)} of ${String(worst.tried)} nodes${worst === total ? '' : ' of one kind'} failed`
  );
}
