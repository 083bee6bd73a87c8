import type { ProposalDropReason } from './errors.ts';
import type { TrackerConfig } from './tracker/configuration.ts';
import type { ProgressStatus } from './tracker/progress.ts';
import type {
  ConfChange,
  EntryId,
  LogEntryType,
  LogIndex,
  MessageType,
  NodeId,
  Role,
  Snapshot,
  Term,
} from './types.ts';

/** The state of a node's log, in events about snapshots. */
export interface LogPosition {
  /** Highest index known to be committed. */
  readonly committed: LogIndex;
  /** Highest applied index. */
  readonly applied: LogIndex;
  /** Highest index that was returned to be applied. */
  readonly applying: LogIndex;
  /** First index that is not known to be durable. */
  readonly unstableOffset: LogIndex;
  /** First index that was not returned to be written yet. */
  readonly unstableOffsetInProgress: LogIndex;
  /** Number of entries that are not known to be durable. */
  readonly unstableEntries: number;
}

/** Why a leader does not append a membership change. */
export type ConfChangeIgnoreReason =
  | { readonly kind: 'unappliedChange'; readonly index: LogIndex; readonly applied: LogIndex }
  | { readonly kind: 'mustLeaveJoint' }
  | { readonly kind: 'notJoint' };

/** A decision of the core, for logs, metrics and tests. It does not affect the core. */
export type RaftEvent =
  // Roles
  | {
      readonly type: 'started';
      readonly node: NodeId;
      readonly voters: readonly NodeId[];
      readonly term: Term;
      readonly committed: LogIndex;
      readonly applied: LogIndex;
      readonly last: EntryId;
    }
  | { readonly type: 'roleChanged'; readonly node: NodeId; readonly role: Role; readonly term: Term }
  | { readonly type: 'configSwitched'; readonly node: NodeId; readonly config: TrackerConfig }
  | { readonly type: 'quorumLost'; readonly node: NodeId }
  | { readonly type: 'leaderForgotten'; readonly node: NodeId; readonly leader: NodeId; readonly term: Term }
  | { readonly type: 'forgetLeaderRefused'; readonly node: NodeId }
  // Elections
  | { readonly type: 'electionStarted'; readonly node: NodeId; readonly term: Term }
  | {
      readonly type: 'electionRefused';
      readonly node: NodeId;
      readonly term: Term;
      readonly reason: 'alreadyLeader' | 'notPromotable' | 'unappliedConfChange';
    }
  | {
      readonly type: 'voteRequested';
      readonly node: NodeId;
      readonly to: NodeId;
      readonly term: Term;
      readonly last: EntryId;
      readonly messageType: MessageType;
    }
  | {
      readonly type: 'voteReceived';
      readonly node: NodeId;
      readonly from: NodeId;
      readonly term: Term;
      readonly messageType: MessageType;
      readonly granted: boolean;
    }
  | {
      readonly type: 'votesTallied';
      readonly node: NodeId;
      readonly messageType: MessageType;
      readonly granted: number;
      readonly rejected: number;
    }
  | {
      readonly type: 'voteAnswered';
      readonly node: NodeId;
      readonly candidate: NodeId;
      readonly messageType: MessageType;
      readonly answer: 'granted' | 'rejected';
      /** The vote of this node before the request, or 0. */
      readonly vote: NodeId;
      readonly last: EntryId;
      readonly candidateLast: EntryId;
      readonly term: Term;
    }
  | {
      readonly type: 'voteIgnoredInLease';
      readonly node: NodeId;
      readonly candidate: NodeId;
      readonly messageType: MessageType;
      readonly vote: NodeId;
      readonly last: EntryId;
      readonly candidateLast: EntryId;
      readonly term: Term;
      readonly remainingTicks: number;
    }
  // Terms
  | {
      readonly type: 'higherTermReceived' | 'lowerTermIgnored';
      readonly node: NodeId;
      readonly from: NodeId;
      readonly messageType: MessageType;
      readonly term: Term;
      readonly messageTerm: Term;
    }
  | {
      readonly type: 'staleAppendAckIgnored';
      readonly node: NodeId;
      readonly messageType: MessageType;
      readonly term: Term;
      readonly messageTerm: Term;
    }
  // Replication
  | {
      readonly type: 'appendRejected';
      readonly node: NodeId;
      readonly from: NodeId;
      /** The term of this node's entry at the index of `prev`, or 0 if it has none. */
      readonly ownTerm: Term;
      readonly prev: EntryId;
    }
  | {
      readonly type: 'rejectionReceived';
      readonly node: NodeId;
      readonly from: NodeId;
      readonly hint: EntryId;
      readonly index: LogIndex;
    }
  | {
      readonly type: 'progressDecreased' | 'peerUnreachable' | 'snapshotRecovered' | 'replicationPaused';
      readonly node: NodeId;
      readonly peer: NodeId;
      readonly progress: ProgressStatus;
    }
  | { readonly type: 'progressMissing'; readonly node: NodeId; readonly peer: NodeId }
  | {
      readonly type: 'conflictFound';
      readonly node: NodeId;
      readonly index: LogIndex;
      readonly existingTerm: Term;
      readonly conflictingTerm: Term;
    }
  | {
      readonly type:
        'unstableReplaced' | 'unstableTruncated' | 'stableEntryMissing' | 'stableEntryIsSnapshot';
      readonly node: NodeId;
      readonly index: LogIndex;
    }
  | {
      readonly type: 'stableEntryMismatch';
      readonly node: NodeId;
      readonly acknowledged: EntryId;
      readonly actualTerm: Term;
    }
  // Proposals and membership
  | {
      readonly type: 'proposalDropped';
      readonly node: NodeId;
      readonly term: Term;
      readonly reason: ProposalDropReason;
      /** The leader or the transferee, depending on the reason; otherwise 0. */
      readonly peer: NodeId;
    }
  | {
      readonly type: 'confChangeIgnored';
      readonly node: NodeId;
      readonly entryType: LogEntryType;
      readonly change: ConfChange;
      /** True if the leader itself proposed to leave the joint configuration. */
      readonly automatic: boolean;
      readonly config: TrackerConfig;
      readonly reason: ConfChangeIgnoreReason;
    }
  | { readonly type: 'autoLeaveStarted'; readonly node: NodeId; readonly config: TrackerConfig }
  | { readonly type: 'autoLeaveDropped'; readonly node: NodeId; readonly config: TrackerConfig }
  // Snapshots
  | {
      readonly type: 'snapshotSent';
      readonly node: NodeId;
      readonly to: NodeId;
      readonly firstIndex: LogIndex;
      readonly committed: LogIndex;
      readonly snapshot: EntryId;
      readonly progress: ProgressStatus;
    }
  | {
      readonly type: 'snapshotNotSent';
      readonly node: NodeId;
      readonly to: NodeId;
      readonly reason: 'inactive' | 'unavailable';
    }
  | {
      readonly type: 'snapshotReported';
      readonly node: NodeId;
      readonly peer: NodeId;
      readonly succeeded: boolean;
      readonly progress: ProgressStatus;
    }
  | {
      readonly type: 'snapshotRestoring';
      readonly node: NodeId;
      readonly position: LogPosition;
      readonly snapshot: EntryId;
    }
  | {
      readonly type: 'snapshotRestored' | 'snapshotFastForwarded';
      readonly node: NodeId;
      readonly committed: LogIndex;
      readonly last: EntryId;
      readonly snapshot: EntryId;
    }
  | {
      readonly type: 'snapshotHandled';
      readonly node: NodeId;
      readonly committed: LogIndex;
      readonly snapshot: EntryId;
      readonly restored: boolean;
    }
  | {
      readonly type: 'snapshotRefused';
      readonly node: NodeId;
      readonly reason: 'notFollower' | 'notMember';
      readonly snapshot: Snapshot;
    }
  // Leadership transfer
  | {
      readonly type: 'transfer';
      readonly node: NodeId;
      readonly term: Term;
      readonly target: NodeId;
      readonly step:
        | 'started'
        | 'alreadyInProgress'
        | 'previousAborted'
        | 'toSelf'
        | 'toLearner'
        | 'targetUpToDate'
        | 'targetCaughtUp'
        | 'noLeader';
    }
  | {
      readonly type: 'timeoutNowReceived';
      readonly node: NodeId;
      readonly term: Term;
      readonly from: NodeId;
      /** True for a candidate, which is already campaigning. */
      readonly ignored: boolean;
      readonly role: Role;
    }
  // Reads
  | { readonly type: 'readDropped'; readonly node: NodeId; readonly term: Term }
  | { readonly type: 'readReleasedTooEarly'; readonly node: NodeId }
  | {
      readonly type: 'readResponseMalformed';
      readonly node: NodeId;
      readonly from: NodeId;
      readonly entries: number;
    };

/** Receives events synchronously, in order. Must not call the node. */
export type RaftEventSink = (event: RaftEvent) => void;
