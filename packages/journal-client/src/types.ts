/** Types of requests and answers that the journal itself does not have. The field names match its JSON. */
import type {
  ComputeNodeId,
  ConfigEntry,
  ConfigState,
  EntrySeq,
  Identity,
  Scope,
  StateDelta,
  Timestamp,
  VClusterId,
} from '@pact-journal/journal-state';
import type { ChangeOutcome } from '@pact-journal/journal-state/internal/effect';

/** The position of a command in the Raft log. */
export interface CommandReceipt {
  readonly index: number;
  readonly term: number;
}

/** The position of an entry in the journal and in the Raft log. */
export interface EntryReceipt extends CommandReceipt {
  readonly sequence: EntrySeq;
  /** Present if the change waits for approval by a second person. `sequence` is then the ID of the approval. */
  readonly pending_approval?: true;
}

/** The position of a node's move in the Raft log, and in the journal unless the node did not move. */
export interface AssignReceipt extends CommandReceipt {
  readonly sequence?: number;
  /** Present if the move waits for approval by a second person. `sequence` is then the ID of the approval. */
  readonly pending_approval?: true;
}

/**
 * The result of a decision. A change by a program needs two approvals: the result of the first one contains the ID of
 * the second.
 */
export interface DecisionReceipt {
  /** What has become of a change that was requested with `submit`. @internal */
  readonly result?: ChangeOutcome;
  readonly pending_approval?: true;
  readonly approval_id?: string;
}

/** A change that waits for approval by a second person. */
export interface ApprovalSummary {
  readonly approval_id: string;
  /** The requested action: `commit`, `rollback`, `policy_update`, ... */
  readonly action: string;
  readonly scope: string;
  readonly requester: string;
  /** `pending`, or `expired` if the journal has not recorded the end yet. */
  readonly status: string;
  readonly created_at: Timestamp;
  readonly expires_at: Timestamp;
}

/** An entry, and what a second person must know to approve it. */
export interface EntryDetail extends ConfigEntry {
  /**
   * Only for a move that waits for approval: the own values of each compute node that differ from the new virtual cluster.
   * The nodes keep them. `previous` is the value of the virtual cluster.
   */
  readonly own_values?: Readonly<Record<ComputeNodeId, StateDelta>>;
}

/** Whether a policy allows an action. */
export interface PolicyEvaluation {
  readonly authorized: boolean;
  readonly policy_ref: string;
  /** Why the action is not allowed, or the warning of a policy that only warns. */
  readonly denial_reason: string | null;
  /** Present if a second person must approve. The ID is empty if the approval was not requested yet. */
  readonly approval: { readonly approval_type: string; readonly pending_approval_id: string } | null;
}

/** A question to a policy. */
export interface PolicyQuestion {
  readonly author: Identity;
  readonly scope: Scope;
  readonly action: string;
  readonly proposed_change?: StateDelta;
  readonly command?: string;
}

export interface MemberSummary {
  readonly id: number;
  readonly role: string;
  /** The last log index known to be stored on the member. Null if only the leader has this information. */
  readonly match_index: number | null;
  /** The addresses for clients, peers and metrics. */
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  /**
   * True if the leader has recently received a message from the member. Null if only the leader has this information.
   */
  readonly active: boolean | null;
  /**
   * The number of committed entries that may be missing on the member. Null if only the leader has this information.
   */
  readonly lag_entries: number | null;
  /** The age of the oldest of these entries, in milliseconds. Null if it is unknown. */
  readonly lag_ms: number | null;
  /** True for a learner that gets a vote when it has caught up. */
  readonly promoting: boolean;
  /** The version of the member's program, or an empty text if it is unknown. */
  readonly version: string;
  /** The highest feature level that the member can read. Null if it is unknown. */
  readonly feature_level?: number | null;
  /** True if the member keeps the feature level of the cluster from rising. */
  readonly holds_feature_level?: boolean;
}

/** The file system of a data directory. Sizes are in bytes. */
export interface DiskStatus {
  readonly data_dir: string;
  /** Used by the journal. */
  readonly used_bytes: number;
  /** Available to the journal. */
  readonly free_bytes: number;
  /** The whole file system. */
  readonly total_bytes: number;
}

/** A certificate that a member presents or trusts. */
export interface CertificateStatus {
  /** For example `peer` or `client CA`. */
  readonly purpose: string;
  readonly subject: string;
  readonly path: string;
  readonly not_after: Timestamp;
}

/** A problem that an operator must solve. */
export interface AlarmStatus {
  readonly code: string;
  readonly message: string;
  readonly since: Timestamp;
  readonly node_id: number;
}

/** The status of one member, and its view of the others. */
export interface ClusterStatus {
  /** 0 if no leader is known. */
  readonly leader_id: number;
  readonly term: number;
  readonly commit_index: number;
  readonly applied_index: number;
  readonly members: readonly MemberSummary[];
  readonly alarms: readonly AlarmStatus[];
  /** The member that answered, and its role. */
  readonly node_id: number;
  readonly role: string;
  readonly cluster_id: string;
  readonly last_index: number;
  /** 0 if there is no snapshot. */
  readonly snapshot_index: number;
  readonly entries: number;
  readonly operations: number;
  readonly head_hash: string;
  readonly version: string;
  readonly uptime_ms: number;
  readonly insecure: boolean;
  /** The feature level of the cluster. */
  readonly feature_level?: number | null;
  /** Null if the file system does not report its size. */
  readonly disk: DiskStatus | null;
  /** Empty without TLS. */
  readonly certificates: readonly CertificateStatus[];
}

export interface NewLearner {
  /** An ID that no member of this journal has ever had. */
  readonly id: number;
  readonly raft: string;
  readonly grpc: string;
  readonly metrics: string;
  /** Gives the learner a vote when it has caught up. */
  readonly auto_promote: boolean;
}

export interface SnapshotReport extends CommandReceipt {
  readonly size_bytes: number;
  readonly written_bytes: number;
}

/** A digest of a member's state. Members with the same index must have the same digest. */
export interface StateDigest {
  readonly node_id: number;
  readonly applied_index: number;
  readonly digest: string;
  readonly head_hash: string;
  readonly entries: number;
  readonly operations: number;
}

/** A member that restarts with the leader's state. */
export interface RebuildReport {
  readonly node_id: number;
  /** The log index of that state. */
  readonly index: number;
  readonly fetched_bytes: number;
}

/** A restore point in a backup. */
export interface BackupReport extends CommandReceipt {
  /** The number of journal entries. */
  readonly entries: number;
  /** The size of all its files. */
  readonly size_bytes: number;
  /** The part that was uploaded, because the store did not have it yet. */
  readonly sent_bytes: number;
  readonly digest: string;
  readonly url: string;
}

/** The outcome of sending entries to Loki again. */
export interface LokiResendReport {
  /** The number of entries that Loki has confirmed. */
  readonly sent: number;
  /** The number of entries that are too old or too long for Loki. */
  readonly skipped: number;
}

/** The status of the export. Only the leader exports, so some fields are null on other members. */
export interface BackupStatus {
  readonly node_id: number;
  /** Empty if there is no backup. */
  readonly url: string;
  readonly exporting: boolean;
  /** Highest log index that can be restored. */
  readonly exported_index: number | null;
  /** The number of committed log entries that cannot be restored yet. */
  readonly lag_entries: number | null;
  /** The age of the oldest of these entries. */
  readonly lag_seconds: number | null;
  /** Why the export fails, or an empty text. */
  readonly failure: string;
  readonly last_snapshot: Timestamp | null;
}

/** The effect of an entry that was not appended. */
export interface EntryPreview {
  /** The change in the configuration of the scope. Empty if the entry has several nodes. */
  readonly delta: StateDelta;
  /**
   * If the entry has several nodes: the first 100 different changes, the most frequent one first. Nodes that would not
   * change are not included.
   */
  readonly nodes: readonly { readonly node_ids: readonly ComputeNodeId[]; readonly delta: StateDelta }[];
  readonly affected_nodes: number;
  readonly affected_vclusters: number;
  /** Why the entry would be refused, or an empty text. */
  readonly refusal: string;
  /** True if a second person must approve it. */
  readonly wants_approval: boolean;
}

/** The result of {@link JournalClient.setPolicy}. */
export type PolicyReceipt =
  | { readonly policy_ref: string }
  /** The policy waits for approval by a second person. */
  | { readonly pending_approval: true; readonly approval_id: string };

/** The configuration of a scope, now or after an entry. */
export interface ConfigPoint {
  readonly scope: Scope;
  readonly as_of: EntrySeq | undefined;
}

export interface NodeFilter {
  readonly vcluster_id?: VClusterId;
  readonly config_state?: ConfigState;
  /** Only nodes that differ from their virtual cluster. */
  readonly deviating_only: boolean;
  /** Only nodes whose configuration has changed since they booted. */
  readonly outdated_only?: boolean;
  readonly limit?: number;
}

/** An overlay as the server sent it. The checksum is not verified yet. */
export interface OverlayData {
  readonly vcluster_id: VClusterId;
  readonly version: number;
  readonly data: Uint8Array;
  readonly checksum: string;
}

/** The content of a file. */
export interface StoredFile {
  readonly content: Uint8Array;
  /** The hash in the journal. For a template, it is the hash of the template. */
  readonly hash: string;
}

export interface NodeState {
  readonly node_id: ComputeNodeId;
  readonly config_state: ConfigState;
}

/** A group of compute nodes. */
export interface StoredGroup {
  /** If groups declare the same key, the one with the higher order wins. Default: 0. */
  readonly order?: number;
  readonly name: string;
  readonly nodes: readonly ComputeNodeId[];
}

/** A node whose certificates are no longer valid. */
export interface DecommissionedNode {
  readonly node_id: ComputeNodeId;
  readonly ended_subscriptions: number;
}

/** A caller, as a server sees it. */
export interface CallerIdentity {
  /** The author of its changes, for example the subject of its token. Null without authentication. */
  readonly principal: string | null;
  readonly name: string | null;
  /** `Human`, `Agent` or `Service`. Null without authentication. */
  readonly principal_type: string | null;
  /** Describes the credentials. */
  readonly origin: string;
  /** Each role, with the claim, group or certificate that gives it. */
  readonly roles: readonly { readonly role: string; readonly origin: string }[];
  /** When the server stops accepting the credentials. */
  readonly expires_at: string | null;
  /** Why some or all roles are missing, and what to do. */
  readonly warning: string | null;
}

/** The readable names of authors. */
export interface AuthorNames {
  /** By principal. Authors without a name are missing. */
  readonly names: ReadonlyMap<string, string>;
  /** The number of entries on the server. Later entries can have new authors. */
  readonly entries: number;
}
