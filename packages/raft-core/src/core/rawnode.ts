/*
 * How to use a RawNode.
 *
 * Call it from one thread. Call `tick()` at regular intervals and `step(message)` for each received message. Whenever
 * `hasReady()` is true, get the work with `ready()`.
 *
 * Without `asyncStorageWrites`, do this for each Ready, in this order:
 *
 *   1. Persist `snapshot`, `hardState` and `entries`. If `mustSync` is true or there is a snapshot, the write must be
 *      durable before step 2: sync the file, and the directory if a name is new. A snapshot replaces the log and the
 *      state machine. Make it durable first, then reset the log to it.
 *   2. Send `messages`, in order per peer. Some of them depend on step 1. Sending them earlier can elect two leaders in
 *      one term or lose committed entries.
 *   3. Apply `committedEntries` to the state machine, in order. Call `applyConfChange` for each membership change.
 *   4. Call `advance()`. Only then call `ready()` again.
 *
 * With `asyncStorageWrites`, call `ready()` again at any time and handle the messages as follows:
 *
 *   - Messages to other nodes may be sent at once, except `MsgVote`: hold it until the `MsgStorageAppend` of the same
 *     Ready is durable. Otherwise a candidate could win, crash before its own vote is on disk, win the same term again,
 *     and write different entries at the same indexes.
 *   - `MsgStorageAppend` contains everything of step 1. Execute these messages in order. When the write is durable,
 *     deliver its `responses`: send those for other nodes, and pass those for this node to `step`, in order. One fsync
 *     may cover several writes. A write without `responses` need not be synced.
 *   - `MsgStorageApply` contains committed entries that are durable on this node. Apply them in order, as in step 3, then
 *     pass the `responses` to `step`. Do not wait for a `MsgStorageAppend`.
 *   - The other fields of the Ready repeat the content of these messages.
 *
 * In both modes:
 *
 *   - After a failed write, stop using the node: do not send, write or advance.
 *   - Messages may be lost, delayed, repeated and reordered, but not changed. Call `reportUnreachable` if messages to a
 *     peer were lost, and `reportSnapshot` when the transfer of a snapshot ends.
 *   - `readIndex` is answered by a read state with the same context. Serve the read when `index` is applied. If the
 *     leader changes there may be no answer: try again with a new context.
 *   - After a restart, pass the persisted state, and set `applied` to the last applied index. If the node lost durable
 *     data, call `reportDataLoss`, as `RaftNode` does after it has asked the other members.
 */
import { encodeConfChange } from './confchange/codec.ts';
import { resolveConfig } from './config.ts';
import type { RawNodeConfig } from './config.ts';
import { fail, RaftCoreError } from './errors.ts';
import { NO_INDEX, NO_TERM, shiftIndex } from './ids.ts';
import { entriesSize } from './log/entry-size.ts';
import { isLocalMessage, isLocalTarget, isResponseMessage, newMessage } from './message.ts';
import type { MutableMessage } from './message.ts';
import type { PlainPeer, PlainRawConfig } from './plain-inputs.ts';
import { bootstrap } from './raft/bootstrap.ts';
import type { BootstrapPeer } from './raft/bootstrap.ts';
import { applyConfChange } from './raft/membership.ts';
import { proposeAtLeader } from './raft/proposals.ts';
import { Raft } from './raft/raft.ts';
import type { ProposedEntry } from './raft/replication.ts';
import { raiseCommitOnRestart } from './raft/restart.ts';
import { becomeFollower } from './raft/roles/transitions.ts';
import { installConfState } from './raft/snapshots.ts';
import { step, tick } from './raft/step.ts';
import {
  needsStorageAppend,
  needsStorageAppendResponse,
  storageAppend,
  storageAppendResponse,
  storageApply,
  storageApplyResponse,
} from './rawnode-async.ts';
import type { BasicStatus, Ready, Status } from './ready.ts';
import { voterIds } from './tracker/configuration.ts';
import type { ProgressStatus } from './tracker/progress.ts';
import type {
  CampaignPriority,
  ConfChange,
  ConfState,
  Entry,
  EntryId,
  HardState,
  LogIndex,
  Message,
  MessageType,
  NodeId,
  ReadState,
  SoftState,
  Term,
} from './types.ts';
import { NO_NODE } from './types.ts';

/** The position of a proposal. It is committed if the entry with this index and term is committed. */
export interface ProposalPosition {
  /** Index of the first entry. The others follow without a gap. */
  readonly index: LogIndex;
  /** Term of the leader. */
  readonly term: Term;
}

/** Options of {@link RawNode.proposeConfChange}. */
export interface ConfChangeOptions {
  /** Uses etcd's first entry type, which allows exactly one change and the transition `auto`. */
  readonly v1?: boolean;
}

const NO_READS: readonly ReadState[] = Object.freeze<ReadState[]>([]);

/**
 * A node of a Raft group without I/O: synchronous and deterministic. The same configuration, seed and calls always give
 * the same output. The comment at the top of this file describes how to use it.
 *
 * Methods throw {@link RaftCoreError} for operating errors, and `RaftAssertionError` for broken invariants. The node
 * must not be used after the latter.
 */
export class RawNode {
  readonly #raft: Raft;
  readonly #async: boolean;
  #previousSoftState: SoftState;
  #previousHardState: HardState;
  #stepsOnAdvance: Message[] = [];

  /** Restores the state from `config.storage`. Throws `invalidConfig`. */
  constructor(config: PlainRawConfig) {
    const resolved = resolveConfig(config as RawNodeConfig);
    const raft = new Raft(resolved);
    const { hardState, confState } = resolved.storage.initialState();
    installConfState(raft, confState);
    if (!isEmptyHardState(hardState)) {
      raft.loadHardState(hardState);
      if (resolved.safeguards && resolved.readOnlyOption === 'leaseBased')
        raft.voteEmbargoUntilTick = resolved.electionTick;
    }
    raiseCommitOnRestart(raft);
    if (resolved.applied > NO_INDEX) raft.log.appliedTo(resolved.applied, 0);
    becomeFollower(raft, raft.term, NO_NODE);
    raft.onEvent?.({
      type: 'started',
      node: raft.id,
      voters: voterIds(raft.tracker.config),
      term: raft.term,
      committed: raft.log.committed,
      applied: raft.log.applied,
      last: raft.log.lastEntry(),
    });
    this.#raft = raft;
    this.#async = resolved.asyncStorageWrites;
    this.#previousSoftState = raft.softState();
    this.#previousHardState = raft.hardState();
  }

  /** Advances the time by one tick. `defersElection` first restarts the election timeout. Leases then need `safeguards`. */
  tick(defersElection = false): void {
    if (defersElection) this.#raft.electionElapsed = 0;
    tick(this.#raft);
  }

  /** Starts an election now. No effect on a leader or a node without a vote. */
  campaign(): void {
    step(this.#raft, newMessage('MsgHup'));
  }

  /**
   * Proposes an entry. A leader appends it and returns its position. A follower forwards it and returns undefined; its
   * outcome is then unknown. Throws `proposalDropped`.
   */
  propose(data: Uint8Array): ProposalPosition | undefined {
    return this.#propose([{ type: 'normal', data }]);
  }

  /** Proposes several contiguous entries. Either all of them are appended or none. */
  proposeBatch(batch: readonly Uint8Array[]): ProposalPosition | undefined {
    if (batch.length === 0) fail('a proposal needs at least one entry');
    return this.#propose(batch.map((data): ProposedEntry => ({ type: 'normal', data })));
  }

  /**
   * Proposes a membership change, which takes effect when it is applied. If it does not fit the leader's configuration,
   * an empty entry replaces it (event `confChangeIgnored`). Throws `proposalDropped`.
   */
  proposeConfChange(change: ConfChange, options?: ConfChangeOptions): ProposalPosition | undefined {
    const v1 = options?.v1 ?? false;
    if (v1 && (change.changes.length !== 1 || change.transition !== 'auto')) {
      throw new RaftCoreError('invalidConfChange', 'a v1 change has exactly one change and transition auto', {
        reason: 'inconsistent',
      });
    }
    return this.#propose([{ type: v1 ? 'confChange' : 'confChangeV2', data: encodeConfChange(change) }]);
  }

  /**
   * Applies a committed membership change. Call it in the order of the committed entries. Returns the new
   * configuration. Throws `invalidConfChange` if the change is not valid, and changes nothing.
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.#raft, change);
  }

  /**
   * Handles a message from another node, or a response of a local storage thread. Throws `localMessage`, `unknownPeer`
   * or `proposalDropped`.
   */
  step(message: Message): void {
    const fromThread = isLocalTarget(message.from);
    if (isLocalMessage(message.type) && !fromThread) {
      throw new RaftCoreError('localMessage', `${message.type} from node ${message.from} can only be local`);
    }
    if (
      isResponseMessage(message.type) &&
      !fromThread &&
      this.#raft.tracker.get(message.from) === undefined
    ) {
      throw new RaftCoreError(
        'unknownPeer',
        `${message.type} from node ${message.from}, which is not a member`,
      );
    }
    step(this.#raft, message);
  }

  /**
   * Requests a linearizable read (thesis 6.4). A later Ready contains a read state with this context, unless there is
   * no leader or the leader changes. The context must be unique on this node.
   */
  readIndex(context: Uint8Array): void {
    const message = newMessage('MsgReadIndex');
    message.entries = [{ term: NO_TERM, index: NO_INDEX, type: 'normal', data: context }];
    step(this.#raft, message);
  }

  /**
   * Ends the lease until a quorum confirms the leadership again. Call it after the process was paused for more than a
   * tick. Only lease-based reads with `safeguards` need it.
   */
  voidLease(): void {
    this.#raft.rounds.voidLease();
  }

  /** Transfers the leadership to a voter (thesis 3.10). Drops proposals for at most an election timeout. */
  transferLeader(to: number): void {
    this.#stepFrom('MsgTransferLeader', to as NodeId);
  }

  /**
   * Makes a follower forget its leader, so that it grants pre-votes. Use it if the leader is known to be down. No
   * effect on other roles, or with lease-based reads.
   */
  forgetLeader(): void {
    step(this.#raft, newMessage('MsgForgetLeader'));
  }

  /** Sets how soon this node campaigns. It still votes and accepts a leadership transfer. */
  setCampaignPriority(priority: CampaignPriority): void {
    this.#raft.campaignPriority = priority;
  }

  /**
   * Reports that this node may have lost votes and entries that were durable. It then grants no vote up to `term`.
   * Until its log contains `last`, it cannot become leader, and it votes only for logs with that entry. A leader steps
   * down. If `forSure` is true, the requirement survives a restart.
   */
  reportDataLoss(term: number, last: EntryId, forSure: boolean): void {
    const raft = this.#raft;
    if (term > raft.term || raft.role !== 'follower') {
      becomeFollower(raft, term > raft.term ? (term as Term) : raft.term, NO_NODE);
    }
    if (raft.vote === NO_NODE) raft.vote = raft.id;
    if (last.index === NO_INDEX || !raft.log.isUpToDate(last)) return;
    if (raft.hasRequired(last)) raft.required = last;
    raft.requiredForSure ||= forSure;
  }

  /** Cancels `reportDataLoss`, unless the data loss was certain. */
  dismissDataLoss(): void {
    if (!this.#raft.requiredForSure) this.#raft.required = undefined;
  }

  /** Commits up to an entry that is known to be committed. Ignored unless the log has it, and so all entries before it. @internal */
  learnCommit({ term, index }: EntryId): void {
    this.#raft.log.maybeCommit(term, index);
  }

  /** Returns the last entry of the log. */
  lastEntry(): EntryId {
    return this.#raft.log.lastEntry();
  }

  /** Returns the last entry known to be committed. Its term is 0 if it was compacted. */
  committedEntry(): EntryId {
    const { committed } = this.#raft.log;
    return { index: committed, term: this.#raft.log.termOrZero(committed) };
  }

  /** Returns true if another entry is committed at this index. Returns false if either term is 0. */
  conflictsWithCommitted({ index, term }: EntryId): boolean {
    const own = index <= this.#raft.log.committed ? this.#raft.log.termOrZero(index) : 0;
    return own !== 0 && term !== 0 && own !== term;
  }

  /** Returns the entry that `reportDataLoss` requires. */
  requiredEntry(): EntryId | undefined {
    return this.#raft.required;
  }

  /** Returns the last entry that a member has acknowledged to this leader. The index is 0 if none is known. */
  acknowledgedBy(id: number): EntryId {
    const index =
      this.#raft.role === 'leader' ? (this.#raft.tracker.get(id as NodeId)?.match ?? NO_INDEX) : NO_INDEX;
    return { index, term: this.#raft.log.termOrZero(index) };
  }

  /** Tells the leader that a member lost acknowledged entries, and that its log now ends at `lastIndex`. */
  reportMemberDataLoss(id: number, lastIndex: number): void {
    const progress = this.#raft.role === 'leader' ? this.#raft.tracker.get(id as NodeId) : undefined;
    if (progress === undefined || id === this.#raft.id) return;
    progress.match = NO_INDEX;
    progress.becomeProbe();
    const next = shiftIndex(lastIndex as LogIndex, 1);
    if (next <= this.#raft.log.lastIndex()) progress.next = next;
  }

  /** Reports that messages to this peer were lost. The leader then probes it. */
  reportUnreachable(peer: number): void {
    this.#stepFrom('MsgUnreachable', peer as NodeId);
  }

  /** Reports the end of a snapshot transfer. Without this call, replication to the peer may never continue. */
  reportSnapshot(peer: number, outcome: 'finished' | 'failed'): void {
    const message = newMessage('MsgSnapStatus');
    message.from = peer as NodeId;
    message.reject = outcome === 'failed';
    step(this.#raft, message);
  }

  /** Returns true if `ready` has work to return. */
  hasReady(): boolean {
    const raft = this.#raft;
    const { log } = raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      raft.readStates.length > 0 ||
      log.unstable.hasNextEntries() ||
      log.hasNextCommitted(!this.#async) ||
      log.unstable.nextSnapshot() !== undefined ||
      this.#changedSoftState() !== undefined ||
      this.#changedHardState() !== undefined
    );
  }

  /** Returns the pending work, which the caller must execute. */
  ready(): Ready {
    if (this.#stepsOnAdvance.length > 0) fail('ready was called twice without advance');
    const raft = this.#raft;
    const { log } = raft;
    const softState = this.#changedSoftState();
    const hardState = this.#changedHardState();
    const entries = log.unstable.nextEntries();
    const snapshot = log.unstable.nextSnapshot();
    const committedEntries = log.nextCommitted(!this.#async);
    const work = { hardState, entries, snapshot };
    const messages = raft.messages;
    if (this.#async) {
      if (needsStorageAppend(raft, work)) messages.push(storageAppend(raft, work));
      if (committedEntries.length > 0) messages.push(storageApply(raft, committedEntries));
    } else {
      for (const message of raft.messagesAfterAppend) {
        if (message.to === raft.id) this.#stepsOnAdvance.push(message);
        else messages.push(message);
      }
      if (needsStorageAppendResponse(raft, work))
        this.#stepsOnAdvance.push(storageAppendResponse(raft, work));
      if (committedEntries.length > 0)
        this.#stepsOnAdvance.push(storageApplyResponse(raft, committedEntries));
    }
    const mustSync =
      entries.length > 0 ||
      (hardState !== undefined &&
        (hardState.term !== this.#previousHardState.term ||
          hardState.vote !== this.#previousHardState.vote ||
          hardState.required !== this.#previousHardState.required));
    const readStates = raft.readStates.length === 0 ? NO_READS : raft.readStates;
    this.#accept(softState, hardState, committedEntries);
    return { softState, hardState, readStates, entries, snapshot, committedEntries, messages, mustSync };
  }

  /** Reports that the last Ready was executed. Must not be called with `asyncStorageWrites`. */
  advance(): void {
    if (this.#async) fail('advance must not be called with asynchronous storage writes');
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const message of steps) step(this.#raft, message);
  }

  /** Returns a copy of the state, including the progress of all members. */
  status(): Status {
    const { tracker, role } = this.#raft;
    const progress = new Map<NodeId, ProgressStatus>();
    if (role === 'leader') {
      for (const id of tracker.ids) {
        const member = tracker.get(id);
        if (member !== undefined) progress.set(id, member.status());
      }
    }
    return { ...this.basicStatus(), config: tracker.config, progress };
  }

  /** Returns the state without the progress of the members. */
  basicStatus(): BasicStatus {
    const raft = this.#raft;
    return {
      id: raft.id,
      term: raft.term,
      vote: raft.vote,
      role: raft.role,
      leader: raft.leader,
      isLearner: raft.isLearner,
      committed: raft.log.committed,
      applied: raft.log.applied,
      lastIndex: raft.log.lastIndex(),
      firstIndex: raft.log.firstIndex(),
      transferTarget: raft.transferTarget,
      uncommittedBytes: raft.uncommittedBytes,
    };
  }

  /** Returns the current configuration. */
  confState(): ConfState {
    return this.#raft.confState();
  }

  /**
   * Starts a group: appends the membership changes that add `peers` as committed entries. Call it with the same list on
   * every initial member, with empty storage. A storage with an initial snapshot is the better way. Throws
   * `bootstrapRefused`.
   */
  bootstrap(peers: readonly PlainPeer[]): void {
    bootstrap(this.#raft, peers as readonly BootstrapPeer[]);
    // Nothing is persisted yet, so the first Ready must contain everything.
    this.#previousHardState = { term: NO_TERM, vote: NO_NODE, commit: NO_INDEX };
  }

  /** Sets the election timeout until the next change of term or role, in ticks. For tests and simulations. */
  setRandomizedElectionTimeout(ticks: number): void {
    if (!Number.isSafeInteger(ticks) || ticks < 1)
      fail(`an election timeout must be an integer from 1, got ${ticks}`);
    this.#raft.randomizedElectionTimeout = ticks;
  }

  #propose(entries: readonly ProposedEntry[]): ProposalPosition | undefined {
    const raft = this.#raft;
    if (raft.role === 'leader') {
      const last = proposeAtLeader(raft, entries);
      return { index: shiftIndex(last, 1 - entries.length), term: raft.term };
    }
    const message = newMessage('MsgProp');
    message.from = raft.id;
    message.entries = entries.map(({ type, data }): Entry => ({
      term: NO_TERM,
      index: NO_INDEX,
      type,
      data,
    }));
    step(raft, message);
    return undefined;
  }

  #stepFrom(type: MessageType, from: NodeId): void {
    const message: MutableMessage = newMessage(type);
    message.from = from;
    step(this.#raft, message);
  }

  #changedSoftState(): SoftState | undefined {
    const { leader, role } = this.#raft;
    const previous = this.#previousSoftState;
    return leader === previous.leader && role === previous.role ? undefined : { leader, role };
  }

  #changedHardState(): HardState | undefined {
    const { term, vote } = this.#raft;
    const commit = this.#raft.log.committed;
    const previous = this.#previousHardState;
    const current = this.#raft.hardState();
    const same = term === previous.term && vote === previous.vote && commit === previous.commit;
    return same && current.required === previous.required ? undefined : current;
  }

  #accept(
    softState: SoftState | undefined,
    hardState: HardState | undefined,
    committed: readonly Entry[],
  ): void {
    const raft = this.#raft;
    if (softState !== undefined) this.#previousSoftState = softState;
    if (hardState !== undefined) this.#previousHardState = hardState;
    if (raft.readStates.length > 0) raft.readStates = [];
    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.log.unstable.acceptInProgress();
    const last = committed.at(-1);
    if (last !== undefined) raft.log.acceptApplying(last.index, entriesSize(committed), !this.#async);
  }
}

function isEmptyHardState(state: HardState): boolean {
  return state.term === NO_TERM && state.vote === NO_NODE && state.commit === NO_INDEX;
}
