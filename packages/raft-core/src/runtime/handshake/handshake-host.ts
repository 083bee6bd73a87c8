import type { EntryId, Message, NodeId, Term } from '../../core/types.ts';
import type { InitialState } from '../comparison/initial-states.ts';
import type { Member } from '../interfaces.ts';
import type { DuplicateGuard } from './duplicate-guard.ts';
import type { Hello } from './hello.ts';

/** The part of a report that comes from the node itself. */
export type LocalReport = Omit<
  Hello,
  'founders' | 'vouches' | 'acceptsLoss' | 'requestsSkip' | 'seen' | 'moved' | 'contradicts' | 'run'
>;

/** What the handshake needs from the node. */
export interface HandshakeHost {
  /** See `Recovered.initial`. */
  readonly initial: InitialState | undefined;
  /** Joins a new group with the first snapshot of another member. */
  copyFirstSnapshot(from: NodeId): void;
  readonly duplicates: DuplicateGuard;
  readonly id: NodeId;
  /** Ticks that a restarted node waits for answers. */
  readonly electionTicks: number;
  readonly founders: readonly NodeId[];
  /** Bootstraps the group without members that do not answer. */
  readonly allowIncomplete: boolean;
  /** See `Bootstrap.mayFound`. */
  readonly mayFound?: (() => boolean) | undefined;
  /** See `Bootstrap.vetoes`. */
  readonly vetoes?: (() => boolean) | undefined;
  readonly run: string;
  localReport(): LocalReport;
  /** A part of the report that is fast to get. Each `status()` needs it several times. */
  ownGroup(): Pick<LocalReport, 'groupId' | 'confState'>;
  /** See `findNextVoters`. */
  nextVoters(): readonly NodeId[] | undefined;
  /** Returns true if another entry is committed at the index of `entry`. */
  conflictsWithCommitted(entry: EntryId): boolean;
  /** Returns the last entry that `peer` has acknowledged to this node as the leader. */
  acknowledgedBy(peer: NodeId): EntryId;
  send(to: NodeId, message: Message): void;
  /** Returns this node with its current address if the group may have an old one. */
  ownAddressChange(): Member | undefined;
  /** Returns this node with its address, if it is configured. */
  ownMember(): Member | undefined;
  /** Called when a member has a new address. */
  memberAddressChanged(member: Member): void;
  /** Called with members that may be unknown to the transport. */
  learned(members: readonly Member[]): void;
  hasLeader(): boolean;
  isLeader(): boolean;
  /** See `RawNode.reportDataLoss`. */
  reportDataLoss(term: Term, last: EntryId, forSure: boolean): void;
  /** See `RawNode.dismissDataLoss`. */
  dismissDataLoss(): void;
  /** See `RawNode.reportMemberDataLoss`. */
  reportMemberDataLoss(peer: NodeId, last: EntryId): void;
  /** Remembers after a restart that these members have replaced the group. */
  replaced(by: readonly NodeId[]): void;
  /** Bootstraps a group with this id, or with a new id. `joined` must be called when that is durable. */
  bootstrap(groupId: string | undefined): void;
  /** Commits the whole log, and moves it durably to a far higher index and term. Repeat it until it reports true. */
  skipLostEntries(highestTerm: Term, onEnd: (isDone: boolean) => void): void;
  changed(): void;
}
