/**
 * Decides when a node may participate: vote, campaign and acknowledge entries.
 *
 * A node that lost data is dangerous. It could vote twice in a term, or elect a leader without entries that it had
 * helped to commit. Its own disk does not show the loss, for example after the machine was restored from an old copy.
 * So every node first asks the other members for what they know:
 *
 * | own data                        | the other members               | result                                          |
 * | ------------------------------- | ------------------------------- | ----------------------------------------------- |
 * | none, with a bootstrap list     | all are new too, no other calls | the lowest id chooses the group id; all start   |
 * | none, with a bootstrap list     | some have not answered          | the node waits                                  |
 * | none or restored, with a list   | one of them or the node vetoes  | the node waits                                  |
 * | none                            | belong to a group               | the node lost its data or is new: see below     |
 * | less than others have received  | belong to the same group        | the node lost data: see below                   |
 * | some                            | belong to a replacement         | the node waits                                  |
 * | of a group that began empty     | an older group claims this node | the node stops serving: see `DuplicateGuard`    |
 * | some                            | answer, or a timeout passes     | the node participates                           |
 *
 * A node that lost data may participate again after `ceil(voters / 2)` other voters have answered. Every majority
 * without this node contains one of them, so their answers cover every vote and every committed entry that it may have
 * lost. The node then votes only in later terms, and only for logs that contain the last entry reported to it.
 *
 * If too many nodes lost their data, that never happens. Then a person can accept the loss on a node that has data. This is
 * safe if all voters answer, because no other one can return with entries that the group has replaced.
 */
import { createMessage } from '../../core/message.ts';
import type { ConfState, EntryId, Message, NodeId, Term } from '../../core/types.ts';
import { findSource } from '../comparison/initial-states.ts';
import type { InitialState } from '../comparison/initial-states.ts';
import { AcceptedLoss } from './accepted-loss.ts';
import type { HandshakeHost } from './handshake-host.ts';
import { canHold, decodeHello, encodeHello, reaches, replaces, sameGroup } from './hello.ts';
import type { Hello } from './hello.ts';
import type { Participation } from './participation.ts';

/** Election timeouts without a leader after which a restarted node stops waiting for the longest reported log. */
const TRUST_AFTER_ELECTIONS = 40;
/** Election timeouts that a new node waits for calls of an existing group, before it bootstraps another one. */
const CALL_ELECTIONS = 2;
const NOTHING: EntryId = { term: 0 as Term, index: 0 as EntryId['index'] };
/** Their term is durable at the sender before they are sent. */
const DURABLE_TERMS: ReadonlySet<Message['type']> = new Set([
  'MsgApp',
  'MsgAppResp',
  'MsgHeartbeat',
  'MsgSnap',
  'MsgVote',
  'MsgVoteResp',
]);

export class MemberHandshake {
  readonly #host: HandshakeHost;
  /** The latest report of each member. */
  readonly #known = new Map<NodeId, Hello>();
  /** Members that answered a request of this process. Only these are certainly newer than a possible data loss. */
  readonly #answered = new Set<NodeId>();
  /** Members that answered from a group that replaces this one. */
  readonly #replacedBy = new Set<NodeId>();
  /** Members of the bootstrap list that belonged to no group when they answered. */
  readonly #new = new Set<NodeId>();
  /** The `run` of members that belonged to no group when they sent a request. */
  readonly #newRuns = new Map<NodeId, string>();
  readonly #initial = new Map<NodeId, InitialState>();
  readonly #seenTerms = new Map<NodeId, Term>();
  /** True if this process started with data from a backup. A new member has data only after it has joined. */
  readonly #isRestored: boolean;
  #waiting: Participation['waiting'];
  /** The last entry at the start of the bootstrap; undefined before and after it. */
  #bootstrapFrom: EntryId | undefined;
  #ticks = 0;
  #leaderlessTicks = 0;
  /** Members that answered this process from its own group. */
  readonly #companions = new Set<NodeId>();
  #reported = '';
  readonly #loss: AcceptedLoss;
  /** An index that the group had applied when this node joined it without a vote. */
  #joinedAfter = 0;

  constructor(host: HandshakeHost, hasLostData: boolean, replacedBy: readonly NodeId[] = []) {
    this.#host = host;
    if (host.initial !== undefined) this.#initial.set(host.id, host.initial);
    this.#loss = new AcceptedLoss(host);
    for (const id of replacedBy) this.#replacedBy.add(id);
    const { groupId, confState, last } = host.localReport();
    this.#isRestored = groupId === '' && last.index > 0;
    const alone = confState.voters.length === 1 && confState.voters[0] === host.id;
    if (groupId === '') this.#waiting = host.founders.length > 0 ? 'bootstrapping' : 'dataLost';
    else if (host.duplicates.duplicateOf.length > 0) this.#waiting = 'duplicate';
    else if (hasLostData) this.#waiting = 'dataLost';
    else if (replacedBy.length > 0) this.#waiting = 'replaced';
    else this.#waiting = alone && confState.votersOutgoing.length === 0 ? undefined : 'starting';
  }

  /** True if this node may vote, campaign and acknowledge entries. */
  get participates(): boolean {
    return this.#waiting === undefined;
  }

  get participation(): Participation {
    const newest = this.#newest();
    const { confState } = newest ?? this.#host.ownGroup();
    const others = this.#others(
      this.#waiting === 'bootstrapping' ? this.#host.founders : votersOf(confState),
    );
    const isNew = this.#host.ownGroup().groupId === '' && !votersOf(confState).includes(this.#host.id);
    const remembered = [...this.#replacedBy, ...this.#host.duplicates.duplicateOf];
    const vetoing = this.#waiting === 'bootstrapping' ? this.#vetoing() : [];
    return {
      ...(vetoing.length > 0 && { vetoing }),
      waiting: isNew && this.#waiting !== 'bootstrapping' ? reasonWithoutData(newest) : this.#waiting,
      unresponsive: others.filter((id) => !this.#known.has(id)),
      recovering: others.filter((id) => {
        const other = this.#known.get(id);
        return other?.vouches === false && other.founders.length === 0 && other.duplicateOf === undefined;
      }),
      otherGroup: [...new Set([...this.#known.keys(), ...remembered])].filter(
        (id) => remembered.includes(id) || this.#isOtherGroup(id),
      ),
      conflicting: [...this.#known.keys()].filter(
        (id) => this.#conflicts(id) || this.#known.get(id)?.contradicts === true,
      ),
      bootstrapMismatch:
        this.#waiting === 'bootstrapping' ? others.filter((id) => this.#bootstrapDiffers(id)) : [],
    };
  }

  acceptDataLoss(): void {
    this.#loss.accept();
  }

  /** Ends the participation for good if this group duplicates an older one. Returns true if it does. */
  stopIfDuplicate(): boolean {
    if (this.#host.duplicates.enforce()) this.#wait('duplicate');
    return this.#waiting === 'duplicate';
  }

  /** Called when a connection breaks: a new process may answer next. */
  lost(peer: NodeId): void {
    if (this.participates) this.#answered.delete(peer);
  }

  /** Records the highest durable term of each sender. */
  observe(from: NodeId, messages: readonly Message[]): void {
    for (const { type, term } of messages) {
      if (DURABLE_TERMS.has(type) && term > (this.#seenTerms.get(from) ?? 0)) this.#seenTerms.set(from, term);
    }
  }

  /** Sends requests at intervals and re-evaluates the state. */
  tick(): void {
    const { electionTicks } = this.#host;
    // A reinstalled member must learn soon that its group exists.
    if (this.#ticks % Math.max(1, electionTicks >> 1) === 0) {
      // A claim without a quorum can get one later, and its sender does not call again.
      if (!this.stopIfDuplicate()) for (const id of this.#host.duplicates.claims().keys()) this.#ask(id);
      const moved = this.#host.ownAddressChange();
      if (moved !== undefined) this.#host.memberAddressChanged(moved);
      this.#sendHellos(
        this.participates && moved === undefined && !this.#loss.isAccepted ? 'unanswered' : 'all',
      );
      this.#report();
    }
    this.#ticks += 1;
    if (!this.participates) {
      this.#evaluate();
      return;
    }
    this.#leaderlessTicks = this.#host.hasLeader() ? 0 : this.#leaderlessTicks + 1;
    this.#loss.tick();
    if (this.#leaderlessTicks > electionTicks && this.#replacedBy.size > 0) this.#enterReplaced();
    // The member with the longest log seems to be gone. Entries that only it has were never committed.
    if (this.#leaderlessTicks === TRUST_AFTER_ELECTIONS * electionTicks) this.#host.dismissDataLoss();
  }

  /** Sends a request to all known members, or only to those that have not answered. */
  #sendHellos(to: 'all' | 'unanswered'): void {
    const { confState, members } = this.#host.localReport();
    const ids = new Set([...this.#host.founders, ...votersOf(confState), ...members.map(({ id }) => id)]);
    // The older group must not count a duplicate as a voter that responds.
    for (const { confState: theirs } of this.#known.values())
      for (const id of votersOf(theirs))
        if (this.#waiting !== 'duplicate' || !this.#answered.has(id)) ids.add(id);
    for (const id of this.#others([...ids])) if (to === 'all' || !this.#answered.has(id)) this.#ask(id);
  }

  /** Returns true if the core may step this message. Handles `MsgHello` and `MsgHelloResp` itself. */
  admit(message: Message): boolean {
    const { type, from, term, commit } = message;
    if (type === 'MsgHello' || type === 'MsgHelloResp') {
      this.#receive(message);
      return false;
    }
    if (this.#waiting === 'bootstrapping' && !this.#host.founders.includes(from) && this.#hasNoData())
      this.#enterDataLost();
    if (!this.#knows(from)) {
      if (type === 'MsgHeartbeat') this.#host.duplicates.noteHeartbeat(from);
      this.stopIfDuplicate();
      return false;
    }
    // This group still has a leader, so it was replaced by mistake.
    if (this.#waiting === 'replaced' && (type === 'MsgHeartbeat' || type === 'MsgApp')) this.#start();
    if (!this.participates) return false;
    // A node that knows of a replacement can follow a leader, but never becomes one.
    if (this.#replacedBy.size > 0 && (type === 'MsgPreVoteResp' || type === 'MsgVoteResp')) return false;
    // Former members can return with a configuration in which this node still votes.
    if ((type === 'MsgPreVote' || type === 'MsgVote') && message.index < this.#joinedAfter) return false;
    if (type !== 'MsgHeartbeat' || commit === 0) return true;
    const own = this.#host.localReport();
    if (term < own.term || commit <= own.last.index) return true;
    // The leader assumes that this node has entries which are missing.
    this.#host.reportDataLoss(own.term, NOTHING, true);
    this.#enterDataLost();
    return false;
  }

  #receive(message: Message): void {
    const { from, type, context } = message;
    const other = decodeHello(context);
    if (other === undefined) return;
    const isAnswer = type === 'MsgHelloResp';
    if (isAnswer && other.run !== this.#host.run) return;
    this.#known.set(from, other);
    this.#host.duplicates.noteHello(from, other);
    this.stopIfDuplicate();
    if (other.initial !== undefined) this.#initial.set(from, other.initial);
    if (isAnswer) this.#answered.add(from);
    if (other.groupId === '') this.#new.add(from);
    if (!isAnswer && this.#waiting === 'bootstrapping') {
      if (other.groupId === '') this.#newRuns.set(from, other.run);
      else this.#newRuns.delete(from);
    }
    const { groupId } = this.#host.localReport();
    if (isAnswer) this.#compareGroups(from, other.groupId, groupId);
    const fits = !this.#isOtherGroup(from);
    this.#loss.receive(from, { ...other, vouches: fits && other.vouches }, isAnswer);
    // Before the response, which needs the new address.
    if (fits && other.moved !== undefined) this.#host.memberAddressChanged({ ...other.moved, id: from });
    if (!isAnswer) {
      const acknowledged = this.#host.acknowledgedBy(from);
      if (!canHold(other.last, acknowledged)) this.#host.reportMemberDataLoss(from, other.last);
      this.#send(from, 'MsgHelloResp', other.run, acknowledged);
    }
    // A member that was down may not know the current leader's address.
    if (fits)
      this.#host.learned(this.participates ? other.members.filter(({ id }) => id === from) : other.members);
    if (fits && isAnswer && groupId !== '') this.#compare(other);
    if (!this.participates) this.#evaluate();
    this.#report();
  }

  /**
   * If this process started before the replacement, its group was never down. Then only people can decide which group
   * is the right one, and this one continues.
   */
  #compareGroups(from: NodeId, theirs: string, own: string): void {
    if (!replaces(theirs, own)) {
      this.#replacedBy.delete(from);
      if (own !== '' && theirs === own) this.#companions.add(from);
    } else if (!this.#companions.has(from)) {
      this.#replacedBy.add(from);
      // A follower stops when its leader has stopped.
      if (this.participates && (this.#host.isLeader() || !this.#host.hasLeader())) this.#enterReplaced();
    }
  }

  #enterReplaced(): void {
    // A sole voter never loses its quorum, so it would lead forever.
    if (this.#host.isLeader()) this.#host.reportDataLoss(this.#host.localReport().term, NOTHING, false);
    this.#wait('replaced');
    this.#host.replaced([...this.#replacedBy]);
  }

  /** Called if the disk was full. The next tick tries again. */
  bootstrapFailed(): void {
    this.#bootstrapFrom = undefined;
  }

  /** The next tick tries again. If the group has begun meanwhile, its leader sends the data. */
  copyFailed(): void {
    this.#new.clear();
    this.bootstrapFailed();
  }

  /** Called when the group was bootstrapped on this node, or joined through the leader's snapshot. */
  joined(): void {
    this.#bootstrapFrom = undefined;
    if (this.#waiting === 'bootstrapping') this.#wait(undefined);
    else this.#sendHellos('all');
  }

  /** Detects data loss: the other member has received more from this node than it has now. */
  #compare({ seen, last }: Hello): void {
    const own = this.#host.localReport();
    if (seen.term <= own.term && canHold(own.last, seen.last)) return;
    this.#host.reportDataLoss(seen.term, reaches(last, seen.last) ? last : seen.last, true);
    if (this.#waiting !== 'dataLost') this.#enterDataLost();
  }

  #enterDataLost(): void {
    this.#answered.clear();
    this.#wait('dataLost');
  }

  /** Returns true for members of this group that have sent a report. Requests the report if it is missing. */
  #knows(peer: NodeId): boolean {
    if (this.#known.has(peer)) return !this.#isOtherGroup(peer);
    this.#ask(peer);
    return false;
  }

  #evaluate(): void {
    if (this.#waiting === 'bootstrapping') this.#tryBootstrap();
    if (this.#waiting === 'dataLost') this.#tryRecover();
    if (this.#waiting === 'replaced' && this.#replacedBy.size === 0) this.#wait('starting');
    if (this.#waiting === 'starting') this.#tryStart();
    this.#report();
  }

  #tryBootstrap(): void {
    const { id, founders, allowIncomplete, electionTicks } = this.#host;
    if (this.#bootstrapFrom !== undefined) return;
    // The group already exists, and this node has lost its data.
    if (!this.#isRestored && this.#groupExists()) {
      this.#wait('dataLost');
      return;
    }
    // An existing group may have more members than the list. They call this node as soon as it runs.
    if (!this.#isRestored && this.#ticks < CALL_ELECTIONS * electionTicks) return;
    const others = this.#others(founders);
    if (others.some((other) => this.#bootstrapDiffers(other))) return;
    const patient = allowIncomplete && this.#ticks > 4 * electionTicks;
    const present = others.filter((other) => this.#known.has(other) || !patient);
    if (this.#isRestored) {
      this.#tryBootstrapRestored(present);
      return;
    }
    const source = findSource(
      founders.filter((each) => each === id || present.includes(each)),
      this.#initial,
    );
    if (!present.every((other) => this.#isNew(other))) return;
    const groupId = others.map((other) => this.#known.get(other)?.groupId ?? '').find((name) => name !== '');
    if (groupId === undefined && id !== (source ?? Math.min(id, ...present))) return;
    if (groupId === undefined && (this.#host.mayFound?.() === false || this.#isVetoed())) return;
    if (source === undefined || this.#host.initial !== null) return this.#bootstrap(groupId);
    this.#bootstrapFrom = this.#host.localReport().last;
    this.#host.copyFirstSnapshot(source);
  }

  /**
   * Returns true if an existing group includes this node: a member of the bootstrap list belongs to a group, or another
   * member has this node as a voter.
   */
  #groupExists(): boolean {
    return [...this.#known].some(
      ([from, { groupId, confState }]) =>
        groupId !== '' &&
        !this.#isNew(from) &&
        (this.#host.founders.includes(from) || votersOf(confState).includes(this.#host.id)),
    );
  }

  /**
   * Restored data comes from another group whose members may still run. So the node only joins a group that was
   * bootstrapped together with this process.
   */
  #tryBootstrapRestored(others: readonly NodeId[]): void {
    const inviting = others.find((other) => this.#invites(other));
    const isFirst = others.every((other) => other > this.#host.id && this.#newRuns.has(other));
    if (inviting === undefined && (!isFirst || this.#isVetoed())) return;
    this.#bootstrap(inviting === undefined ? undefined : this.#known.get(inviting)?.groupId);
  }

  #isVetoed(): boolean {
    return this.#host.vetoes?.() === true || this.#vetoing().length > 0;
  }

  #vetoing(): readonly NodeId[] {
    return this.#others(this.#host.founders).filter((id) => this.#known.get(id)?.vetoes === true);
  }

  #bootstrap(groupId: string | undefined): void {
    this.#bootstrapFrom = this.#host.localReport().last;
    this.#host.bootstrap(groupId);
  }

  #invites(id: NodeId): boolean {
    return this.#known.get(id)?.foundedWith === this.#host.run;
  }

  /** Returns true for a member of the bootstrap list without votes or entries, before or right after the bootstrap. */
  #isNew(id: NodeId): boolean {
    const { term = 2, last, members = [] } = this.#known.get(id) ?? {};
    // A member that was empty can have recovered from a group that has grown.
    if (members.some((member) => !this.#host.founders.includes(member.id))) return false;
    const hasNothing = this.#host.localReport().last.index === 0;
    return this.#new.has(id) || (hasNothing && term <= 1 && (last?.index ?? 2) <= 1);
  }

  #hasNoData(): boolean {
    return this.#bootstrapFrom === undefined && this.#host.localReport().last.index === 0;
  }

  #bootstrapDiffers(id: NodeId): boolean {
    const other = this.#known.get(id);
    if (this.#bootstrapFrom !== undefined || other?.groupId !== '' || other.founders.length === 0)
      return false;
    const { last } = this.#host.localReport();
    return (
      String(other.founders) !== String(this.#host.founders) ||
      other.last.index !== last.index ||
      other.last.term !== last.term
    );
  }

  #tryRecover(): void {
    const newest = this.#newest();
    if (newest === undefined) return;
    const evidence = this.#evidence().filter(({ other }) => sameGroup(other.groupId, newest.groupId));
    const { voters, votersOutgoing } = newest.confState;
    const covers = (ids: readonly NodeId[]): boolean =>
      evidence.filter(({ id }) => ids.includes(id)).length >= Math.ceil(ids.length / 2);
    const enough = [voters, votersOutgoing].every(covers);
    const isAccepted = evidence.some(({ other }) => other.acceptsLoss === true);
    const present = this.#others(votersOf(newest.confState)).every((id) => this.#answered.has(id));
    if (!enough && !(isAccepted && present)) return;
    const coversNextVoters = evidence.every(
      ({ other: { nextVoters, confState } }) =>
        nextVoters === undefined ||
        String(confState.voters) !== String(voters) ||
        (nextVoters.length > 0 && covers(nextVoters)),
    );
    if (!coversNextVoters && !present) return;
    // A node without a vote has lost no vote.
    const hasVote = votersOf(newest.confState).includes(this.#host.id);
    if (!hasVote) this.#joinedAfter = newest.appliedIndex;
    for (const { other } of hasVote ? evidence : []) this.#reportDataLoss(other, true);
    this.#wait(undefined);
  }

  #tryStart(): void {
    const others = this.#others(votersOf(this.#host.localReport().confState));
    if (this.#replacedBy.size > 0) this.#enterReplaced();
    else if (this.#ticks > this.#host.electionTicks || others.every((id) => this.#answered.has(id)))
      this.#start();
  }

  #start(): void {
    // An undetected old copy is still possible, so the node requires the most up-to-date reported log for now.
    for (const { other } of this.#evidence()) this.#reportDataLoss(other, false);
    this.#wait(undefined);
  }

  #reportDataLoss({ term, last, required }: Hello, forSure: boolean): void {
    this.#host.reportDataLoss(term, reaches(last, required) ? last : required, forSure);
  }

  /** Returns the answers that count as evidence. */
  #evidence(): readonly { readonly id: NodeId; readonly other: Hello }[] {
    return [...this.#answered].flatMap((id) => {
      const other = this.#known.get(id);
      return other?.vouches === true && other.groupId !== '' && !this.#isOtherGroup(id)
        ? [{ id, other }]
        : [];
    });
  }

  /** Returns the report with the latest membership. */
  #newest(): Hello | undefined {
    let newest: Hello | undefined;
    for (const { other } of this.#evidence()) {
      if (newest === undefined || other.appliedIndex > newest.appliedIndex) newest = other;
    }
    return newest;
  }

  #isOtherGroup(id: NodeId): boolean {
    const theirs = this.#known.get(id)?.groupId ?? '';
    const own = this.#host.ownGroup();
    if (theirs === '') return false;
    // Restored data must not return to the group that it was copied from.
    if (own.groupId === '') return this.#isRestored && !this.#invites(id);
    return !sameGroup(theirs, own.groupId) || this.#host.duplicates.isUnnamedOutsider(id);
  }

  #conflicts(id: NodeId): boolean {
    const other = this.#known.get(id);
    return (
      other !== undefined && !this.#isOtherGroup(id) && this.#host.conflictsWithCommitted(other.committed)
    );
  }

  #wait(waiting: Participation['waiting']): void {
    if (this.#waiting === waiting || this.#waiting === 'duplicate') return;
    this.#waiting = waiting;
    this.#ticks = 0;
    this.#sendHellos('all');
    this.#report();
  }

  #others(ids: readonly NodeId[]): readonly NodeId[] {
    return ids.filter((id) => id !== this.#host.id);
  }

  #ask(to: NodeId): void {
    this.#send(to, 'MsgHello', this.#host.run, this.#host.acknowledgedBy(to));
  }

  #send(to: NodeId, type: 'MsgHello' | 'MsgHelloResp', run: string, acknowledged: EntryId): void {
    // Without an answer, the other member may have a wrong address of this node.
    const moved = this.#answered.has(to) ? this.#host.ownAddressChange() : this.#host.ownMember();
    const localReport = this.#host.localReport();
    const foundedWith = localReport.groupId === '' ? undefined : this.#newRuns.get(to);
    const hello: Hello = {
      ...localReport,
      last: this.#bootstrapFrom ?? localReport.last,
      ...(moved === undefined ? {} : { moved }),
      ...(foundedWith === undefined ? {} : { foundedWith }),
      ...this.#loss.report,
      initial: this.#host.initial,
      nextVoters: this.#known.get(to)?.vouches === false ? this.#host.nextVoters() : undefined,
      founders: this.#waiting === 'bootstrapping' ? this.#host.founders : [],
      ...(this.#waiting === 'bootstrapping' && this.#host.vetoes?.() === true && { vetoes: true }),
      hasLeader: this.#host.isLeader() || this.#host.hasLeader(),
      contradicts: this.#conflicts(to),
      vouches: this.#waiting === undefined || this.#waiting === 'starting',
      seen: { term: this.#seenTerms.get(to) ?? NOTHING.term, last: acknowledged },
      run,
    };
    this.#host.send(to, createMessage({ type, to, from: this.#host.id, context: encodeHello(hello) }));
  }

  #report(): void {
    const now = JSON.stringify(this.participation);
    if (now === this.#reported) return;
    this.#reported = now;
    this.#host.changed();
  }
}

const reasonWithoutData = (newest: Hello | undefined): Participation['waiting'] =>
  newest === undefined ? 'starting' : 'joining';

function votersOf({ voters, votersOutgoing }: ConfState): readonly NodeId[] {
  return [...new Set([...voters, ...votersOutgoing])];
}
