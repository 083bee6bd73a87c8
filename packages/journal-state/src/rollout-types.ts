/** The types of staged rollouts. A rollout's change is committed only after all waves have passed. */
import type { ComputeNodeId } from './basic-types.ts';

/** The settings of a rollout for a cluster in use. @internal */
export interface RollingPlan {
  /** Every node drains, even if the change would not disturb its jobs. */
  readonly drain?: true;
  /** How many nodes can be out of service for rollouts at a time. */
  readonly max_down: number;
  /** How many nodes can stop accepting jobs for rollouts at a time, including those that still run jobs. @internal */
  readonly max_draining?: number;
  /** How many nodes can fail within 24 hours without stopping the rollout. */
  readonly max_failed: number;
  /** The rollout waits for the rollouts that it conflicts with, instead of being refused. */
  readonly queue?: true;
  /** All nodes get the change in one wave. */
  readonly together?: true;
}

/** How a change is given to its nodes. @internal */
export interface RolloutPlan {
  /** How long each node must stay healthy. */
  readonly healthy_seconds: number;
  /** Each node drains and reboots. It has `boot_seconds` to come back. With `nodes`, the others get the change without a reboot. */
  readonly reboot?: {
    readonly boot_seconds: number;
    readonly max_down: number;
    readonly nodes?: readonly ComputeNodeId[];
  };
  /** Without it, the rollout is strict: every node drains in its wave, and any failure undoes the change. */
  readonly rolling?: RollingPlan;
  /** A node that no member has seen for this long is silent. */
  readonly silent_seconds: number;
  /** How long a wave can take, in addition to `healthy_seconds`. */
  readonly timeout_seconds: number;
  /** How many nodes have the change after each wave, such as `1,10%,100%`. The last wave has all other nodes. */
  readonly waves: string;
}

/** Nodes that have failed with the same output. @internal */
export interface RolloutFailure {
  readonly nodes: readonly ComputeNodeId[];
  readonly output: string;
}

/** One comparison of a sample by an observer, before and after the sample's wave. @internal */
export interface Survey {
  /** The survey is a proof. Its sample is the one candidate that is free first. @internal */
  readonly awaits_job?: true;
  /** It also waits for a second compute node. @internal */
  readonly awaits_step?: true;
  /** Per node, the observer's results before the wave: the names of checks, with `!` before a broken one and `?` before an unknown one. */
  readonly baseline?: readonly string[];
  /** The sample. Sorted. */
  readonly nodes: readonly ComputeNodeId[];
  readonly observer: ComputeNodeId;
  /** The reserved compute nodes outside the sample. While it is missing, `nodes` are only candidates. @internal */
  readonly peers?: readonly ComputeNodeId[];
  /** `wave`: the observer has nothing to do while the sample takes the change. `reserve`: it looks for room. `revert`: after an undo. */
  readonly phase: 'reserve' | 'before' | 'wave' | 'after' | 'revert';
  /** The observer keeps users' jobs off `nodes` and `peers`. @internal */
  readonly reserves?: true;
  /** An undo is followed by the phase `revert`. @internal */
  readonly reviews?: true;
  /** Counts the surveys of this stage, from 1. */
  readonly round: number;
  /** How many of the plan's waves had passed. All nodes that catch up share one more stage. */
  readonly stage: number;
}

/** What happens to a rollout after its start. @internal */
export interface RolloutStep {
  /** For `wave` and `reboot`: the boot that each node must end, in the order of the nodes that are not off. */
  readonly boots?: readonly string[];
  /** For `replace`, `rebase` and the `undo` of a replaced rollout: the entry of the other change. @internal */
  readonly by?: number;
  /** For `wave` of a rolling plan: the nodes that are the first to try something. Sorted. */
  readonly canaries?: readonly ComputeNodeId[];
  /** For `undo` and `aside`: the nodes that have failed. For `complete` and `pass`: those that have passed, but could not check a vital sign. */
  readonly failures?: readonly RolloutFailure[];
  /** The entry that has started the rollout. */
  readonly id: number;
  /** For `replace` and `undo`: the nodes keep the values for now, and need at most this to give them up. @internal */
  readonly kept?: 'live' | 'drain' | 'reboot';
  /** For `wave`: the rollout whose reboot and check the nodes share. @internal */
  readonly lead?: number;
  /** For `wave`: its nodes that were not connected. For `aside`: those whose failure has another cause. Sorted. */
  readonly off?: readonly ComputeNodeId[];
  /** For `undo`, for a `settle` that a person has caused, and for a `pause` that failures have caused. */
  readonly reason?: string;
  /** For `acknowledge`: the site was applied again, without changes. Its Git version, or empty. @internal */
  readonly revision?: string;
  /** For `wave`: the rollouts that share its reboot. Each gets a `wave` with `lead` in the same command. @internal */
  readonly shared?: readonly number[];
  /** After an undo, `revert` takes the change from drained nodes, `reboot` lets some nodes reboot again, and `settle` ends both. */
  readonly step:
    | 'wave'
    | 'pause'
    | 'resume'
    | 'complete'
    | 'undo'
    | 'revert'
    | 'reboot'
    | 'settle'
    | 'rest'
    | 'replace'
    | 'rebase'
    | 'acknowledge'
    | NodeStep;
  /** For `observe`: replaces the rollout's survey. */
  readonly survey?: Survey;
  /** For `pause`: a check has an unknown result that a person must accept. */
  readonly unknown?: true;
  /** For `acknowledge`: all that the site declares, as the JSON of a change. It is empty if the site is too large. @internal */
  readonly wanted?: string;
}

/** These steps record the progress of nodes in a rolling plan. docs/internals/rollouts.md explains them. @internal */
export type NodeStep = 'enlist' | 'invite' | 'prepare' | 'pass' | 'aside' | 'observe' | 'reserve' | 'release';

/** The part of an entry that belongs to a rollout. @internal */
export type RolloutMark = RolloutStep | { readonly plan: RolloutPlan; readonly step: 'start' };

/** `pending`: the node belongs to a later wave. `checking`: it has not passed or failed yet. `waiting`: it has jobs. @internal */
export type RolloutNodeState =
  'pending' | 'checking' | 'passed' | 'failed' | 'silent' | 'off' | 'waiting' | 'aside';

/** A rollout as `rollout status --json` prints it. @internal */
export interface RolloutStatus {
  readonly name: string;
  /** The entry that has started it. */
  readonly sequence: number;
  readonly state: 'running' | 'paused' | 'complete' | 'undone';
  readonly author: string;
  readonly message: string;
  /** The scopes of the change, as text. */
  readonly scopes: string;
  readonly started_at: string;
  readonly plan: RolloutPlan;
  /** The number of waves that have begun. */
  readonly wave: number;
  /** The expected number of waves. */
  readonly wave_count: number;
  /** What a running rollout waits for, or why it was undone. Can be empty. */
  readonly reason: string;
  /** The Commit or the Rollback at its end. */
  readonly ended_by?: number;
  /** The rollout whose end this one waits for. */
  readonly blocked_by?: number;
  /** The nodes or rollouts behind `reason`, and since when the rollout has waited for them. */
  readonly wait?: { readonly names: string; readonly since: string };
  /** The entries that have replaced the change, or a part of it. */
  readonly replaced_by?: readonly number[];
  /** What the nodes that have not passed do now, across all changes. `since` is the earliest start of that phase. */
  readonly phases?: readonly {
    readonly phase: string;
    readonly count: number;
    readonly names: string;
    readonly since: string;
  }[];
  /** The change is committed, but some nodes have not passed yet. `resting`: all of these are off or set aside. */
  readonly catch_up?: 'running' | 'paused' | 'resting';
  /** When the jobs of the waiting nodes end at the latest. `unknown` if a node cannot tell, or a job has no time limit. */
  readonly jobs_end_by?: string;
  /** After an undo: how many nodes of the waves have confirmed it, and why the others have not. */
  readonly undo?: {
    readonly confirmed: number;
    readonly total: number;
    /** The time of the undo, as long as some nodes have not confirmed it. */
    readonly since?: string;
    /** The nodes still reboot into the old configuration. */
    readonly rebooting?: true;
    /** Some nodes keep the change until they have drained. */
    readonly draining?: true;
    /** An observer has yet to test the revert, and to look at users' jobs. */
    readonly testing?: true;
    /** What that observer has found, one sentence per line. */
    readonly findings?: readonly string[];
    readonly others: readonly { readonly reason: string; readonly count: number; readonly names: string }[];
  };
  /** After the end: its nodes that Slurm has out of service, by the last report of an observer. */
  readonly out_of_service?: readonly { readonly reason: string; readonly names: string }[];
  /** The affected nodes, by state and output. After the end: those that have failed, or all of a complete rollout. */
  readonly nodes: readonly {
    readonly state: RolloutNodeState;
    readonly count: number;
    /** A host list, such as `cpu[001-512]`. */
    readonly names: string;
    readonly output: string;
    /** The checks in `output` whose result is unknown. */
    readonly unchecked?: readonly { readonly check: string; readonly reason: string }[];
  }[];
}
