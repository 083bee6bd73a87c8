import { credentials } from '@grpc/grpc-js';
import type { ChannelCredentials, ChannelOptions } from '@grpc/grpc-js';
import type { EntrySeq, Identity } from '@pact-journal/journal-state';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { JournalClientError } from './errors.ts';

/**
 * How current the answer to a read must be.
 *
 * - `monotonic`: it contains everything that this client has written or read before. It needs no majority.
 * - `linearizable`: it contains everything that any client has committed before. Fails with `noLeader` without a majority.
 * - `preferLinearizable`: like `linearizable`, but like `monotonic` if no server gets a confirmation within a few seconds.
 * - `local`: the state of the server that answers, however old it is.
 */
export type ReadConsistency = 'monotonic' | 'linearizable' | 'preferLinearizable' | 'local';

/** A read whose answer may be outdated. */
export interface UnconfirmedRead {
  /** The server that has answered. */
  readonly endpoint: string;
  /** For example `reading entry 7`. */
  readonly doing: string;
}

export interface JournalClientOptions {
  /**
   * Servers of one journal, `host:port`. One is enough, because each server knows the leader. On the machine of a
   * member, `unix:PATH` connects to its local socket, without TLS and token.
   */
  readonly endpoints: readonly string[];
  /**
   * A bearer token, or a function that returns one for each call and stream. `watch` calls it again when the token expires,
   * and after it has failed with an error whose field `retryable` is true.
   */
  readonly token?: string | (() => string | Promise<string>);
  /** TLS and client certificates. Default: plain text. */
  readonly credentials?: ChannelCredentials;
  readonly channelOptions?: ChannelOptions;
  /** Timeout of a call with all its attempts. Default 30,000. */
  readonly deadlineMs?: number;
  /** Timeout of one attempt, and of an append that a server does not answer. Default 10,000. */
  readonly attemptTimeoutMs?: number;
  /**
   * How long to try while no server accepts a connection. 0 fails after one attempt per server, which suits interactive
   * programs. Default `deadlineMs`.
   */
  readonly unreachableTimeoutMs?: number;
  /** Limit on pending appends. More fail with `overloaded`. Default 65,536. */
  readonly maxPendingAppends?: number;
  /** Limit on the size of all pending appends. Default 64 MiB. */
  readonly maxPendingBytes?: number;
  /**
   * Largest message, sent or received. Default 17 MiB, which has room for the largest entry that servers accept by
   * default.
   */
  readonly maxMessageBytes?: number;
  /** Applies to all reads of the journal, but not to calls about the members, such as `status`. Default `monotonic`. */
  readonly consistency?: ReadConsistency;
  /**
   * Called before a read returns, if its server has no leader, or if `preferLinearizable` got no confirmation. Not called
   * for `local` reads. Must not throw.
   */
  readonly onUnconfirmed?: (read: UnconfirmedRead) => void;
  /** Called before a write returns, if its server knows members with another journal of the same name. Must not throw. @internal */
  readonly onOtherJournal?: (endpoint: string, memberIds: readonly string[]) => void;
}

/** Options of each call. */
export interface CallOptions {
  /** Cancels the call when aborted. */
  readonly signal?: AbortSignal;
  /** Replaces the client's `deadlineMs`. */
  readonly deadlineMs?: number;
  /** Replaces the client's `attemptTimeoutMs`, for calls that take long. */
  readonly attemptTimeoutMs?: number;
  /** Replaces the client's `consistency`. Writes ignore it. */
  readonly consistency?: ReadConsistency;
}

/** Options of calls about one member. */
export interface MemberCallOptions extends CallOptions {
  /** The ID of the member that answers. The server forwards the call to it. Default: the server itself answers. */
  readonly member?: number;
}

/** Options of each write. */
export interface WriteOptions extends CallOptions {
  /**
   * Identifies the write, with 1 to 128 characters. The journal executes only the first write with a request ID and
   * answers all of them with its result. Default: a random ID, which covers the attempts of this call. Pass your own ID
   * to repeat a write after a restart.
   */
  readonly requestId?: string;
}

interface Replacing {
  /**
   * Also unset all other keys that the scope declares for the kinds in the delta. For a new baseline. Kinds without items in the
   * delta stay as they are.
   */
  readonly replace?: boolean;
}

/** Options of {@link JournalClient.append}. */
export interface AppendOptions extends WriteOptions, Replacing {}

/** Options of {@link JournalClient.commit}. */
export interface CommitOptions extends AppendOptions {
  /** The reason for the change. */
  readonly message?: string;
  /** Default: the user of this process. With authentication, the token decides. */
  readonly author?: Identity;
  /** The journal takes the change back after this time, 900 (15 minutes) to 864,000 (10 days). */
  readonly ttlSeconds?: number;
}

/** Options of {@link JournalClient.config}. */
export interface ConfigOptions extends CallOptions {
  /** Returns the configuration right after this entry. Default: now. */
  readonly asOf?: EntrySeq;
}

/** Options of {@link JournalClient.watch}. */
export interface WatchOptions {
  /** The sequence of the first change. Default: the next one. */
  readonly from?: number;
  /** The hash of the entry before `from`. The loop then fails with `refused` if the journal has another history. */
  readonly follows?: string;
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal;
  /** Called after each failure. The loop continues, with the same server or another one. */
  readonly onInterruption?: (error: JournalClientError) => void;
}

/** Options of {@link JournalClient.preview}. */
export interface PreviewOptions extends CallOptions, Replacing {
  /** The entry would be rolled out with this plan. @internal */
  readonly rollout?: RolloutPlan | undefined;
  /** The entry would be sent with `submit`. @internal */
  readonly supersedes?: boolean;
}

/** Options of {@link JournalClient.assignNode}. */
export interface AssignOptions extends WriteOptions {
  /** The person who moves the node. With authentication, the token decides. */
  readonly author?: Identity;
  /** The reason. */
  readonly message?: string;
  /**
   * The nodes no longer exist. Their own configuration ends too, and they are listed no more. The virtual cluster must be
   * null.
   */
  readonly remove?: boolean;
}

/** Options of {@link JournalClient.storeContent}. */
export interface StoreContentOptions extends CallOptions {
  /**
   * The path that the file will have. Some names show that a file is secret. Pass it for a content that can replace a
   * secret: otherwise, the journal encrypts the content only when it is committed.
   */
  readonly path?: string;
  /**
   * Only administrators, and nodes with this file, can read the content. Without this, a content that looks like a secret
   * is refused.
   */
  readonly secret?: boolean;
  /** Stores a content as public although it looks like a secret, or replaces one. `secret` overrides it. */
  readonly notSecret?: boolean;
  /** The journal has found that the content replaces no secret. @internal */
  readonly targetsChecked?: boolean;
}

export interface ResolvedClientOptions extends Required<Omit<JournalClientOptions, 'token'>> {
  readonly token: () => string | undefined | Promise<string | undefined>;
}

const MIB = 1024 * 1024;

const CONSISTENCIES: readonly ReadConsistency[] = [
  'monotonic',
  'linearizable',
  'preferLinearizable',
  'local',
];

/** Returns the value. Throws `invalidOption` if it is unknown. */
export function checkedConsistency(value: ReadConsistency): ReadConsistency {
  if (CONSISTENCIES.includes(value)) return value;
  const rule = `consistency must be one of ${CONSISTENCIES.join(', ')}`;
  throw new JournalClientError('invalidOption', `${rule}; got ${JSON.stringify(value)}`);
}

/** Checks the options and adds the defaults. Throws `invalidOption`. */
export function resolveOptions(options: JournalClientOptions): ResolvedClientOptions {
  const { endpoints, token } = options;
  const example = 'for example 127.0.0.1:9443';
  if (endpoints.length === 0)
    throw new JournalClientError('invalidOption', `no endpoint: pass at least one, ${example}`);
  for (const endpoint of endpoints) {
    if (/^(?:unix:\/.+|\S+:\d{1,5})$/u.test(endpoint)) continue;
    const given = JSON.stringify(endpoint);
    throw new JournalClientError('invalidOption', `endpoint ${given} must be host:port, ${example}`);
  }
  const deadlineMs = options.deadlineMs ?? 30_000;
  const numbers = {
    deadlineMs,
    attemptTimeoutMs: options.attemptTimeoutMs ?? 10_000,
    maxPendingAppends: options.maxPendingAppends ?? 65_536,
    maxPendingBytes: options.maxPendingBytes ?? 64 * MIB,
    maxMessageBytes: options.maxMessageBytes ?? 17 * MIB,
  };
  for (const [name, value] of Object.entries(numbers)) {
    if (!(value >= 1))
      throw new JournalClientError('invalidOption', `${name} must be at least 1; got ${String(value)}`);
  }
  return {
    ...numbers,
    endpoints: [...new Set(endpoints)],
    token: typeof token === 'function' ? token : () => token,
    credentials: options.credentials ?? credentials.createInsecure(),
    channelOptions: options.channelOptions ?? {},
    consistency: checkedConsistency(options.consistency ?? 'monotonic'),
    onUnconfirmed: options.onUnconfirmed ?? (() => undefined),
    onOtherJournal: options.onOtherJournal ?? (() => undefined),
    unreachableTimeoutMs: options.unreachableTimeoutMs ?? deadlineMs,
  };
}
