/** Decides about each call, and passes it to its method. It does not matter which process has the connection. */
import type { IncomingHttpHeaders } from 'node:http2';
import type { Admission, Admitted } from '../admission.ts';
import { FairQueue } from '../fair-queue.ts';
import type { RpcMethod, RpcServerOptions } from '../options.ts';
import { CODES, RpcError, statusOf } from '../status.ts';
import type { CallStatus } from '../status.ts';
import type { CallConnection, CallStream } from './call-stream.ts';
import { Deadlines } from './deadlines.ts';
import type { Expiring } from './deadlines.ts';
import { serveDuplex } from './duplex.ts';
import { GetRequest, isAnswered, respondStatus } from './get.ts';
import type { CallHost } from './host.ts';
import { IncomingCall } from './incoming-call.ts';
import { respondPage } from './public-pages.ts';
import { IncompleteRequests } from './request.ts';
import { CALLER_MEMORY_BYTES, RequestMemory } from './request-memory.ts';
import { ResponseStream } from './response-stream.ts';
import { reportEnd, serveStream } from './server-stream.ts';
import { serveUnary } from './unary.ts';

const DEADLINE_PASSED = new RpcError(CODES.deadlineExceeded, 'the deadline has passed');
const EXPIRED = new RpcError(
  CODES.unauthenticated,
  'the credentials that this call was begun with have expired: call again with new ones',
);
/** How late the server may end a stream whose credentials have expired, in ms. */
const EXPIRY_SWEEP_MS = 500;
/** How long unary calls may begin in one turn of the event loop, in ms. */
const CALLS_SLICE_MS = 1;
/**
 * How many unary calls of one caller run at the same time. More would not help: all of them wait for the same fsync.
 */
const CALLS_PER_CALLER = 128;

const RETRY_AFTER_KEY = 'retry-after-ms';
/** The average time after which a client should return to a full server, in ms. */
const RETRY_AFTER_MS = 5_000;

const noPlace = (): RpcError =>
  new RpcError(
    CODES.resourceExhausted,
    'this server has too many connections: try another one, or again later',
    {
      [RETRY_AFTER_KEY]: String(Math.round(RETRY_AFTER_MS * (0.5 + Math.random()))),
    },
  );

const ANYBODY = { type: 'admitted', identity: undefined, expiresAtMs: Infinity } as const;

export class Dispatcher<Identity> {
  readonly #options: RpcServerOptions<Identity>;
  readonly #methods: ReadonlyMap<string, RpcMethod<Identity>>;
  readonly #keeps: (connection: CallConnection) => boolean;
  readonly #calls: CallHost;
  readonly #expiries = new Deadlines<Expiring>((call) => call.expire(EXPIRED), EXPIRY_SWEEP_MS);

  /** `keeps` is called for each admitted call, and returns false if its connection has no place. */
  constructor(
    options: RpcServerOptions<Identity>,
    maxSessionMemoryBytes: number,
    keeps: (connection: CallConnection) => boolean,
  ) {
    this.#options = options;
    this.#methods = new Map(Object.entries(options.methods));
    this.#keeps = keeps;
    this.#calls = {
      deadlines: new Deadlines<Expiring>((call) => call.expire(DEADLINE_PASSED)),
      queue: new FairQueue({
        sliceMs: CALLS_SLICE_MS,
        maxUnderWayPerCaller: CALLS_PER_CALLER,
        restsAfterLongWork: true,
      }),
      memory: new RequestMemory({
        maxConnectionBytes: maxSessionMemoryBytes,
        maxCallerBytes: options.maxCallerMemoryBytes ?? CALLER_MEMORY_BYTES,
      }),
      incomplete: new IncompleteRequests(options.messageTimeoutMs),
      statusOf: options.statusOf ?? statusOf,
    };
  }

  begin(stream: CallStream, headers: IncomingHttpHeaders): void {
    const { admit, onNotGrpc, publicPages } = this.#options;
    const { session } = stream;
    if (session === undefined) return;
    if (respondPage(publicPages, stream, headers)) return;
    const refusal = this.#isGet(headers) ? undefined : httpRefusal(headers, session);
    if (refusal !== undefined) {
      onNotGrpc?.(headers[':method'] ?? '', session.socket.remoteAddress);
      return refuseHttp(stream, refusal);
    }
    if (admit === undefined) return this.#serve(stream, headers, ANYBODY);
    const admission = admit({
      path: headers[':path'] ?? '',
      headers,
      socket: session.socket,
      peer: session.peer,
    });
    if (!(admission instanceof Promise)) return this.#decided(stream, headers, admission);
    admission.then(
      (decision) => this.#decided(stream, headers, decision),
      (error: unknown) => this.#refuse(stream, headers, statusOf(error)),
    );
  }

  #decided(stream: CallStream, headers: IncomingHttpHeaders, admission: Admission<Identity>): void {
    if (admission.type === 'refused') return this.#refuse(stream, headers, admission.status);
    const { release } = admission;
    if (stream.closed || stream.destroyed) return release?.();
    if (release !== undefined) stream.on('close', release);
    this.#serve(stream, headers, admission);
  }

  #serve(
    stream: CallStream,
    headers: IncomingHttpHeaders,
    { identity, share, expiresAtMs }: Admitted<Identity | undefined>,
  ): void {
    const session = stream.session;
    if (session !== undefined && !this.#keeps(session)) return this.#refuse(stream, headers, noPlace());
    if (this.#isGet(headers))
      return this.#serveGet(
        new GetRequest(stream, headers, { identity, share, incomplete: this.#calls.incomplete }),
        expiresAtMs,
      );
    const path = headers[':path'] ?? '';
    const method = this.#methods.get(path);
    const response = new ResponseStream(stream, share);
    if (method === undefined)
      return response.end(
        new RpcError(CODES.unimplemented, `The server does not implement the method ${path}`),
      );
    if (method.type === 'serverStream' && method.onEnd !== undefined)
      reportEnd(response, (end) => method.onEnd?.(end));
    let call: IncomingCall<Identity>;
    try {
      call = new IncomingCall(response, headers, identity);
    } catch (error) {
      return response.end(statusOf(error));
    }
    switch (method.type) {
      case 'unary':
        return serveUnary(stream, method, call, response, this.#calls);
      case 'serverStream':
        serveStream(stream, method, call, response, this.#calls);
        // Most streams end before their credentials expire.
        if (expiresAtMs < Date.now() + (method.maxDurationMs ?? Infinity))
          this.#expireAt(expiresAtMs, response, response);
        return;
      case 'duplex':
        this.#expireAt(expiresAtMs, response, serveDuplex(stream, method, call, response, this.#calls));
    }
  }

  #isGet(headers: IncomingHttpHeaders): boolean {
    const { get } = this.#options;
    const [method, path] = [headers[':method'], headers[':path']];
    return get !== undefined && isAnswered(method) && path?.startsWith(get.prefix) === true;
  }

  #refuse(stream: CallStream, headers: IncomingHttpHeaders, status: CallStatus): void {
    if (this.#isGet(headers))
      respondStatus(
        new GetRequest<Identity>(stream, headers, {
          identity: undefined,
          incomplete: this.#calls.incomplete,
        }),
        status,
        Number(status.trailers[RETRY_AFTER_KEY]) || undefined,
      );
    else new ResponseStream(stream).end(status);
  }

  #serveGet(request: GetRequest<Identity>, expiresAtMs: number): void {
    const { get } = this.#options;
    if (get === undefined) return;
    const { deadlines } = this.#calls;
    deadlines.set(request, performance.now() + Math.min(get.maxDurationMs, expiresAtMs - Date.now()));
    request.onceClosed(() => deadlines.delete(request));
    get.handle(request);
  }

  /** Ends the call when its credentials expire. */
  #expireAt(expiresAtMs: number, response: ResponseStream, call: Expiring): void {
    this.#expiries.setUntilClosed(response, call, performance.now() + expiresAtMs - Date.now());
  }
}

function refuseHttp(stream: CallStream, status: number): void {
  const isVersion = status === VERSION_NOT_SUPPORTED;
  const headers = isVersion ? { 'content-type': 'text/plain' } : {};
  stream.respond({ ':status': status, ...headers }, { endStream: !isVersion });
  if (isVersion) stream.end('use HTTP/2 for this request\n');
  stream.resume();
}

const VERSION_NOT_SUPPORTED = 505;

/**
 * Returns the HTTP status for a request that is not a gRPC call (gRPC over HTTP/2, Requests), or undefined if it is
 * one.
 */
function httpRefusal(headers: IncomingHttpHeaders, { isHttp1 }: CallConnection): number | undefined {
  if (isHttp1 === true) return VERSION_NOT_SUPPORTED;
  if (headers[':method'] !== 'POST') return 405;
  const contentType = headers['content-type'] ?? '';
  return /^application\/grpc(\+proto)?\s*(;|$)/i.test(contentType) ? undefined : 415;
}
