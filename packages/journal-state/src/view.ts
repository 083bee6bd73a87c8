/** Read access to the state of the journal, for overlays, boots and services. */
import type { Steps } from './steps.ts';
import type {
  AdminOperation,
  Change,
  ComputeNodeId,
  ConfigEntry,
  ConfigState,
  DeltaItem,
  DeltaKind,
  Enrollment,
  EnrollmentState,
  EntrySeq,
  EntryType,
  Scope,
  StateDelta,
  Timestamp,
  VClusterId,
  VClusterPolicy,
} from './types.ts';
import type { LogReaderOptions, EntryWrites } from './written-types.ts';

/** The present value of a key, and the entry that set it. */
export interface EffectiveItem {
  /** For a file, the hash of its content. For a mount, its source. */
  readonly value: string | null;
  /** The attributes of a file or a mount. */
  readonly spec?: DeltaItem['spec'];
  /** The sequence of the entry that set the value. */
  readonly set_by: EntrySeq;
}

/** The configuration of a scope: for each kind, its keys in ascending order of their code units. */
export type EffectiveConfig = { readonly [Kind in DeltaKind]: ReadonlyMap<string, EffectiveItem> };

/** The configuration that a node has in addition to the overlay of its virtual cluster. */
export interface NodeDelta {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
  /** The newest sequence of the node's own scope, or -1. */
  readonly version: number;
  /** `Add`, `Modify` and `Remove` items, sorted by key within each kind. */
  readonly delta: StateDelta;
}

/** The input for an overlay. All of it belongs to the same state. */
export interface OverlayInput {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId;
  /** The newest entry that the overlay contains. */
  readonly version: EntrySeq;
  /** The effective configuration of the virtual cluster. */
  readonly config: EffectiveConfig;
  /** The policy of the virtual cluster. */
  readonly policy: VClusterPolicy;
}

/** A stored overlay. `data` is compressed with zstd, and not encoded in base64. */
export interface StoredOverlay {
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId;
  /** The newest entry that the overlay contains. */
  readonly version: EntrySeq;
  /** The compressed overlay. */
  readonly data: Uint8Array;
  /** `sha256:<hex>` of the compressed bytes. */
  readonly checksum: string;
  /** The size before the compression. */
  readonly raw_size_bytes: number;
}

/** Selects entries. All given conditions must match. */
export interface EntryFilter {
  /** Selects the entries of this scope. */
  readonly scope?: Scope;
  /** Returns only entries of these scopes, and the moves of nodes into their virtual clusters and out of them. */
  readonly scopes?: readonly Scope[];
  /** Selects the entries of these types. */
  readonly entry_types?: readonly EntryType[];
  /** Selects the entries of this principal. */
  readonly author?: string;
  /** The bounds are inclusive. */
  readonly from_sequence?: EntrySeq;
  /** The highest sequence, inclusive. */
  readonly to_sequence?: EntrySeq;
  /** Returns only entries of this time or later. */
  readonly since?: Timestamp;
  /** Returns only the newest n matches, the oldest of them first. */
  readonly limit?: number;
}

/** An `EntryFilter` that can also select the moves of nodes. */
export interface EntryFilterWithMoves extends EntryFilter {
  /** With `scopes`: adds all entries that can have several scopes, so that the caller can select its part. @internal */
  readonly with_shared?: boolean;
  /** If the scope is a virtual cluster, also returns the entries about moves of nodes into it and out of it. */
  readonly with_moves?: boolean;
  /** Adds the entries that pause, resume or undo the rollouts of `scope`. @internal */
  readonly with_steps?: boolean;
}

/** Selects records of the audit log. */
export interface OperationFilter {
  /** Returns only operations in these scopes. */
  readonly scopes?: readonly Scope[];
  /** The lowest position. */
  readonly from?: number;
  /** With `from`, returns the first n matches. Otherwise, returns the newest n. */
  readonly limit?: number;
}

/** A compute node's virtual cluster and state, as `nodes` lists them. */
export interface NodeSummary {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId | null;
  /** The last reported state, such as `Committed` or `Drifted`. */
  readonly config_state: ConfigState;
  /** The number of keys in which the node differs from its virtual cluster. */
  readonly deviations: number;
  /** The newest entry in the configuration with which the node booted. Missing if the node has not reported it. */
  readonly booted_version?: EntrySeq;
  /** The configuration has changed since the node booted. */
  readonly outdated?: true;
  /** Missing if the node has reported no drift, or is no longer `Drifted`. */
  readonly drift?: NodeDrift;
  /** Missing if the node is not in the registry. */
  readonly enrollment_state?: EnrollmentState;
}

/** How a running node differs from its configuration. */
export interface NodeDrift {
  /** Since when the node has differed. */
  readonly since: Timestamp;
  /** The newest `DriftDetected` entry of the node, which contains all differences. */
  readonly sequence: EntrySeq;
  /** The number of differences. */
  readonly count: number;
  /** True if a report cannot contain more. The node can have more differences than `count`. */
  readonly full: boolean;
  /** The first differences, such as `files /etc/motd`. Long keys are cut. */
  readonly first: readonly string[];
}

/**
 * Read access to the state of this member, after the last applied command. No method reads the whole journal. Returned
 * objects never change.
 */
export interface JournalView {
  /** Without it, only administrators can access changes of several scopes. @internal */
  readonly review?: {
    readersOf(pending: EntrySeq): readonly VClusterId[];
    reach(change: Change): readonly Scope[];
  };
  /** Queries about groups of nodes. @internal */
  readonly nodeGroups?: {
    nodesOf(group: string): readonly ComputeNodeId[];
    leftSince(sequence: number, nodeIds: readonly ComputeNodeId[]): readonly string[];
  };
  /** Queries about staged rollouts. @internal */
  readonly rollouts?: {
    withWave(own: NodeDelta, vclusterId: VClusterId): NodeDelta;
    wasStaged(sequence: number, nodeId: ComputeNodeId): boolean;
    effect(sequence: number, nodeId: ComputeNodeId, vclusterId: VClusterId): StateDelta | undefined;
  };
  /** Queries about the configuration at any moment. @internal */
  readonly config?: {
    effect(sequence: EntrySeq, scope: Scope, vclusterId?: VClusterId | null): StateDelta;
    inheritsAttributes(scope: Scope): boolean;
  };
  /** Searches in the entries and the audit records. @internal */
  readonly search?: { changesFrom(from: number): Iterable<ConfigEntry> };
  /** Derives what entries have written. @internal */
  logReader?(options?: LogReaderOptions): { written(entry: ConfigEntry): Steps<EntryWrites> };
  /** The number of entries, which is also the next sequence. */
  readonly entryCount: number;
  /** The hash of the newest entry (`sha256:<hex>`), or the hash of nothing. */
  readonly headHash: string;
  /** Returns undefined if no entry has this sequence. The first entry has 0. */
  entry(sequence: EntrySeq): ConfigEntry | undefined;
  /** Returns the matching entries, the oldest first. */
  entries(filter: EntryFilterWithMoves): Iterable<ConfigEntry>;
  /** Returns the matching records of the audit log, the oldest first. */
  operations(filter: OperationFilter): Iterable<AdminOperation>;
  /** The number of records in the audit log. */
  readonly operationCount: number;

  /** Returns the present configuration of a scope: the global one, then the virtual cluster, then the node. */
  effectiveConfig(scope: Scope): EffectiveConfig;
  /**
   * Returns what an entry changed in the configuration of its scope, with the values before it. The result is empty
   * for entries that change no configuration. If the entry has several nodes, returns the change of `nodeId`, or else of
   * the first one. @throws JournalStateError `unknownSequence`
   */
  effectOf(sequence: EntrySeq, nodeId?: ComputeNodeId): StateDelta;
  /**
   * Returns the delta of a node. Removed keys are included even if the present virtual cluster does not declare them.
   */
  nodeDelta(nodeId: ComputeNodeId): NodeDelta;
  /** Returns undefined for a node that is unknown or was removed. */
  nodeState(nodeId: ComputeNodeId): ConfigState | undefined;
  /** Returns the virtual cluster of a node, or undefined if it has none. */
  assignment(nodeId: ComputeNodeId): VClusterId | undefined;
  /** Returns the present and all earlier assignments of a node, the oldest first. */
  assignments(nodeId: ComputeNodeId): readonly Assignment[];
  /** Returns a summary of each compute node. */
  nodes(): Iterable<NodeSummary>;
  /** The nodes that can get certificates from the journal. */
  readonly registry: { get(nodeId: ComputeNodeId): Enrollment | undefined };

  /** Returns true if an entry, a policy, an overlay or an assignment has ever used this virtual cluster. */
  knowsVCluster(vclusterId: VClusterId): boolean;
  /** Returns the names of the virtual clusters. */
  vclusters(): Iterable<VClusterId>;
  /**
   * Returns the latest sequence that affects the configuration or policy of the virtual cluster, or undefined if there
   * is none. Global entries count.
   */
  vclusterVersion(vclusterId: VClusterId): EntrySeq | undefined;
  /** Returns the stored policy, or the defaults. */
  policy(vclusterId: VClusterId): VClusterPolicy;
  /** Returns the stored overlay, which can be outdated, or undefined. */
  overlay(vclusterId: VClusterId): StoredOverlay | undefined;
  /** Returns undefined if `vclusterVersion` does, because an overlay needs a version. */
  overlayInput(vclusterId: VClusterId): OverlayInput | undefined;
}

/** The virtual cluster of a node, from the time when the journal had `at` entries. */
export interface Assignment {
  /** The entry from which this assignment applies. */
  readonly at: number;
  /** The name of the virtual cluster. */
  readonly vcluster_id: VClusterId | null;
}
