/**
 * The port for boots without TLS: iPXE and cloud-init have no client certificates. It identifies a node by its IP address.
 * Every user of a node has this address, so the port serves only files that every user may read.
 */
import { status } from '@grpc/grpc-js';
import { respondStatus, RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import { listenWithoutTls } from '@pact-journal/rpc-server/internal/plain';
import type { WorkerOptions } from '@pact-journal/rpc-server/internal/network';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import {
  inNetworks,
  type AddressIndex,
  holdRequest,
  PART_PATHS,
  type HttpBoots,
} from '@pact-journal/fleet/internal/server';
import type { Address } from '../../config/index.ts';
import { REQUEST_HEADERS_BYTES_MAX, REQUEST_TIMEOUT_MS, type HttpEndpoint } from '../health/http.ts';
import type { ServerMember } from '../member.ts';
import { limitsOf, plainPlaces, plainWaitingPlaces } from '../rpc/port-limits.ts';

export interface PlainPortOptions {
  readonly member: ServerMember;
  readonly address: Address;
  readonly httpBoots: HttpBoots;
  readonly addresses: AddressIndex;
  readonly workers: WorkerOptions | undefined;
  /** How long a boot may take, in milliseconds. */
  readonly maxDurationMs: number;
}

const SELF_PATH = /^\/boot\/self(?:\/|\.(?:tar|cpio)\b)/u;
/** iPXE writes colons, also encoded ones, or hyphens. */
const MAC_IN_PATH = /(?<=^\/boot\/)[\da-f]{2}(?:(?::|%3a|-)[\da-f]{2}){5}(?=\/|\.(?:tar|cpio)\b)/iu;

/** Starts to listen. Rejects with the system error if it cannot. */
export async function listenPlain(options: PlainPortOptions): Promise<HttpEndpoint> {
  const { address, maxDurationMs, workers } = options;
  const { config, security } = options.member;
  const limits = limitsOf(plainPlaces(config));
  const close = await listenWithoutTls(address, {
    ...limits,
    maxDurationMs,
    maxWaiting: plainWaitingPlaces(),
    workers,
    maxHeaderBytes: REQUEST_HEADERS_BYTES_MAX,
    isExempt: (peer) => limits.isExempt?.(peer) === true || isCache(peer, options),
    handshakeTimeoutMs: REQUEST_TIMEOUT_MS,
    onRefused: security.tooManyConnections('boot port'),
    handle: (request, proven) => {
      const isPart = config.listen.bootCaches.length > 0 && request.path.startsWith(PART_PATHS);
      (isPart ? servePart : serve)(request, request.header(':method'), options, proven);
    },
  });
  return { close };
}

function serve(
  exchange: HttpExchange,
  method: string | undefined,
  { httpBoots, addresses, member }: PlainPortOptions,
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
    member.security.refused({ reason: 'scopeForbidden', method: `(GET ${path})`, address });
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
        Object.defineProperty(exchange, 'path', { value: path.replace(MAC_IN_PATH, 'self') });
      use(nodeId);
    });
  };
  const isAllowed = (nodeId: string): boolean => addresses.declares(nodeId, address);
  // The address can belong to another node after the member has caught up.
  withOwnNode((ownNode) => holdRequest(member, exchange, ownNode, isAllowed, () => withOwnNode(send)));
}

const isCache = (address: string, { member }: PlainPortOptions): boolean =>
  inNetworks(member.config.listen.bootCaches)(address);

function servePart(
  exchange: HttpExchange,
  method: string | undefined,
  options: PlainPortOptions,
  proven: () => void,
): void {
  const { httpBoots, member } = options;
  const { address = '', path } = exchange;
  if (method !== 'GET' && method !== 'HEAD')
    return respondStatus(exchange, { code: status.NOT_FOUND, message: `use GET for ${PART_PATHS}` });
  if (!isCache(address, options)) {
    member.security.refused({ reason: 'scopeForbidden', method: `(GET ${path})`, address });
    const message = `${address} is not a cache: add it to listen.boot_caches`;
    return respondStatus(exchange, { code: status.PERMISSION_DENIED, message });
  }
  proven();
  httpBoots.servePart(exchange);
}
