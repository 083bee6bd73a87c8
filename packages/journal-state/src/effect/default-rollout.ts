/** Combines the policies of the virtual clusters that a change reaches with the options of its command. */
import { parseMembers } from '../parse/change.ts';
import { boolean } from '../parse/fields.ts';
import { arrayOf, objectOf, type Parser } from '../parse/object.ts';
import { parsePolicy } from '../parse/policy.ts';
import { optional, parseRolloutPlan, parseSequence } from '../parse/rollout.ts';
import { parseNodeLimit, parseWaves, waveSizes } from '../parse/waves.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { countOf, ROLLING_DEFAULTS } from '../rollouts/settings.ts';
import type { ComputeNodeId, VClusterPolicy } from '../types.ts';

/** What a command asks for. Each value overrides the policies. */
export interface RolloutOptions {
  readonly waves?: string | undefined;
  readonly max_down?: string | undefined;
  readonly max_failed?: string | undefined;
  readonly healthy_seconds?: number | undefined;
  readonly silent_seconds?: number | undefined;
  readonly timeout_seconds?: number | undefined;
  readonly boot_seconds?: number | undefined;
  readonly reboot?: boolean | undefined;
  /** Limits `reboot` to these nodes. */
  readonly reboot_nodes?: readonly ComputeNodeId[] | undefined;
  readonly drain?: boolean | undefined;
  readonly together?: boolean | undefined;
  readonly queue?: boolean | undefined;
  /** The nodes that leave their virtual cluster are removed. That alone changes nothing on them. */
  readonly is_removal?: boolean | undefined;
  /** The policies after the change, for the first request, which does not contain the change. */
  readonly policies?: readonly VClusterPolicy[] | undefined;
}

/** `rollingPlanOf` checks the ranges of the times. */
export const parseRolloutOptions: Parser<RolloutOptions> = objectOf<RolloutOptions>({
  waves: optional(parseWaves),
  max_down: optional((json, path) => parseNodeLimit(json, path, 1)),
  max_failed: optional((json, path) => parseNodeLimit(json, path, 0)),
  healthy_seconds: optional(parseSequence),
  silent_seconds: optional(parseSequence),
  timeout_seconds: optional(parseSequence),
  boot_seconds: optional(parseSequence),
  reboot: optional(boolean),
  reboot_nodes: optional(parseMembers),
  drain: optional(boolean),
  together: optional(boolean),
  queue: optional(boolean),
  is_removal: optional(boolean),
  policies: optional(arrayOf((json, path) => parsePolicy(json, undefined, path), 'an array')),
});

/** Returns true if the options ask for a rolling plan even without the policy. */
export const asksForRolling = ({ waves, drain, together, queue, max_failed }: RolloutOptions): boolean =>
  together === true || (waves !== undefined && (drain ?? queue ?? max_failed) !== undefined);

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
  options: RolloutOptions,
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
      rolling: { drain, max_down, max_failed: limit('max_failed'), queue, together },
      silent_seconds: options.silent_seconds ?? ROLLING_DEFAULTS.silent_seconds,
      timeout_seconds: options.timeout_seconds ?? ROLLING_DEFAULTS.timeout_seconds,
      waves: options.waves ?? smallestWaves(waves, total),
    },
    '',
  );
}
