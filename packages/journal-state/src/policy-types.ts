/** The policy of a virtual cluster. */
import type { Timestamp, VClusterId } from './basic-types.ts';

/** How strictly a virtual cluster treats drift. */
export type EnforcementMode = 'observe' | 'warn' | 'enforce';

/** Gives a role and its actions to some principals of a virtual cluster. */
export interface RoleBinding {
  /** The name of the role. */
  readonly role: string;
  /** The members of the role. */
  readonly principals: readonly string[];
  /** The actions that they may do. */
  readonly allowed_actions: readonly string[];
}

/** The policy of a virtual cluster, with the field names of the `.proto` file. */
export interface VClusterPolicy {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId;
  /** The ID of the policy. Entries refer to it. */
  readonly policy_id: string;
  /** When the policy was stored. Missing for the defaults. */
  readonly updated_at: Timestamp | null;
  /** The weight of drift. Default 2.0. */
  readonly drift_sensitivity: number;
  /** How long a node may drift before an administrator must commit or undo the difference, in seconds. Default 900. */
  readonly base_commit_window_seconds: number;
  /** The time limit of an emergency, in seconds. After it, the emergency is reported as stale. Default 14,400. */
  readonly emergency_window_seconds: number;
  /** Kinds of drift that agents may take over. */
  readonly auto_converge_categories: readonly string[];
  /** Kinds of drift that an administrator must acknowledge. */
  readonly require_ack_categories: readonly string[];
  /** `observe` (the default), `warn` or `enforce`. */
  readonly enforcement_mode: EnforcementMode;
  /** The roles in this virtual cluster. */
  readonly role_bindings: readonly RoleBinding[];
  /** Stricter audit rules apply. */
  readonly regulated: boolean;
  /** Changes need approval by a second person. */
  readonly two_person_approval: boolean;
  /** How long audit records must be available, in days. Default 2,555. */
  readonly audit_retention_days: number;
  /** The federation template of the policy. */
  readonly federation_template: string | null;
  /** The program that supervises services on the nodes. Default `pact`. */
  readonly supervisor_backend: string;
  /** Commands that administrators may run remotely. */
  readonly exec_whitelist: readonly string[];
  /** Commands that are allowed in shell sessions. */
  readonly shell_whitelist: readonly string[];
  /** Emergencies are allowed. Default true. */
  readonly emergency_allowed: boolean;
  /** AI agents may run commands. */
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
  /** How many of its nodes can stop accepting jobs at a time, including those that still run jobs, such as `25%`. */
  readonly max_draining?: string;
  /** How many of its nodes can fail within 24 hours without stopping it, such as `0` or `4%`. */
  readonly max_failed?: string;
  /** How long each of its nodes must stay healthy. */
  readonly healthy_seconds?: number;
  /** The nodes that test a sample of each wave from outside, the preferred one first. At most 8. */
  readonly observers?: readonly string[];
  /** A rollout pauses if one of these checks has an unknown result, such as `login` or `observer:job`. */
  readonly required_checks?: readonly string[];
}
