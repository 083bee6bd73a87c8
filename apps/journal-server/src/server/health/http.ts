/** The HTTP port for monitoring: health, readiness, metrics, the addresses of the members, and the console. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { ConnectionAcceptor, peerName } from '@pact-journal/rpc-server';
import type { PortCertificate } from '@pact-journal/journal-auth/internal/tls';
import { inNetworks } from '@pact-journal/fleet/internal/server';
import { isLoopback, type Address } from '../../config/index.ts';
import { limitsOf } from '../rpc/port-limits.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface TextAnswer extends HttpAnswer {
  readonly body: string;
}

export type HttpRoute = () => HttpAnswer | Promise<HttpAnswer>;

export function json(status: number, body: unknown): TextAnswer {
  return { status, contentType: 'application/json', body: `${JSON.stringify(body)}\n` };
}

/** Time limit for a complete request, in milliseconds. It also ends slow requests that make progress. */
export const REQUEST_TIMEOUT_MS = 5_000;
export const REQUEST_HEADERS_BYTES_MAX = 8_192;
/** A client could otherwise send many requests at once, and read no response. */
export const CONNECTION_REQUESTS_MAX = 1;
/** Maximum number of connections that wait to be accepted. Beyond it, a client waits one second and tries again. */
const BACKLOG = 4_096;
/** How often Node checks for late requests, in milliseconds. */
const LATENESS_MS = 1_000;
/** Time for running responses when the server closes, in milliseconds. */
const CLOSE_MS = 500;

export interface HttpOptions {
  readonly address: Address;
  readonly routes: ReadonlyMap<string, HttpRoute>;
  /** Answers requests for other paths. Returns undefined if there is no such path. */
  readonly more?: (request: IncomingMessage) => Promise<HttpAnswer> | undefined;
  /** If it is set, clients can also use TLS. */
  readonly certificate?: PortCertificate | undefined;
  /** Paths that only this machine can read. */
  readonly local?: ReadonlySet<string>;
  /** Maximum number of simultaneous connections. */
  readonly maxConnections: number;
  /** Total size of the headers of a request. The default is too small for tokens with many groups. */
  readonly maxHeaderBytes?: number;
  /** Addresses or networks to which no limit per address applies. */
  readonly gateways?: readonly string[];
  /** Called for each connection that is refused because there are too many. Must not throw. */
  readonly onConnectionRefused: (address: string | undefined) => void;
  /** Called for each request from another machine for one of the `local` paths. Must not throw. */
  readonly onNotLocal: (path: string, address: string | undefined) => void;
}

export interface HttpEndpoint {
  /** Stops accepting connections, finishes running responses, and drops idle connections. */
  close(): Promise<void>;
  /** Uses another certificate for new connections. */
  renewTls?(certificate: PortCertificate): void;
}

/** Starts the server for GET and HEAD requests. Rejects with the system error if it cannot listen. */
export async function listenHttp(options: HttpOptions): Promise<HttpEndpoint> {
  const { address, maxConnections, onConnectionRefused } = options;
  const acceptor = new ConnectionAcceptor({
    ...limitsOf(maxConnections),
    isGateway: inNetworks(options.gateways ?? []),
    handshakeTimeoutMs: REQUEST_TIMEOUT_MS,
    onRefused: onConnectionRefused,
  });
  const limits = {
    requestTimeout: REQUEST_TIMEOUT_MS,
    headersTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: LATENESS_MS,
    maxHeaderSize: options.maxHeaderBytes ?? REQUEST_HEADERS_BYTES_MAX,
  };
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    acceptor.proven(peerName(request.socket));
    void respond(request, response, options);
  };
  const server = createServer(limits, onRequest);
  const { certificate } = options;
  const tlsServer = certificate && createTlsServer({ ...limits, ...certificate }, onRequest);
  for (const each of [server, ...(tlsServer === undefined ? [] : [tlsServer])]) {
    each.maxRequestsPerSocket = CONNECTION_REQUESTS_MAX;
    each.setTimeout(2 * REQUEST_TIMEOUT_MS); // Ends clients that do not read the response.
  }
  if (tlsServer !== undefined) passHandshakes(server, tlsServer);
  acceptor.receive(server);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: address.host, port: address.port, backlog: BACKLOG }, resolve);
  });
  // The client repeats a connection that was not accepted.
  server.on('error', () => undefined);
  return {
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      acceptor.close();
      server.closeIdleConnections();
      setTimeout(() => {
        acceptor.drop();
      }, CLOSE_MS).unref();
      await closed;
    },
    renewTls: (renewed) => tlsServer?.setSecureContext(renewed),
  };
}

/** The first byte of a TLS handshake. HTTP begins with a letter. */
const HANDSHAKE = 0x16;

/** Lets clients use HTTP and HTTPS on the same port. Must run before the acceptor takes over the connections. */
function passHandshakes(server: Server, tlsServer: TlsServer): void {
  const listeners = server.listeners('connection');
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const data = socket.read() as Buffer | null;
    if (data !== null) socket.unshift(data);
    if (data?.[0] === HANDSHAKE) tlsServer.emit('connection', socket);
    else for (const listener of listeners) Reflect.apply(listener, server, [socket]);
  });
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  options: HttpOptions,
): Promise<void> {
  const answer = await answerTo(request, options).catch((error: unknown) =>
    json(500, { error: error instanceof Error ? error.message : 'failed' }),
  );
  const headers = {
    'content-type': answer.contentType,
    'content-length': Buffer.byteLength(answer.body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    // Idle connections would block other clients.
    connection: 'close',
    ...answer.headers,
  };
  response.writeHead(answer.status, answer.status === 405 ? { ...headers, allow: 'GET, HEAD' } : headers);
  response.end(request.method === 'HEAD' ? undefined : answer.body);
}

async function answerTo(
  request: IncomingMessage,
  { routes, more, local, onNotLocal }: HttpOptions,
): Promise<HttpAnswer> {
  const path = (request.url ?? '/').split('?', 1)[0] ?? '/';
  const route = routes.get(path);
  if (route === undefined) {
    const answer = await more?.(request);
    return answer ?? json(404, { error: `there is ${['/', ...routes.keys()].join(', ')} here` });
  }
  const { remoteAddress } = request.socket;
  if (local?.has(path) === true && !isThisMachine(remoteAddress)) {
    onNotLocal(path, remoteAddress);
    return json(403, { error: `${path} is only available on this machine` });
  }
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return json(405, { error: `${path} answers GET` });
  return route();
}

/** Returns true if the source address belongs to this machine. */
export function isThisMachine(remoteAddress = ''): boolean {
  const address = remoteAddress.replace(/^::ffff:/, '');
  if (isLoopback(address)) return true;
  return Object.values(networkInterfaces()).some((own) => own?.some((each) => each.address === address));
}
