import type { ProposalPosition, RawNode } from '../../core/rawnode.ts';
import type { ProgressStatus } from '../../core/tracker/progress.ts';
import type { ConfChange, LogIndex, NodeId } from '../../core/types.ts';
import type { AppendWorker } from '../storage/append-worker.ts';
import { isRaftError, RaftError } from '../errors.ts';
import type { RaftEventEmitter } from '../events.ts';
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
    | 'diskStallMs'
  >;
  readonly core: RawNode;
  readonly peers: PeerActivity;
  readonly catchUp: CatchUp;
  readonly directory: MemberDirectory;
  readonly membership: MembershipOperations;
  readonly appendWorker: AppendWorker;
  readonly appliedSizes: AppliedSizes;
  readonly events: RaftEventEmitter;
  /** Throws a RaftError. */
  propose(put: () => ProposalPosition | undefined, doing: string): ProposalPosition;
}

/** How many more bytes of the log are kept while a follower catches up. */
const RECEIVING_FACTOR = 10;
/** How long a follower waits for files that this leader cannot read, before another voter leads. */
const UNSERVED_MS = 5_000;
/** Followers retry more often than this, so a longer pause means that they were served. */
const SERVED_AFTER_MS = 15_000;

/**
 * The periodic work of a leader that is not part of Raft: it watches snapshot transfers, promotes learners that
 * have caught up, and transfers the leadership if the local disk stalls or has lost what a follower needs.
 */
export class LeaderTasks {
  readonly #node: LeaderContext;
  /** The first and the last of the recent failures to read what a follower needs. */
  #unserved = { firstMs: -Infinity, lastMs: -Infinity };
  /** It doubles with each transfer, in case no member has the files. */
  #patienceMs = UNSERVED_MS;

  constructor(node: LeaderContext) {
    this.#node = node;
  }

  tick(): void {
    const { core, catchUp } = this.#node;
    const { progress } = core.status();
    catchUp.tick(progress);
    this.#watchDisk(progress);
    this.#watchUnserved(progress);
    this.#promoteLearners(progress);
  }

  /** Records that a peer needs a file that this node cannot read. */
  noteUnserved(): void {
    const { firstMs, lastMs } = this.#unserved;
    const nowMs = this.#node.options.clock.now();
    this.#unserved = { firstMs: nowMs - lastMs > SERVED_AFTER_MS ? nowMs : firstMs, lastMs: nowMs };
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

  /** Starts a leadership transfer and returns the transferee. Throws a RaftError. */
  startTransfer(to: NodeId | undefined): NodeId {
    const { core, directory, options, peers } = this.#node;
    const { voters } = directory.confState;
    const target = to ?? peers.bestSuccessor(voters, core.status().progress);
    if (target === undefined) {
      throw new RaftError('transferTimeout', 'transferring leadership: no other voter responds');
    }
    if (target === options.id || !voters.includes(target)) {
      throw new RaftError(
        'invalidArgument',
        `transferring leadership to node ${target}: it must be another voter`,
      );
    }
    core.transferLeader(target);
    return target;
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

  /** A leader with a stalled disk blocks the whole group, although it still sends heartbeats. */
  #watchDisk(progress: ReadonlyMap<NodeId, ProgressStatus>): void {
    const { core, peers, options, appendWorker, directory, events } = this.#node;
    const stalledMs = appendWorker.busyMs();
    if (
      options.diskStallMs === 0 ||
      stalledMs < options.diskStallMs ||
      core.basicStatus().transferTarget !== 0
    )
      return;
    const transferee = peers.bestSuccessor(directory.confState.voters, progress);
    if (transferee === undefined) return;
    events.emit('diskStalled', { stalledMs, transferee });
    core.transferLeader(transferee);
  }

  /** Another leader has its own files. */
  #watchUnserved(progress: ReadonlyMap<NodeId, ProgressStatus>): void {
    const { core, peers, directory, options } = this.#node;
    const { firstMs, lastMs } = this.#unserved;
    if (!(lastMs - firstMs >= this.#patienceMs)) return;
    this.#unserved = { firstMs: -Infinity, lastMs: -Infinity };
    const isCurrent = (id: NodeId): boolean => progress.get(id)?.state === 'replicate';
    const waits = [...progress.keys()].some(
      (id) => id !== options.id && !isCurrent(id) && peers.responds(id),
    );
    const transferee = peers.bestSuccessor(directory.confState.voters.filter(isCurrent), progress);
    if (!waits || transferee === undefined) return;
    this.#patienceMs *= 2;
    core.transferLeader(transferee);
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
