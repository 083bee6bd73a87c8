/** Facts about this member and its cluster, for the services, HTTP and the metrics. */

/** The present role of this member. A voter without a leader is a `candidate` when it requests votes. */
export type NodeRole = 'leader' | 'follower' | 'candidate' | 'learner';

export interface MemberFacts {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'learner';
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  /** Highest log index that the member has confirmed. Undefined on members that are not the leader. */
  readonly matchIndex: number | undefined;
  /** True if the member has responded recently. Undefined if unknown. */
  readonly active: boolean | undefined;
  /** Committed log entries that the member has not confirmed. Undefined if unknown. */
  readonly lagEntries: number | undefined;
  /** Age of the oldest of these entries, in milliseconds. Undefined if unknown. */
  readonly lagMs: number | undefined;
  /** True if the learner will be promoted when it has caught up. */
  readonly promoting: boolean;
  /** Version of its program, or an empty string if unknown. */
  readonly version: string;
  /** The highest feature level that it can read. Undefined if unknown. */
  readonly featureLevel: number | undefined;
  readonly holdsFeatureLevel: boolean;
}

/** The file system of the data directory. Sizes are in bytes. */
export interface DiskFacts {
  readonly dataDir: string;
  /** Size of the data directory. */
  readonly usedBytes: number;
  /** Free space for the journal. */
  readonly freeBytes: number;
  /** Size of the file system. */
  readonly totalBytes: number;
}

export interface ClusterFacts {
  readonly nodeId: number;
  readonly clusterId: string;
  /** Random id of the journal, which is created or restored with it. Empty before that. */
  readonly groupId: string;
  readonly role: NodeRole;
  /** 0 without a leader. */
  readonly leaderId: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** 0 without a snapshot. */
  readonly snapshotIndex: number;
  /** Sorted by id. */
  readonly members: readonly MemberFacts[];
}

export interface NewMember {
  readonly id: number;
  readonly raft: string;
  readonly grpc: string;
  readonly metrics: string;
}

export interface SnapshotFacts {
  readonly index: number;
  readonly term: number;
  readonly sizeBytes: number;
  /** Bytes that were not in an earlier snapshot. */
  readonly writtenBytes: number;
}
