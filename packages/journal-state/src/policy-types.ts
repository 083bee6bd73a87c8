/** The policy of a virtual cluster. */
import type { Timestamp, VClusterId } from './basic-types.ts';

/** How strictly a virtual cluster treats drift. */
export type EnforcementMode = 'observe' | 'warn' | 'enforce';

/** Gives a role and its actions to some principals of a virtual cluster. */
export interface RoleBinding {
  readonly role: string;
  readonly principals: readonly string[];
  readonly allowed_actions: readonly string[];
}

/** The policy of a virtual cluster, with the field names of the `.proto` file. */
export interface VClusterPolicy {
  readonly vcluster_id: VClusterId;
  readonly policy_id: string;
  readonly updated_at: Timestamp | null;
  readonly drift_sensitivity: number;
  readonly base_commit_window_seconds: number;
  readonly emergency_window_seconds: number;
  readonly auto_converge_categories: readonly string[];
  readonly require_ack_categories: readonly string[];
  readonly enforcement_mode: EnforcementMode;
  readonly role_bindings: readonly RoleBinding[];
  readonly regulated: boolean;
  readonly two_person_approval: boolean;
  readonly audit_retention_days: number;
  readonly federation_template: string | null;
  readonly supervisor_backend: string;
  readonly exec_whitelist: readonly string[];
  readonly shell_whitelist: readonly string[];
  readonly emergency_allowed: boolean;
  readonly ai_exec_allowed: boolean;
  /** Changes need a rollout with these waves, such as `1,10%,100%`, or with smaller ones. */
  readonly required_rollout?: string;
  /** Nodes install, pin and remove the declared packages. Without it, they only compare them. */
  readonly manage_packages?: true;
  /** Nodes record the sessions of root, of sudo and of these Unix groups. Never empty. */
  readonly record_sessions?: readonly string[];
  /** The loss of these vital signs fails no change, such as `sudo` or `unit:cron.service`. Never empty. */
  readonly ignored_signs?: readonly string[];
  /** The command line makes every change a rollout with these waves, such as `1,10%,100%`. */
  readonly rollout?: string;
  /** How many nodes such a rollout can take out of service at a time, such as `16` or `5%`. */
  readonly max_down?: string;
  /** How many of its nodes can fail within 24 hours without stopping it, such as `0` or `4%`. */
  readonly max_failed?: string;
  /** How long each of its nodes must stay healthy. */
  readonly healthy_seconds?: number;
  /** The nodes that test a sample of each wave from outside, the preferred one first. At most 8. */
  readonly observers?: readonly string[];
  /** A rollout pauses if one of these checks has an unknown result, such as `login` or `observer:job`. */
  readonly required_checks?: readonly string[];
}
