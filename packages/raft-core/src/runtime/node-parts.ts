import type { ProposalPosition, RawNode } from '../core/rawnode.ts';
import type { AppendWorker } from './storage/append-worker.ts';
import type { ApplyWorker } from './storage/apply-worker.ts';
import type { StateWarnings } from './comparison/state-warnings.ts';
import type { DuplicateGuard } from './handshake/duplicate-guard.ts';
import type { RaftError } from './errors.ts';
import type { RaftEventEmitter } from './events.ts';
import type { Entry, LogIndex, Term } from '../core/types.ts';
import type { MemberHandshake } from './handshake/member-handshake.ts';
import type { ProblemList } from './health/problem.ts';
import type { LeaderTasks } from './leadership/leader-tasks.ts';
import type { LeadershipView } from './leadership/leadership-view.ts';
import type { MemberDirectory } from './membership/member-directory.ts';
import type { MembershipOperations } from './membership/membership-operations.ts';
import type { ResolvedNodeOptions } from './options.ts';
import type { Inbox } from './peers/inbox.ts';
import type { Outbox } from './peers/outbox.ts';
import type { PeerActivity } from './peers/peer-activity.ts';
import type { ProposalTracker } from './requests/proposal-tracker.ts';
import type { ReadTracker } from './requests/read-tracker.ts';
import type { Snapshotter } from './storage/snapshotter.ts';
import type { SnapshotReceiver } from './storage/snapshot-receiver.ts';

/** The parts of a running node, for functions that need several of them. */
export interface NodeParts<Result> {
  readonly options: ResolvedNodeOptions<Result>;
  readonly core: RawNode;
  readonly events: RaftEventEmitter;
  readonly directory: MemberDirectory;
  readonly peers: PeerActivity;
  readonly proposals: ProposalTracker<Result>;
  readonly forwarding: {
    appliedOther(entry: Entry): void;
    coveredBySnapshot(index: LogIndex, term: Term): void;
    removedFromGroup(): void;
  };
  readonly reads: ReadTracker;
  readonly membership: MembershipOperations;
  readonly snapshotter: Snapshotter;
  readonly receiver: SnapshotReceiver;
  readonly appendWorker: AppendWorker;
  readonly applyWorker: ApplyWorker<Result>;
  readonly leadership: LeadershipView;
  readonly leaderTasks: LeaderTasks;
  readonly handshake: MemberHandshake;
  readonly duplicates: DuplicateGuard;
  readonly warnings: StateWarnings;
  readonly monitor: ProblemList & { readonly isWatched: boolean };
  readonly inbox: Inbox;
  readonly outbox: Outbox;
  /** Empty if this node belongs to no group. */
  readonly groupId: string;
  readonly running: boolean;
  /** Stops this instance because of an error. */
  fail(error: RaftError): void;
  /** Appends entries to the leader's log, and converts the core's refusal to a `RaftError`. */
  propose(put: () => ProposalPosition | undefined, doing: string): ProposalPosition;
  /** Sets the group of this node. */
  joined(groupId: string): void;
  /** Schedules a turn. */
  wake(): void;
  /** Runs `work` in the next turn. */
  call(work: () => void): void;
}
