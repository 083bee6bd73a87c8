/** The part of a server that has the connections: TLS, HTTP and their guards. A worker has one too. */
import { constants } from 'node:crypto';
import { createSecureServer, createServer } from 'node:http2';
import type {
  Http2SecureServer,
  Http2Server,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
  ServerOptions,
} from 'node:http2';
import type { Socket } from 'node:net';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import type { CallStream } from '../calls/call-stream.ts';
import type { TlsContext, TlsExtras, TlsOptions } from '../options.ts';
import { peerName, type ConnectionAcceptor } from './connection-acceptor.ts';
import { Http1Server, usesHttp1 } from './http1.ts';
import { KeepAlive, type KeepAliveTimings } from './keepalive.ts';
import { RapidResetGuard, type FloodReason } from './rapid-reset-guard.ts';
import { SlowReaderGuard } from './slow-reader-guard.ts';

/** See `RpcServerOptions`. Workers get them as a message. */
export interface FrontSettings {
  readonly tls: TlsOptions | undefined;
  readonly tlsExtras: TlsExtras | undefined;
  readonly servesHttp1: boolean;
  /** Only HTTP/1.1 without TLS, and one request per connection. */
  readonly isPlain?: boolean;
  /** Compresses the headers of each response separately. That saves memory for each connection. */
  readonly forgetsHeaders?: boolean;
  readonly timings: KeepAliveTimings;
  readonly maxStreams: number;
  readonly maxSessionMemoryBytes: number;
  readonly maxHeaderBytes: number;
  readonly stallTimeoutMs: number;
}

export interface FrontListener {
  onCall(stream: CallStream, headers: IncomingHttpHeaders): void;
  /** The connection is closed right afterwards. */
  onFlood(socket: Socket, reason: FloodReason | 'stalled'): void;
  onHandshakeFailure(error: Error, socket: Socket): void;
  /** Returns true if the server may hang. Clients then get no pings, which they would take for a sign of its life. */
  isSilent?(): boolean;
}

const MIB = 1024 * 1024;
/** How many streams a client may reset per second on average. */
const RESETS_PER_SECOND = 33;
/** More resets than any client sends, so that node:http2 never acts on them. */
const RESETS_UNCOUNTED = 2 ** 31;

export class Front {
  readonly server: Http2Server | Http2SecureServer;
  readonly #listener: FrontListener;
  readonly #acceptor: ConnectionAcceptor;
  /** Open connections and their names. A closed session no longer has its name. */
  readonly #sessions = new Map<ServerHttp2Session, string>();
  readonly #keepAlive: KeepAlive;
  readonly #rapidResetGuard: RapidResetGuard;
  readonly #slowReaderGuard: SlowReaderGuard;
  readonly #http1: Http1Server;
  #contexts: ReadonlyMap<string, SecureContext>;

  constructor(settings: FrontSettings, acceptor: ConnectionAcceptor, listener: FrontListener) {
    const { maxStreams, maxHeaderBytes, stallTimeoutMs, timings } = settings;
    this.#listener = listener;
    this.#acceptor = acceptor;
    this.#keepAlive = new KeepAlive(
      timings,
      (session) => acceptor.drop(this.#sessions.get(session) ?? ''),
      () => listener.isSilent?.() === true,
    );
    // A client can cancel all of its open streams at once without being treated as a flood.
    const resets = { streamsMax: maxStreams, resetsBurst: maxStreams, resetsPerSecond: RESETS_PER_SECOND };
    this.#rapidResetGuard = new RapidResetGuard(resets, ({ socket }, why) => listener.onFlood(socket, why));
    this.#slowReaderGuard = new SlowReaderGuard(stallTimeoutMs, ({ socket }) =>
      listener.onFlood(socket, 'stalled'),
    );
    this.#http1 = new Http1Server({
      maxHeaderBytes,
      stallTimeoutMs,
      keepsConnections: settings.isPlain !== true,
      onCall: (stream, headers) => listener.onCall(stream, headers),
    });
    this.#contexts = contextsOf(settings.tlsExtras);
    this.server = this.#createServer(settings);
    if (settings.servesHttp1) this.#serveHttp1(settings);
    acceptor.receive(this.server);
    this.server.on('tlsClientError', (error: Error, socket: Socket) =>
      listener.onHandshakeFailure(error, socket),
    );
    this.server.on('session', (session: ServerHttp2Session) => this.#onSession(session));
    this.server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) =>
      this.#onStream(stream, headers),
    );
    this.server.on('sessionError', ignore);
  }

  /** The number of open connections with HTTP/2. */
  get connections(): number {
    return this.#sessions.size;
  }

  renewTls(tls: TlsContext, extras: TlsExtras | undefined): void {
    if ('setSecureContext' in this.server) this.server.setSecureContext({ ...tls, ...cheapHandshakes(tls) });
    if (extras !== undefined) this.#contexts = contextsOf(extras);
  }

  /** Lets each connection end with its open calls. */
  close(): void {
    this.#acceptor.close();
    this.#http1.close();
    for (const session of this.#sessions.keys()) session.close();
  }

  /** Closes connections at once, with all of their calls. */
  destroy(isMeant: (socket: Socket) => boolean): void {
    for (const session of this.#sessions.keys())
      if (!session.destroyed && isMeant(session.socket)) session.destroy();
    for (const socket of this.#http1.sockets) if (isMeant(socket)) socket.destroy();
  }

  #createServer(settings: FrontSettings): Http2Server | Http2SecureServer {
    const { tls, maxStreams } = settings;
    const options: ServerOptions = {
      // node:http2 counts all queued data as memory of the session, and refuses new streams above the limit. Shared
      // messages need less than 2 MiB per stream in addition.
      maxSessionMemory: settings.maxSessionMemoryBytes / MIB + 2 * maxStreams,
      // `RapidResetGuard` counts resets per address. node:http2 would only end the connection.
      streamResetBurst: RESETS_UNCOUNTED,
      streamResetRate: RESETS_UNCOUNTED,
      ...(settings.forgetsHeaders === true && { maxDeflateDynamicTableSize: 0 }),
      settings: { maxConcurrentStreams: maxStreams, maxHeaderListSize: settings.maxHeaderBytes },
    };
    if (tls === undefined) return createServer(options);
    const byName: TlsOptions = { SNICallback: (name, done) => done(null, this.#contexts.get(name)) };
    return createSecureServer({
      ...options,
      ...cheapHandshakes(tls),
      ...(settings.tlsExtras === undefined ? {} : byName),
      ...tls,
      allowHTTP1: false,
      ...(settings.servesHttp1 ? { ALPNCallback: protocolOf } : {}),
      handshakeTimeout: settings.timings.greetingMs,
    });
  }

  /** Must run before the acceptor takes over the connections. */
  #serveHttp1({ tls, isPlain = false }: FrontSettings): void {
    const { server } = this;
    if (tls !== undefined) {
      // node:http2 takes every selected protocol except http/1.1 for HTTP/2.
      server.prependListener('secureConnection', (socket: Socket) => {
        if ('alpnProtocol' in socket && socket.alpnProtocol === 'http/1.0') socket.alpnProtocol = false;
      });
      server.on('unknownProtocol', (socket: Socket) => this.#http1.accept(socket));
      return;
    }
    const listeners = server.listeners('connection');
    server.removeAllListeners('connection');
    server.on('connection', (socket: Socket) => {
      if (isPlain || usesHttp1(socket)) this.#http1.accept(socket);
      else for (const listener of listeners) Reflect.apply(listener, server, [socket]);
    });
  }

  #onSession(session: ServerHttp2Session): void {
    this.#sessions.set(session, peerName(session.socket));
    this.#keepAlive.add(session);
    this.#rapidResetGuard.add(session);
    session.on('error', ignore);
    session.on('close', () => {
      this.#keepAlive.delete(session);
      this.#rapidResetGuard.delete(session);
      this.#slowReaderGuard.delete(session);
      this.#sessions.delete(session);
    });
  }

  #onStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    stream.on('error', ignore);
    const session = stream.session as ServerHttp2Session | undefined;
    if (session === undefined) return;
    this.#rapidResetGuard.opened(session, stream, () => {
      this.#guard(session, stream);
      this.#listener.onCall(stream, headers);
    });
  }

  /** In `#onStream`, the listener would keep the headers in memory. */
  #guard(session: ServerHttp2Session, stream: ServerHttp2Stream): void {
    this.#keepAlive.opened(session);
    this.#slowReaderGuard.opened(session, stream);
    stream.on('close', () => {
      this.#slowReaderGuard.closed(session, stream);
      this.#keepAlive.closed(session);
      this.#rapidResetGuard.closed(session, stream);
    });
  }
}

/**
 * Session tickets cost a fifth of a connection, and a machine that boots has none to present. All ciphers of TLS 1.3 are
 * safe, so the client can choose its fastest one.
 */
function cheapHandshakes({ minVersion }: TlsContext): SecureContextOptions {
  return { secureOptions: constants.SSL_OP_NO_TICKET, honorCipherOrder: minVersion !== 'TLSv1.3' };
}

function contextsOf(extras: TlsExtras | undefined): ReadonlyMap<string, SecureContext> {
  const contexts = Object.entries(extras?.byServerName ?? {});
  return new Map(contexts.map(([name, context]) => [name, createSecureContext(context)]));
}

/** Selects the protocol during the TLS handshake. Without a common one, the handshake fails. */
function protocolOf({ protocols }: { readonly protocols: readonly string[] }): string | undefined {
  return ['h2', 'http/1.1', 'http/1.0'].find((protocol) => protocols.includes(protocol));
}

function ignore(): void {
  // Node closes a session or stream after its error, and the server handles the close.
}
