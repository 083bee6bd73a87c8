import type { CampaignPriority, EntryId, LogIndex, NodeId, Term } from '../core/types.ts';
import { refuseLargeEntry } from './requests/entry-limit.ts';
import { describeError, isRaftError, RaftError } from './errors.ts';
import type { RaftEventListener, RaftEventName } from './events.ts';
import type { NodeHealth, ProblemList } from './health/problem.ts';
import type { StoredSnapshot } from './interfaces.ts';
import { checkSharing, claimMachine, userOf } from './machine-users.ts';
import { NodeLoop } from './node-loop.ts';
import { resolveOptions, type ResolvedNodeOptions } from './options.ts';
import { toChanges, toOptions } from './plain-inputs.ts';
import type { PlainChange, PlainMember, PlainOptions } from './plain-inputs.ts';
import type { Committed } from './requests/proposal-tracker.ts';
import { recover } from './storage/recovery.ts';
import { describeStatus } from './describe-status.ts';
import { isTemporary } from './refusal.ts';
import type { RaftStatus } from './status.ts';

// Programs must also compile without the types of Node.js and without the library esnext.disposable.
declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** A stop that replaces damaged files can take this many times `stopTimeoutMs`. */
const REPAIR_PERIODS = 12;
const encoder = new TextEncoder();

/**
 * A member of a Raft group. It replicates proposals to the other members and applies them to a state machine in the
 * same order on each of them.
 *
 * An instance runs from {@link RaftNode.start} to {@link RaftNode.stop}, or to its first fatal error (event `fatal`).
 * After that every call fails; start a new instance with the same stores to continue. All methods may be called at any
 * time. All errors are {@link RaftError}s.
 */
export class RaftNode<Result> {
  readonly #options: ResolvedNodeOptions<Result>;
  readonly #loop: NodeLoop<Result>;
  readonly #releaseMachine: () => void;
  readonly #health: () => Promise<NodeHealth>;
  #lifecycle: RaftStatus['lifecycle'] = 'running';
  #fatal: RaftError | undefined;
  #stopping: Promise<void> | undefined;

  private constructor(
    options: ResolvedNodeOptions<Result>,
    loop: (onFatal: (error: RaftError) => void) => NodeLoop<Result>,
    releaseMachine: () => void,
  ) {
    this.#releaseMachine = releaseMachine;
    this.#options = options;
    this.#loop = loop((error) => this.#onFatal(error));
    this.#health = this.#loop.monitor.probe(
      () => this.status(),
      () => this.linearizableRead(),
    );
  }

  /**
   * Opens the stores, restores the newest snapshot and starts the transport. Resolves before a leader is known. Fails
   * with `invalidArgument`, `damaged`, `storageFailed` or `transportFailed`, and closes the stores in that case.
   */
  static async start<Result>(options: PlainOptions<Result>): Promise<RaftNode<Result>> {
    const resolved = resolveOptions(toOptions(options));
    const { logStore, snapshotStore, transport } = resolved;
    const user = userOf(resolved.stateMachine) ?? resolved.id;
    if (user !== resolved.id) await checkSharing(resolved.stateMachine, user);
    const releaseMachine = claimMachine(resolved.stateMachine, resolved.id);
    try {
      const recovered = await recover(resolved);
      const node = new RaftNode(
        resolved,
        (onFatal) => new NodeLoop(resolved, recovered, onFatal),
        releaseMachine,
      );
      try {
        await transport.start(node.#loop);
      } catch (error) {
        throw new RaftError('transportFailed', `starting the transport: ${describeError(error)}`, error);
      }
      node.#loop.start();
      return node;
    } catch (error) {
      releaseMachine();
      await settle([() => transport.stop(), () => logStore.close(), () => snapshotStore.close()]);
      throw isRaftError(error)
        ? error
        : new RaftError('storageFailed', `starting: ${describeError(error)}`, error);
    }
  }

  /** This node's id. */
  get id(): NodeId {
    return this.#options.id;
  }

  /**
   * Replicates a command and resolves when it is durable on a majority and applied on this node. Only the leader accepts
   * it, unless you pass `forward`. The size is at least one byte and at most `proposalMaxBytes`; stores and members may have lower limits.
   * A string is encoded as UTF-8. Bytes are copied, so you can reuse their buffer at once.
   *
   * `error.outcome` shows whether a failed proposal can still be committed. The codes are `notLeader`, `overloaded`,
   * `transferInProgress`, `notCommitted`, `outcomeUnknown`, `invalidArgument`, `stopped`, and the codes of fatal errors.
   * Aborting `signal` gives `notCommitted` before the entry is in the log and `outcomeUnknown` after that. A leader
   * that removes itself cannot learn the outcome of its last proposals: they fail with `outcomeUnknown`.
   *
   * If 96 KiB are queued, this call may apply entries and call listeners before it returns.
   */
  propose(
    command: Uint8Array | string,
    options?: {
      readonly signal?: AbortSignal;
      /**
       * Any member accepts the command, and sends it to the leader. During a change of leader it waits, for up to `proposalTimeoutMs`. It is
       * never applied twice, and the forwarded commands of one member that succeed are applied in the order of their calls. It fails with
       * `outcomeUnknown` if the leader has crashed just after replicating it, and with `notLeader` if the leader does not respond to this member.
       */
      readonly forward?: boolean;
      /** The caller never changes the bytes, so the log keeps them instead of a copy. @internal */
      readonly isImmutable?: boolean;
    },
  ): Promise<Committed<Result>> {
    const data = typeof command === 'string' ? encoder.encode(command) : command;
    const forward = options?.forward === true;
    const refusal = forward ? this.#refuseCommand(data) : this.#refuseProposal(data);
    if (refusal !== undefined) return Promise.reject(refusal);
    const kept = options?.isImmutable === true ? data : new Uint8Array(data);
    if (forward) {
      this.#loop.wake();
      return this.#loop.forwarding.writes.add(kept, options.signal);
    }
    const outcome = this.#loop.proposals.submit(kept, options?.signal);
    if (this.#loop.proposals.shouldSendNow) this.#loop.runNow();
    else this.#loop.wake();
    return outcome;
  }

  /**
   * Proposes entries in their order. If one is refused, none of the later ones enters the log. With a `waiter`, all other
   * members can learn of the commit some milliseconds later. Returns the last entry.
   *
   * With `isRepeatable`, the state machine ignores a command that it has already applied. A follower then sends the batch to the leader,
   * and fails with `notLeader` only while it has no session there. @internal
   */
  async proposeInOrder(
    batch: readonly Uint8Array[],
    waiter?: NodeId,
    isRepeatable = false,
  ): Promise<EntryId> {
    const { proposals, outbox, forwarding } = this.#loop;
    const sent =
      isRepeatable &&
      this.#loop.running &&
      forwarding.sendRepeatable(batch, waiter === undefined ? 'repeatable' : 'quiet');
    if (sent) return await sent;
    const open = { waiter };
    outbox.commitBatcher.batches.add(open);
    const outcomes: Promise<EntryId>[] = [];
    for (const data of batch) {
      const refusal = this.#refuseProposal(data) ?? proposals.overloadBy(data);
      outcomes.push(refusal ? Promise.reject(refusal) : proposals.submit(new Uint8Array(data), undefined));
      if (refusal !== undefined) break;
    }
    if (proposals.shouldSendNow) this.#loop.runNow();
    else this.#loop.wake();
    const entries = await Promise.all(outcomes).finally(() => outbox.commitBatcher.batches.delete(open));
    return entries.at(-1) ?? this.#loop.core.committedEntry();
  }

  /**
   * Fails proposals that have waited for at least `ageMs` with `outcomeUnknown` and the given reason. Call it if they cannot
   * be committed soon, for example because the disks are full.
   */
  abandonProposals(ageMs: number, why: string): void {
    this.#loop.proposals.abandon(ageMs, why);
    this.#loop.forwarding.writes.abandon(ageMs, why);
  }

  /**
   * Resolves with an index when the local state machine contains everything that was acknowledged before this call.
   * Reading the state machine is then linearizable (thesis 6.4). Works on leaders, followers and learners and writes
   * nothing. Fails with `readTimeout`, `overloaded`, `stopped`, or the code of a fatal error.
   */
  linearizableRead(): Promise<LogIndex> {
    const unusable = this.#unusable('reading');
    if (unusable !== undefined) return Promise.reject(unusable);
    const index = this.#loop.reads.submit();
    this.#loop.wake();
    return index;
  }

  /**
   * Calls `job` in each term in which this node leads, including the present one. The job starts when the state machine contains
   * everything that earlier leaders have acknowledged. Returns a function that aborts the job and ends these calls.
   *
   * If the job throws or rejects, its signal aborts, `health` names the error, and it runs again after a second. After three failures
   * in a row, the node hands its leadership over. The next run waits up to ten seconds for an aborted one, but `stop` does not.
   */
  whileLeading(
    job: (leadership: {
      /** Aborts when the leadership ends or `stop` is called, even if the job has already returned. */
      readonly signal: AbortSignal;
      /** The term of this leadership. Use it as a fencing token, because an isolated leader aborts its job late. */
      readonly term: Term;
    }) => unknown,
  ): () => void {
    if (typeof job !== 'function')
      throw new RaftError('invalidArgument', 'whileLeading: the job must be a function');
    return this.#loop.jobs.add(job);
  }

  /**
   * Adds a member that receives the log but does not vote (thesis 4.2.1). With `promoteWhenCaughtUp`, the leader makes
   * it a voter when it lags by at most `promotionMaxLagEntries`. See `changeMembership`.
   */
  addLearner(member: PlainMember, options?: { readonly promoteWhenCaughtUp?: boolean }): Promise<void> {
    return this.changeMembership([
      { type: 'addLearner', member, promoteWhenCaughtUp: options?.promoteWhenCaughtUp ?? false },
    ]);
  }

  /** Makes a learner a voter. Fails with `learnerNotCaughtUp` if it lags too far behind. See `changeMembership`. */
  promote(id: number): Promise<void> {
    return this.changeMembership([{ type: 'promote', id }]);
  }

  /** Removes a member. A leader that removes itself steps down. See `changeMembership`. */
  remove(id: number): Promise<void> {
    return this.changeMembership([{ type: 'remove', id }]);
  }

  /** Replaces a member's address and attributes. See `changeMembership`. */
  updateMember(member: PlainMember): Promise<void> {
    return this.changeMembership([{ type: 'update', member }]);
  }

  /**
   * Makes one or more membership changes. Resolves when the final configuration is applied on this node. Several
   * changes use a joint configuration, which ends automatically (thesis 4.3).
   *
   * Fails with `membershipPending`, `membershipInvalid`, `quorumWouldBeLost`, `notLeader`, `notCommitted` or
   * `outcomeUnknown`. After `outcomeUnknown`, check `status().members`.
   */
  async changeMembership(changes: readonly PlainChange[]): Promise<void> {
    await this.#asLeader('changing the membership', () =>
      this.#loop.leaderTasks.changeMembership(toChanges(changes)),
    );
  }

  /** Validates a membership change without making it. Fails with the same errors as `changeMembership`. */
  async checkMembership(changes: readonly PlainChange[]): Promise<void> {
    await this.#asLeader('checking a change of the membership', () => {
      this.#loop.leaderTasks.checkMembership(toChanges(changes));
      return Promise.resolve();
    });
  }

  /**
   * Transfers the leadership to a voter (thesis 3.10) and resolves when it is leader. Default: the healthiest voter
   * with the longest log. A voter that cannot lead is refused, for example if its `apply` hangs. Proposals are rejected meanwhile. It tries for `deadlineMs` milliseconds (default: an
   * election timeout), and then fails with `transferTimeout`. A slow transferee can still take over after that.
   */
  async transferLeadership(to?: number, deadlineMs?: number): Promise<void> {
    const { electionTicks, tickIntervalMs, clock } = this.#options;
    if (deadlineMs !== undefined && !(deadlineMs >= 0 && Number.isFinite(deadlineMs))) {
      throw new RaftError(
        'invalidArgument',
        `transferring leadership: deadlineMs must be a finite number from 0, not ${deadlineMs}`,
      );
    }
    await this.#asLeader('transferring leadership', () => {
      const target = this.#loop.handover.start(to as NodeId | undefined);
      return this.#loop.transfer.start(target, clock.now() + (deadlineMs ?? electionTicks * tickIntervalMs));
    });
  }

  /**
   * Sets how soon this node campaigns. With `low` it waits four times as long, so that another node usually becomes
   * leader. It still votes, accepts a leadership transfer, and campaigns if no other node can win. Not persisted.
   */
  setCampaignPriority(priority: CampaignPriority): void {
    this.#loop.fitness.setPriority(priority);
  }

  /**
   * Continues the group after most members lost their data. Call it on a member that has data, and run all members, the
   * lost ones with empty stores. They then copy what the present members have. Everything else is lost. Does nothing if
   * the group has a leader.
   *
   * Indexes and terms continue above the lost ones, so they stay valid as fencing tokens. They then need 64 bits.
   */
  acceptDataLoss(): void {
    this.#loop.handshake.acceptDataLoss();
  }

  /** Saves a snapshot of the applied state, unless the newest one is current. Durable when resolved. If the machine's `snapshot` fails, only this call does. */
  async snapshot(): Promise<StoredSnapshot> {
    const unusable = this.#unusable('taking a snapshot');
    if (unusable !== undefined) throw unusable;
    try {
      return await this.#loop.repair.takeSnapshot();
    } catch (error) {
      if (isRaftError(error)) throw error;
      const code = isTemporary(error) ? 'storageFull' : 'storageFailed';
      throw new RaftError(code, `taking a snapshot: ${describeError(error)}`, error);
    }
  }

  /** Runs `work` while this node changes nothing in its log store. Never settles if the node stops first. @internal */
  betweenAppends<Result>(work: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#loop.appendWorker.enqueueJob(() => work().then(resolve, reject));
    });
  }

  /** The state machine that the program has passed. @internal */
  get machine(): object {
    const { stateMachine } = this.#options;
    return stateMachine.wrappedMachine ?? stateMachine;
  }

  /** Returns the current state of this node. Also works after it has stopped. */
  status(): RaftStatus {
    return describeStatus(this.#loop, this.#lifecycle, this.#fatal);
  }

  /**
   * Reports whether this node can serve, and lists its current problems. It confirms a read with the majority, resolves within
   * 0.8 seconds, and never rejects. So a readiness probe can call it.
   */
  health(): Promise<NodeHealth> {
    return this.#health();
  }

  /** The list behind `health`, the warnings and the errors of calls. @internal */
  get problems(): ProblemList {
    return this.#loop.monitor;
  }

  /**
   * Adds a listener. Listeners run synchronously, in the order of registration. An error that a listener throws becomes
   * an uncaught exception and does not affect the node.
   */
  on<Name extends RaftEventName>(name: Name, listener: RaftEventListener<Name>): void {
    this.#loop.events.on(name, listener);
  }

  /** Removes a listener. */
  off<Name extends RaftEventName>(name: Name, listener: RaftEventListener<Name>): void {
    this.#loop.events.off(name, listener);
  }

  /**
   * Stops the node. A leader first transfers its leadership, and each member waits up to `stopHandoverMs` for its proposals. Pending
   * proposals then fail with `outcomeUnknown`. It waits for a pending `apply`, and starts no other. Idempotent; never rejects.
   *
   * Resolves after `stopTimeoutMs` even if the disk, the transport or `apply` hangs. The current write may still become durable,
   * but no queued write does. The stores stay locked until that write ends. The repair of a damaged file gets 12 times as long.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    this.#loop.jobs.close();
    return this.#stopping;
  }

  /** Calls `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    if (this.#lifecycle === 'running') {
      this.#lifecycle = 'stopping';
      await this.#handOver();
    }
    await this.#close(new RaftError('stopped', 'the node was stopped'));
  }

  async #handOver(): Promise<void> {
    const { clock, stopHandoverMs, tickIntervalMs } = this.#options;
    const deadline = clock.now() + stopHandoverMs;
    const { leadership, directory, forwarding } = this.#loop;
    const leads = leadership.role === 'leader';
    if (leads ? directory.confState.voters.length < 2 : forwarding.writes.size === 0) return;
    while (this.#loop.leadership.role === 'leader' && this.#loop.running && clock.now() < deadline) {
      if (!this.#loop.hasSuccessor()) return;
      await this.#loop
        .runInTurn(() => this.#loop.transfer.start(this.#loop.handover.start(undefined), deadline))
        .catch(() => this.#pause(tickIntervalMs));
    }
    // The outcome arrives from the new leader.
    while (this.#loop.running && this.#loop.hasProposals && clock.now() < deadline) {
      await this.#pause(tickIntervalMs);
    }
  }

  /** Stops all parts. The order matters, because a part may still call a later one. */
  async #close(error: RaftError): Promise<void> {
    const { appendWorker, applyWorker, snapshotter, receiver, repair } = this.#loop;
    const { transport, logStore, snapshotStore, clock, stopTimeoutMs } = this.#options;
    const failed = this.#fatal !== undefined;
    logStore.interrupt?.();
    if (!failed) this.#loop.halt(error);
    const closing = settle([
      () => transport.stop(),
      () => receiver.stop(),
      () => (failed ? appendWorker.abandon() : appendWorker.drain()),
      () => (failed ? Promise.resolve() : repair.finish()),
      () => snapshotter.stop(),
      () => applyWorker.betweenBatches(() => Promise.resolve()),
      () => logStore.close(),
      () => snapshotStore.close(),
    ]);
    await new Promise<void>((resolve) => {
      let periods = 1;
      let cancel = clock.setTimer(stopTimeoutMs, function giveUp(): void {
        // Without the repair, the next start would fail.
        if (repair.isFinishing && (periods += 1) <= REPAIR_PERIODS) {
          cancel = clock.setTimer(stopTimeoutMs, giveUp);
          return;
        }
        // It never settles while the disk hangs. It only prevents further writes.
        appendWorker.abandon().catch(() => undefined);
        resolve();
      });
      void closing.then(() => {
        cancel();
        resolve();
      });
    });
    this.#releaseMachine();
    this.#lifecycle = 'stopped';
  }

  #onFatal(error: RaftError): void {
    this.#fatal = error;
    this.#lifecycle = 'stopping';
    this.#loop.halt(error);
    this.#stopping ??= this.#close(error);
    this.#loop.events.emitFatal(error);
  }

  async #asLeader(doing: string, work: () => Promise<void>): Promise<void> {
    const unusable = this.#unusable(doing);
    if (unusable !== undefined) throw unusable;
    await this.#loop.runInTurn(() => {
      if (this.#loop.leadership.role !== 'leader') throw this.#loop.notLeader(doing);
      return work();
    });
  }

  #refuseProposal(data: Uint8Array): RaftError | undefined {
    const { leadership } = this.#loop;
    return (
      this.#refuseCommand(data) ??
      (leadership.role === 'leader' ? undefined : this.#loop.notLeader('proposing'))
    );
  }

  #refuseCommand(data: Uint8Array): RaftError | undefined {
    const unusable = this.#unusable('proposing');
    if (unusable !== undefined) return unusable;
    // Followers would get other bytes than the leader applies. The second check accepts arrays from another realm, but
    // takes longer.
    if (!(data instanceof Uint8Array) && Object.prototype.toString.call(data) !== '[object Uint8Array]')
      return new RaftError(
        'invalidArgument',
        'proposing: the data must be a string or a Uint8Array; encode it, for example with JSON.stringify',
      );
    if (data.length === 0)
      return new RaftError('invalidArgument', 'proposing: the data is empty; give at least one byte');
    return refuseLargeEntry(data.length, this.#options);
  }

  #unusable(doing: string): RaftError | undefined {
    if (this.#fatal !== undefined) {
      return new RaftError(
        this.#fatal.code,
        `${doing}: this node has failed: ${this.#fatal.message}`,
        this.#fatal,
      );
    }
    if (this.#lifecycle !== 'running')
      return new RaftError('stopped', `${doing}: this node is ${this.#lifecycle}`);
    return undefined;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#options.clock.setTimer(ms, resolve);
    });
  }
}

/** Runs all steps in order and ignores errors, because no caller could handle them. */
async function settle(steps: readonly (() => Promise<void>)[]): Promise<void> {
  for (const step of steps) {
    try {
      await step();
    } catch {
      continue;
    }
  }
}
