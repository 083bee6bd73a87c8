import type { ProposalPosition, RawNode } from '../../core/rawnode.ts';
import type { ProgressStatus } from '../../core/tracker/progress.ts';
import type { ConfChange, LogIndex, NodeId } from '../../core/types.ts';
import { isRaftError } from '../errors.ts';
import { PROMOTE_ATTRIBUTE, type MemberDirectory } from '../membership/member-directory.ts';
import type { MembershipOperations } from '../membership/membership-operations.ts';
import {
  planMembershipChange,
  promotionObstacle,
  type MembershipChange,
  type MembershipView,
} from '../membership/membership-rules.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import type { PeerActivity } from '../peers/peer-activity.ts';
import type { AppliedSizes } from '../storage/applied-sizes.ts';
import type { CatchUp } from './catch-up.ts';

export interface LeaderContext {
  readonly options: Pick<
    ResolvedNodeOptions<unknown>,
    | 'id'
    | 'clock'
    | 'logStore'
    | 'logRetentionEntries'
    | 'logRetentionMaxEntries'
    | 'logRetentionBytes'
    | 'promotionMaxLagEntries'
  >;
  readonly core: RawNode;
  readonly peers: PeerActivity;
  readonly catchUp: CatchUp;
  readonly handover: { tick(progress: ReadonlyMap<NodeId, ProgressStatus>): void };
  readonly directory: MemberDirectory;
  readonly membership: MembershipOperations;
  readonly appliedSizes: AppliedSizes;
  /** Throws a RaftError. */
  propose(put: () => ProposalPosition | undefined, doing: string): ProposalPosition;
}

/** How many more bytes of the log are kept while a follower catches up. */
const RECEIVING_FACTOR = 10;

/**
 * The periodic work of a leader that is not part of Raft: it watches snapshot transfers and its own ability to lead, and
 * promotes learners that have caught up.
 */
export class LeaderTasks {
  readonly #node: LeaderContext;

  constructor(node: LeaderContext) {
    this.#node = node;
  }

  tick(): void {
    const { core, catchUp, handover } = this.#node;
    const { progress } = core.status();
    catchUp.tick(progress);
    handover.tick(progress);
    this.#promoteLearners(progress);
  }

  /** Compacts the log up to a snapshot, except for entries that slow followers still need. */
  async compactBehind(snapshotIndex: LogIndex): Promise<void> {
    const { appliedSizes, catchUp, options } = this.#node;
    const { logRetentionBytes, logRetentionEntries, logRetentionMaxEntries, logStore } = options;
    const outside = (bytes: number): number => appliedSizes.lastBefore(snapshotIndex, bytes);
    const usual = Math.max(snapshotIndex - logRetentionEntries, outside(logRetentionBytes));
    const most = RECEIVING_FACTOR * logRetentionBytes;
    const floor = Math.max(snapshotIndex - logRetentionMaxEntries, outside(most));
    let target = Math.min(usual, catchUp.neededAfter(floor));
    appliedSizes.forget(target);
    target = Math.min(target, logStore.lastIndex());
    if (target >= logStore.firstIndex()) await logStore.compact(target as LogIndex);
  }

  /** Proposes a membership change. Throws a RaftError. */
  changeMembership(changes: readonly MembershipChange[]): Promise<void> {
    const { core, membership, options } = this.#node;
    const change = this.checkMembership(changes);
    return membership.start(options.clock.now(), () =>
      this.#node.propose(() => core.proposeConfChange(change), 'changing the membership'),
    );
  }

  /** Validates a membership change without proposing it. Throws a RaftError. */
  checkMembership(changes: readonly MembershipChange[]): ConfChange {
    return planMembershipChange(changes, this.#view(this.#node.core.status().progress));
  }

  #view(progress: ReadonlyMap<NodeId, ProgressStatus>): MembershipView {
    const { core, directory, peers, options } = this.#node;
    const { committed } = core.basicStatus();
    return {
      confState: directory.confState,
      member: (id) => directory.get(id),
      responds: (id) => peers.responds(id),
      // Not from the last entry: entries that are still on their way to every member are no lag.
      lagEntries: (id) => Math.max(0, committed - (progress.get(id)?.match ?? 0)),
      needsState: (id) => (progress.get(id)?.match ?? 0) < Math.max(1, options.logStore.firstIndex() - 1),
      promotionMaxLagEntries: options.promotionMaxLagEntries,
    };
  }

  #promoteLearners(progress: ReadonlyMap<NodeId, ProgressStatus>): void {
    const { directory, membership } = this.#node;
    if (membership.pending || directory.confState.votersOutgoing.length > 0) return;
    const view = this.#view(progress);
    for (const id of directory.confState.learners) {
      if (directory.get(id)?.attributes[PROMOTE_ATTRIBUTE] === undefined) continue;
      if (promotionObstacle(id, view) !== undefined) continue;
      try {
        // The next tick tries again if this fails.
        this.changeMembership([{ type: 'promote', id }]).catch(() => undefined);
      } catch (error) {
        if (!isRaftError(error)) throw error;
      }
      return;
    }
  }
}
