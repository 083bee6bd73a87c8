/** The JSON answers of the console's server. The page imports these types, and nothing else of the server. */
import type { UpdateGroup } from '@pact-journal/boot-files/internal/protocol';
import type { BlamedItem, OverlayInfo } from '@pact-journal/journal-proto';
import type {
  AdminOperation,
  ConfigEntry,
  Declaration,
  EmergencyStatus,
  NodeSummary,
  StateDelta,
  StateSummary,
  VClusterPolicy,
} from '@pact-journal/journal-state';
import type { ChangeSummary, Effect } from '@pact-journal/journal-state/internal/effect';
import type { TimelineRow } from '@pact-journal/journal-state/internal/history';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';

export type { UpdateGroup };
export type {
  ConfigEntry,
  ConfigState,
  EntryScope,
  EmergencyStatus,
  EntryType,
  NodeSummary,
  StateDelta,
  StateSummary,
} from '@pact-journal/journal-state';
export type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';

/**
 * How a node is doing. It is not imported from fleet, because the page would then check the whole
 * server against a browser's types. The compiler still compares the two where an answer is built.
 */
export type ConditionAnswer = 'current' | 'outdated' | 'drifted' | 'failed' | 'silent';

export interface MemberAnswer {
  readonly id: number;
  readonly role: string;
  /** False if the member did not respond to the one that answers. */
  readonly reachable: boolean;
  /** Why it did not respond, and what to do. */
  readonly no_answer_reason?: string | undefined;
  readonly grpc: string;
  /** The address of its console. */
  readonly metrics: string;
  readonly version: string;
  /** Log entries that the member does not have. Undefined if there is no leader that knows it. */
  readonly lag_entries?: number | undefined;
  /** The age of the oldest of these entries. */
  readonly lag_ms?: number | undefined;
  readonly promoting: boolean;
  readonly uptime_ms?: number | undefined;
  readonly disk?:
    { readonly used_bytes: number; readonly free_bytes: number; readonly total_bytes: number } | undefined;
}

export interface AlarmAnswer {
  readonly code: string;
  readonly message: string;
  readonly since: string;
  readonly member_id: number;
}

/** A change that waits for a second person. */
export interface ApprovalAnswer {
  readonly id: string;
  readonly action: string;
  readonly scope: string;
  readonly requester: string;
  readonly created_at: string;
  readonly expires_at: string;
}

export interface ClusterAnswer {
  /** The member that answers. */
  readonly member_id: number;
  readonly cluster_id: string;
  /** 0 if there is no leader. */
  readonly leader_id: number;
  readonly term: number;
  readonly commit_index: number;
  readonly entries: number;
  /** Changes with every entry. */
  readonly head_hash: string;
  readonly insecure: boolean;
  readonly members: readonly MemberAnswer[];
  readonly alarms: readonly AlarmAnswer[];
  /** The active ones that the caller can read, as the approvals and the nodes. */
  readonly emergencies: readonly EmergencyStatus[];
  readonly approvals: readonly ApprovalAnswer[];
  readonly nodes: readonly StateSummary[];
}

/** The member that answers. Every view shows if its data can be old. */
export interface PulseAnswer {
  readonly member_id: number;
  /** 0 if it has no leader. */
  readonly leader_id: number;
  /** The age of the oldest entry that it lacks. */
  readonly lag_ms: number;
  readonly members: readonly Pick<MemberAnswer, 'id' | 'metrics'>[];
  /** Changes when the journal is restored. Entry numbers are valid only within one history. */
  readonly history: string;
  /** True if the compute nodes are simulated. */
  readonly is_demo: boolean;
}

export interface EntriesAnswer {
  /** The newest first. With `only_changes`, each has a summary. */
  readonly entries: readonly (ConfigEntry & { readonly summary?: ChangeSummary })[];
  /** True if older entries can match. */
  readonly more: boolean;
}

export interface VClusterAnswer extends OverlayInfo {
  readonly nodes: number;
  readonly policy: VClusterPolicy;
}

export interface VClustersAnswer {
  readonly vclusters: readonly VClusterAnswer[];
  readonly total: number;
}

export interface NodeRow extends NodeSummary {
  readonly condition: ConditionAnswer;
  readonly reason: string;
  /** 0 while it is connected. Undefined if no running member has heard from it. */
  readonly heard_ago_ms?: number | undefined;
}

export interface NodesAnswer {
  readonly nodes: readonly NodeRow[];
  readonly more: boolean;
}

export interface NodeAnswer extends NodeRow {
  /** The members that did not answer. */
  readonly silent_members: readonly number[];
  readonly groups: readonly string[];
  /** If it waits: when that began. */
  readonly since?: string | undefined;
  /** The name of the rollout whose wave has reached it. */
  readonly rollout?: string | undefined;
  readonly emergencies: readonly {
    readonly sequence: number;
    readonly started_at: string;
    readonly author: string;
    readonly reason: string;
  }[];
}

export interface RolloutsAnswer {
  /** The newest first. */
  readonly rollouts: readonly RolloutStatus[];
}

/** Names with consecutive numbers. `['n', '008', '', 3]` is `n[008-010]`. A name without a number has no digits. */
export type NameRun = readonly [before: string, digits: string, after: string, count: number];

/** The nodes of a group or virtual cluster on the map. */
export interface FleetBlock {
  readonly kind: 'group' | 'vcluster';
  /** Empty for the nodes without a virtual cluster. */
  readonly name: string;
  readonly names: readonly NameRun[];
  /** The first letter of each node's condition. */
  readonly conditions: string;
}

export interface FleetAnswer {
  /** One of `arrangements`. */
  readonly by: string;
  readonly arrangements: readonly string[];
  /** A node counts once, even if it is in several blocks. */
  readonly counts: Readonly<Record<ConditionAnswer, number>>;
  readonly blocks: readonly FleetBlock[];
  /** The members that did not answer. Their nodes can seem silent. */
  readonly silent_members: readonly number[];
}

/** Only the present configuration has the added fields. */
export interface ConfigItem extends BlamedItem {
  /** `global`, `vcluster NAME`, `group NAME` or `node`. */
  readonly origin?: string | undefined;
  readonly expires_at?: string | undefined;
}

/** The texts of the variables and accounts in an answer, by their hashes. Null stands for a secret. */
export interface WithContents {
  readonly contents: Readonly<Record<string, string | null>>;
}

export interface GroupAnswer extends WithContents {
  /** The first 200. */
  readonly values: readonly Declaration[];
  readonly total: number;
}

export interface ContentAnswer {
  readonly lines: readonly string[];
  /** Why the lines are not the whole content. */
  readonly note?: string;
}

export interface ConfigAnswer extends WithContents {
  readonly items: readonly ConfigItem[];
  readonly total: number;
}

/** The entries that changed the configuration of a node, the oldest first. */
export interface ChangesAnswer {
  readonly changes: readonly Pick<
    ConfigEntry,
    'author' | 'entry_type' | 'message' | 'scope' | 'sequence' | 'timestamp'
  >[];
}

export interface EffectAnswer extends WithContents {
  readonly effect: Effect;
}

export interface DiffAnswer {
  readonly delta: StateDelta;
}

export interface TimelineAnswer {
  /** The newest first. */
  readonly rows: readonly TimelineRow[];
  /** The parameter `until` of the next page. */
  readonly older?: string;
}

export interface OperationsAnswer {
  /** On the first page: the newest commands and sessions that agents have written as entries. Omitted if there are none. */
  readonly entries?: readonly TimelineRow[];
  /** The newest first. */
  readonly operations: readonly AdminOperation[];
  readonly more: boolean;
  /** The archived records that the search reaches. Omitted if there are none. */
  readonly archived?: readonly { readonly end: number; readonly timestamp: string; readonly url: string }[];
}

export interface BootPeriodAnswer {
  readonly start_ms: number;
  readonly boots: number;
  readonly failed: number;
  readonly active: number;
  readonly p50_ms: number;
  readonly p99_ms: number;
}

export interface BootsAnswer {
  readonly now_ms: number;
  readonly period_ms: number;
  readonly members: readonly {
    readonly id: number;
    /** False if the member did not respond. */
    readonly reachable: boolean;
    readonly active: number;
    readonly subscribers: number;
    readonly refused: number;
    readonly periods: readonly BootPeriodAnswer[];
  }[];
}

export interface UpdatesAnswer {
  readonly groups: readonly UpdateGroup[];
  /** Smaller groups are left out. */
  readonly more: boolean;
}
