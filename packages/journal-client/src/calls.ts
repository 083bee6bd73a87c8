/** Sends calls to any server that answers, and repeats them until their outcome is known or the deadline is over. */
import { randomUUID } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import type {
  ClientReadableStream,
  Metadata,
  MethodDefinition,
  ServiceError,
  StatusObject,
} from '@grpc/grpc-js';
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import { CallConsistency, ClientPosition } from './consistency.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import { JournalClientError } from './errors.ts';
import { asClientError, errorOf, failureOf, retryPauseMs, noResponse } from './failures.ts';
import type { AttemptFailure } from './failures.ts';
import { checkedConsistency } from './options.ts';
import type { CallOptions, ResolvedClientOptions, WriteOptions } from './options.ts';
import { noteOtherJournal } from './other-journal.ts';

/**
 * Whether a call may be repeated if its outcome is unknown.
 *
 * - `read`: yes, it changes nothing
 * - `write`: yes, it has a request ID or the same effect if it is repeated
 * - `once`: no, it fails with `outcomeUnknown`
 */
export type Repeatability = 'read' | 'write' | 'once';

export interface CallDescription extends CallOptions {
  /** For error messages, for example `reading entry 7`. */
  readonly doing: string;
  readonly repeat: Repeatability;
  readonly requestId?: string;
  /** More metadata for the request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Receives the metadata with which a server begins a stream. */
  readonly onHeaders?: (headers: Metadata) => void;
}

/** Timeout of each other server after one server has given an unwanted answer. */
const SECOND_OPINION_TIMEOUT_MS = 1_000;

interface Attempt {
  readonly endpoint: Endpoint;
  readonly metadata: Metadata;
  /** The end of this attempt, in milliseconds since 1970. */
  readonly deadline: number;
  /** Takes the headers and the trailers of the response. */
  readonly observe: (metadata: Metadata) => void;
}

export class Calls {
  /** What the client has seen. */
  readonly position = new ClientPosition();
  readonly #endpoints: Endpoints;
  readonly #options: ResolvedClientOptions;

  constructor(endpoints: Endpoints, options: ResolvedClientOptions) {
    this.#endpoints = endpoints;
    this.#options = options;
  }

  /**
   * Returns the converted answer. If the answer is not `wanted`, asks each other server once, and returns the first
   * answer if no other one is better.
   */
  async unary<Request, Response, Result>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    call: CallDescription,
    convert: (response: Response) => Result,
    wanted?: (response: Response) => boolean,
  ): Promise<Result> {
    const attempt = ({ endpoint, metadata, deadline, observe }: Attempt): Promise<Response> =>
      new Promise<Response>((resolve, reject) => {
        const empty = `${call.doing}: ${endpoint.address} sent an empty answer`;
        const running = endpoint.client.makeUnaryRequest(
          method.path,
          method.requestSerialize,
          method.responseDeserialize,
          request,
          metadata,
          { deadline },
          (error: ServiceError | null, response?: Response) => {
            call.signal?.removeEventListener('abort', abort);
            if (error !== null) reject(error);
            else if (response !== undefined) resolve(response);
            else reject(new JournalClientError('malformed', empty));
          },
        );
        running.on('status', ({ metadata: trailers }) => {
          observe(trailers);
          if (call.repeat !== 'read') noteOtherJournal(this.#options, endpoint.address, trailers);
        });
        const abort = (): void => running.cancel();
        call.signal?.addEventListener('abort', abort, { once: true });
      });
    try {
      return convert(await this.#repeat(call, attempt, wanted));
    } catch (error) {
      throw asClientError(error, call.doing);
    }
  }

  /** Returns the converted answer of a call that changes nothing. */
  read<Request, Response, Result>(
    doing: string,
    method: MethodDefinition<Request, Response>,
    request: Request,
    options: CallOptions,
    convert: (response: Response) => Result,
  ): Promise<Result> {
    return this.unary(method, request, { ...options, doing, repeat: 'read' }, convert);
  }

  /** Returns the converted answer of a call with a request ID. */
  write<Request, Response, Result>(
    doing: string,
    method: MethodDefinition<Request, Response>,
    request: Request,
    options: WriteOptions,
    convert: (response: Response) => Result,
  ): Promise<Result> {
    const requestId = options.requestId ?? randomUUID();
    return this.unary(method, request, { ...options, doing, requestId, repeat: 'write' }, convert);
  }

  /** Returns the items of all messages of a stream. */
  async *list<Request, Response, Item>(
    doing: string,
    method: MethodDefinition<Request, Response>,
    request: Request,
    options: CallOptions,
    convert: (response: Response) => readonly Item[],
  ): AsyncGenerator<Item, void> {
    try {
      const pages = this.stream(method, request, { ...options, doing, repeat: 'read' });
      for await (const page of pages) yield* convert(page);
    } catch (error) {
      throw asClientError(error, doing);
    }
  }

  /** Tries other servers until the first message arrives. Leaving the loop early cancels the call. */
  async *stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    call: CallDescription,
  ): AsyncGenerator<Response, void> {
    let address = '';
    const opened = await this.#repeat(call, async ({ endpoint, metadata, observe }) => {
      address = endpoint.address;
      const messages: ClientReadableStream<Response> = endpoint.client.makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        metadata,
        {},
      );
      // The iterator reports errors to the loop. This listener only prevents uncaught late errors.
      messages.on('error', () => undefined);
      messages.on('metadata', (headers: Metadata) => call.onHeaders?.(headers));
      messages.on('metadata', observe);
      messages.on('status', (end: StatusObject) => observe(end.metadata));
      const abort = (): void => messages.cancel();
      call.signal?.addEventListener('abort', abort, { once: true });
      const timer = setTimeout(abort, call.attemptTimeoutMs ?? this.#options.attemptTimeoutMs);
      const iterator: AsyncIterator<Response> = messages[Symbol.asyncIterator]();
      try {
        const first = await iterator.next();
        return { messages, iterator, first, abort };
      } catch (error) {
        call.signal?.removeEventListener('abort', abort);
        abort();
        throw error;
      } finally {
        clearTimeout(timer);
      }
    });
    try {
      for (let next = opened.first; next.done !== true; next = await opened.iterator.next()) yield next.value;
    } catch (error) {
      if (isAborted(call)) throw aborted(call);
      throw errorOf(call.doing, [failureOf(error, address)], false);
    } finally {
      call.signal?.removeEventListener('abort', opened.abort);
      opened.messages.cancel();
    }
  }

  /** Tries all servers in turn, with a pause after each round. */
  async #repeat<Result>(
    call: CallDescription,
    attempt: (attempt: Attempt) => Promise<Result>,
    wanted: (result: Result) => boolean = () => true,
  ): Promise<Result> {
    const startedMs = Date.now();
    const giveUpMs = startedMs + (call.deadlineMs ?? this.#options.deadlineMs);
    const attemptMs = call.attemptTimeoutMs ?? this.#options.attemptTimeoutMs;
    let mayHaveSucceeded = false;
    let unwanted: { readonly result: Result } | undefined;
    const reasons = new Map<string, AttemptFailure>();
    const { consistency: usual, onUnconfirmed } = this.#options;
    const level = call.repeat === 'read' ? checkedConsistency(call.consistency ?? usual) : 'local';
    const consistency = new CallConsistency(this.position, level, call.doing, onUnconfirmed);
    for (let round = 1; ; round += 1) {
      const failures: AttemptFailure[] = [];
      let left = [...this.#endpoints.addresses];
      while (left.length > 0) {
        if (isAborted(call)) throw aborted(call);
        // After one server has answered, do not wait long for the others.
        const isFirst = failures.length === 0 && unwanted === undefined;
        const connectMs = isFirst ? attemptMs : Math.min(attemptMs, SECOND_OPINION_TIMEOUT_MS);
        const patienceMs = Math.max(0, Math.min(connectMs, giveUpMs - Date.now()));
        const endpoint = await this.#endpoints.connect(left, patienceMs, call.signal);
        if (isAborted(call)) throw aborted(call);
        if (endpoint === undefined) {
          failures.push(...left.map(noResponse));
          break;
        }
        const { address } = endpoint;
        left = left.filter((other) => other !== address);
        const timeoutMs = unwanted === undefined ? attemptMs : Math.min(attemptMs, SECOND_OPINION_TIMEOUT_MS);
        const deadline = Math.min(giveUpMs, Date.now() + timeoutMs);
        try {
          const metadata = await this.#endpoints.metadata(call.requestId);
          for (const [key, value] of Object.entries(call.headers ?? {})) metadata.set(key, value);
          // The token can take a while.
          if (isAborted(call)) throw aborted(call);
          const observe = consistency.begin(metadata, address);
          const result = await attempt({ endpoint, metadata, deadline, observe });
          if (wanted(result)) {
            this.#endpoints.prefer(address);
            return result;
          }
          unwanted ??= { result };
        } catch (error) {
          if (isAborted(call)) throw aborted(call);
          if (unwanted !== undefined) continue;
          const failure = failureOf(error, address);
          // The last attempt can be too short for an answer. The reason before it says more.
          const isTooShort = deadline === giveUpMs && failure.grpcCode === Number(status.DEADLINE_EXCEEDED);
          const reason = (isTooShort ? reasons.get(address) : undefined) ?? failure;
          reasons.set(address, reason);
          failures.push(reason);
          mayHaveSucceeded ||= failure.outcomeUnknown && call.repeat !== 'read';
          if (failure.kind === 'refused') throw errorOf(call.doing, [failure], false);
          if (failure.outcomeUnknown && call.repeat === 'once') throw errorOf(call.doing, [failure], true);
          this.#endpoints.defer(address);
          if (Date.now() >= giveUpMs) throw errorOf(call.doing, failures, mayHaveSucceeded);
        }
      }
      if (unwanted !== undefined) return unwanted.result;
      if (consistency.lower() && Date.now() < giveUpMs) continue;
      const delayMs = call.repeat === 'read' ? backoffMs(round) : retryPauseMs(round, failures);
      const nextMs = Date.now() + delayMs;
      const allDown = failures.every(({ kind }) => kind === 'notConnected');
      if (nextMs >= giveUpMs || (allDown && nextMs >= startedMs + this.#options.unreachableTimeoutMs)) {
        throw errorOf(call.doing, failures, mayHaveSucceeded);
      }
      await pause(delayMs, call.signal);
    }
  }
}

/** A function, because TypeScript would otherwise assume that the value does not change. */
function isAborted({ signal }: CallDescription): boolean {
  return signal?.aborted ?? false;
}

function aborted(call: CallDescription): JournalClientError {
  return new JournalClientError('aborted', `${call.doing}: cancelled by the caller`, {
    cause: call.signal?.reason,
  });
}
