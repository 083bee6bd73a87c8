/**
 * Lets programs pass plain numbers as ids, and omit empty attributes. The exported types keep their brands, because programs also
 * read them. These functions only convert, and leave invalid values to the checks that follow.
 */
import type { AsyncStateMachine, Member } from './interfaces.ts';
import type { MembershipChange } from './membership/membership-rules.ts';
import type { Bootstrap, RaftNodeOptions } from './options.ts';

/** A {@link Member} as an argument. */
export interface PlainMember extends Pick<Member, 'address'>, Partial<Pick<Member, 'attributes'>> {
  /** The node id, from 1. Never reuse the id of a removed member. */
  readonly id: number;
}

/** A {@link MembershipChange} as an argument. */
export type PlainChange =
  | MembershipChange
  | { readonly type: 'addVoter' | 'update'; readonly member: PlainMember }
  | { readonly type: 'addLearner'; readonly member: PlainMember; readonly promoteWhenCaughtUp?: boolean }
  | { readonly type: 'promote' | 'demote' | 'remove'; readonly id: number };

/** A {@link Bootstrap} as an argument. */
interface PlainBootstrap extends Omit<Bootstrap, 'members' | 'learners'> {
  /** All initial members. */
  readonly members: readonly PlainMember[];
  /** The ids of the members without a vote. */
  readonly learners?: readonly number[];
}

/** {@link RaftNodeOptions} for a state machine that may be asynchronous. */
type Options<Result> = RaftNodeOptions<Result, AsyncStateMachine<Result>>;

/** {@link RaftNodeOptions} as an argument. */
export interface PlainOptions<Result> extends Omit<
  Options<Result>,
  'id' | 'bootstrap' | 'initialPeers' | 'ownAddress'
> {
  /** The node's id, from 1. Never reuse an id in a group. A node that lost its data keeps its id. */
  readonly id: number;
  /** The initial members, with the same list on each of them. Omit this for a node that is added with `addLearner`. */
  readonly bootstrap?: PlainBootstrap;
  /** Members to contact before the node has received the membership. A new node needs the current leader here. */
  readonly initialPeers?: readonly PlainMember[];
  /** This node's current address. If the group has another one, the leader replaces it, together with the attributes. */
  readonly ownAddress?: Omit<PlainMember, 'id'>;
}

function toMember(member: Omit<PlainMember, 'id'> | undefined): Member {
  return (member?.attributes === undefined ? { ...member, attributes: {} } : member) as Member;
}

export function toChanges(changes: readonly PlainChange[]): readonly MembershipChange[] {
  if (!Array.isArray(changes)) return changes as readonly MembershipChange[];
  return changes.map((change?: { readonly member?: PlainMember }): unknown =>
    change?.member === undefined ? change : { ...change, member: toMember(change.member) },
  ) as readonly MembershipChange[];
}

export function toOptions<Result>(plain: PlainOptions<Result>): Options<Result> {
  const options = plain as Options<Result>;
  const { bootstrap, initialPeers, ownAddress } = options;
  // The copy keeps the prototype, because options can be inherited.
  return Object.assign(Object.create(Reflect.getPrototypeOf(options)) as object, options, {
    ...(bootstrap && { bootstrap: { ...bootstrap, members: bootstrap.members.map(toMember) } }),
    ...(initialPeers && { initialPeers: initialPeers.map(toMember) }),
    ...(ownAddress && { ownAddress: toMember(ownAddress) }),
  });
}
