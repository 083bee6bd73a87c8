/**
 * The leader's side of forwarding: appends the batches of other members, and tells them the positions.
 *
 * A session belongs to one process of a member, and to one term. It lives only in memory. That is enough, because a term has one leading
 * process, and a member sends a batch only in the term of its session.
 */
import type { LogIndex, NodeId, Term } from '../../core/types.ts';
import { describeError, isRaftError } from '../errors.ts';
import type { NodeParts } from '../node-parts.ts';
import { refuseLargeEntry } from '../requests/entry-limit.ts';
import {
  encodeNote,
  type BatchAnswer,
  type ForwardedBatch,
  type SessionNote,
  type BatchRefusal,
} from './messages.ts';

interface Session {
  readonly id: number;
  readonly term: Term;
  readonly run: string;
  /** The answer to the last batch in the mode `once`. Its sender has only one of them on its way. */
  last: BatchAnswer | undefined;
}

interface Uncommitted {
  readonly to: NodeId;
  readonly session: Session;
  readonly answer: BatchAnswer & { readonly commit: LogIndex };
  /** Its item in `CommitIndexBatcher.batches`. */
  readonly wait: { readonly waiter: NodeId | undefined };
}

type Node = Pick<
  NodeParts<unknown>,
  'core' | 'directory' | 'groupId' | 'options' | 'outbox' | 'propose' | 'running'
>;

export class ForwardedBatches {
  readonly #node: Node;
  readonly #sessions = new Map<NodeId, Session>();
  #lastId = 0;
  #uncommitted: Uncommitted[] = [];
  /** The term of the sessions that are not closed yet. */
  #openTerm: Term | undefined;

  constructor(node: Node) {
    this.#node = node;
  }

  open(from: NodeId, term: Term, run: string): void {
    this.settle();
    if (!this.#leads(term) || this.#node.directory.get(from) === undefined) return;
    let session = this.#sessions.get(from);
    if (session?.term !== term || session.run !== run) {
      session = { id: (this.#lastId += 1), term, run, last: undefined };
      this.#sessions.set(from, session);
    }
    this.#openTerm = term;
    this.#send(from, { kind: 'opened', term, run, session: session.id });
  }

  take(from: NodeId, batch: ForwardedBatch): void {
    const { term, number, mode } = batch;
    const session = this.#sessions.get(from);
    if (session?.id !== batch.session || session.term !== term) {
      // If the term has ended, the sender can still learn the outcome from the log.
      if (this.#leads(term)) this.#send(from, { kind: 'forgotten', term, session: batch.session });
      return;
    }
    if (!this.#leads(term)) return this.#close(from, session);
    if (mode !== 'once') {
      const answer = this.#append(from, session, batch);
      if ('refusal' in answer) this.#answer(from, session, answer);
      return;
    }
    if (session.last === undefined || number > session.last.number)
      session.last = this.#append(from, session, batch);
    this.#answer(from, session, session.last);
  }

  /** Reports what is committed, or that the term has ended. Call it after the core's messages have left. */
  settle(): void {
    if (this.#openTerm === undefined) return;
    const { core, outbox } = this.#node;
    if (!this.#leads(this.#openTerm)) {
      for (const { wait } of this.#uncommitted.splice(0)) outbox.commitBatcher.batches.delete(wait);
      for (const [to, session] of this.#sessions)
        if (session.term === this.#openTerm) this.#close(to, session);
      this.#openTerm = undefined;
    }
    if (this.#uncommitted.length === 0) return;
    const { committed } = core.basicStatus();
    this.#uncommitted = this.#uncommitted.filter(({ to, session, answer, wait }) => {
      if (answer.commit > committed) return true;
      outbox.commitBatcher.batches.delete(wait);
      this.#answer(to, session, answer);
      return false;
    });
  }

  #leads(term: Term): boolean {
    const status = this.#node.core.basicStatus();
    return status.role === 'leader' && status.term === term;
  }

  /** Appends all commands, or none. */
  #append(to: NodeId, session: Session, { number, mode, commands }: ForwardedBatch): BatchAnswer {
    const { core, directory, options, outbox } = this.#node;
    if (directory.get(to) === undefined)
      return { number, refusal: { code: 'notCommitted', message: `node ${to} is not a member`, at: 0 } };
    const admitted: Uint8Array[] = [];
    try {
      for (const command of commands) {
        const tooLarge = refuseLargeEntry(command.length, options);
        if (tooLarge !== undefined)
          return { number, refusal: { ...refusalOf(tooLarge), at: admitted.length } };
        admitted.push(
          mode === 'once' ? command : (options.stateMachine.admitRepeatable?.(command) ?? command),
        );
      }
      const { index } = this.#node.propose(() => core.proposeBatch(admitted), 'proposing');
      // The answer names the commit, so the sender needs no other message for it.
      const wait = { waiter: mode === 'quiet' ? options.id : undefined };
      outbox.commitBatcher.batches.add(wait);
      const commit = (index + admitted.length - 1) as LogIndex;
      this.#uncommitted.push({ to, session, answer: { number, index, commit }, wait });
      return { number, index };
    } catch (error) {
      // The node has failed, and the commands may be in its log.
      if (!this.#node.running) throw error;
      return { number, refusal: refusalOf(error) };
    }
  }

  #answer(to: NodeId, { id, term }: Session, answer: BatchAnswer): void {
    this.#send(to, { kind: 'answer', term, session: id, answer });
  }

  #close(to: NodeId, { id, term, last }: Session): void {
    this.#send(to, { kind: 'closed', term, session: id, last });
  }

  #send(to: NodeId, note: SessionNote): void {
    const { groupId, options } = this.#node;
    options.transport.send(to, [encodeNote({ from: options.id, to, groupId }, note)]);
  }
}

function refusalOf(error: unknown): BatchRefusal {
  return { code: isRaftError(error) ? error.code : 'notCommitted', message: describeError(error) };
}
