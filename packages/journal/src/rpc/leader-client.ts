/** Forwards calls to the client port of the leader. */
import { Client, Metadata, status, type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { FOLLOWS_KEY, OUTCOME_KEY, REQUEST_ID_KEY } from '@pact-journal/journal-proto';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import type { Member, NotLeaderError } from '@pact-journal/raft-core';
import { peerTarget } from '@pact-journal/raft-grpc/internal/peers';
import { RpcError, type IncomingCall } from '@pact-journal/rpc-server';
import { encodeCaller, ON_BEHALF_KEY } from '@pact-journal/journal-auth/internal/wire';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { MemberChannel } from '@pact-journal/journal-auth/internal/tls';

/** Contains the id of the member that forwarded a call. A call is forwarded only once, so that it cannot loop. */
export const FORWARDED_KEY = 'x-pact-forwarded-by';

export interface LeaderClientOptions {
  readonly nodeId: number;
  /** Maximum size of a response, in bytes. */
  readonly maxMessageSize: number;
  /** Returns the member with the addresses at which this one reaches it. */
  readonly readdress: (member: Member) => Member;
  /** Returns the connection options for the client port of a member. */
  readonly channel: (memberId: number) => MemberChannel;
  /** Returns the reason why this member cannot vote for a leader, such as a full disk, or undefined. */
  readonly shortage: () => string | undefined;
}

/** How long the leader may take, in milliseconds. */
const TELL_TIMEOUT_MS = 30_000;

interface Leader {
  readonly client: Client;
  /** See {@link MemberChannel}. */
  readonly trusted: boolean;
}

/** The connection to another member, and the metadata for a forwarded call. */
interface Onward {
  readonly client: Client;
  readonly metadata: Metadata;
}

/** A member and its client address. */
interface AskedMember {
  readonly id: number;
  readonly grpc: string;
}

/** A received call and its caller. */
export interface ReceivedCall {
  readonly call: Pick<IncomingCall, 'header' | 'deadlineMs' | 'onCancel'>;
  readonly caller: Caller;
  /** The default is the one of the call. */
  readonly requestId?: string | undefined;
  /** Cancels the forwarded call. */
  readonly signal?: AbortSignal | undefined;
  /** Forwards the client's requirements for reads too, and receives the position of the answer. */
  readonly onPosition?: (position: number) => void;
}

/** Returns true if another member has forwarded the call to this one. */
export function wasForwarded(call: Pick<IncomingCall, 'header'>): boolean {
  return call.header(FORWARDED_KEY) !== undefined;
}

export class LeaderClient {
  readonly #options: LeaderClientOptions;
  readonly #leaders = new Map<string, Leader>();

  constructor(options: LeaderClientOptions) {
    this.#options = options;
  }

  /**
   * Calls the leader for a received call. Rejects with the {@link RpcError} of the leader, or with `UNAVAILABLE` if it
   * does not respond. `deadlineMs` is a time of performance.now.
   */
  async unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    passed: ReceivedCall,
    reason: NotLeaderError,
    deadlineMs: number = passed.call.deadlineMs,
  ): Promise<Response> {
    return forward(this.towards(reason, passed), method, request, passed, deadlineMs, forwardedError);
  }

  /**
   * Forwards a received call to one member. Rejects with the {@link RpcError} of the member, or with
   * `FAILED_PRECONDITION` and the reason if it does not respond.
   */
  async toMember<Request, Response>(
    member: AskedMember,
    method: MethodDefinition<Request, Response>,
    request: Request,
    passed: ReceivedCall,
  ): Promise<Response> {
    const { client, trusted } = this.#member(member.id, member.grpc);
    const onward = { client, metadata: this.#metadata(trusted, passed) };
    return forward(onward, method, request, passed, passed.call.deadlineMs, (error) =>
      hasAnswer(error.metadata)
        ? forwardedError(error)
        : new RpcError(status.FAILED_PRECONDITION, askedError(member, error).message, trailersOf(error)),
    );
  }

  /**
   * Returns a channel to the leader and the metadata for it. Throws `UNAVAILABLE` if there is no leader, or if the call
   * was already forwarded.
   *
   * A leader that authenticates this member trusts it to name the caller, so the credentials of the caller stay here.
   * Any other leader checks the token of the caller itself.
   */
  towards(reason: NotLeaderError, passed: ReceivedCall): Onward {
    const { client, trusted } = this.#leader(reason, passed.call);
    return { client, metadata: this.#metadata(trusted, passed) };
  }

  #metadata(
    trusted: boolean,
    { call, caller, onPosition, requestId = call.header(REQUEST_ID_KEY) }: ReceivedCall,
  ): Metadata {
    const metadata = new Metadata();
    if (requestId !== undefined) metadata.set(REQUEST_ID_KEY, requestId);
    for (const key of onPosition === undefined ? [] : [reads.MODE_KEY, reads.SEEN_KEY, FOLLOWS_KEY]) {
      const value = call.header(key);
      if (value !== undefined) metadata.set(key, value);
    }
    const token = call.header('authorization');
    if (!trusted && token !== undefined) metadata.set('authorization', token);
    if (trusted && caller.kind !== 'unauthenticated') metadata.set(ON_BEHALF_KEY, encodeCaller(caller));
    metadata.set(FORWARDED_KEY, String(this.#options.nodeId));
    return metadata;
  }

  #leader(reason: NotLeaderError, call: ReceivedCall['call']): Leader {
    if (reason.leader !== undefined && wasForwarded(call))
      throw new RpcError(status.UNAVAILABLE, 'the leader is changing: try again');
    const { id, grpc } = this.#leaderAddress(reason);
    return this.#member(id, grpc);
  }

  #leaderAddress(reason: NotLeaderError): AskedMember {
    if (reason.leader === undefined) {
      const shortage = this.#options.shortage();
      if (shortage !== undefined)
        throw new RpcError(status.RESOURCE_EXHAUSTED, `there is no leader, and ${shortage}`);
      throw new RpcError(status.UNAVAILABLE, 'there is no leader at the moment: try again');
    }
    const address = this.#options.readdress(reason.leader).attributes['grpc'] ?? '';
    if (address === '') {
      throw new RpcError(
        status.UNAVAILABLE,
        `member ${String(reason.leaderId)} is the leader, but its client address is unknown here: connect to it directly`,
      );
    }
    return { id: reason.leaderId, grpc: address };
  }

  /** Calls the leader for this member itself. Rejects like {@link unary}. */
  async tell<Request, Response>(
    reason: NotLeaderError,
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs = TELL_TIMEOUT_MS,
  ): Promise<Response> {
    const { id, grpc } = this.#leaderAddress(reason);
    return this.ask({ id, grpc }, method, request, timeoutMs);
  }

  /**
   * Calls another member once, without forwarding a client's call. Rejects with an {@link RpcError} that names the member.
   */
  async ask<Request, Response>(
    member: AskedMember,
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    const metadata = new Metadata();
    metadata.set(FORWARDED_KEY, String(this.#options.nodeId));
    const onward = { client: this.#member(member.id, member.grpc).client, metadata };
    const deadlineMs = performance.now() + timeoutMs;
    return forward(onward, method, request, undefined, deadlineMs, (error) => askedError(member, error));
  }

  #member(id: number, address: string): Leader {
    const key = `${String(id)}@${address}`;
    const known = this.#leaders.get(key);
    if (known !== undefined) return known;
    const { credentials, options, trusted } = this.#options.channel(id);
    const client = new Client(peerTarget(address), credentials, {
      'grpc.max_receive_message_length': this.#options.maxMessageSize,
      'grpc.max_send_message_length': -1,
      'grpc.initial_reconnect_backoff_ms': 50,
      'grpc.max_reconnect_backoff_ms': 1_000,
      'grpc.keepalive_time_ms': 10_000,
      'grpc.keepalive_timeout_ms': 5_000,
      ...options,
    });
    const leader = { client, trusted };
    this.#leaders.set(key, leader);
    return leader;
  }

  /** Closes the connections. New ones use the present result of `channel`. */
  renew(): void {
    this.close();
  }

  close(): void {
    for (const { client } of this.#leaders.values()) client.close();
    this.#leaders.clear();
  }
}

/** Sends a call, and cancels it when the received call is cancelled. `deadlineMs` is a time of performance.now. */
function forward<Request, Response>(
  { client, metadata }: Onward,
  method: MethodDefinition<Request, Response>,
  request: Request,
  passed: ReceivedCall | undefined,
  deadlineMs: number,
  failed: (error: ServiceError) => RpcError,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const onward = client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      metadata,
      { deadline: Date.now() + deadlineMs - performance.now() },
      (error: ServiceError | null, response?: Response) => {
        if (error !== null) reject(failed(error));
        else if (response !== undefined) resolve(response);
        else reject(new RpcError(status.INTERNAL, 'the other member sent an empty response'));
      },
    );
    onward.on('status', ({ metadata: trailers }) => {
      const position = reads.positionIn(trailers);
      if (position !== undefined) passed?.onPosition?.(position);
    });
    const cancel = (): void => {
      onward.cancel();
    };
    passed?.call.onCancel(cancel);
    passed?.signal?.addEventListener('abort', cancel, { once: true });
  });
}

/** The statuses that mean "no response". */
const UNANSWERED: ReadonlySet<status> = new Set([status.CANCELLED, status.DEADLINE_EXCEEDED]);

function askedError({ id, grpc }: AskedMember, { code, details, metadata }: ServiceError): RpcError {
  const why = `no response from member ${String(id)} (${grpc}): ${details.trim()}`;
  return new RpcError(
    UNANSWERED.has(code) ? status.UNAVAILABLE : code,
    why,
    trailersOf({ details, metadata }),
  );
}

/** Converts the error of a forwarded call. */
function forwardedError({ code, details, metadata }: ServiceError): RpcError {
  if (code === status.UNIMPLEMENTED && details.startsWith('The server does not implement'))
    return new RpcError(code, 'the versions differ: the member that must answer lacks this call: upgrade it');
  const message = hasAnswer(metadata) ? details : `cannot connect to the leader: ${details.trim()}`;
  return new RpcError(
    code === status.CANCELLED ? status.UNAVAILABLE : code,
    message,
    trailersOf({ details, metadata }),
  );
}

const hasAnswer = (metadata: Metadata): boolean => Object.keys(metadata.getMap()).length > 0;

/** Without an answer to a sent call, it is unknown whether the other member has made the change. */
function trailersOf({
  details,
  metadata,
}: Pick<ServiceError, 'details' | 'metadata'>): Readonly<Record<string, string>> {
  if (!hasAnswer(metadata) && !details.startsWith('No connection established'))
    return { [OUTCOME_KEY]: 'unknown' };
  return Object.fromEntries(Object.entries(metadata.getMap()).map(([key, value]) => [key, String(value)]));
}
