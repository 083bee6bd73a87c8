import type { ResolvedConfig } from '../config.ts';
import { fail } from '../errors.ts';
import type { RaftEventSink } from '../events.ts';
import { NO_INDEX, NO_TERM } from '../ids.ts';
import { RaftLog } from '../log/raft-log.ts';
import type { MutableMessage } from '../message.ts';
import { ProgressTracker } from '../tracker/progress-tracker.ts';
import type {
  CampaignPriority,
  ConfState,
  EntryId,
  HardState,
  LogIndex,
  Message,
  NodeId,
  ReadState,
  Role,
  SoftState,
  Term,
} from '../types.ts';
import { NO_NODE } from '../types.ts';
import { ReadRounds } from './read-rounds.ts';
import { toConfState } from '../tracker/index.ts';

/** The state of one node. The other files in this folder contain the rules, one topic per file. */
export class Raft {
  readonly config: ResolvedConfig;
  readonly id: NodeId;
  readonly log: RaftLog;
  readonly onEvent: RaftEventSink | undefined;

  term: Term = NO_TERM;
  vote: NodeId = NO_NODE;
  role: Role = 'follower';
  leader: NodeId = NO_NODE;
  isLearner = false;
  tracker: ProgressTracker;

  /** Messages to other nodes that may be sent at once. */
  messages: Message[] = [];
  /**
   * Votes and acknowledgements, including those to this node itself. They may be delivered only when the current term,
   * vote, entries and snapshot are durable (paper, 5.1 and 5.3; thesis 3.8).
   */
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];

  /** Ticks since the last election timeout or the last message of the leader. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** Random, in `[electionTick, 2 * electionTick)`. Changes with every change of term or role. */
  randomizedElectionTimeout = 0;
  campaignPriority: CampaignPriority = 'normal';
  /** Ticks since the start of this node. */
  ticks = 0;

  /** The target of a leadership transfer. */
  transferTarget: NodeId = NO_NODE;
  /** True if this node asked the transferee to campaign in this term. Voters then ignore the leader's lease. */
  transferSent = false;
  /** The next membership change must wait until this index is applied. */
  pendingConfIndex: LogIndex = NO_INDEX;
  /** No unapplied, committed entry up to this index is a membership change. */
  noConfChangeUpTo: LogIndex = NO_INDEX;
  /** Bytes of data that were appended in this term and are not applied yet. May be too low, never too high. */
  uncommittedBytes = 0;
  rounds = new ReadRounds();
  /** Reads that arrived before the first commit of this leader's term. */
  earlyReads: Message[] = [];
  /**
   * No vote is granted before this tick, because a leader may have a lease from before the restart. Only for
   * lease-based reads with `safeguards`.
   */
  voteEmbargoUntilTick = 0;
  /** An entry that this node may have lost. Until it has the entry, it cannot lead and votes only for logs with it. */
  required: EntryId | undefined;
  /** True if the data loss is certain. */
  requiredForSure = false;

  constructor(config: ResolvedConfig) {
    this.config = config;
    this.id = config.id;
    this.onEvent = config.onEvent;
    this.log = new RaftLog(config.id, config.storage, config.maxCommittedSizePerReadyBytes, config.onEvent);
    this.tracker = this.newTracker();
  }

  newTracker(): ProgressTracker {
    return new ProgressTracker(this.config.maxInflightMessages, this.config.maxInflightBytes);
  }

  softState(): SoftState {
    return { leader: this.leader, role: this.role };
  }

  hardState(): HardState {
    const { term, vote, required } = this;
    const state = { term, vote, commit: this.log.committed };
    return required === undefined || !this.requiredForSure ? state : { ...state, required };
  }

  /** Restores the persisted state. */
  loadHardState(state: HardState): void {
    if (state.commit < this.log.committed || state.commit > this.log.lastIndex()) {
      fail(
        `persisted commit index ${state.commit} of node ${this.id} is outside of its log ` +
          `[${this.log.committed}, ${this.log.lastIndex()}]: entries were lost, or the files belong together no more`,
      );
    }
    this.log.committed = state.commit;
    this.term = state.term;
    this.vote = state.vote;
    this.required = state.required;
    this.requiredForSure = state.required !== undefined;
  }

  /** Returns true if a log that ends with `last` has everything that this node may have acknowledged. */
  hasRequired(last: EntryId): boolean {
    const { required } = this;
    if (required === undefined) return true;
    return last.term > required.term || (last.term === required.term && last.index >= required.index);
  }

  /** Returns true if this node may become leader: it is a voter, its log is complete, and no snapshot is pending. */
  promotable(): boolean {
    const progress = this.tracker.get(this.id);
    if (progress === undefined || progress.isLearner || this.log.unstable.snapshot !== undefined)
      return false;
    return this.required === undefined || this.hasRequired(this.log.lastEntry());
  }

  /** Returns true if an entry of the current term is committed. The commit index is then current (paper, section 8). */
  committedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }

  resetElectionTimeout(): void {
    const { electionTick, random } = this.config;
    this.randomizedElectionTimeout = electionTick + random.nextInt(electionTick);
  }

  abortTransfer(): void {
    this.transferTarget = NO_NODE;
  }

  /** Sets sender and term, and queues the message. */
  send(message: MutableMessage): void {
    if (message.from === NO_NODE) message.from = this.id;
    switch (message.type) {
      case 'MsgVote':
      case 'MsgVoteResp':
      case 'MsgPreVote':
      case 'MsgPreVoteResp':
        // Pre-votes are for the next term, so the caller sets the term.
        if (message.term === NO_TERM) fail(`${message.type} needs a term`);
        break;
      case 'MsgProp':
      case 'MsgReadIndex':
        // The leader may be in another term than the sender.
        if (message.term !== NO_TERM) fail(`${message.type} must not have a term`);
        break;
      default:
        if (message.term !== NO_TERM) fail(`the term of ${message.type} is set when it is sent`);
        message.term = this.term;
    }
    switch (message.type) {
      case 'MsgAppResp':
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
        // Rejections wait too, because they may depend on a vote or on entries that are not durable.
        this.messagesAfterAppend.push(message);
        break;
      default:
        if (message.to === this.id) fail(`${message.type} must not be sent to oneself`);
        this.messages.push(message);
    }
  }

  confState(): ConfState {
    return toConfState(this.tracker.config);
  }
}
