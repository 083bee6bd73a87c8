/**
 * The messages between a member that forwards commands and its leader. They use the types that every transport already carries.
 *
 * A batch is a `MsgProp` whose first entry is its header. That entry has the type of a membership change, and is not a valid one. So the
 * core would drop the whole message instead of appending it. All else is a note in a `MsgHelloResp`.
 */
import { NO_INDEX, NO_TERM } from '../../core/ids.ts';
import { createMessage } from '../../core/message.ts';
import type { Entry, LogIndex, Message, NodeId, Term } from '../../core/types.ts';
import type { RaftErrorCode } from '../errors.ts';

/**
 * Who keeps a batch from being applied twice.
 *
 * - `once`: the leader. It appends each number once, and answers as soon as the batch is in its log.
 * - `repeatable`: the state machine, as with `raft`. The leader appends what it gets, and answers when that is committed.
 * - `quiet`: the same, and no other member waits for the entries, so they can learn of the commit later.
 */
export type BatchMode = 'once' | 'repeatable' | 'quiet';

export interface ForwardedHeader {
  readonly kind: 'batch';
  readonly term: Term;
  readonly session: number;
  /** Counts from 1 in each session. */
  readonly number: number;
  readonly mode: BatchMode;
}

/** Why a batch is not in the log, and never will be. `at` is the position of a command that no leader would accept. */
export interface BatchRefusal {
  readonly code: RaftErrorCode;
  readonly message: string;
  readonly at?: number;
}

/** What has become of a batch. `index` is the position of its first command. Once it is committed, `commit` is the position of the last one. */
export type BatchAnswer = { readonly number: number } & (
  { readonly index: LogIndex; readonly commit?: LogIndex } | { readonly refusal: BatchRefusal }
);

export type SessionNote = { readonly term: Term } & (
  | { readonly kind: 'open'; readonly run: string }
  | { readonly kind: 'opened'; readonly run: string; readonly session: number }
  | { readonly kind: 'answer'; readonly session: number; readonly answer: BatchAnswer }
  /** The term has ended. `last` answers the last batch in the mode `once`, and no later one is in the log. */
  | { readonly kind: 'closed'; readonly session: number; readonly last?: BatchAnswer | undefined }
  /** Another process of the same member has replaced the session. */
  | { readonly kind: 'forgotten'; readonly session: number }
);

export interface ForwardedBatch extends ForwardedHeader {
  readonly commands: readonly Uint8Array[];
}

export interface MessageRoute {
  readonly from: NodeId;
  readonly to: NodeId;
  /** Two groups with the same members have the same terms. */
  readonly groupId: string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const prefixOf = (groupId: string): string => `forward ${groupId} `;

export function encodeNote({ from, to, groupId }: MessageRoute, note: SessionNote): Message {
  const context = encoder.encode(prefixOf(groupId) + JSON.stringify(note));
  return createMessage({ type: 'MsgHelloResp', from, to, context });
}

export function encodeBatch(
  { from, to, groupId }: MessageRoute,
  { commands, ...header }: ForwardedBatch,
): Message {
  const entryOf = (type: Entry['type'], data: Uint8Array): Entry => ({
    term: NO_TERM,
    index: NO_INDEX,
    type,
    data,
  });
  const first = entryOf('confChangeV2', encoder.encode(prefixOf(groupId) + JSON.stringify(header)));
  return createMessage({
    type: 'MsgProp',
    from,
    to,
    entries: [first, ...commands.map((data) => entryOf('normal', data))],
  });
}

/** Returns undefined for any other message. */
export function decodeForwarded(
  { type, context, entries }: Message,
  groupId: string,
): SessionNote | ForwardedBatch | undefined {
  if (type === 'MsgHelloResp') return parse(context, groupId) as SessionNote | undefined;
  const first = type === 'MsgProp' ? entries[0] : undefined;
  const header =
    first?.type === 'confChangeV2' ? (parse(first.data, groupId) as ForwardedHeader | undefined) : undefined;
  return header && { ...header, commands: entries.slice(1).map(({ data }) => data) };
}

function parse(bytes: Uint8Array, groupId: string): object | undefined {
  const [text, prefix] = [decoder.decode(bytes), prefixOf(groupId)];
  if (!text.startsWith(prefix)) return undefined;
  try {
    return { ...(JSON.parse(text.slice(prefix.length)) as object) };
  } catch {
    return undefined;
  }
}
