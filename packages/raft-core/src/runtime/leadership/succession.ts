/**
 * Replaces a leader whose process has ended, without waiting for the election timeout.
 *
 * A follower that gets this signal from its transport forgets the leader, and starts pre-votes. Members without the signal ignore
 * those, so a majority must have it. A false signal can therefore cause at most an election. That is safe unless the leader has a
 * lease, which relies on the timeout. So only a leader that has said that it uses none is replaced early.
 */
import type { LogIndex, Message, NodeId, Term } from '../../core/types.ts';
import { NO_NODE } from '../../core/types.ts';
import { reaches } from '../handshake/hello.ts';
import type { NodeParts } from '../node-parts.ts';
import type { Fitness } from './fitness.ts';

/** The `rejectHint` of a heartbeat from a leader that uses no lease. */
const WITHOUT_LEASE = 1 as LogIndex;
/** The voters take turns at this interval, so that they rarely split the votes. */
const TURN_MS = 10;

/** The time in which this node tries to succeed a leader. The usual timeouts keep running, and decide afterward. */
interface Vacancy {
  readonly term: Term;
  readonly untilMs: number;
  /** A better candidate has asked for a pre-vote. */
  hasYielded: boolean;
  /** The voters without the leader, and without those that this node has lost since. */
  readonly inReach: Set<NodeId>;
}

type Parts = Pick<NodeParts<unknown>, 'call' | 'core' | 'directory' | 'handshake' | 'options'> & {
  readonly fitness: Pick<Fitness, 'campaignPriority'>;
};

export class Succession {
  readonly #node: Parts;
  /** The newest term whose leader uses no lease. A term has one leading process, so a restart cannot outdate this. */
  #termWithoutLease: Term | undefined;
  #vacancy: Vacancy | undefined;
  #cancelTurn: (() => void) | undefined;

  constructor(node: Parts) {
    this.#node = node;
  }

  get #usesLeases(): boolean {
    return this.#node.options.readOnlyOption === 'leaseBased';
  }

  /** Returns an outgoing message, with the mark for followers if it is a heartbeat. */
  readonly marked = (message: Message): Message =>
    message.type === 'MsgHeartbeat' && !this.#usesLeases
      ? { ...message, rejectHint: WITHOUT_LEASE }
      : message;

  /** Returns false if the core must not get this message. */
  admit({ from, index, logTerm, reject, rejectHint, term, type }: Message): boolean {
    if (type === 'MsgHeartbeat' && rejectHint === WITHOUT_LEASE && term > (this.#termWithoutLease ?? 0))
      this.#termWithoutLease = term;
    const vacancy = this.#openVacancy();
    if (vacancy === undefined) return true;
    // On a slow link, two requests cross, and both would be granted. The longer log goes on, or else the lower id.
    if (type === 'MsgPreVote' && term > vacancy.term) {
      const [theirs, own] = [{ term: logTerm, index }, this.#node.core.lastEntry()];
      vacancy.hasYielded ||= from < this.#node.options.id ? reaches(theirs, own) : !reaches(own, theirs);
    }
    return !(vacancy.hasYielded && type === 'MsgPreVoteResp' && !reject);
  }

  /** Call it in a turn, after the peer's last messages. */
  ended(peer: NodeId): void {
    const { core, directory, fitness, options } = this.#node;
    const { leader, role, term } = core.basicStatus();
    if (role !== 'follower' || peer !== leader || term !== this.#termWithoutLease || this.#usesLeases) return;
    core.forgetLeader();
    this.stop();
    const voters = directory.confState.voters.filter((id) => id !== peer);
    if (!voters.includes(options.id) || fitness.campaignPriority === 'low') return;
    const untilMs = options.clock.now() + (options.electionTicks * options.tickIntervalMs) / 2;
    this.#vacancy = { term, untilMs, hasYielded: false, inReach: new Set(voters) };
    this.#campaignAfter(voters.filter((id) => id < options.id).length * TURN_MS, voters.length * TURN_MS);
  }

  /** A crash cuts no link between the followers. If those break too, the fault is in the network, and the leader may return with it. */
  lost(peer: NodeId): void {
    const inReach = this.#vacancy?.inReach;
    if (inReach?.delete(peer) === true && 2 * inReach.size <= this.#node.directory.confState.voters.length)
      this.stop();
  }

  stop(): void {
    this.#cancelTurn?.();
    this.#vacancy = undefined;
  }

  /** The campaign repeats, because the other voters can get their signals later. */
  #campaignAfter(delayMs: number, periodMs: number): void {
    const { core, handshake, options } = this.#node;
    const vacancy = this.#vacancy;
    this.#cancelTurn = options.clock.setTimer(delayMs, () =>
      this.#node.call(() => {
        if (this.#openVacancy() !== vacancy || vacancy?.hasYielded !== false || !handshake.participates)
          return;
        core.campaign();
        this.#campaignAfter(periodMs, periodMs);
      }),
    );
  }

  #openVacancy(): Vacancy | undefined {
    if (this.#vacancy === undefined) return undefined;
    const { core, options } = this.#node;
    const { leader, term } = core.basicStatus();
    if (leader !== NO_NODE || term !== this.#vacancy.term || options.clock.now() >= this.#vacancy.untilMs)
      this.stop();
    return this.#vacancy;
  }
}
