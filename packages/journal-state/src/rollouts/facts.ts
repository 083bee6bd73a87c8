/** What the decision about a rollout gets besides the journal, and what it returns. */
import type { RolloutNodeState, RolloutStep } from '../rollout-types.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { ComputeNodeId, JournalCommand, VClusterPolicy } from '../types.ts';
import type { ObserverFinding } from './observers/findings.ts';
import type { ReportCode } from './reports.ts';
import type { RolloutTrials } from './trials.ts';
import { SYSTEM_IDENTITY } from '../policy/system.ts';

/** What a node says about the change of a rollout. */
export interface NodeCheck {
  readonly rollout: number;
  readonly state: 'checking' | 'passed' | 'failed';
  readonly output: string;
}

/** What a node must do before its wave. `report`: only report its jobs. */
export interface TurnOrder {
  /** The entry that has asked for this. */
  readonly entry: number;
  readonly task: 'report' | 'drain' | 'prepare';
}

/** The response to a `TurnOrder`. */
export interface TurnReport {
  readonly entry: number;
  /** `idle`: the node has no job, but accepts them. `unknown`: it cannot tell yet. `failed`: a hook keeps it from draining. */
  readonly state: 'unknown' | 'idle' | 'busy' | 'drained' | 'prepared' | 'failed';
  /** When its jobs end at the latest, in seconds since 1970. */
  readonly endsAt?: number | undefined;
  /** The status and the output of the failed hook. In another state, the warning that the node is out of service. */
  readonly output?: string | undefined;
}

/** The last contact of a node with any member. */
export interface Sighting {
  readonly seenMs: number;
  readonly check?: NodeCheck | undefined;
  /** Identifies its present boot. `0` for an image, empty if it has sent none, and undefined if the leader has not asked. */
  readonly boot?: string | undefined;
  readonly turn?: TurnReport | undefined;
  /** Since when its reports have had this state of its turn. @internal */
  readonly turnSinceMs?: number | undefined;
  /** The first and the last failure in a series of attempts to drain. @internal */
  readonly blocked?: { readonly sinceMs: number; readonly lastMs: number } | undefined;
  /** See `outdated.ts`. */
  readonly isOutdated?: boolean | undefined;
  /** When it last waited for a job within its wave. That time does not count toward its timeout. */
  readonly drainingMs?: number | undefined;
  /** The rollout whose change it has last begun to apply. */
  readonly accepted?: { readonly rollout: number; readonly wasUnhealthy: boolean } | undefined;
}

/** What the decisions know about a node in one round. `Sighting` explains the fields that it has too. A time is 0 if it is unknown. */
export interface DecodedReport extends Pick<Sighting, 'accepted' | 'boot' | 'check' | 'turn'> {
  /** False if this leader has never seen the node. `seenMs` is then `-Infinity`. */
  readonly isKnown: boolean;
  readonly seenMs: number;
  /** The meaning of the output of its check. */
  readonly code: ReportCode | undefined;
  readonly turnSinceMs: number;
  /** The first failure in its latest series of attempts to drain. */
  readonly blockedSinceMs: number;
  readonly drainingMs: number;
  /** Its turn warns that the scheduler has it out of service. */
  readonly isOutOfService: boolean;
  /** It is a directory, so it neither boots nor runs jobs. */
  readonly isImage: boolean;
  readonly isOutdated: boolean;
  /** Its report shows that it cannot reboot. */
  readonly lacksReboots: boolean;
}

/** What a rolling plan needs to know about a node. Nodes that are alike share one object. */
export interface NodeKind {
  /** The change would disturb its jobs. */
  readonly drains: boolean;
  /** Other nodes can depend on it, as on a controller. So it goes last, and reboots alone. */
  readonly isServer: boolean;
  /** It drains and loses a service, as when it retires. It goes first, because a controller that forgets a node ends its jobs. */
  readonly isLeaving?: boolean;
  /** For a server: the other nodes need its part of the change. @internal */
  readonly isNeededFirst?: boolean;
  /** It has Slurm support. `changed`: the change concerns that support, or can break jobs. @internal */
  readonly slurm?: 'used' | 'changed' | undefined;
  /** The change can break jobs. One test job proves it for all nodes that have the same string here. @internal */
  readonly jobProof?: string | undefined;
  /** It would need a proof, but returns to values that have had one. @internal */
  readonly wasProven?: boolean;
  /** How many of its items change. @internal */
  readonly itemCount?: number;
}

/** What the leader knows besides the journal. Times come from the clock of the journal, in ms since 1970. */
export interface RolloutFacts {
  readonly nowMs: number;
  /** Since when this leader has watched the nodes. It cannot know about earlier contacts. */
  readonly watchedSinceMs: number;
  /** The nodes whose files the change alters, in the order in which they should get it. */
  readonly affected: readonly ComputeNodeId[];
  /** The change only returns these nodes to their committed values, so none of them needs to try it. @internal */
  readonly isReturn?: boolean;
  /** The change is a rollback. @internal */
  readonly isRollback?: boolean;
  /** Missing if all of them get the same values. */
  readonly trials?: RolloutTrials;
  /** Nodes are of one kind if they have the same hardware, services and virtual cluster, and the same keys change for them. */
  readonly kinds?: ReadonlyMap<ComputeNodeId, NodeKind>;
  /** An item of the change must arrive on all nodes together. */
  readonly isTogether?: boolean;
  readonly sightings: ReadonlyMap<ComputeNodeId, Sighting>;
  /** The nodes that are connected without `pact-node`. They apply values only at a boot, so they test nothing. */
  readonly subscribers?: ReadonlySet<ComputeNodeId>;
  readonly isInEmergency: (nodeId: ComputeNodeId) => boolean;
  /** The nodes that have ever waited for changes at a running member. Any other node might never ask for its turn. */
  readonly followers?: Pick<ReadonlySet<ComputeNodeId>, 'has'>;
  /** The time since a member was last down, or the leader changed. A member that stops forgets its `followers`. @internal */
  readonly memberLostAgoMs?: number;
  /** Returns true if an observer has seen that the scheduler has the node out of service. @internal */
  readonly isOutOfService?: (nodeId: ComputeNodeId) => boolean;
  /** Returns true if this observer has Slurm support. @internal */
  readonly mayReserve?: (observer: ComputeNodeId) => boolean;
  /** Returns the nodes that can run jobs in the Slurm of this observer. @internal */
  readonly computeNodesOf?: (observer: ComputeNodeId) => readonly ComputeNodeId[];
  /** Returns true if the node itself has reported that it runs slurmd. @internal */
  readonly runsSlurmd?: (nodeId: ComputeNodeId) => boolean;
  /** Returns the reason in the entry of a step. @internal */
  readonly reasonOf?: (entry: number) => string | undefined;
  /** Returns true for a removed or decommissioned node. */
  readonly isGone?: (nodeId: ComputeNodeId) => boolean;
  /** All rollouts that are uncommitted or catching up. */
  readonly open?: readonly ActiveRollout[];
  /** The undone rollouts whose nodes are not back yet. @internal */
  readonly returning?: readonly ActiveRollout[];
  /** Returns these facts about another open rollout, or undefined if the leader has not looked at it yet. @internal */
  readonly knownAbout?: (
    rollout: ActiveRollout,
  ) => Pick<RolloutFacts, 'affected' | 'kinds' | 'trials'> | undefined;
  /** The rollout for which this one is queued. */
  readonly blocker?: number | undefined;
  /** The change is committed, and later commits have replaced all of it. */
  readonly isReplaced?: boolean;
  /** Returns the committed policy of a node, so a change cannot turn its own checks off. */
  readonly policyOf?: (
    nodeId: ComputeNodeId,
  ) => Pick<VClusterPolicy, 'ignored_signs' | 'observers' | 'required_checks'> | undefined;
  /** The losses that the rollout's message accepts. */
  readonly acceptedLosses?: readonly string[];
  /** The reports of observers, by the entries of their orders. */
  readonly observations?: ReadonlyMap<number, readonly ObserverFinding[]>;
}

/** What a leader can add to its facts. */
export interface RoundFacts {
  /** The result of `decodedReports`. Without it, each decision decodes the sightings again. */
  readonly reportOf: (nodeId: ComputeNodeId) => DecodedReport;
  /** Receives each later time at which the same facts can give another decision. */
  readonly onDeadline?: (atMs: number) => void;
}

/** The facts that are the same for all rollouts. */
export type SharedFacts = Pick<RolloutFacts, 'isInEmergency' | 'nowMs' | 'policyOf' | 'watchedSinceMs'> &
  RoundFacts &
  Required<Pick<RolloutFacts, 'knownAbout' | 'open' | 'returning'>>;

/** The facts of one decision. They lack the sightings, so that it reads only the decoded reports. */
export type DecisionFacts = Omit<RolloutFacts, 'sightings'> & SharedFacts;

/** `of`: another rollout must take this step first. */
export type DecidedStep = Omit<RolloutStep, 'id'> & {
  readonly nodes?: readonly ComputeNodeId[];
  readonly of?: ActiveRollout;
};

/** A step with its nodes, or what the rollout waits for. */
export type RolloutDecision = DecidedStep | string;

/** `last`: the rollout's newest entry when the decision began. */
export const commandOf = (id: number, last: number, { nodes, of, ...step }: DecidedStep): JournalCommand => ({
  after: of?.last ?? last,
  author: SYSTEM_IDENTITY,
  ...(nodes && { nodes: [...nodes].sort() }),
  rollout: { ...step, id: of?.id ?? id },
  type: 'StepRollout',
});

export interface NodeVerdict {
  readonly state: RolloutNodeState;
  readonly output: string;
  /** The failure has another cause than the change. */
  readonly isExcused?: boolean;
  /** For `failed`: an observer has found a loss that the untested nodes probably share. */
  readonly standsForWave?: boolean;
  /** For `passed`: an observer's checks that have no result, neither here nor on a similar node. */
  readonly unobserved?: readonly string[];
  /** An observer's check that fails now, and was unknown on the whole sample before. A person decides about the rollout. */
  readonly suspect?: string | undefined;
  /** For `waiting`: see `TurnReport`. */
  readonly endsAt?: number | undefined;
}

export interface RolloutVerdict {
  /** All affected nodes, and all that have the change. */
  readonly nodes: ReadonlyMap<ComputeNodeId, NodeVerdict>;
  /** At least the nodes that have not passed. @internal */
  readonly phases?: ReadonlyMap<ComputeNodeId, { readonly name: string; readonly sinceMs: number }>;
  /** Missing if the rollout waits. */
  readonly command?: JournalCommand;
  readonly waitsFor: string;
  /** Who causes that wait. @internal */
  readonly awaited?: WaitCause | undefined;
}

export interface WaitCause {
  readonly nodes: readonly ComputeNodeId[];
  /** Other rollouts occupy these nodes, or their places. */
  readonly isForOthers?: boolean;
}

/** A node that follows the journal has an open request nearly all the time. */
export const CONNECTED_MS = 2_000;

/** A large site must not block the leader, so the work comes in steps of this many nodes. */
export const NODES_PER_STEP = 2_000;

/** The output of a subscriber. */
export const CANNOT_TAKE_PART = 'cannot take part without pact-node: needs reboot';
export const NOT_REBOOTED = 'was not rebooted';
