/** Combines the policies of the virtual clusters that a change reaches with the options of its command. */
import { parseRolloutPlan } from '../parse/rollout.ts';
import { waveSizes } from '../parse/waves.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { countOf, ROLLING_DEFAULTS } from '../rollouts/settings.ts';
import type { DeliveryOptions } from '../submission-types.ts';
import type { VClusterPolicy } from '../types.ts';

/** Returns true if the options ask for a rolling plan even without the policy. */
export function asksForRolling({
  waves,
  drain,
  together,
  queue,
  max_down,
  max_failed,
  reboot,
}: DeliveryOptions): boolean {
  // A strict plan can limit only its reboots.
  const limit = max_failed ?? (reboot === true ? undefined : max_down);
  return together === true || (waves !== undefined && (drain ?? queue ?? limit) !== undefined);
}

export const asksForRollout = ({
  is_removal: _,
  no_inherit: _noInherit,
  now: _now,
  ...options
}: DeliveryOptions): boolean => Object.values(options).some((value) => value !== undefined);

export const POLICY_ADVICE = 'add policy.rollout = "1,10%,100%" to the virtual cluster';

/** Returns why the options cannot work without the policy `rollout`, or undefined. */
export function missingWaves(options: DeliveryOptions): string | undefined {
  if (options.waves !== undefined || !asksForRollout(options)) return undefined;
  const subject =
    options.reboot === true
      ? '--reboot needs'
      : asksForRolling({ ...options, waves: '1' })
        ? '--drain, --queue, --max-down and --max-failed need'
        : '--healthy-for, --silent-after and --wave-timeout need';
  return `${subject} waves: ${POLICY_ADVICE}, or pass --rollout 1,10%,100% --max-failed ${ROLLING_DEFAULTS.max_failed}`;
}

/** Returns the plan for `waves` if neither a policy nor an option asks for a rolling one. */
export const strictPlanOf = (options: DeliveryOptions, total: number): RolloutPlan =>
  parseRolloutPlan(
    {
      healthy_seconds: options.healthy_seconds ?? 30,
      ...(options.reboot === true && {
        reboot: {
          boot_seconds: options.boot_seconds ?? 900,
          max_down: countOf(options.max_down ?? '1', total),
          nodes: options.reboot_nodes,
        },
      }),
      silent_seconds: options.silent_seconds ?? 90,
      timeout_seconds: options.timeout_seconds ?? (options.reboot === true ? 7 * 86_400 : 3_600),
      waves: options.waves,
    },
    '',
  );

/** Returns waves of which none is larger than in any candidate. */
function smallestWaves(candidates: readonly string[], total: number): string {
  const sizes = candidates.map((waves) => waveSizes(waves, total));
  const least = Array.from({ length: Math.max(0, ...sizes.map(({ length }) => length)) }, (_, at) =>
    Math.min(...sizes.map((each) => each[at] ?? total)),
  );
  return (
    candidates.find((_, at) => sizes[at]?.join() === least.join()) ?? (least.slice(0, -1).join() || '100%')
  );
}

/** Returns the plan for a change of `total` nodes. The most careful value of the policies wins. */
export function rollingPlanOf(
  policies: readonly VClusterPolicy[],
  options: DeliveryOptions,
  total: number,
): RolloutPlan {
  const opted = policies.filter(({ rollout }) => rollout !== undefined);
  const sources: readonly Partial<VClusterPolicy>[] = opted.length === 0 ? [{}] : opted;
  const limit = (field: 'max_down' | 'max_failed'): number =>
    Math.min(
      ...sources.map((each) => countOf(options[field] ?? each[field] ?? ROLLING_DEFAULTS[field], total)),
    );
  const waves = policies.flatMap(({ rollout, required_rollout }) =>
    [rollout ?? [], required_rollout ?? []].flat(),
  );
  const { drain, queue, together } = options;
  const max_down = limit('max_down');
  const draining = policies.flatMap(({ max_draining }) =>
    max_draining === undefined ? [] : countOf(max_draining, total),
  );
  const max_draining = draining.length === 0 ? undefined : Math.min(...draining);
  return parseRolloutPlan(
    {
      healthy_seconds:
        options.healthy_seconds ??
        Math.max(...sources.map((each) => each.healthy_seconds ?? ROLLING_DEFAULTS.healthy_seconds)),
      ...(options.reboot === true && {
        reboot: {
          boot_seconds: options.boot_seconds ?? ROLLING_DEFAULTS.boot_seconds,
          max_down,
          nodes: options.reboot_nodes,
        },
      }),
      rolling: { drain, max_down, max_draining, max_failed: limit('max_failed'), queue, together },
      silent_seconds: options.silent_seconds ?? ROLLING_DEFAULTS.silent_seconds,
      timeout_seconds: options.timeout_seconds ?? ROLLING_DEFAULTS.timeout_seconds,
      waves: options.waves ?? smallestWaves(waves, total),
    },
    '',
  );
}
