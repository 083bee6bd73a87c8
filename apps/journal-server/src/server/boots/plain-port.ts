/**
 * The port for boots without TLS: iPXE and cloud-init have no client certificates. It identifies a node by its IP address.
 * Every user of a node has this address, so the port serves only files that every user may read.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { status } from '@grpc/grpc-js';
import {
  ConnectionAcceptor,
  pathOf,
  peerName,
  respondStatus,
  RpcError,
  sendPieces,
  type HttpExchange,
} from '@pact-journal/rpc-server';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { Address } from '../../config/index.ts';
import { inNetworks } from '../rpc/networks.ts';
import {
  CONNECTION_REQUESTS_MAX,
  REQUEST_HEADERS_BYTES_MAX,
  REQUEST_TIMEOUT_MS,
  type HttpEndpoint,
} from '../health/http.ts';
import { limitsOf } from '../rpc/port-limits.ts';
import type { AddressIndex } from './address-index.ts';
import type { BootHold } from './boot-hold.ts';
import { PART_PATHS, type HttpBoots } from './http-boots.ts';
import { PlainQueue } from './plain-queue.ts';

export interface PlainPortOptions {
  readonly address: Address;
  readonly httpBoots: HttpBoots;
  readonly bootHold: BootHold;
  readonly addresses: AddressIndex;
  /** The addresses and networks of the caches that may fetch public parts. */
  readonly caches: readonly string[];
  readonly security: Pick<Security, 'refused' | 'tooManyConnections'>;
  readonly maxConnections: number;
  /** Connections that can wait for a place. */
  readonly maxWaiting: number;
  /** How long a boot may take, in milliseconds. */
  readonly maxDurationMs: number;
}

/** Maximum number of connections that wait to be accepted. */
const BACKLOG = 4_096;
const LISTENERS_MAX = 20;
/** A client that reads nothing for this long loses its connection. In milliseconds. */
const STALL_MS = 30_000;
const SELF_PATH = /^\/boot\/self(?:\/|\.(?:tar|cpio)\b)/u;
/** iPXE writes colons, also encoded ones, or hyphens. */
const MAC_IN_PATH = /(?<=^\/boot\/)[\da-f]{2}(?:(?::|%3a|-)[\da-f]{2}){5}(?=\/|\.(?:tar|cpio)\b)/iu;

/** Starts to listen. Rejects with the system error if it cannot. */
export async function listenPlain(options: PlainPortOptions): Promise<HttpEndpoint> {
  const { address, maxConnections, security, maxDurationMs } = options;
  const limits = limitsOf(maxConnections);
  const queue = new PlainQueue(options.maxWaiting);
  const acceptor = new ConnectionAcceptor({
    ...limits,
    elsewhere: queue,
    isExempt: (peer) => limits.isExempt?.(peer) === true || isCache(peer, options),
    handshakeTimeoutMs: REQUEST_TIMEOUT_MS,
    onRefused: security.tooManyConnections('boot port'),
  });
  const server = createServer(
    {
      requestTimeout: REQUEST_TIMEOUT_MS,
      headersTimeout: REQUEST_TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
      maxHeaderSize: REQUEST_HEADERS_BYTES_MAX,
    },
    (request, response) => {
      const late = setTimeout(() => request.socket.destroy(), maxDurationMs).unref();
      response.once('close', () => {
        clearTimeout(late);
      });
      const exchange = new PlainExchange(request, response);
      const isPart = options.caches.length > 0 && exchange.path.startsWith(PART_PATHS);
      (isPart ? servePart : serve)(exchange, request.method, options, () => {
        acceptor.proven(peerName(request.socket));
      });
    },
  );
  server.maxRequestsPerSocket = CONNECTION_REQUESTS_MAX;
  server.setTimeout(STALL_MS);
  acceptor.receive(server);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: address.host, port: address.port, backlog: BACKLOG }, resolve);
  });
  server.on('error', () => undefined); // The client repeats a connection that was not accepted.
  return {
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      queue.close();
      acceptor.close();
      acceptor.drop();
      await closed;
    },
  };
}

function serve(
  exchange: PlainExchange,
  method: string | undefined,
  { httpBoots, bootHold, addresses, security }: PlainPortOptions,
  proven: () => void,
): void {
  const { address = '', path } = exchange;
  if (method === 'POST' && path.startsWith(BOOT_PATHS)) {
    // Every user of a node has its address, and could report in its name.
    const message = 'this port accepts no reports: use the client port with the certificate of the node';
    respondStatus(exchange, { code: status.PERMISSION_DENIED, message });
    return;
  }
  if ((method !== 'GET' && method !== 'HEAD') || !path.startsWith(BOOT_PATHS)) {
    respondStatus(exchange, { code: status.NOT_FOUND, message: `this port only answers GET ${BOOT_PATHS}` });
    return;
  }
  const macAddress = MAC_IN_PATH.exec(path)?.[0].toLowerCase().replaceAll(/%3a|-/gu, ':');
  const authorize = (nodeId: string): void => {
    if (addresses.declares(nodeId, address)) {
      proven();
      return;
    }
    security.refused({ reason: 'scopeForbidden', method: `(GET ${path})`, address });
    const [name, which] =
      macAddress !== undefined
        ? ['NODE', `a node with the MAC address ${macAddress}`]
        : nodeId === 'self'
          ? ['NODE', 'exactly one node']
          : [nodeId, `node ${JSON.stringify(nodeId)}`];
    const declare = `pact-journal set network eth0 "ip=ADDRESS/LENGTH" --node ${name}`;
    const message = `${address} is not a declared address of ${which}: see ${declare}`;
    throw new RpcError(status.PERMISSION_DENIED, message);
  };
  const send = (ownNode?: string): void => {
    httpBoots.serve({ exchange, ownNode, share: address, authorize, onlyPublic: true });
  };
  const withOwnNode = (use: (ownNode?: string) => void): void => {
    if (macAddress === undefined && !SELF_PATH.test(path)) return use();
    void addresses.find(address).then((nodeId) => {
      // Anybody can name a MAC address, so the IP address still identifies the node.
      if (nodeId !== undefined && macAddress !== undefined && addresses.hasMacAddress(nodeId, macAddress))
        exchange.path = path.replace(MAC_IN_PATH, 'self');
      use(nodeId);
    });
  };
  const isAllowed = (nodeId: string): boolean => addresses.declares(nodeId, address);
  // The address can belong to another node after the member has caught up.
  withOwnNode((ownNode) => bootHold.request(exchange, ownNode, isAllowed, () => withOwnNode(send)));
}

const isCache = (address: string, { caches }: PlainPortOptions): boolean => inNetworks(caches)(address);

function servePart(
  exchange: HttpExchange,
  method: string | undefined,
  options: PlainPortOptions,
  proven: () => void,
): void {
  const { httpBoots, security } = options;
  const { address = '', path } = exchange;
  if (method !== 'GET' && method !== 'HEAD')
    return respondStatus(exchange, { code: status.NOT_FOUND, message: `use GET for ${PART_PATHS}` });
  if (!isCache(address, options)) {
    security.refused({ reason: 'scopeForbidden', method: `(GET ${path})`, address });
    const message = `${address} is not a cache: add it to listen.boot_caches`;
    return respondStatus(exchange, { code: status.PERMISSION_DENIED, message });
  }
  proven();
  httpBoots.servePart(exchange);
}

/** A request with HTTP/1.1. */
class PlainExchange implements HttpExchange {
  path: string;
  readonly address: string | undefined;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.path = pathOf(request.url);
    this.address = request.socket.remoteAddress;
    this.#request = request;
    this.#response = response;
    // A boot, its place and the sending of its pieces all listen to the end of the response.
    response.setMaxListeners(LISTENERS_MAX);
    response.on('error', () => undefined); // The client is gone, and the close is handled.
  }

  get closed(): boolean {
    return this.#response.destroyed;
  }

  header(name: string): string | undefined {
    const value = this.#request.headers[name];
    return Array.isArray(value) ? value[0] : value;
  }

  onceClosed(listener: () => void): void {
    this.#response.once('close', listener);
  }

  respond(code: number, headers: Readonly<Record<string, string>>, pieces: readonly Uint8Array[]): void {
    if (this.closed || this.#response.headersSent) return;
    // Idle connections would block other nodes.
    this.#response.writeHead(code, { ...headers, connection: 'close' });
    sendPieces(pieces, this.#response);
  }
}
