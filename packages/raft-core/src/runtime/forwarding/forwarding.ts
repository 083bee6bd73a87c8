/**
 * Lets any member accept a write. It hands the queued commands to the present leader, which can be this member.
 *
 * The log and the snapshots contain nothing about forwarding, so a group can mix releases, and can return to an earlier one.
 */
import { NO_NODE } from '../../core/types.ts';
import type { Entry, EntryId, LogIndex, Message, NodeId, Term } from '../../core/types.ts';
import { isRaftError, NotLeaderError, RaftError, type Explain } from '../errors.ts';
import type { NodeParts } from '../node-parts.ts';
import { undecided } from '../refusal.ts';
import { unknown } from '../requests/proposal-tracker.ts';
import { BatchOutcomes } from './batch-outcomes.ts';
import { ForwardedBatches } from './forwarded-batches.ts';
import { LeaderLink } from './leader-link.ts';
import { decodeForwarded, type BatchAnswer, type BatchMode } from './messages.ts';
import { WriteQueue, type QueuedWrite } from './write-queue.ts';

const UNANSWERED = 'the leader has not said whether it has accepted the command';

export class Forwarding<Result> {
  readonly writes: WriteQueue<Result>;
  readonly #node: NodeParts<Result>;
  readonly #outcomes: BatchOutcomes<QueuedWrite<Result>, Result>;
  readonly #incoming: ForwardedBatches;
  #link: LeaderLink | undefined;
  /** The link that owes the answer to the last batch of `writes`. It can belong to an earlier term. */
  #owing: LeaderLink | undefined;
  #doubtTicks = 0;
  #wasRemoved = false;
  /** This term's leader has refused a batch since the last tick, for example during a handover. */
  #refusedIn: Term | undefined;

  constructor(node: NodeParts<Result>) {
    this.#node = node;
    this.writes = new WriteQueue(node.options);
    this.#outcomes = new BatchOutcomes(this.writes);
    this.#incoming = new ForwardedBatches(node);
  }

  /** Returns true if the message belongs to forwarding. */
  receive(message: Message): boolean {
    const { from } = message;
    const content = decodeForwarded(message, this.#node.groupId);
    if (content === undefined) return false;
    if (content.kind === 'batch') this.#incoming.take(from, content);
    else if (content.kind === 'open') this.#incoming.open(from, content.term, content.run);
    else if (this.#node.handshake.participates)
      for (const link of this.#links())
        if (link.leader === from && link.term === content.term) link.receive(content);
    return true;
  }

  /** Hands the next batch to the leader, if one can leave. */
  sendNext(): void {
    if (!this.writes.hasUnsent) return;
    if (this.#wasRemoved && this.#node.directory.get(this.#node.options.id) === undefined)
      return this.removedFromGroup();
    const { leader, term } = this.#node.core.basicStatus();
    if (leader === NO_NODE || term === this.#refusedIn || !this.#outcomes.allows(term)) return;
    if (leader === this.#node.options.id) return this.#appendHere(term);
    const link = this.#linkTo(leader, term);
    if (!link.open()) {
      if (link.isIgnored) this.writes.failUnsent(this.#ignoredBy(leader));
      return;
    }
    const batch = this.writes.takeBatch();
    this.#outcomes.sent(batch, term);
    this.#owing = link;
    link.send(
      batch.map(({ data }) => data),
      'once',
      (answer) => this.#answered(link, batch, answer),
    );
  }

  /**
   * Sends commands that the state machine applies once, however often they arrive. Resolves with the last one when they are committed.
   * Returns undefined while the leader has no session with this member.
   */
  sendRepeatable(
    commands: readonly Uint8Array[],
    mode: Exclude<BatchMode, 'once'>,
  ): Promise<EntryId> | undefined {
    const { leader, term } = this.#node.core.basicStatus();
    if (leader === NO_NODE || leader === this.#node.options.id) return undefined;
    const link = this.#linkTo(leader, term);
    if (!link.open()) return undefined;
    return new Promise((resolve, reject) =>
      link.send(commands, mode, (answer) => {
        if (answer === undefined) reject(unknown(UNANSWERED));
        else if ('index' in answer)
          resolve({ term, index: (answer.index + commands.length - 1) as LogIndex });
        // A failure of the leader says nothing about this member. Only an invalid command fails everywhere.
        else
          reject(
            new RaftError(
              answer.refusal.code === 'invalidArgument' ? 'invalidArgument' : 'notCommitted',
              `member ${leader}: ${answer.refusal.message}`,
            ),
          );
      }),
    );
  }

  /** Call it at the end of a turn. */
  settle(): void {
    this.#incoming.settle();
    const owing = this.#owing;
    const isHopeless =
      owing !== undefined && this.#outcomes.isInDoubt && this.#node.peers.isLost(owing.leader);
    // The log can decide a batch without the leader.
    if (isHopeless || !this.#outcomes.awaitsPosition) owing?.giveUp('all');
    this.sendNext();
  }

  tick(explain: Explain): void {
    this.#refusedIn = undefined;
    this.writes.expire(explain);
    if (this.writes.takeLosses()) this.#outcomes.prune();
    for (const link of this.#links()) link.tick();
    // After a handover, the answer can be on its way in another connection.
    this.#doubtTicks = this.#outcomes.isInDoubt ? this.#doubtTicks + 1 : 0;
    if (this.#doubtTicks > this.#node.options.electionTicks) this.#owing?.giveUp('all');
  }

  applied(entries: readonly Entry[], results: readonly Result[]): void {
    if (this.#outcomes.isEmpty) return;
    entries.forEach((entry, at) => this.#outcomes.applied(entry, results[at] as Result));
  }

  /** Handles an applied entry that is no command, such as the first one of a new leader. */
  appliedOther({ term }: Entry): void {
    this.#outcomes.passed(term);
  }

  coveredBySnapshot(index: LogIndex, term: Term): void {
    this.#outcomes.coveredBySnapshot(index, term);
  }

  noteUnreachable(peer: NodeId): void {
    for (const link of this.#links()) if (link.leader === peer) link.noteUnreachable();
  }

  removedFromGroup(): void {
    this.#wasRemoved = true;
    const error = new RaftError('notCommitted', 'proposing: this node was removed from the group');
    this.writes.failAll(error, 'this node was removed from the group before it was decided');
  }

  stop(error: RaftError): void {
    this.writes.failAll(error, undecided(error));
    for (const link of this.#links()) link.giveUp('all');
  }

  #links(): readonly LeaderLink[] {
    return [this.#link, this.#owing === this.#link ? undefined : this.#owing].filter(
      (link) => link !== undefined,
    );
  }

  #linkTo(leader: NodeId, term: Term): LeaderLink {
    if (this.#link?.term === term && !this.#link.isForgotten) return this.#link;
    this.#link?.giveUp('repeatable');
    return (this.#link = new LeaderLink(this.#node, leader, term));
  }

  #appendHere(term: Term): void {
    const batch = this.writes.takeBatch();
    this.#outcomes.sent(batch, term);
    try {
      const commands = batch.map(({ data }) => data);
      this.#outcomes.place(
        this.#node.propose(() => this.#node.core.proposeBatch(commands), 'proposing').index,
      );
      this.#node.wake();
    } catch (error) {
      if (!isRaftError(error)) throw error;
      this.#refusedIn = term;
      this.#outcomes.refuse();
    }
  }

  #answered(link: LeaderLink, batch: readonly QueuedWrite<Result>[], answer: BatchAnswer | undefined): void {
    // The log has decided the batch, and a later leader has the next one.
    if (link !== this.#owing) return;
    this.#owing = undefined;
    if (answer === undefined) return this.#outcomes.abandon(UNANSWERED);
    if ('index' in answer) return this.#outcomes.place(answer.index);
    const { code, message, at = -1 } = answer.refusal;
    const invalid = batch[at];
    this.#outcomes.refuse();
    if (invalid === undefined) this.#refusedIn = link.term;
    else this.writes.fail(invalid, new RaftError(code, `member ${link.leader}: ${message}`));
  }

  #ignoredBy(leader: NodeId): RaftError {
    const doing = 'proposing, because the leader does not respond to this member';
    return new NotLeaderError(leader, this.#node.directory.get(leader), doing);
  }
}
