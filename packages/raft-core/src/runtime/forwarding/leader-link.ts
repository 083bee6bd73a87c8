/** A follower's session with the leader of one term. It sends batches, and repeats them until they are answered. */
import type { NodeId, Term } from '../../core/types.ts';
import type { NodeParts } from '../node-parts.ts';
import { encodeBatch, encodeNote } from './messages.ts';
import type { BatchAnswer, ForwardedBatch, BatchMode, SessionNote, MessageRoute } from './messages.ts';

/** Without an answer, it is unknown whether the batch is in the leader's log. */
export type OnAnswer = (answer: BatchAnswer | undefined) => void;

interface Delivery {
  readonly batch: ForwardedBatch;
  readonly onAnswer: OnAnswer;
  waitMs: number;
  dueMs: number;
}

/** A large batch gets the time that it needs at 4 Mbit/s. */
const BYTES_PER_MS_MIN = 500;
/** The longest wait for an answer, in election timeouts. */
const PATIENCE = 5;
/** A leader that has ignored this member for so many election timeouts cannot hear it. */
const IGNORED_AFTER = 2;

type Node = Pick<NodeParts<unknown>, 'core' | 'groupId' | 'options' | 'peers'>;

export class LeaderLink {
  readonly leader: NodeId;
  readonly term: Term;
  readonly #node: Node;
  /** Tells the leader's answer from one to an earlier process, or to an earlier link. */
  readonly #run: string;
  readonly #electionMs: number;
  readonly #deliveries = new Map<number, Delivery>();
  #session: number | undefined;
  #lastNumber = 0;
  #state: 'unconfirmed' | 'open' | 'closed' | 'forgotten' = 'unconfirmed';
  #askAgainMs = -Infinity;
  /** For how long the leader has been in reach without answering the first request for a session. */
  #ignoredTicks = 0;

  constructor(node: Node, leader: NodeId, term: Term) {
    this.#node = node;
    this.leader = leader;
    this.term = term;
    // With a fixed seed, a restarted node gets the same ids again.
    this.#run = `${node.options.newId()} ${node.options.clock.now()}`;
    this.#electionMs = node.options.electionTicks * node.options.tickIntervalMs;
  }

  /** True if the same leader needs a new link. */
  get isForgotten(): boolean {
    return this.#state === 'forgotten';
  }

  /** True if the leader keeps sending its heartbeats, but has never answered this link. */
  get isIgnored(): boolean {
    return this.#ignoredTicks > IGNORED_AFTER * this.#node.options.electionTicks;
  }

  /** Returns true if a batch can leave. Otherwise it asks the leader for a session. */
  open(): boolean {
    if (this.#state !== 'unconfirmed') return this.#state === 'open';
    const { clock, transport, tickIntervalMs } = this.#node.options;
    if (clock.now() < this.#askAgainMs) return false;
    this.#askAgainMs = clock.now() + (this.isIgnored ? this.#electionMs : tickIntervalMs / 2);
    transport.send(this.leader, [encodeNote(this.#route, { kind: 'open', term: this.term, run: this.#run })]);
    return false;
  }

  /** Call it after `open` has returned true. In the mode `once`, the previous such batch must have its answer. */
  send(commands: readonly Uint8Array[], mode: BatchMode, onAnswer: OnAnswer): void {
    const number = (this.#lastNumber += 1);
    const batch: ForwardedBatch = {
      kind: 'batch',
      term: this.term,
      session: this.#session ?? 0,
      number,
      mode,
      commands,
    };
    const waitMs = mode === 'once' ? this.#electionMs / 2 : PATIENCE * this.#electionMs;
    const delivery = { batch, onAnswer, waitMs, dueMs: 0 };
    this.#deliveries.set(number, delivery);
    this.#transmit(delivery);
  }

  receive(note: SessionNote): void {
    if (note.kind === 'opened' && note.run === this.#run) return this.#opened(note.session);
    if (note.kind === 'open' || note.kind === 'opened' || note.session !== this.#session) return;
    if (note.kind === 'answer') {
      const { answer } = note;
      if ('commit' in answer) this.#node.core.learnCommit({ term: this.term, index: answer.commit });
      return this.#finish(answer.number, answer);
    }
    this.#state = note.kind;
    if (note.kind === 'forgotten') return this.giveUp('all');
    this.giveUp('repeatable');
    const refusal = { code: 'notLeader', message: 'the leadership has ended' } as const;
    for (const number of this.#deliveries.keys())
      this.#finish(number, note.last?.number === number ? note.last : { number, refusal });
  }

  /** The connection has broken. New batches wait until the leader has answered, so that a crash leaves few outcomes open. */
  noteUnreachable(): void {
    if (this.#state === 'open') this.#state = 'unconfirmed';
    this.giveUp('repeatable');
  }

  tick(): void {
    const { core, options, peers } = this.#node;
    const now = options.clock.now();
    const awaitsSession = this.#session === undefined && core.basicStatus().term === this.term;
    this.#ignoredTicks = awaitsSession && peers.responds(this.leader) ? this.#ignoredTicks + 1 : 0;
    if (awaitsSession || this.#deliveries.size > 0) this.open();
    for (const [number, delivery] of this.#deliveries) {
      if (now < delivery.dueMs) continue;
      if (delivery.batch.mode !== 'once') this.#finish(number, undefined);
      else {
        delivery.waitMs = Math.min(2 * delivery.waitMs, PATIENCE * this.#electionMs);
        this.#transmit(delivery);
      }
    }
  }

  /** Stops waiting for answers. The senders of repeatable batches try again by themselves. */
  giveUp(which: 'all' | 'repeatable'): void {
    for (const [number, { batch }] of this.#deliveries)
      if (which === 'all' || batch.mode !== 'once') this.#finish(number, undefined);
  }

  get #route(): MessageRoute {
    return { from: this.#node.options.id, to: this.leader, groupId: this.#node.groupId };
  }

  #opened(session: number): void {
    if (this.#state !== 'unconfirmed') return;
    if (session !== (this.#session ?? session)) {
      this.#state = 'forgotten';
      return this.giveUp('all');
    }
    this.#session = session;
    this.#state = 'open';
    this.#askAgainMs = -Infinity;
    this.#ignoredTicks = 0;
    for (const delivery of this.#deliveries.values()) this.#transmit(delivery);
  }

  #transmit(delivery: Delivery): void {
    const { clock, transport } = this.#node.options;
    const bytes = delivery.batch.commands.reduce((sum, { length }) => sum + length, 0);
    delivery.dueMs = clock.now() + delivery.waitMs + bytes / BYTES_PER_MS_MIN;
    transport.send(this.leader, [encodeBatch(this.#route, delivery.batch)]);
  }

  #finish(number: number, answer: BatchAnswer | undefined): void {
    const delivery = this.#deliveries.get(number);
    this.#deliveries.delete(number);
    delivery?.onAnswer(answer);
  }
}
