/**
 * Runs a core. All work of a node happens in turns of this loop:
 *
 *   network ──> inbox ──┐                       ┌──> transport (at once)
 *   propose ──> tracker ┼──> step ──> Ready ────┼──> append worker ──> LogStore ──┐
 *   clock ────> ticker ─┘      ^                └──> apply worker ──> StateMachine │
 *                              └──────── responses of both workers <───────────────┘
 *
 * A turn handles everything that has arrived since the last one, so that it is replicated and written in one batch.
 * Messages leave before the leader's own write starts, so that all disks work in parallel. A follower starts to write
 * new entries before it applies committed ones. Votes and acknowledgements wait in the append worker until the write
 * they depend on is durable.
 */
import { isRaftCoreError } from '../core/errors.ts';
import { SeededRandom } from '../core/random.ts';
import type { ProposalPosition, RawNode } from '../core/rawnode.ts';
import type { Ready } from '../core/ready.ts';
import type { HardState, LogIndex, Message, NodeId } from '../core/types.ts';
import { NO_NODE } from '../core/types.ts';
import { AppliedSizes } from './storage/applied-sizes.ts';
import { AppendWorker } from './storage/append-worker.ts';
import { ApplyWorker } from './storage/apply-worker.ts';
import { isRaftError, NotLeaderError, type RaftError } from './errors.ts';
import { RaftEventEmitter } from './events.ts';
import { StateComparison } from './comparison/state-comparison.ts';
import { StateWarnings } from './comparison/state-warnings.ts';
import { DuplicateGuard } from './handshake/duplicate-guard.ts';
import { createCore } from './create-core.ts';
import { applyConfChange, installSnapshot } from './membership/group-changes.ts';
import { Forwarding } from './forwarding/forwarding.ts';
import { Inbox } from './peers/inbox.ts';
import { createHandshake } from './handshake/create-handshake.ts';
import type { MemberHandshake } from './handshake/member-handshake.ts';
import { readCommitted } from './storage/committed-entries.ts';
import type { CommittedEntries, StoredSnapshot, TransportHandler } from './interfaces.ts';
import { CatchUp } from './leadership/catch-up.ts';
import { Fitness } from './leadership/fitness.ts';
import { LeaderHandover } from './leadership/handover.ts';
import { HealthMonitor } from './health/health-monitor.ts';
import { LeaderJobs } from './leadership/leader-jobs.ts';
import { LeaderTasks } from './leadership/leader-tasks.ts';
import { LeadershipView } from './leadership/leadership-view.ts';
import { LeadershipTransfer } from './leadership/leadership-transfer.ts';
import { SlowEntries } from './leadership/slow-entries.ts';
import { Succession } from './leadership/succession.ts';
import { MemberDirectory } from './membership/member-directory.ts';
import { MembershipOperations } from './membership/membership-operations.ts';
import type { NodeParts } from './node-parts.ts';
import type { ResolvedNodeOptions } from './options.ts';
import { Outbox } from './peers/outbox.ts';
import { PeerActivity } from './peers/peer-activity.ts';
import { ProposalTracker } from './requests/proposal-tracker.ts';
import { mixSeeds } from './random.ts';
import { ReadTracker } from './requests/read-tracker.ts';
import type { Recovered } from './storage/recovery.ts';
import { toRaftError, nodeFailedDuring, isFatal, toProposalError, storageFailed } from './refusal.ts';
import { Snapshotter } from './storage/snapshotter.ts';
import { SnapshotReceiver } from './storage/snapshot-receiver.ts';
import { StoreRepair } from './storage/store-repair.ts';
import { Ticker } from './ticker.ts';

/** The running parts of a {@link RaftNode}. */
export class NodeLoop<Result> implements TransportHandler, NodeParts<Result> {
  readonly options: ResolvedNodeOptions<Result>;
  readonly core: RawNode;
  readonly events: RaftEventEmitter;
  readonly directory: MemberDirectory;
  readonly peers: PeerActivity;
  readonly proposals: ProposalTracker<Result>;
  readonly forwarding: Forwarding<Result>;
  readonly reads: ReadTracker;
  readonly membership = new MembershipOperations();
  readonly transfer = new LeadershipTransfer();
  readonly snapshotter: Snapshotter;
  readonly receiver: SnapshotReceiver;
  readonly repair: StoreRepair;
  readonly appendWorker: AppendWorker;
  readonly applyWorker: ApplyWorker<Result>;
  readonly appliedSizes: AppliedSizes;
  readonly inbox: Inbox;
  readonly leadership: LeadershipView;
  readonly leaderTasks: LeaderTasks;
  readonly catchUp: CatchUp = new CatchUp(this);
  readonly handshake: MemberHandshake;
  readonly duplicates: DuplicateGuard;
  readonly warnings: StateWarnings = new StateWarnings(this);
  readonly comparison: StateComparison<Result>;
  readonly monitor: HealthMonitor<Result>;
  readonly jobs: LeaderJobs = new LeaderJobs(this);
  readonly fitness: Fitness = new Fitness(this);
  readonly handover: LeaderHandover = new LeaderHandover(this);
  readonly succession: Succession = new Succession(this);
  readonly outbox: Outbox;
  /** Empty if this node belongs to no group. */
  groupId: string;
  readonly #onFatal: (error: RaftError) => void;
  readonly #slowEntries: SlowEntries;
  #ticker: Ticker | undefined;
  #durable: Message[] = [];
  /** An offer from before this node participated. The node handles it as soon as it participates. */
  #earlySnapshot: Message | undefined;
  #calls: (() => void)[] = [];
  readonly #whenHalted = new Set<(error: RaftError) => void>();
  #scheduled = false;
  #inTurn = false;
  #running = false;
  #hardState: HardState;

  constructor(
    options: ResolvedNodeOptions<Result>,
    recovered: Recovered,
    onFatal: (error: RaftError) => void,
  ) {
    this.options = options;
    this.#onFatal = onFatal;
    this.#hardState = recovered.hardState;
    this.groupId = recovered.groupId;
    const { clock, logStore, snapshotStore, stateMachine } = options;
    const electionMs = options.electionTicks * options.tickIntervalMs;
    const random = new SeededRandom(mixSeeds(options.randomSeed, options.id, Math.round(clock.now() * 1000)));
    this.core = createCore(options, recovered, random, {
      appliedIndex: () => this.applyWorker.appliedIndex,
      onUnserved: () => this.handover.noteUnserved(),
    });
    this.repair = new StoreRepair(this);
    this.#slowEntries = new SlowEntries(clock, stateMachine);
    this.events = new RaftEventEmitter(clock);
    this.directory = new MemberDirectory(recovered.confState, recovered.members);
    this.peers = new PeerActivity(clock, options.id, electionMs);
    this.inbox = new Inbox(options.inboxMaxBytes);
    this.proposals = new ProposalTracker<Result>(
      clock,
      { maxBytes: options.pendingProposalsMaxBytes, timeoutMs: options.proposalTimeoutMs },
      (durationMs) => {
        if (this.events.has('proposalApplied')) this.events.emit('proposalApplied', { durationMs });
      },
    );
    this.forwarding = new Forwarding(this);
    this.reads = new ReadTracker(
      clock,
      { maxPending: options.pendingReadsMax, timeoutMs: options.readTimeoutMs, retryMs: electionMs / 2 },
      [random.nextUint32(), random.nextUint32()],
    );
    this.leadership = new LeadershipView(options.id, this.events, this.directory);
    this.outbox = new Outbox(options);
    this.appliedSizes = new AppliedSizes(options.logRetentionBytes / 64);
    this.leaderTasks = new LeaderTasks(this);
    this.applyWorker = new ApplyWorker(stateMachine, recovered, {
      onResults: (entries, results) => {
        this.proposals.applied(entries, results);
        this.forwarding.applied(entries, results);
        this.membership.othersApplied(entries);
      },
      onEmpty: (entry) => {
        this.proposals.appliedOther(entry);
        this.forwarding.appliedOther(entry);
        this.membership.othersApplied([entry]);
        this.comparison.reached(entry.index);
      },
      onConfChange: (entry) => applyConfChange(this, entry),
      onApplied: (fromIndex, toIndex, bytes) => {
        this.snapshotter.noteApplied(toIndex - fromIndex + 1, bytes);
        this.appliedSizes.add(toIndex, bytes);
        if (this.events.has('applied')) this.events.emit('applied', { fromIndex, toIndex });
      },
      onDone: (responses) => {
        for (const response of responses) this.#step(response);
      },
      onResumed: () => this.wake(),
      onFailure: (error) => this.fail(error),
    });
    this.snapshotter = new Snapshotter(
      snapshotStore,
      this.applyWorker,
      clock,
      { entries: options.snapshotIntervalEntries, bytes: options.snapshotIntervalBytes },
      {
        point: () => ({
          index: this.applyWorker.appliedIndex,
          term: this.applyWorker.appliedTerm,
          confState: this.directory.confState,
          members: this.directory.list(),
          groupId: this.groupId,
          ...this.duplicates.verdict,
        }),
        isReplaying: () => this.applyWorker.isReplaying,
        onSaved: (snapshot, durationMs) => {
          this.events.emit('snapshotSaved', { snapshot, durationMs });
          this.appendWorker.enqueueJob(() => this.leaderTasks.compactBehind(snapshot.meta.index));
        },
        onFailure: (error) => this.fail(storageFailed('saving a snapshot', error)),
      },
    );
    this.receiver = new SnapshotReceiver(options, {
      commitIndex: () => this.core.basicStatus().committed,
      onReceived: (message) => this.call(() => this.#step(message)),
      onPhase: (event) => this.events.emit('snapshotTransfer', event),
    });
    this.appendWorker = new AppendWorker(logStore, clock, {
      onDurable: (responses) => this.#onDurable(responses),
      installSnapshot: (snapshot, hardState) => installSnapshot(this, snapshot, hardState ?? this.#hardState),
      onReport: (report) => {
        if (this.events.has('appendDurable')) this.events.emit('appendDurable', report);
      },
      onFailure: (error) => this.fail(storageFailed('writing to the log', error)),
    });
    stateMachine.smallMachineHooks?.copyResultsIf(() => this.hasProposals);
    this.duplicates = new DuplicateGuard(this, recovered.duplicateOf);
    this.handshake = createHandshake(this, recovered);
    this.comparison = new StateComparison(this);
    this.monitor = new HealthMonitor(this);
  }

  get running(): boolean {
    return this.#running;
  }

  /** True if a caller waits for the outcome of a proposal. */
  get hasProposals(): boolean {
    return this.proposals.pendingCount > 0 || this.forwarding.writes.size > 0;
  }

  start(): void {
    this.#running = true;
    this.outbox.setMembers(this.directory.list());
    this.#ticker = new Ticker(this.options.clock, this.options.tickIntervalMs, () => this.wake());
    if (this.handshake.participates) this.#campaignAlone();
    else this.call(() => this.handshake.tick());
    this.wake();
  }

  /** Stops all turns, ends the leadership, and rejects all pending calls. */
  halt(error: RaftError): void {
    this.#running = false;
    this.#ticker?.stop();
    this.succession.stop();
    this.outbox.stop();
    this.applyWorker.halt(error);
    this.jobs.close();
    this.leadership.resign(this.core.basicStatus().term);
    this.proposals.failAll(error);
    this.forwarding.stop(error);
    this.reads.failAll(error);
    this.membership.fail(error);
    this.transfer.fail(error);
    for (const reject of this.#whenHalted) reject(error);
    this.#whenHalted.clear();
  }

  /** Stops this instance because of an error. `onFatal` calls `halt`. */
  fail(error: RaftError): void {
    if (this.#running) this.#onFatal(error);
  }

  joined(groupId: string): void {
    this.groupId = groupId;
    this.handshake.joined();
    // No other voter could answer.
    if (this.directory.confState.voters.length === 1) this.#campaignAlone();
  }

  #campaignAlone(): void {
    this.call(() => {
      if (!this.handshake.stopIfDuplicate()) this.core.campaign();
    });
  }

  /** Runs a turn now. During a turn, schedules the next one. */
  runNow(): void {
    if (this.#inTurn) this.wake();
    else this.#turn();
  }

  wake(): void {
    if (this.#scheduled || !this.#running) return;
    this.#scheduled = true;
    this.options.clock.defer(this.#scheduledTurn);
  }

  /** Runs `work` in the next turn. */
  call(work: () => void): void {
    this.#calls.push(work);
    this.wake();
  }

  /** Runs `work` in the next turn and returns its result. */
  runInTurn(work: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#whenHalted.add(reject);
      this.call(() => {
        this.#whenHalted.delete(reject);
        try {
          work().then(resolve, reject);
        } catch (error) {
          const reason = toRaftError(error);
          reject(reason);
          // The caller handles a rejection. Any other error stops the node.
          if (isFatal(reason)) throw reason;
        }
      });
    });
  }

  /** Returns true if another voter responds, which could become leader. */
  hasSuccessor(): boolean {
    return this.directory.confState.voters.some((id) => id !== this.options.id && this.peers.responds(id));
  }

  /**
   * Appends entries to the log. Throws a RaftError: a rejection, or `outcomeUnknown` if the node failed and the entries
   * may already be in the core's log.
   */
  propose(put: () => ProposalPosition | undefined, doing: string): ProposalPosition {
    let position: ProposalPosition | undefined;
    try {
      position = put();
    } catch (error) {
      const refusal = toProposalError(error, doing, {
        status: () => this.core.basicStatus(),
        limitBytes: this.options.pendingProposalsMaxBytes,
        notLeader: () => this.notLeader(doing),
      });
      if (refusal !== undefined) throw refusal;
      const reason = toRaftError(error);
      this.fail(reason);
      throw nodeFailedDuring(doing, reason);
    }
    if (position === undefined) throw this.notLeader(doing);
    return position;
  }

  notLeader(doing: string): NotLeaderError {
    const leader = this.leadership.leaderId === this.options.id ? NO_NODE : this.leadership.leaderId;
    const why = this.leadership.leaderId === NO_NODE ? this.#explain() : undefined;
    return new NotLeaderError(leader, this.directory.get(leader), doing, why);
  }

  // TransportHandler

  receive(from: NodeId, messages: readonly Message[]): void {
    if (!this.#running) return;
    this.peers.heard(from);
    this.handshake.observe(from, messages);
    for (const message of messages) {
      if (message.to === this.options.id) this.inbox.push(message);
    }
    this.wake();
  }

  unreachable(peer: NodeId, cause?: 'ended'): void {
    this.peers.lost(peer);
    this.handshake.lost(peer);
    this.call(() => {
      this.core.reportUnreachable(peer);
      this.catchUp.noteUnreachable(peer);
      this.forwarding.noteUnreachable(peer);
      if (this.transfer.targetLost(peer)) this.#directTransfer();
      this.succession.lost(peer);
      if (cause === 'ended') this.succession.ended(peer);
    });
  }

  readSnapshot(sha256: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    this.catchUp.noteRead(sha256, offset);
    return this.options.snapshotStore.read(sha256, offset, maxBytes).catch((error: unknown) => {
      if (this.outbox.withdrawSnapshots(sha256)) this.handover.noteUnserved();
      throw error;
    });
  }

  describeSnapshot(index: LogIndex): StoredSnapshot | undefined {
    this.catchUp.noteRequest(index);
    return this.outbox.describeSnapshot(index);
  }

  readCommitted(from: LogIndex, to: LogIndex, maxBytes: number): Promise<CommittedEntries> {
    return readCommitted(this, this.outbox, { from, to, maxBytes });
  }

  // The turn

  readonly #scheduledTurn = (): void => {
    this.#scheduled = false;
    this.#turn();
  };

  #turn(): void {
    this.#inTurn = true;
    try {
      for (const stage of this.#stages) {
        // A stage may fail the node without throwing. No later stage may use the core then.
        if (!this.#running) return;
        stage();
      }
    } catch (error) {
      this.fail(toRaftError(error));
    } finally {
      this.#inTurn = false;
    }
  }

  readonly #stages: readonly (() => void)[] = [
    // Since the last turn, the log can have lost the entries that the state machine has applied.
    () => this.applyWorker.report(),
    // A lease is counted in ticks, so a leader updates the ticks before it answers reads.
    () => {
      if (this.leadership.role === 'leader') this.#tick();
    },
    () => this.#stepAll(),
    // A follower steps the leader's messages before it checks the election timeout.
    () => {
      if (this.leadership.role !== 'leader') this.#tick();
    },
    () => this.#propose(),
    () => this.forwarding.sendNext(),
    () => this.reads.begin(this.#ask),
    () => this.#processReady(),
    () => this.forwarding.settle(),
    () => this.jobs.startDue(),
    // A snapshot in transfer will replace the state, so saving the current one is useless.
    () => {
      if (!this.receiver.active) this.snapshotter.maybeStart();
    },
  ];

  #tick(): void {
    const due = this.#ticker?.take();
    if (due === undefined || due.ticks === 0) return;
    if (due.paused) this.core.voidLease();
    this.handshake.tick();
    // A leader that no longer participates gets no answers, and steps down after an election timeout.
    const ticks = this.handshake.participates || this.leadership.role === 'leader' ? due.ticks : 0;
    for (let tick = 0; tick < ticks; tick++) this.core.tick(this.#slowEntries.canBlock);
    const now = this.options.clock.now();
    this.proposals.expire(this.#explain);
    this.forwarding.tick(this.#explain);
    this.membership.expire(now, this.options.proposalTimeoutMs, this.#explain);
    this.reads.tick(this.#ask, this.#explain);
    if (this.transfer.expire(now) || this.transfer.target !== undefined) this.#directTransfer();
    this.appendWorker.flushHint();
    if (this.leadership.role === 'leader') this.leaderTasks.tick();
    this.comparison.tick();
    this.warnings.tick();
    this.repair.tick();
    this.monitor.tick();
    this.fitness.tick();
  }

  /**
   * Makes the core try again until the caller's deadline, because it gives up after an election timeout. Without a caller, it
   * cancels the transfer. A follower would forward either request, and take the leadership from its successor.
   */
  #directTransfer(): void {
    const { role, transferTarget } = this.core.basicStatus();
    const target = this.transfer.target ?? this.options.id;
    if (role === 'leader' && transferTarget !== target) this.core.transferLeader(target);
  }

  #stepAll(): void {
    const durable = this.#durable;
    this.#durable = [];
    for (const message of durable) this.#step(message);
    for (const message of this.inbox.take()) {
      if (this.comparison.receive(message) || this.forwarding.receive(message)) continue;
      this.fitness.observe(message);
      this.peers.observe(message);
      const isSnapshot = message.type === 'MsgSnap';
      if (!this.handshake.admit(message)) {
        if (isSnapshot && !this.handshake.participates) this.#earlySnapshot = message;
      } else if (isSnapshot) this.receiver.offer(message);
      else if (this.succession.admit(message)) this.#step(message);
    }
    if (this.#earlySnapshot !== undefined && this.handshake.participates) {
      this.inbox.push(this.#earlySnapshot);
      this.#earlySnapshot = undefined;
    }
    const calls = this.#calls;
    this.#calls = [];
    for (const work of calls) {
      if (!this.#running) return;
      work();
    }
    if (!this.inbox.isEmpty) this.wake();
  }

  #step(message: Message): void {
    try {
      this.core.step(message);
    } catch (error) {
      // A response from a removed member, or an invalid message. Dropping it is safe.
      if (!isRaftCoreError(error)) throw error;
    }
  }

  #propose(): void {
    if (!this.proposals.hasWaiting) return;
    const batch = this.proposals.takeWaiting();
    if (batch.length === 0) return;
    try {
      const { index, term } = this.propose(
        () => this.core.proposeBatch(batch.map((proposal) => proposal.data)),
        'proposing',
      );
      this.proposals.appended(batch, index, term);
    } catch (error) {
      if (!isRaftError(error)) throw error;
      this.proposals.refused(batch, error);
    }
  }

  readonly #explain = (): string | undefined => this.monitor.explain();

  readonly #ask = (context: Uint8Array): void => {
    this.core.readIndex(context);
  };

  #processReady(): void {
    let room = this.options.applyMaxEntries;
    while (this.core.hasReady()) {
      this.#dispatch(this.core.ready());
      room = this.applyWorker.run(room);
    }
    this.applyWorker.run(room);
    if (this.applyWorker.canRun || this.core.hasReady()) this.wake();
    this.reads.applied(this.applyWorker.appliedIndex);
  }

  #dispatch(ready: Ready): void {
    if (ready.hardState !== undefined) {
      this.#hardState = ready.hardState;
      this.receiver.noteCommit(ready.hardState.commit);
    }
    const { role } = ready.softState ?? this.leadership;
    this.jobs.follow(role === 'leader' ? this.#hardState.term : undefined);
    if (ready.softState !== undefined) {
      const successor = this.leadership.follow(ready.softState, this.core.basicStatus().term);
      if (successor !== undefined) this.transfer.succeeded(successor);
      if (ready.softState.leader !== NO_NODE) this.reads.repeat(this.#ask);
    }
    for (const { requestContext, index } of ready.readStates) this.reads.confirmed(requestContext, index);
    // Vote requests wait until the candidate's own vote is durable. Otherwise it could win the election, crash, win the
    // same term again, and write different entries at the same indexes.
    const held = ready.messages.filter(({ type }) => type === 'MsgVote');
    const sent = held.length === 0 ? ready.messages : ready.messages.filter((each) => !held.includes(each));
    this.outbox.send(sent.map((message) => this.fitness.marked(this.succession.marked(message))));
    const replicates = ready.messages.some(({ type, entries }) => type === 'MsgApp' && entries.length > 0);
    for (const message of ready.messages) {
      if (message.type === 'MsgStorageAppend') {
        const request = {
          entries: message.entries,
          hardState: ready.hardState,
          mustSync: ready.mustSync,
          snapshot: message.snapshot,
          responses: held.length === 0 ? message.responses : [...held, ...message.responses],
        };
        if (message.snapshot !== undefined) this.receiver.noteInstalling(message.snapshot);
        this.#slowEntries.appended(message.entries);
        // The followers' writes take longest, so their messages leave first.
        this.appendWorker.enqueue(request, replicates);
      } else if (message.type === 'MsgStorageApply') this.applyWorker.enqueue(message);
      else if (message.type === 'MsgSnap') this.catchUp.noteOffer(message);
    }
  }

  #onDurable(responses: readonly Message[]): void {
    if (!this.#running) return;
    this.outbox.send(responses);
    for (const response of responses) {
      if (response.to === this.options.id) this.#durable.push(response);
    }
    if (this.#durable.length > 0) this.wake();
  }
}
