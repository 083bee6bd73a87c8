/** The common part of all calls: converts errors, measures calls, and forwards writes to the leader. */
import { status, type MethodDefinition } from '@grpc/grpc-js';
import { REQUEST_ID_KEY, TooManyItemsError, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import type { Identity } from '@pact-journal/journal-state';
import { isNotLeaderError } from '@pact-journal/raft-core';
import {
  decodeMessage,
  FRAME_PREFIX_BYTES,
  framed,
  OK,
  RpcError,
  type CallStatus,
  type IncomingCall,
  type ResponseStream,
  type RpcMethod,
  type ServerStreamMethod,
  type UnaryMethod,
} from '@pact-journal/rpc-server';
import { cutLongWords } from '@pact-journal/utilities/internal/text';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import {
  isAuthError,
  type Access,
  type Caller,
  type Grant,
} from '@pact-journal/journal-auth/internal/access';
import type { LeaderClient } from './leader-client.ts';
import type { Attempt, HeldWrite, LeaderHold } from './leader-hold.ts';
import { refusalReason, statusOf } from './grpc-status.ts';
import type { MemberLog, SpanRecorder } from '../observers.ts';
import type { LagGuard } from './lag-guard.ts';
import { answersFromJournal, dependsOnState, saysNo } from './refusals.ts';
import type { ReadGate } from './read-gate.ts';
import { decodeLimited, requestBytesMax } from './request-limits.ts';
import { map, PAUSE, READ_TURNS, TURN_MS, type Pause } from './pages.ts';

/** The data of a call that handlers use. */
export interface CallContext {
  readonly call: IncomingCall<Caller>;
  /** The idempotency key of the client, if any. */
  readonly requestId: string | undefined;
  /** Aborts if the leader that should answer has lost its role. */
  readonly signal?: AbortSignal | undefined;
  readonly caller: Caller;
  /** The author of a change. Undefined without authentication, and then the request contains the author. */
  readonly author: Identity | undefined;
}

/** Called when a call has ended. */
export type CallObserver = (method: string, code: status, durationMs: number) => void;

export interface RpcHostOptions {
  readonly log: MemberLog;
  readonly leaderClient: LeaderClient;
  readonly leaderHold: LeaderHold;
  readonly readGate: ReadGate;
  readonly lag: LagGuard;
  /** Returns true if this member is the leader. */
  readonly leads: () => boolean;
  readonly observer: CallObserver;
  readonly access: Access;
  /** Records every call that ends. */
  readonly tracing?: SpanRecorder | undefined;
  /** Larger requests are refused. In bytes. */
  readonly requestSizeBytesMax: number;
}

export type UnaryHandler<Request, Response> = (
  request: Request,
  context: CallContext,
) => Promise<Response> | Response;

interface WriteOptions<Request> {
  readonly isRepeatable?: boolean;
  /** The handler prefers the leader, but its own response is good enough if there is none. */
  readonly worksAlone?: boolean;
  /** Runs if the table of roles refuses a request, before the caller gets the refusal. It can write too. */
  readonly onRefusal?: (request: Request, context: CallContext) => Promise<void>;
}

/** The part of a response that a call with several messages uses. */
type Messages = Pick<ResponseStream, 'closed' | 'drained' | 'end' | 'write'>;

type OpenStream = (message: Buffer, call: IncomingCall<Caller>, response: Messages) => Promise<void>;

/** Rejects if an allowed call must not be answered. */
export type StreamCheck<Request> = (request: Request, call: IncomingCall<Caller>) => Promise<void>;

export type ServiceMethods<Definition> = { readonly [Name in keyof Definition]: RpcMethod<Caller> };

/** Returns the methods of a service by their paths. */
export function byPath<Definition extends Readonly<Record<keyof Definition, { readonly path: string }>>>(
  definition: Definition,
  methods: Partial<ServiceMethods<Definition>>,
): Record<string, RpcMethod<Caller>> {
  const names = Object.keys(definition) as (keyof Definition)[];
  return Object.fromEntries(
    names.flatMap((name) => (methods[name] ? [[definition[name].path, methods[name]]] : [])),
  );
}

/** Logged for a call that failed although its request was valid. */
export const DEFECT_MESSAGE = 'a call failed because of a bug in this program';

/** Logged when a call is forwarded. */
export const PASSED_ON_MESSAGE = 'forwarded to the leader';

const REQUEST_ID_LENGTH_MAX = 128;

/** Converts plain functions to methods of the RPC server. */
export class RpcHost {
  readonly #options: RpcHostOptions;
  /** All calls with several response messages, by their paths. */
  readonly #streams = new Map<string, OpenStream>();

  constructor(options: RpcHostOptions) {
    this.#options = options;
  }

  /** A call that this member answers itself. If the handler refuses it, the member catches up and calls the handler again. */
  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): UnaryMethod<Caller> {
    if (!answersFromJournal(method.path)) return this.#unary(method, handler);
    const { access, readGate } = this.#options;
    return this.#unary(method, async (request, context) => {
      try {
        const response = await handler(request, context);
        if (!saysNo(response)) return response;
      } catch (error) {
        if (!dependsOnState(error)) throw error;
      }
      await readGate.beforeRefusal(context.call);
      // What the request names may exist only now, and with it the reason to hide it.
      access.authorize(context.caller, method.path, request, context.call);
      return handler(request, context);
    });
  }

  #unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
    /** Calls `answer`, possibly several times. Each time, the rights of the caller are checked again. */
    run: (write: Omit<HeldWrite<Response>, 'isRepeatable'>) => Promise<Response> = ({ answer }) => answer(),
    /** Answers in place of `handler` if the table of roles refuses the request. */
    refusing?: (refusal: Error) => UnaryHandler<Request, Response>,
  ): UnaryMethod<Caller> {
    const { access, readGate, requestSizeBytesMax } = this.#options;
    return {
      type: 'unary',
      maxMessageBytes: requestBytesMax(method, requestSizeBytesMax),
      handle: async (message, call) => {
        const startedMs = performance.now();
        /** The id that this member has chosen for a write without one. */
        let chosenId: string | undefined;
        try {
          const request = decoded(method, message);
          const current = readGate.enter(call);
          if (current !== undefined) await current;
          const answer = async (attempt?: Attempt): Promise<Response> => {
            chosenId = attempt?.requestId;
            const caller = access.callerOf(call.identity);
            let grant = access.ifAllowed((quiet) => quiet.authorize(caller, method.path, request, call));
            if (grant === undefined) await readGate.beforeRefusal(call);
            try {
              grant ??= access.authorize(caller, method.path, request, call);
            } catch (error) {
              if (refusing === undefined || !isAuthError(error)) throw error;
              return refusing(error)(request, contextOf(call, { caller, author: undefined }, attempt));
            }
            return handler(request, contextOf(call, grant, attempt));
          };
          const response = await run({ call, requestBytes: message.length, answer });
          this.#ended(call, status.OK, performance.now() - startedMs, chosenId);
          return method.responseSerialize(response);
        } catch (error) {
          const known = statusOf(error);
          this.#ended(call, known?.code ?? status.INTERNAL, performance.now() - startedMs, chosenId);
          if (known !== undefined && !isAuthError(error)) this.#logRefusal(known, call);
          throw error;
        }
      },
    };
  }

  /**
   * A write with the request ID of its context. Only the leader can make it, so other members forward it, and repeat it
   * if the leader changes.
   */
  write<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
    { isRepeatable = true, worksAlone = false, onRefusal }: WriteOptions<Request> = {},
  ): UnaryMethod<Caller> {
    const { lag, leaderHold } = this.#options;
    return this.#unary(
      method,
      this.#forwarding(method, worksAlone ? handler : this.#notAlone(method.path, handler)),
      ({ answer, ...write }) =>
        leaderHold.write({
          ...write,
          isRepeatable,
          answer: (attempt) => lag.takeover?.then(() => answer(attempt)) ?? answer(attempt),
        }),
      onRefusal &&
        ((refusal) =>
          this.#forwarding(method, async (request, context) => {
            await onRefusal(request, context);
            throw refusal;
          })),
    );
  }

  /** Like {@link write}, for a change with another result if it is repeated. */
  writeOnce<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): UnaryMethod<Caller> {
    return this.write(method, handler, { isRepeatable: false });
  }

  /** A read that only the leader can answer. Other members forward it once. */
  leader<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): UnaryMethod<Caller> {
    const { lag } = this.#options;
    return this.#unary(method, this.#forwarding(method, handler), async ({ answer }) => {
      await lag.takeover;
      return answer();
    });
  }

  /** If a follower has refused a write or found nothing to do, it has proposed nothing. So it can catch up and decide again. */
  #notAlone<Request, Response>(
    path: string,
    handler: UnaryHandler<Request, Response>,
  ): UnaryHandler<Request, Response> {
    const { access, lag, leads } = this.#options;
    return async (request, context) => {
      if (leads()) return handler(request, context);
      try {
        const response = await handler(request, context);
        if (leads()) return response;
      } catch (error) {
        if (leads() || !dependsOnState(error)) throw error;
      }
      await lag.catchUp(context.call.deadlineMs);
      access.authorize(context.caller, path, request, context.call);
      return handler(request, context);
    };
  }

  #forwarding<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): UnaryHandler<Request, Response> {
    const { log, leaderClient, readGate } = this.#options;
    return async (request, context) => {
      try {
        return await handler(request, context);
      } catch (error) {
        if (!isNotLeaderError(error)) throw error;
        const { requestId: request_id } = context;
        log.debug({ request_id, method: method.path, leader_id: error.leaderId }, PASSED_ON_MESSAGE);
        const onPosition = (position: number): void => readGate.forwarded(context.call, position);
        return await leaderClient.unary(method, request, { ...context, onPosition }, error);
      }
    };
  }

  /** A call with several response messages. It sends them only as fast as the client reads. */
  stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: (request: Request, caller: Caller) => Iterable<Response | Pause>,
    check?: StreamCheck<Request>,
  ): ServerStreamMethod<Caller> {
    const { access, observer, readGate, requestSizeBytesMax } = this.#options;
    const open: OpenStream = async (message, call, response) => {
      const current = readGate.enter(call);
      if (current !== undefined) await current;
      await READ_TURNS.turn(call.share);
      const request = decoded(method, message);
      const caller = access.callerOf(call.identity);
      const sent = { messages: 0 };
      const send = async (): Promise<void> => {
        if (check !== undefined) {
          await check(request, call);
          // The check can wait for the commits that change the caller's rights.
          access.authorize(caller, method.path, request, call);
        }
        await this.#writeAll(
          method.path,
          request,
          () => map(handler(request, caller), method.responseSerialize),
          call,
          response,
          sent,
        );
      };
      try {
        if (access.ifAllowed((quiet) => quiet.authorize(caller, method.path, request, call)))
          return await send();
      } catch (error) {
        if (
          sent.messages > 0 ||
          isAuthError(error) ||
          !dependsOnState(error) ||
          !answersFromJournal(method.path)
        )
          throw error;
      }
      await readGate.beforeRefusal(call);
      access.authorize(caller, method.path, request, call);
      await send();
    };
    this.#streams.set(method.path, open);
    return {
      type: 'serverStream',
      maxMessageBytes: requestBytesMax(method, requestSizeBytesMax),
      open,
      onEnd: ({ statusCode, durationMs }) => {
        observer(method.path, statusCode, durationMs);
      },
    };
  }

  /** Returns all messages of a call that does not come from the client port. It has the same checks, and ends if the caller leaves. */
  async list<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    call: IncomingCall<Caller>,
  ): Promise<readonly Response[]> {
    const open = this.#streams.get(method.path);
    if (open === undefined) throw new Error(`assertion failed: ${method.path} has several messages`);
    const messages: Response[] = [];
    const response = {
      closed: false,
      write: (frame: Parameters<Messages['write']>[0]) => {
        const [message = Buffer.alloc(0)] = frame;
        messages.push(method.responseDeserialize(Buffer.from(message.subarray(FRAME_PREFIX_BYTES))));
        return true;
      },
      drained: () => Promise.resolve(),
      end: () => undefined,
    };
    call.onCancel(() => (response.closed = true));
    await open(Buffer.from(method.requestSerialize(request)), call, response);
    return messages;
  }

  /** Checks the rights of the caller again after each wait, because they can end while a client reads slowly. */
  async #writeAll(
    path: string,
    request: unknown,
    answer: () => Iterable<Buffer | Pause>,
    call: IncomingCall<Caller>,
    response: Messages,
    sent: { messages: number },
  ): Promise<void> {
    const { access } = this.#options;
    const caller = access.callerOf(call.identity);
    const slicer = new TimeSlicer(TURN_MS);
    for (const message of answer()) {
      if (response.closed) return;
      if (message !== PAUSE) sent.messages += 1;
      if (message !== PAUSE && !response.write([framed(message)])) await response.drained();
      else if (message !== PAUSE && !slicer.isUsedUp) continue;
      await READ_TURNS.turn(call.share);
      access.authorize(caller, path, request, call);
      slicer.restart();
    }
    response.end(OK);
  }

  /** The table of roles logs its own refusals. */
  #logRefusal({ code, trailers }: CallStatus, call: IncomingCall<Caller>): void {
    const reason = refusalReason(code, trailers[VALIDATION_CODE_KEY]);
    if (reason !== undefined) this.#options.access.refused(reason, call.path, call.identity, call);
  }

  #ended(call: IncomingCall, code: status, duration_ms: number, chosenId: string | undefined): void {
    const { observer, tracing, log } = this.#options;
    const method = call.path;
    observer(method, code, duration_ms);
    if (tracing === undefined && !log.isLevelEnabled('debug')) return;
    const request_id = chosenId ?? call.header(REQUEST_ID_KEY);
    log.debug({ request_id, method, code: status[code], duration_ms }, 'call finished');
    tracing?.called(call, request_id, code, duration_ms);
  }

  /**
   * Returns the status of a failed call. Unexpected errors are logged with all details, and the client gets a general
   * message.
   */
  readonly failure = (error: unknown, method: string): CallStatus => {
    const known = statusOf(error);
    // Trailers have little space, but a message can contain long values of the request.
    if (known !== undefined) return { ...known, message: cutLongWords(known.message) };
    this.#options.log.error({ err: error, method }, DEFECT_MESSAGE);
    const message = 'internal error: see the log of this member';
    return { code: status.INTERNAL, message, trailers: {} };
  };
}

function contextOf(
  call: IncomingCall<Caller>,
  { caller, author }: Grant,
  { requestId = call.header(REQUEST_ID_KEY), signal }: Partial<Attempt> = {},
): CallContext {
  if (requestId !== undefined && (requestId.length === 0 || requestId.length > REQUEST_ID_LENGTH_MAX)) {
    throw new RpcError(
      status.INVALID_ARGUMENT,
      `metadata ${REQUEST_ID_KEY} must have 1 to ${String(REQUEST_ID_LENGTH_MAX)} characters`,
    );
  }
  return { call, requestId, signal, caller, author };
}

/** Decodes a request. Throws `RpcError` if it is invalid or has too many items. */
export function decoded<Request, Response>(
  method: Pick<MethodDefinition<Request, Response>, 'path' | 'requestDeserialize'>,
  message: Buffer,
): Request {
  const { path } = method;
  const requestDeserialize = (bytes: Buffer): Request => {
    try {
      return decodeLimited(method, bytes);
    } catch (error) {
      if (error instanceof TooManyItemsError) throw new RpcError(status.RESOURCE_EXHAUSTED, error.message);
      throw error;
    }
  };
  return decodeMessage({ path, requestDeserialize }, message);
}
