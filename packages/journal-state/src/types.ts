/**
 * The types of the journal. They describe its JSON: the field names are the same on disk, in the output of `--json`,
 * and in `bytes` fields of messages. So no conversion can lose a field.
 */

import type { ClockNotice } from './clock-types.ts';
import type { FileSpec } from './file-types.ts';
import type { SecretCommand } from './secret-types.ts';
import type { ArchivedRange } from './archive-types.ts';
import type { ComputeNodeId, Identity, Timestamp, VClusterId } from './basic-types.ts';
import type { GroupScope, NodeGroup, NodesMove } from './change-types.ts';
import type { DeliveryOptions, Submission } from './submission-types.ts';
import type { Intent, PolicyFields } from './intent-types.ts';
import type { VClusterPolicy } from './policy-types.ts';
import type {
  EnrollmentProof,
  HardwareIdentity,
  IssuedCertificate,
  NodeAuthority,
  NodeCertificate,
  SeenNode,
} from './registry-types.ts';
import type { RolloutMark, RolloutPlan, RolloutStep } from './rollout-types.ts';
import type { ValidationCode } from './validation-codes.ts';
import type { ActivityBatch } from './activity-types.ts';

export * from './basic-types.ts';
export * from './change-types.ts';
export type * from './policy-types.ts';
export { ENROLLMENT_STATES } from './registry-types.ts';
export type {
  Enrollment,
  EnrollmentState,
  HardwareIdentity,
  NodeAuthority,
  NodeCertificate,
  SeenNode,
} from './registry-types.ts';
export * from './validation-codes.ts';

declare const brand: unique symbol;

/** The position of an entry in the journal: a safe integer from 0, without gaps. */
export type EntrySeq = number & { readonly [brand]: 'EntrySeq' };

/** What an entry records. `changesConfiguration` tells which types change values. */
export type EntryType =
  | 'Commit'
  | 'Rollback'
  | 'AutoConverge'
  | 'DriftDetected'
  | 'CapabilityChange'
  | 'PolicyUpdate'
  | 'BootConfig'
  | 'EmergencyStart'
  | 'EmergencyEnd'
  | 'ExecLog'
  | 'ShellSession'
  | 'ServiceLifecycle'
  | 'PendingApproval';

/** What a value applies to. For each key, the narrowest scope wins: node, then virtual cluster, then global. */
export type Scope = 'Global' | { readonly VCluster: VClusterId } | { readonly Node: ComputeNodeId };

/**
 * Several nodes that one entry changes: all of them, or none. There are 2 to 250,000 names, sorted by their
 * code units and without repeats.
 */
export interface NodeList {
  /** The names of the compute nodes. */
  readonly Nodes: readonly ComputeNodeId[];
}

/** What an entry applies to. */
export type EntryScope = Scope | NodeList;

/** The author of an entry or operation. */
export interface Author extends Identity {
  /**
   * The node that reported what the author did there. The journal has checked the identity of the node, but not the one of
   * the author. Only for records of commands, sessions and services.
   */
  readonly reported_by?: ComputeNodeId;
}

/** `Add` declares a whole item, and `Modify` some of its fields. `Remove` declares it as absent. `Unset` ends the declaration. */
export type DeltaAction = 'Add' | 'Remove' | 'Modify' | 'Unset';

/** The seven kinds of configuration, in canonical order. */
export const DELTA_KINDS = ['mounts', 'files', 'network', 'services', 'kernel', 'packages', 'gpu'] as const;
/** A kind of item, such as `files`, `services` or `kernel`. */
export type DeltaKind = (typeof DELTA_KINDS)[number];

/** The attributes of a mount (see mount(8)). */
export interface MountSpec {
  /** The type of the file system, such as `nfs`. */
  readonly fs_type: string;
  /** The device or the export, such as `nas:/home`. */
  readonly source: string;
  /** Comma-separated, as in /proc/self/mountinfo. */
  readonly options: string;
  /** True if the file system is mounted read-only. */
  readonly read_only: boolean;
}

/** The fields of a MountSpec. */
export const MOUNT_ATTRIBUTES = ['fs_type', 'options', 'read_only'] as const;
/** An attribute of a mount that a `Modify` can clear. */
export type MountAttribute = (typeof MOUNT_ATTRIBUTES)[number];

export type { FileSpec };

/**
 * The change of a key:
 *
 * - `Add` declares the complete item.
 * - `Modify` changes only the fields that it contains. A `value` of null, attributes that `spec` omits, and empty or
 *   false attributes of a mount do not change.
 * - `Remove` declares that the item does not exist, even if a wider scope has one.
 * - `Unset` removes the declaration, so that the value of the wider scopes applies again.
 *
 * `key` is the mount point, path, interface, unit, sysctl, package name or GPU index. `value` is the source of the
 * mount, the hash of the file's content (`sha256:<hex>`), the detail of the interface, the state of the service, the value of the
 * sysctl, the version of the package or the detail of the GPU.
 */
export interface DeltaItem {
  /** What happens to the item. */
  readonly action: DeltaAction;
  /** The name of the item, such as a path or a sysctl. */
  readonly key: string;
  /** The value as text, or for a file the hash of its content. */
  readonly value: string | null;
  /** The value before the change, if it is known. */
  readonly previous: string | null;
  /** A MountSpec for mounts, and a FileSpec for files. Other kinds have none. */
  readonly spec?: MountSpec | FileSpec;
  /** For mounts and files: the attributes before the change, if they are known. */
  readonly previous_spec?: MountSpec | FileSpec;
  /**
   * For a `Modify` of a mount: attributes that become empty or false. Other empty or false attributes in `spec` do not
   * change.
   */
  readonly cleared?: readonly MountAttribute[];
  /** For an `Add`: the journal refuses the entry if the key has a value. */
  readonly if_missing?: true;
}

/** A change of the configuration. All seven arrays are always present. */
export type StateDelta = { readonly [Kind in DeltaKind]: readonly DeltaItem[] };

/** An entry from a client. The journal adds the sequence, the time and the hash. */
export interface NewConfigEntry {
  /** What the entry records, such as a `Commit`. */
  readonly entry_type: EntryType;
  /** Only a Commit, a Rollback, a BootConfig and their PendingApproval can have a list of nodes. */
  readonly scope: EntryScope;
  /** The person or program that is responsible. */
  readonly author: Author;
  /**
   * An earlier entry that this one follows. From feature level 16 on, a configuration entry without one gets the previous configuration
   * entry. For a Rollback, the entry whose configuration is restored.
   */
  readonly parent: EntrySeq | null;
  /** The items that change, by kind. */
  readonly state_delta: StateDelta | null;
  /** The policy that has allowed the change, or the site that it comes from. */
  readonly policy_ref: string | null;
  /** 900 (15 minutes) to 864,000 (10 days) seconds. */
  readonly ttl_seconds: number | null;
  /** Why an emergency has begun. */
  readonly emergency_reason: string | null;
  /** A message from the author. */
  readonly message?: string;
  /** For the Rollback that ends a TTL: the expired entry. */
  readonly expires?: EntrySeq;
  /** What the author meant, and where the change comes from. @internal */
  readonly intent?: Intent;
}

/** A stored entry, with the sequence, time and hash that the journal has given it. */
export interface ConfigEntry extends NewConfigEntry {
  /** The position of the entry in the journal, from 0. */
  readonly sequence: EntrySeq;
  /** When the leader accepted it, in UTC. It is before the previous entry only if the journal has set its time back. */
  readonly timestamp: Timestamp;
  /** `sha256:<hex>` of the hash before it, as text, and the canonical JSON of this entry without `hash`. */
  readonly hash: string;
  /**
   * For a Rollback: if it keeps old values of wider scopes, each one ends when a wider scope changes the key. Rollbacks
   * of older versions do not have this field. They keep such values until the scope itself changes them.
   */
  readonly keeps_until_changed?: true;
  /**
   * For a Rollback: it also restores whether an inherited template is global, and whether an inherited `Remove` forbids a
   * file or a package. Rollbacks of older versions do not have this field, and compare only values.
   */
  readonly keeps_origins?: true;
  /** For a Commit that moves its nodes to another virtual cluster, and for its PendingApproval. */
  readonly assignment?: NodeMove;
  /** For an entry of the command CommitChange, and for its PendingApproval. The scope is then `Global`, and there is no delta. */
  readonly change?: Change;
  /** For a PolicyUpdate that records a difference between the time of the journal and the clocks of its members. @internal */
  readonly clock?: ClockNotice;
  /** For a PolicyUpdate of the command SetPolicy, and for its PendingApproval: the new policy. */
  readonly policy?: VClusterPolicy;
  /** For a PendingApproval that requests a change: the entry that follows after the approval. */
  readonly proposal?: Proposal;
  /** For a PolicyUpdate of the command SetGroup. */
  readonly group?: NodeGroup;
  /** For an entry that follows from an approval, or that records why the change was not made. */
  readonly decision?: Decision;
  /** For the entries of a rollout. The `change` of its start has no effect yet. @internal */
  readonly rollout?: RolloutMark;
}

/** New values of one scope, or of several nodes. Items are complete, so there is no `Modify`. */
export interface ScopeChange {
  /** For a list of nodes: items whose value differs between them, with one value per node. */
  readonly node_values?: readonly {
    readonly key: string;
    readonly kind: DeltaKind;
    readonly values: readonly string[];
  }[];
  /** The nodes that this applies to. */
  readonly scope: EntryScope | GroupScope;
  /** The items that change, by kind. */
  readonly state_delta: StateDelta;
}

/** Values, moves and groups that take effect together. A scope, a node or a group appears at most once in its list. */
export interface Change {
  /** The groups that get new members. */
  readonly groups: readonly NodeGroup[];
  /** Only in a command. The journal stores it in the entry. @internal */
  readonly intent?: Intent;
  /** The nodes that move to another virtual cluster. */
  readonly moves: readonly NodesMove[];
  /** The fields of policies that change. @internal */
  readonly policies?: readonly PolicyFields[];
  /** Only in a rollout: the values are those after this entry, and they expire or are kept as after a rollback. @internal */
  readonly restores?: EntrySeq;
  /** The entry that this change undoes. */
  readonly undoes?: EntrySeq;
  /** The new items of each scope. */
  readonly values: readonly ScopeChange[];
}

/** The old and the new virtual cluster of the nodes. `null` means none. */
export interface NodeMove {
  /** The previous virtual cluster, or null for none. */
  readonly from: VClusterId | null;
  /** The new virtual cluster, or null for none. */
  readonly to: VClusterId | null;
  /** The nodes no longer exist. The entry also removes all that they declared. */
  readonly removed?: true;
}

/** A change that needs approval by a second person. */
export interface Proposal {
  /** The type of the entry that follows after the approval. */
  readonly entry_type: EntryType;
  /** After this time, the change can no longer be approved. */
  readonly expires_at: Timestamp;
  /** The leader plans the change again with these options when it is approved. @internal */
  readonly options?: DeliveryOptions;
}

/** How a request for approval has ended. */
export type ApprovalOutcome = 'approved' | 'rejected' | 'expired';

/** The result of a proposal. */
export interface Decision {
  /** The person who decided. `system:journal` if the time was over. */
  readonly by: Identity;
  /** Whether the request was approved or rejected, or has expired. */
  readonly outcome: ApprovalOutcome;
  /** The PendingApproval entry that requested the change. */
  readonly pending: EntrySeq;
  /** The explanation that its author has given. */
  readonly reason: string | null;
}

/** How a compute node relates to its declared configuration. */
export type ConfigState = 'ObserveOnly' | 'Committed' | 'Drifted' | 'Converging' | 'Emergency';

/** A boot overlay for `SetOverlay`. */
export interface BootOverlay {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId;
  /** The latest sequence that affected the virtual cluster when the overlay was built. */
  readonly version: EntrySeq;
  /** The content, compressed with zstd. In base64, and at most 10 MiB after decoding. */
  readonly data: string;
  /** `sha256:<hex>` of the decoded data. */
  readonly checksum: string;
  /** The size of the content before compression, in bytes. */
  readonly raw_size_bytes: number;
}

/** `Enrollment`: a change of the registry of nodes, or refused attempts to enroll. */
export type AdminOperationType = 'Exec' | 'ShellStart' | 'ShellEnd' | 'Enrollment';

/** A remote command or shell session of an administrator, or a change of the registry of nodes. */
export interface NewAdminOperation {
  /** The ID from the client. Each operation has a different one. */
  readonly operation_id: string;
  /** What was done, such as a remote command. */
  readonly operation_type: AdminOperationType;
  /** The person or program that is responsible. */
  readonly author: Author;
  /** For several nodes, see `operationScope`. */
  readonly scope: Scope;
  /** The command line, or the ID of the session. */
  readonly detail: string;
  /** The exit status, if it is known. */
  readonly exit_code: number | null;
  /** When it happened, by the clock of that machine. */
  readonly occurred_at: Timestamp;
}

/** A stored record of the audit log. */
export interface AdminOperation extends NewAdminOperation {
  /** The position in the audit log, from 0. */
  readonly audit_sequence: number;
  /** When the leader accepted it, in UTC. */
  readonly timestamp: Timestamp;
  /** Links the record to the previous one, so that tampering shows. */
  readonly hash: string;
}

/** How far an exporter has come. After a change of leader, the export continues from here. */
export interface ExportCursor {
  /** The name of the exporter, for example `loki`. At most 64 bytes. */
  readonly name: string;
  /** The exporter has exported all entries before this one. */
  readonly next_sequence: number;
  /** Data that the exporter needs to continue. At most 1 KiB. The journal does not use it. */
  readonly detail: string;
}

/** A node that reports, with the version of its configuration at its last boot. */
export interface BootedNode {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
  /** The newest entry in the configuration with which the node booted. `null` if the node does not know it. */
  readonly booted_version: EntrySeq | null;
}

/** The commands of the state machine. */
export type JournalCommand =
  | {
      readonly type: 'AppendEntry';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      readonly entry: NewConfigEntry;
      /** Refuses the entry if the `previous` value of an item is not the one in effect. See also `if_missing`. */
      readonly check_previous?: true;
      /** Unset all other keys that the scope declares for the kinds in the delta. */
      readonly replace?: true;
      /** Starts a rollout of the values. @internal */
      readonly rollout?: RolloutPlan;
    }
  | {
      /** Appends one entry with the whole change, or changes nothing. */
      readonly type: 'CommitChange';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      readonly change: Change;
      readonly author: Identity;
      readonly message?: string;
      readonly policy_ref?: string;
      /** Starts a rollout of the change. @internal */
      readonly rollout?: RolloutPlan;
    }
  | {
      /** Continues, pauses or ends a rollout. */
      readonly type: 'StepRollout';
      readonly author: Identity;
      /** @internal */
      readonly rollout: RolloutStep;
      /** Refuses the step unless this is the newest entry of the rollout. */
      readonly after?: number;
      /** For a wave: its nodes, sorted. */
      readonly nodes?: readonly ComputeNodeId[];
    }
  | { readonly type: 'UpdateNodeState'; readonly node_id: ComputeNodeId; readonly state: ConfigState }
  | {
      readonly type: 'SetPolicy';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      readonly vcluster_id: VClusterId;
      readonly policy: VClusterPolicy;
      /** Changes only these fields. @internal */
      readonly fields?: readonly string[];
      readonly author: Identity;
      readonly message?: string;
    }
  | { readonly type: 'SetOverlay'; readonly overlay: BootOverlay }
  | { readonly type: 'RecordOperation'; readonly operation: NewAdminOperation }
  | {
      readonly type: 'AssignNode';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      readonly node_id: ComputeNodeId;
      readonly vcluster_id: VClusterId | null;
      /** If it is missing, as in old logs, the node moves at once and without an entry. */
      readonly author?: Identity;
      readonly message?: string;
      /** The node no longer exists. `vcluster_id` is null. */
      readonly remove?: true;
    }
  | {
      /** Moves several nodes with one entry. All of them must belong to the same virtual cluster, or to none. */
      readonly type: 'AssignNodes';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      /** Sorted and without repeats, as in a `NodeList`. */
      readonly node_ids: readonly ComputeNodeId[];
      readonly vcluster_id: VClusterId | null;
      readonly author: Identity;
      readonly message?: string;
      /** The nodes no longer exist. `vcluster_id` is null. */
      readonly remove?: true;
    }
  | {
      /** Stores the nodes of a group. */
      readonly type: 'SetGroup';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** @internal */
      readonly submitted?: Submission;
      readonly name: string;
      /** Sorted and without repeats. `null` removes the group. */
      readonly node_ids: readonly ComputeNodeId[] | null;
      readonly author: Identity;
      readonly message?: string;
    }
  | {
      /** Stores what several nodes have reported after their boot. All of them differ in the same items, or in none. */
      readonly type: 'ReportNodes';
      /** Sorted by name and without repeats: 1 to `LISTED_NODES_MAX`. */
      readonly nodes: readonly BootedNode[];
      /** What differs on the running nodes. The values are null, because they can be secret. `null`: nothing differs. */
      readonly differences: StateDelta | null;
    }
  | {
      /** Adds a node to the registry. A decommissioned node becomes usable again. */
      readonly type: 'RegisterNode';
      readonly node_id: ComputeNodeId;
      readonly hardware: HardwareIdentity;
      readonly author: Identity;
    }
  | {
      /** Adds the records of `pact-node` to the audit log. */
      readonly type: 'RecordActivity';
      /** @internal */
      readonly batches: readonly ActivityBatch[];
    }
  | {
      /** Decommissions a node, and revokes all of its certificates. */
      readonly type: 'RevokeNode';
      readonly node_id: ComputeNodeId;
      readonly author: Identity;
    }
  | {
      /** Records the certificate of a node that proves its identity by its hardware. */
      readonly type: 'EnrollNode';
      readonly node_id: ComputeNodeId;
      readonly hardware: HardwareIdentity;
      readonly certificate: NodeCertificate;
      /** @internal */
      readonly proof?: EnrollmentProof;
    }
  | {
      /** Records the certificate that follows the present one of a node. */
      readonly type: 'RenewCertificate';
      readonly node_id: ComputeNodeId;
      /** The serial of the present certificate. */
      readonly replaces: string;
      readonly certificate: NodeCertificate;
    }
  | {
      /** Records certificates that nodes already have. One that is outdated by now only enters the audit log. */
      readonly type: 'RecordCertificates';
      /** @internal */
      readonly issued: readonly IssuedCertificate[];
    }
  | {
      /** Records which enrolled nodes have connected again, or have been away for some minutes. */
      readonly type: 'MarkNodes';
      readonly nodes: readonly SeenNode[];
      readonly state: 'Active' | 'Inactive';
    }
  | {
      /** Makes all members trust an authority for certificates of nodes. */
      readonly type: 'PublishAuthority';
      readonly authority: NodeAuthority;
    }
  /** Changes nothing but the feature level, which every command raises to the version of its rules. */
  | { readonly type: 'RaiseFeatureLevel' }
  /** Records how far the time of the journal is ahead of the clocks, in milliseconds. Only the leader proposes it. */
  | { readonly type: 'NoteClock'; readonly ahead_ms: number; readonly author: Identity }
  /** Sets the time of the journal back to the time of this command. The deadlines of the entries from `first` on move back by `by_ms`. */
  | {
      readonly type: 'SetClockBack';
      readonly author: Identity;
      readonly by_ms: number;
      readonly first?: EntrySeq;
    }
  | SecretCommand
  /** Makes all certificates with the name of this user invalid for good, also later ones. */
  | {
      readonly type: 'RevokeUser';
      readonly author: Identity;
      readonly name: string;
      readonly message?: string;
    }
  /** Removes the oldest audit records, which a backup holds. Only the leader proposes it. */
  | { readonly type: 'ArchiveOperations'; readonly part: ArchivedRange }
  | { readonly type: 'MoveCursor'; readonly cursor: ExportCursor }
  | {
      /** Stores the content of a file under its hash. If the journal has it already, nothing changes. */
      readonly type: 'StoreContent';
      readonly author: Identity;
      /** In base64. The size after decoding depends on the feature level: 1 to 16 MiB. */
      readonly data: string;
      /** `data` is the encrypted form of the secret with this hash. @internal */
      readonly sealed?: { readonly hash: string; readonly key_id: string };
      /** Only administrators, and nodes with this file, can read the content. It stays secret. */
      readonly secret?: true;
    }
  | {
      readonly type: 'DecideApproval';
      /** Replaces what it overlaps in uncommitted rollouts, instead of being refused. @internal */
      readonly supersedes?: true;
      /** For a request with `options`: the plan that applies now. Without one, the change is committed. @internal */
      readonly rollout?: RolloutPlan;
      /** The PendingApproval entry. */
      readonly pending: EntrySeq;
      readonly approver: Identity;
      /** Only the leader sends `expired`. */
      readonly decision: ApprovalOutcome;
      readonly reason?: string;
    };

/** A command in the replicated log. The leader adds the time, so no other member needs a clock. */
export interface CommandEnvelope {
  /** The leader's time, because `apply` never reads a clock. */
  readonly time: Timestamp;
  /** The request ID from the client, 1 to 128 characters. It belongs to its caller. */
  readonly request_id?: string;
  /** The sender of a command without an author. */
  readonly caller?: string;
  /** A new readable name of the command's author. Versions of the rules before 7 ignore it. */
  readonly author_name?: string;
  /**
   * The version of the rules for this command. Default: 2, or the oldest later one that has the command.
   * Commands of old logs have version 0, and still lead to the same state.
   */
  readonly rules?: number;
  /** The command to apply. */
  readonly command: JournalCommand;
}

/** The response to a command. A refusal is a `ValidationError` with a code and a reason. */
export type CommandResult =
  | { readonly type: 'Ok' }
  | {
      readonly type: 'EntryAppended';
      readonly sequence: EntrySeq;
      /** The entry is a PendingApproval. It has no effect until a second person approves it. */
      readonly pending?: true;
    }
  | { readonly type: 'ValidationError'; readonly code: ValidationCode; readonly reason: string };
