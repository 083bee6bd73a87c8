/** Turns strict and rolling plans into the settings of one decision. */
import { DOWN_MAX } from '../parse/rollout.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import type { ComputeNodeId } from '../types.ts';

/** The limits in the table of phases. */
export interface TimeLimits {
  /** How long the check of one node can take, or without `tracksNodes` a whole wave. */
  readonly checkMs: number;
  /** A node without a job is drained within this time. */
  readonly drainMs: number;
  /** How long a node can be out of contact, normally and during a reboot. */
  readonly silentMs: number;
  readonly bootMs: number;
}

export interface RolloutSettings {
  /** The journal records the result of each node, so nodes proceed, fail and time out independently of their wave. */
  readonly tracksNodes: boolean;
  readonly maxDown: number;
  readonly maxDraining: number;
  readonly maxFailed: number;
  readonly isTogether: boolean;
  readonly limits: TimeLimits;
}

/** `hasTogetherItem`: an item of the change asks to arrive together. */
export const settingsOf = (
  { healthy_seconds, reboot, rolling, silent_seconds, timeout_seconds }: RolloutPlan,
  hasTogetherItem = false,
): RolloutSettings => ({
  tracksNodes: rolling !== undefined,
  maxDown: Math.min(reboot?.max_down ?? Infinity, rolling?.max_down ?? Infinity),
  maxDraining: rolling?.max_draining ?? Infinity,
  maxFailed: rolling?.max_failed ?? 0,
  isTogether: rolling !== undefined && (rolling.together ?? hasTogetherItem),
  limits: {
    checkMs: (healthy_seconds + timeout_seconds) * 1000,
    drainMs: 60_000,
    silentMs: silent_seconds * 1000,
    bootMs: (reboot ?? ROLLING_DEFAULTS).boot_seconds * 1000,
  },
});

/** What a rolling plan has unless the policy or the command sets something else. The wait for jobs does not count toward the timeout. */
export const ROLLING_DEFAULTS = {
  boot_seconds: 900,
  healthy_seconds: 30,
  max_down: '5%',
  max_failed: '4%',
  silent_seconds: 90,
  timeout_seconds: 3_600,
} as const;

/** Turns a limit such as `16` or `5%` into a number of nodes. A share is rounded up. */
export const countOf = (limit: string, total: number): number =>
  Math.min(
    DOWN_MAX,
    Math.ceil((parseInt(limit, 10) * (limit.endsWith('%') ? Math.max(1, total) : 100)) / 100),
  );

const rebootSets = new WeakMap<readonly ComputeNodeId[], ReadonlySet<ComputeNodeId>>();

/** Returns undefined if the plan does not reboot this node. */
export function rebootOf({ reboot }: RolloutPlan, nodeId: ComputeNodeId): RolloutPlan['reboot'] {
  if (reboot?.nodes === undefined) return reboot;
  const nodes = rebootSets.get(reboot.nodes) ?? new Set(reboot.nodes);
  rebootSets.set(reboot.nodes, nodes);
  return nodes.has(nodeId) ? reboot : undefined;
}
