import type { LogEntryType, MessageType } from '@pact-journal/raft-core';
import { EntryType as WireEntryType, MessageType as WireMessageType } from '../gen/raft/v1/raft.ts';

/** A frame that is not a valid protobuf message, or contains a number of 2^53 or more. */
export class MalformedFrame extends Error {
  override readonly name = 'MalformedFrame';
}

/** Field numbers in raft.proto: `hello` and `messages` of SendRequest, and `entries` of Message. */
export const FIELDS = { hello: 1, messages: 2, entries: 7 } as const;

export const messageTypeNumbers: Readonly<Record<MessageType, WireMessageType>> = {
  MsgHup: WireMessageType.HUP,
  MsgBeat: WireMessageType.BEAT,
  MsgProp: WireMessageType.PROP,
  MsgApp: WireMessageType.APP,
  MsgAppResp: WireMessageType.APP_RESP,
  MsgVote: WireMessageType.VOTE,
  MsgVoteResp: WireMessageType.VOTE_RESP,
  MsgSnap: WireMessageType.SNAP,
  MsgHeartbeat: WireMessageType.HEARTBEAT,
  MsgHeartbeatResp: WireMessageType.HEARTBEAT_RESP,
  MsgUnreachable: WireMessageType.UNREACHABLE,
  MsgSnapStatus: WireMessageType.SNAP_STATUS,
  MsgCheckQuorum: WireMessageType.CHECK_QUORUM,
  MsgTransferLeader: WireMessageType.TRANSFER_LEADER,
  MsgTimeoutNow: WireMessageType.TIMEOUT_NOW,
  MsgReadIndex: WireMessageType.READ_INDEX,
  MsgReadIndexResp: WireMessageType.READ_INDEX_RESP,
  MsgPreVote: WireMessageType.PRE_VOTE,
  MsgPreVoteResp: WireMessageType.PRE_VOTE_RESP,
  MsgStorageAppend: WireMessageType.STORAGE_APPEND,
  MsgStorageAppendResp: WireMessageType.STORAGE_APPEND_RESP,
  MsgStorageApply: WireMessageType.STORAGE_APPLY,
  MsgStorageApplyResp: WireMessageType.STORAGE_APPLY_RESP,
  MsgForgetLeader: WireMessageType.FORGET_LEADER,
  MsgHello: WireMessageType.HELLO,
  MsgHelloResp: WireMessageType.HELLO_RESP,
};

/**
 * Types that a node only sends to itself. They are refused from peers. `MsgTransferLeader` is one of them, so only the
 * leader's own node can transfer the leadership.
 */
export const localTypes: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgHup',
  'MsgBeat',
  'MsgUnreachable',
  'MsgSnapStatus',
  'MsgCheckQuorum',
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
  'MsgTransferLeader',
  'MsgForgetLeader',
]);

/** Types that nodes forward, so `from` can be a third node. */
export const forwardedTypes: ReadonlySet<MessageType> = new Set<MessageType>(['MsgProp', 'MsgReadIndex']);

/** Small messages that are useless if they arrive late. They use the control connection, which entries do not delay. */
export const controlTypes: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgPreVote',
  'MsgPreVoteResp',
  'MsgTimeoutNow',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgHello',
  'MsgHelloResp',
]);

/** The number of each type of an entry. */
export const entryTypeNumbers: Readonly<Record<LogEntryType, WireEntryType>> = {
  normal: WireEntryType.UNSPECIFIED,
  confChange: WireEntryType.CONF_CHANGE,
  confChangeV2: WireEntryType.CONF_CHANGE_V2,
};

export const messageTypes = byNumber(messageTypeNumbers);
export const entryTypes = byNumber(entryTypeNumbers);

function byNumber<Type extends string>(numbers: Readonly<Record<Type, number>>): ReadonlyMap<number, Type> {
  return new Map((Object.keys(numbers) as Type[]).map((type) => [numbers[type], type]));
}
