/** Decides which nodes revert or reboot next, after the undo of a rollout that has drained them. */
import { SYSTEM_IDENTITY } from '../policy/system.ts';
import { reasonIn } from '../reasons.ts';
import type { Steps } from '../steps.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId, JournalCommand } from '../types.ts';
import { reportedFor } from './census.ts';
import { CONNECTED_MS, NODES_PER_STEP, type RolloutFacts } from './facts.ts';
import { rebootOf, settingsOf } from './settings.ts';

interface WayBackFacts extends Pick<RolloutFacts, 'nowMs' | 'sightings' | 'isInEmergency'> {
  /** Since when this leader has watched the nodes. A rolling plan does not wait for a node that has been silent for long. */
  readonly watchedSinceMs?: number;
  /** Returns true for a removed or decommissioned node. */
  readonly isGone: (nodeId: ComputeNodeId) => boolean;
}

/** Returns true if a node that still has the change cannot wait for a drain, possibly because of that change. */
function mustRevertNow({ id, plan }: ActiveRollout, facts: WayBackFacts, nodeId: ComputeNodeId): boolean {
  const { nowMs, sightings, isGone, watchedSinceMs = nowMs } = facts;
  const { check, isOlder, seenMs = -Infinity, turn } = sightings.get(nodeId) ?? {};
  const hasFailed = turn?.state === 'failed' || (check?.rollout === id && check.state === 'failed');
  const isSilent = nowMs - Math.max(seenMs, watchedSinceMs) >= plan.silent_seconds * 1000;
  return hasFailed || isSilent || isOlder === true || isGone(nodeId);
}

/** Gives the free places to the drained nodes that still have the change, and then invites idle ones. */
function* nextReverts(
  rollout: ActiveRollout,
  facts: WayBackFacts,
  places: number,
): Steps<{ readonly step: 'revert' | 'invite'; readonly nodes: readonly ComputeNodeId[] }> {
  const [urgent, ready, idle]: [ComputeNodeId[], ComputeNodeId[], ComputeNodeId[]] = [[], [], []];
  let [count, arriving] = [0, 0];
  for (const [nodeId, turn] of rollout.waiting ?? []) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    const readiness = reportedFor(facts, rollout.id, nodeId, turn);
    if (mustRevertNow(rollout, facts, nodeId)) urgent.push(nodeId);
    else if (facts.nowMs - (facts.sightings.get(nodeId)?.seenMs ?? 0) > CONNECTED_MS) continue;
    else if (readiness === 'ready') ready.push(nodeId);
    else if (readiness === 'idle') idle.push(nodeId);
    else if (readiness === 'arriving') arriving += 1;
  }
  const nodes = [...urgent, ...ready.slice(0, places)].sort();
  return nodes.length > 0
    ? { step: 'revert', nodes }
    : { step: 'invite', nodes: idle.slice(0, Math.max(0, places - arriving)).sort() };
}

/** Returns undefined if it waits. A node counts as down unless the leader has seen otherwise, so a new leader keeps the limit. */
export function* wayBackSteps(
  rollout: ActiveRollout,
  facts: WayBackFacts,
): Steps<JournalCommand | undefined> {
  const { id, end, last, plan, reached, waiting } = rollout;
  const { nowMs, sightings, isGone, isInEmergency, watchedSinceMs = nowMs } = facts;
  const [drained, working]: [ComputeNodeId[], ComputeNodeId[]] = [[], []];
  let [count, open, rebooting, down] = [0, waiting?.size ?? 0, 0, 0];
  for (const [nodeId, { wasOff, bootBack, result }] of reached) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (wasOff || isGone(nodeId) || waiting?.has(nodeId) === true) continue;
    const { boot, check: said, seenMs = -Infinity, turn } = sightings.get(nodeId) ?? {};
    const reboot = rebootOf(plan, nodeId);
    if (reboot === undefined) {
      // The node replaces this report once it has reverted and resumed.
      if (turn?.state === 'drained' && nowMs - seenMs < plan.silent_seconds * 1000) down += 1;
      continue;
    }
    if (plan.rolling && nowMs - Math.max(seenMs, watchedSinceMs) >= reboot.boot_seconds * 1000) continue;
    const check = said?.rollout === end ? said : undefined;
    const isSilent = nowMs - seenMs >= (plan.silent_seconds * 1000) / 2;
    const isBack = check?.state === 'passed';
    const { code } = reasonIn(check?.output ?? '');
    const isWorking = bootBack === undefined && code === 'awaitsReboot';
    // Broken hardware stays unhealthy after its reboot, and must not keep the other nodes on the bad change.
    if (result === 'aside' && bootBack !== undefined && boot !== undefined && boot !== bootBack) continue;
    if (isSilent || !(isBack || isWorking)) down += 1;
    if (isBack) continue;
    open += 1;
    if (bootBack !== undefined) rebooting += 1;
    else if (!boot || nowMs - seenMs > CONNECTED_MS || isInEmergency(nodeId)) continue;
    else if (isWorking) working.push(nodeId);
    else if (code === 'drained') drained.push(nodeId);
  }
  const fields = { after: last, author: SYSTEM_IDENTITY, type: 'StepRollout' } as const;
  if (open === 0) return { ...fields, rollout: { id, step: 'settle' } };
  const room = (used: number): number => Math.max(0, settingsOf(plan).maxDown - used);
  // A drained node is down already, so a dead one does not hold it up.
  const nodes = [...drained.slice(0, room(rebooting)), ...working.slice(0, room(down))].sort();
  const boots = nodes.map((nodeId) => sightings.get(nodeId)?.boot ?? '');
  if (nodes.length > 0) return { ...fields, nodes, rollout: { boots, id, step: 'reboot' } };
  const next = yield* nextReverts(rollout, facts, room(down));
  return next.nodes.length === 0
    ? undefined
    : { ...fields, nodes: next.nodes, rollout: { id, step: next.step } };
}
