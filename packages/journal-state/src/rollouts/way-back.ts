/** Decides which nodes reboot next, after the undo of a rollout with reboots. */
import { SYSTEM_IDENTITY } from '../policy/system.ts';
import { reasonIn } from '../reasons.ts';
import type { Steps } from '../steps.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId, JournalCommand } from '../types.ts';
import { CONNECTED_MS, NODES_PER_STEP, type RolloutFacts } from './facts.ts';

interface WayBackFacts extends Pick<RolloutFacts, 'nowMs' | 'sightings' | 'isInEmergency'> {
  /** Since when this leader has watched the nodes. A rolling plan does not wait for a node that has been silent for long. */
  readonly watchedSinceMs?: number;
  /** Returns true for a removed or decommissioned node. */
  readonly isGone: (nodeId: ComputeNodeId) => boolean;
}

/** Returns undefined if it waits. A node counts as down unless the leader has seen otherwise, so a new leader keeps the limit. */
export function* wayBackSteps(
  { id, end, last, plan, reached }: ActiveRollout,
  { nowMs, sightings, isGone, isInEmergency, watchedSinceMs = nowMs }: WayBackFacts,
): Steps<JournalCommand | undefined> {
  const [drained, working]: [ComputeNodeId[], ComputeNodeId[]] = [[], []];
  let [count, open, rebooting, down] = [0, 0, 0, 0];
  for (const [nodeId, { wasOff, bootBack, result }] of reached) {
    if ((count += 1) % NODES_PER_STEP === 0) yield;
    if (wasOff || isGone(nodeId)) continue;
    const { boot, check: said, seenMs = -Infinity } = sightings.get(nodeId) ?? {};
    if (plan.rolling && nowMs - Math.max(seenMs, watchedSinceMs) >= (plan.reboot?.boot_seconds ?? 0) * 1000)
      continue;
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
  const room = (used: number): number => Math.max(0, (plan.reboot?.max_down ?? 0) - used);
  // A drained node is down already, so a dead one does not hold it up.
  const nodes = [...drained.slice(0, room(rebooting)), ...working.slice(0, room(down))].sort();
  const boots = nodes.map((nodeId) => sightings.get(nodeId)?.boot ?? '');
  return nodes.length === 0 ? undefined : { ...fields, nodes, rollout: { boots, id, step: 'reboot' } };
}
