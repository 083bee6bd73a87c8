/** The types of `SubmitChange`: what a request asks for, and what becomes of it. */
import type { ComputeNodeId } from './basic-types.ts';

/** How a change should reach its nodes. Each value overrides the policies. */
export interface DeliveryOptions {
  /** Commits at once. It excludes the other options. */
  readonly now?: boolean | undefined;
  readonly waves?: string | undefined;
  readonly max_down?: string | undefined;
  readonly max_failed?: string | undefined;
  readonly healthy_seconds?: number | undefined;
  readonly silent_seconds?: number | undefined;
  readonly timeout_seconds?: number | undefined;
  readonly boot_seconds?: number | undefined;
  readonly reboot?: boolean | undefined;
  /** Limits `reboot` to these nodes. @internal */
  readonly reboot_nodes?: readonly ComputeNodeId[] | undefined;
  readonly drain?: boolean | undefined;
  readonly together?: boolean | undefined;
  /** Does not take over `drain`, `reboot` and `together` from an earlier rollout of the same items. */
  readonly no_inherit?: boolean | undefined;
  /** Waits for the rollouts that the change overlaps, instead of replacing their values. */
  readonly queue?: boolean | undefined;
  /** The nodes that leave their virtual cluster are removed. That alone changes nothing on them. @internal */
  readonly is_removal?: boolean | undefined;
}

/** The request from which the leader has derived a command. @internal */
export interface Submission {
  /** Identifies a retry, for which the leader can derive another command. */
  readonly digest: string;
  readonly options: DeliveryOptions;
}

/** An open rollout whose values a newer change replaces. */
export interface ReplacedRollout {
  /** A name such as `rollout-17`. */
  readonly rollout: string;
  /** Missing if the caller cannot read the rollout. */
  readonly author?: string;
  /** `part`: the rest continues. `whole`: the rollout ends. `committed`: some nodes were still waiting for it. */
  readonly extent: 'part' | 'whole' | 'committed';
  /** The first 20 replaced items that the caller can read. */
  readonly items: readonly string[];
  readonly item_count: number;
}

/** What has happened to a change, or would happen in a dry run. */
export interface ChangeOutcome {
  /** `contained`: an open rollout already has the whole change. */
  readonly outcome: 'commit' | 'rollout' | 'approval' | 'contained';
  /** The commit, the rollout or the approval. Missing if no entry was needed. A dry run has it only for `contained`. */
  readonly sequence?: number;
  /** The ID of a committed policy. */
  readonly policy_ref?: string;
  readonly replaces: readonly ReplacedRollout[];
  /** Advice for people. */
  readonly notes: readonly string[];
}
