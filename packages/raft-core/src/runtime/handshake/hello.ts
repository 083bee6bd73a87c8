import type { ConfState, EntryId, LogIndex, NodeId, Term } from '../../core/types.ts';
import type { InitialState } from '../comparison/initial-states.ts';
import type { Member } from '../interfaces.ts';

/** The group id of data from versions without group ids. It matches every group. */
export const UNNAMED_GROUP = 'unnamed';

/** The payload of `MsgHello` and `MsgHelloResp`: what a member reports about its data. */
export interface Hello {
  /** The sender's group. Empty if it belongs to no group yet. */
  readonly groupId: string;
  /** The bootstrap list of the sender. Empty unless it is waiting to bootstrap a group. */
  readonly founders: readonly NodeId[];
  /** False if the sender may have lost votes or entries. Its report is then no evidence. */
  readonly vouches: boolean;
  readonly term: Term;
  /** The last entry of the sender's log. */
  readonly last: EntryId;
  /** The last entry that the sender knows to be committed. The term is 0 if the entry was compacted. */
  readonly committed: EntryId;
  /** The log that the sender needs before it is complete again. Equal to `last` if nothing was lost. */
  readonly required: EntryId;
  /** The index that `confState` and `members` belong to. */
  readonly appliedIndex: LogIndex;
  readonly confState: ConfState;
  readonly members: readonly Member[];
  /** The highest term and entry that the sender has received from the receiver, which had made them durable. */
  readonly seen: { readonly term: Term; readonly last: EntryId };
  /** The sender's current address, if the group may have an old one. */
  readonly moved?: Member;
  /** True if the sender has committed a different entry at the receiver's commit index. */
  readonly contradicts: boolean;
  /** Random id of the sender's process. A response repeats the id of the request. */
  readonly run: string;
  /** The receiver's `run` at the time when the sender bootstrapped its group. */
  readonly foundedWith?: string;
  /** True if members without data may recover from the present ones. */
  readonly acceptsLoss?: boolean;
  /** True if the loss was accepted on the sender. The voter with the newest log then skips the lost indexes and terms. */
  readonly requestsSkip?: boolean;
  /** The data that the sender brings into a new group. */
  readonly initial?: InitialState | undefined;
  /** The age of the sender's group, if it is known. */
  readonly groupAgeMs?: number;
  /** True if the sender leads, or has a leader that responds. */
  readonly hasLeader?: boolean;
  /** See `SnapshotMeta.duplicateOf`. */
  readonly duplicateOf?: readonly NodeId[];
  /** See `Bootstrap.vetoes`. */
  readonly vetoes?: boolean;
  /** See `findNextVoters`. Only a node that has lost data gets it. */
  readonly nextVoters?: readonly NodeId[] | undefined;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

export function encodeHello(hello: Hello): Uint8Array {
  return encoder.encode(JSON.stringify(hello));
}

/** Returns undefined for invalid bytes. */
export function decodeHello(bytes: Uint8Array): Hello | undefined {
  let value: unknown;
  try {
    value = JSON.parse(decoder.decode(bytes));
  } catch {
    return undefined;
  }
  return isHello(value) ? value : undefined;
}

/** How a group began. It is a part of the group id, which every release stores and passes on unchanged. */
interface Founding {
  readonly isRestored: boolean;
  readonly timeMs: number;
}

export function foundingMark({ isRestored, timeMs }: Founding): string {
  return `-${isRestored ? 'r' : 'n'}${Math.max(0, Math.floor(timeMs))}`;
}

/** Returns undefined for a group that an earlier release has founded. */
export function foundingOf(groupId: string): Founding | undefined {
  const mark = /^[^/]*-([nr])(\d+)(?:[@/]|$)/u.exec(groupId);
  return mark === null ? undefined : { isRestored: mark[1] === 'r', timeMs: Number(mark[2]) };
}

/** Returns a group id that contains the ids of the groups that it replaces: `new/old/older`. */
export function replacingGroup(id: string, replaced: string | undefined): string {
  return replaced === undefined || replaced === UNNAMED_GROUP ? id : `${id}/${replaced}`;
}

/** Returns true if the group `one` replaces the group `other`. */
export function replaces(one: string, other: string): boolean {
  return other !== '' && one.endsWith(`/${other}`);
}

/** Returns true unless both ids are known and different. */
export function sameGroup(one: string, other: string): boolean {
  return one === other || one === UNNAMED_GROUP || other === UNNAMED_GROUP;
}

/** Returns true if a log that ends with `one` is at least as up-to-date as one ending with `other` (paper, 5.4.1). */
export function reaches(one: EntryId, other: EntryId): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}

/** Returns true if a log that ends with `last` can contain `entry`. The term of a compacted entry is 0. */
export function canHold(last: EntryId, entry: EntryId): boolean {
  return entry.term === 0 ? last.index >= entry.index : reaches(last, entry);
}

type Unknowns<Type> = { readonly [Key in keyof Type]?: unknown };

function isHello(value: unknown): value is Hello {
  if (!isObject<Hello>(value)) return false;
  const { groupId, founders, vouches, term, last, committed, required, appliedIndex, confState } = value;
  const { members, seen, moved, contradicts, run, foundedWith, groupAgeMs, duplicateOf } = value;
  return (
    typeof groupId === 'string' &&
    typeof run === 'string' &&
    typeof vouches === 'boolean' &&
    typeof contradicts === 'boolean' &&
    [term, appliedIndex].every(isCount) &&
    [last, committed, required].every(isEntryId) &&
    isIds(founders) &&
    isConfState(confState) &&
    Array.isArray(members) &&
    members.every(isMember) &&
    (moved === undefined || isMember(moved)) &&
    (foundedWith === undefined || typeof foundedWith === 'string') &&
    (groupAgeMs === undefined || typeof groupAgeMs === 'number') &&
    (duplicateOf === undefined || isIds(duplicateOf)) &&
    (value.nextVoters === undefined || isIds(value.nextVoters)) &&
    isObject<Hello['seen']>(seen) &&
    isCount(seen.term) &&
    isEntryId(seen.last)
  );
}

function isObject<Type>(value: unknown): value is Unknowns<Type> {
  return typeof value === 'object' && value !== null;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isIds(value: unknown): value is readonly NodeId[] {
  return Array.isArray(value) && value.every(isCount);
}

function isEntryId(value: unknown): value is EntryId {
  return isObject<EntryId>(value) && isCount(value.term) && isCount(value.index);
}

function isConfState(value: unknown): value is ConfState {
  if (!isObject<ConfState>(value)) return false;
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = value;
  return [voters, votersOutgoing, learners, learnersNext].every(isIds) && typeof autoLeave === 'boolean';
}

function isMember(value: unknown): value is Member {
  if (!isObject<Member>(value) || !isCount(value.id) || typeof value.address !== 'string') return false;
  const { attributes } = value;
  return isObject(attributes) && Object.values(attributes).every((text) => typeof text === 'string');
}
