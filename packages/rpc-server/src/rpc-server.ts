import { createSecureServer, createServer } from 'node:http2';
import type {
  Http2SecureServer,
  Http2Server,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
  ServerOptions,
} from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import type { Admission, Admitted } from './admission.ts';
import { breakOff } from './calls/break-off.ts';
import { Deadlines } from './calls/deadlines.ts';
import type { Expiring } from './calls/deadlines.ts';
import { serveDuplex } from './calls/duplex.ts';
import { GetRequest, isAnswered, respondStatus } from './calls/get.ts';
import type { CallHost } from './calls/host.ts';
import { IncomingCall } from './calls/incoming-call.ts';
import { Http1Pages, respondPage, usesHttp1 } from './calls/public-pages.ts';
import { IncompleteRequests } from './calls/request.ts';
import { CALLER_MEMORY_BYTES, RequestMemory } from './calls/request-memory.ts';
import { ResponseStream } from './calls/response-stream.ts';
import { reportEnd, serveStream } from './calls/server-stream.ts';
import { serveUnary } from './calls/unary.ts';
import { ConnectionAcceptor, peerName } from './connections/connection-acceptor.ts';
import { KeepAlive } from './connections/keepalive.ts';
import { RapidResetGuard } from './connections/rapid-reset-guard.ts';
import type { FloodReason } from './connections/rapid-reset-guard.ts';
import { SlowReaderGuard } from './connections/slow-reader-guard.ts';
import { FairQueue } from './fair-queue.ts';
import type { RpcMethod, RpcServerOptions, RpcServerStats, TlsOptions } from './options.ts';
import { CODES, RpcError, statusOf } from './status.ts';
import type { CallStatus } from './status.ts';

const MIB = 1024 * 1024;
const DEADLINE_PASSED = new RpcError(CODES.deadlineExceeded, 'the deadline has passed');
const EXPIRED = new RpcError(
  CODES.unauthenticated,
  'the credentials that this call was begun with have expired: call again with new ones',
);
/** How late the server may end a stream whose credentials have expired, in ms. */
const EXPIRY_SWEEP_MS = 500;
/** How many streams a client may reset per second on average. */
const RESETS_PER_SECOND = 33;
/** More resets than any client sends, so that node:http2 never acts on them. */
const RESETS_UNCOUNTED = 2 ** 31;
/** How long unary calls may begin in one turn of the event loop, in ms. */
const CALLS_SLICE_MS = 1;
/**
 * How many unary calls of one caller run at the same time. More would not help: all of them wait for the same fsync.
 */
const CALLS_PER_CALLER = 128;

const ANYBODY = { type: 'admitted', identity: undefined, expiresAtMs: Infinity } as const;

/**
 * A gRPC server on node:http2. It decides about each call before it reads the request, and limits what each connection
 * and caller can use.
 */
export class RpcServer<Identity = unknown> {
  readonly #options: RpcServerOptions<Identity>;
  readonly #methods: ReadonlyMap<string, RpcMethod<Identity>>;
  readonly #server: Http2Server | Http2SecureServer;
  /** Open connections and their names. A closed session no longer has its name. */
  readonly #sessions = new Map<ServerHttp2Session, string>();
  readonly #keepAlive: KeepAlive;
  readonly #acceptor: ConnectionAcceptor;
  readonly #rapidResetGuard: RapidResetGuard;
  readonly #slowReaderGuard: SlowReaderGuard;
  readonly #calls: CallHost;
  readonly #expiries = new Deadlines<Expiring>((call) => call.expire(EXPIRED), EXPIRY_SWEEP_MS);
  #floods = 0;
  #stalls = 0;

  constructor(options: RpcServerOptions<Identity>) {
    this.#options = options;
    this.#methods = new Map(Object.entries(options.methods));
    const maxSessionMemoryBytes = options.maxSessionMemoryBytes ?? 64 * MIB;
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
    const handshakeTimeoutMs = options.handshakeTimeoutMs ?? 10_000;
    const timings = {
      intervalMs: options.keepAliveIntervalMs ?? 30_000,
      timeoutMs: options.keepAliveTimeoutMs ?? 20_000,
      greetingMs: handshakeTimeoutMs,
      idleMs: options.idleTimeoutMs ?? 900_000,
    };
    this.#keepAlive = new KeepAlive(timings, (session) => this.#acceptor.drop(this.#nameOf(session)));
    const streamsMax = options.maxStreamsPerConnection ?? 256;
    // A client can cancel all of its open streams at once without being treated as a flood.
    const resets = { streamsMax, resetsBurst: streamsMax, resetsPerSecond: RESETS_PER_SECOND };
    this.#rapidResetGuard = new RapidResetGuard(resets, (session, reason) => this.#onFlood(session, reason));
    this.#slowReaderGuard = new SlowReaderGuard(options.stallTimeoutMs ?? 30_000, (session) => {
      this.#stalls += 1;
      options.onFlood?.(session.socket.remoteAddress ?? '', 'stalled');
    });
    const { perAddress } = options;
    this.#acceptor = new ConnectionAcceptor({
      maxConnections: options.maxConnections ?? 32_768,
      ...(perAddress === undefined
        ? {}
        : { maxConnectionsPerAddress: perAddress.maxConnections, rates: perAddress }),
      handshakeTimeoutMs,
      onRefused: options.onConnectionRefused,
    });
    const serverOptions: ServerOptions = {
      // node:http2 counts all queued data as memory of the session, and refuses new streams above the limit. Shared
      // messages need less than 2 MiB per stream in addition.
      maxSessionMemory: maxSessionMemoryBytes / MIB + 2 * streamsMax,
      // `RapidResetGuard` counts resets per address. node:http2 would only end the connection.
      streamResetBurst: RESETS_UNCOUNTED,
      streamResetRate: RESETS_UNCOUNTED,
      settings: { maxConcurrentStreams: streamsMax, maxHeaderListSize: options.maxHeaderBytes ?? 16 * 1024 },
    };
    this.#server =
      options.tls === undefined
        ? createServer(serverOptions)
        : createSecureServer({
            ...serverOptions,
            ...options.tls,
            allowHTTP1: false,
            ...(options.publicPages === undefined ? {} : { ALPNCallback: protocolOf }),
            handshakeTimeout: handshakeTimeoutMs,
          });
    this.#servePages(options);
    this.#acceptor.receive(this.#server);
    this.#server.on('tlsClientError', (error: Error, socket: Socket) =>
      options.onHandshakeFailure?.(error, socket),
    );
    this.#server.on('session', (session: ServerHttp2Session) => this.#onSession(session));
    this.#server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) =>
      this.#onStream(stream, headers),
    );
    this.#server.on('sessionError', ignore);
  }

  /** Listens on a TCP port. Rejects if the address cannot be bound. */
  async listen(host: string, port: number): Promise<AddressInfo> {
    await this.#listen({ host, port });
    const address = this.#server.address();
    if (address === null || typeof address === 'string')
      throw new Error('assertion failed: a TCP listener has an address');
    return address;
  }

  /** Listens on a Unix socket. Rejects if the path cannot be bound. */
  listenLocal(path: string): Promise<void> {
    return this.#listen({ path });
  }

  /**
   * Stops accepting connections, and waits at most `graceMs` for open calls. Then drops the remaining connections. You
   * can call it twice.
   */
  async close(graceMs = 5_000): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#acceptor.close();
    for (const session of this.#sessions.keys()) session.close();
    const timer = setTimeout(() => {
      for (const session of this.#sessions.keys()) session.destroy();
      this.#acceptor.drop();
    }, graceMs);
    await closed;
    clearTimeout(timer);
  }

  /** Uses these certificates for new connections. Open connections keep the old ones. Only for a server with `tls`. */
  renewTls(tls: Pick<TlsOptions, 'key' | 'cert' | 'ca' | 'minVersion'>): void {
    if ('setSecureContext' in this.#server) this.#server.setSecureContext(tls);
  }

  /** Closes connections at once, with all of their calls. `isMeant` gets the socket that `admit` gets too. */
  closeConnections(isMeant: (socket: Socket) => boolean): void {
    for (const session of this.#sessions.keys())
      if (!session.destroyed && isMeant(session.socket)) session.destroy();
  }

  stats(): RpcServerStats {
    return {
      connections: this.#sessions.size,
      connectionsRefused: this.#acceptor.refused,
      floods: this.#floods,
      stalls: this.#stalls,
    };
  }

  async #listen(where: { readonly host: string; readonly port: number } | { readonly path: string }) {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({ ...where, backlog: 4_096 }, () => {
        this.#server.off('error', reject);
        this.#server.on('error', ignore);
        resolve();
      });
    });
  }

  /** Serves the public pages to clients with HTTP/1.1. Must run before the acceptor takes over the connections. */
  #servePages({ onNotGrpc, publicPages, tls }: RpcServerOptions<Identity>): void {
    if (publicPages === undefined) return;
    const http1 = new Http1Pages(publicPages, (method, address) => onNotGrpc?.(method, address));
    const server = this.#server;
    if (tls !== undefined) {
      server.on('unknownProtocol', (socket: Socket) => http1.accept(socket));
      return;
    }
    const listeners = server.listeners('connection');
    server.removeAllListeners('connection');
    server.on('connection', (socket: Socket) => {
      if (usesHttp1(socket)) http1.accept(socket);
      else for (const listener of listeners) Reflect.apply(listener, server, [socket]);
    });
  }

  #onSession(session: ServerHttp2Session): void {
    this.#sessions.set(session, peerName(session.socket));
    this.#keepAlive.add(session);
    this.#rapidResetGuard.add(session);
    session.on('error', ignore);
    session.once('close', () => {
      this.#keepAlive.delete(session);
      this.#rapidResetGuard.delete(session);
      this.#slowReaderGuard.delete(session);
      this.#sessions.delete(session);
    });
  }

  #nameOf(session: ServerHttp2Session): string {
    return this.#sessions.get(session) ?? '';
  }

  #onFlood({ socket }: ServerHttp2Session, reason: FloodReason): void {
    this.#options.onFlood?.(socket.remoteAddress ?? '', reason);
    if (reason !== 'flood') return;
    this.#floods += 1;
    this.#acceptor.flooded(socket.remoteAddress);
  }

  #onStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    stream.on('error', ignore);
    const session = stream.session as ServerHttp2Session | undefined;
    if (session === undefined) return;
    this.#rapidResetGuard.opened(session, stream, () => this.#begin(session, stream, headers));
  }

  #begin(session: ServerHttp2Session, stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const { admit, onNotGrpc, publicPages } = this.#options;
    this.#keepAlive.opened(session);
    this.#slowReaderGuard.opened(session, stream);
    stream.once('close', () => {
      this.#slowReaderGuard.closed(session, stream);
      this.#keepAlive.closed(session);
      this.#rapidResetGuard.closed(session, stream);
    });
    if (respondPage(publicPages, stream, headers)) return;
    const refusal = this.#isGet(headers) ? undefined : httpRefusal(headers);
    if (refusal !== undefined) {
      onNotGrpc?.(headers[':method'] ?? '', session.socket.remoteAddress);
      return refuseHttp(stream, refusal);
    }
    if (admit === undefined) return this.#serve(stream, headers, ANYBODY);
    const admission = admit({ path: headers[':path'] ?? '', headers, socket: session.socket });
    if (!(admission instanceof Promise)) return this.#decided(stream, headers, admission);
    admission.then(
      (decision) => this.#decided(stream, headers, decision),
      (error: unknown) => this.#refuse(stream, headers, statusOf(error)),
    );
  }

  #decided(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, admission: Admission<Identity>): void {
    if (admission.type === 'refused') return this.#refuse(stream, headers, admission.status);
    const { release } = admission;
    if (stream.closed || stream.destroyed) return release?.();
    if (release !== undefined) stream.once('close', release);
    this.#serve(stream, headers, admission);
  }

  #serve(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    { identity, share, expiresAtMs }: Admitted<Identity | undefined>,
  ): void {
    const session = stream.session as ServerHttp2Session | undefined;
    if (session !== undefined) this.#acceptor.proven(this.#nameOf(session));
    if (this.#isGet(headers))
      return this.#serveGet(
        new GetRequest(stream, headers, { identity, share, incomplete: this.#calls.incomplete }),
        expiresAtMs,
      );
    const path = headers[':path'] ?? '';
    const method = this.#methods.get(path);
    const response = new ResponseStream(stream, share);
    const { forward } = this.#options;
    if (method === undefined && forward !== undefined) {
      const forwarded = forward(stream, headers, identity, (code) => breakOff(stream, code));
      return this.#expireAt(expiresAtMs, response, forwarded);
    }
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

  #refuse(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, status: CallStatus): void {
    if (this.#isGet(headers))
      respondStatus(
        new GetRequest<Identity>(stream, headers, {
          identity: undefined,
          incomplete: this.#calls.incomplete,
        }),
        status,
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

/** Selects the protocol during the TLS handshake. Without a common one, the handshake fails. */
function protocolOf({ protocols }: { readonly protocols: readonly string[] }): string | undefined {
  return ['h2', 'http/1.1'].find((protocol) => protocols.includes(protocol));
}

function refuseHttp(stream: ServerHttp2Stream, status: number): void {
  stream.respond({ ':status': status }, { endStream: true });
  stream.resume();
}

function ignore(): void {
  // Node closes a session or stream after its error, and the server handles the close.
}

/**
 * Returns the HTTP status for a request that is not a gRPC call (gRPC over HTTP/2, Requests), or undefined if it is
 * one.
 */
function httpRefusal(headers: IncomingHttpHeaders): number | undefined {
  if (headers[':method'] !== 'POST') return 405;
  const contentType = headers['content-type'] ?? '';
  return /^application\/grpc(\+proto)?\s*(;|$)/i.test(contentType) ? undefined : 415;
}
