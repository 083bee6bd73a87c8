import type { SecureServerOptions } from 'node:http2';
import type { Socket } from 'node:net';
import type { Admit } from './admission.ts';
import type { DuplexMethod } from './calls/duplex.ts';
import type { GetOptions } from './calls/get.ts';
import type { PublicPages } from './calls/public-pages.ts';
import type { ServerStreamMethod } from './calls/server-stream.ts';
import type { UnaryMethod } from './calls/unary.ts';
import type { AddressLimits } from './connections/address-rate-limiter.ts';
import type { FloodReason } from './connections/rapid-reset-guard.ts';
import type { CallStatus } from './status.ts';

export type RpcMethod<Identity = unknown> =
  UnaryMethod<Identity> | ServerStreamMethod<Identity> | DuplexMethod<Identity>;

/** Maps paths to methods. A path is, for example, `/pact.journal.ConfigService/GetEntry`. */
export type RpcMethods<Identity = unknown> = Readonly<Record<string, RpcMethod<Identity>>>;

export interface RpcServerOptions<Identity = unknown> {
  readonly methods: RpcMethods<Identity>;
  /** Answers some GET, HEAD and POST requests, also with HTTP/1.1. `admit` decides about them too. Default: none. */
  readonly get?: GetOptions<Identity>;
  /** Pages for everyone, also for clients with HTTP/1.1. `admit` does not decide about them. Default: none. */
  readonly publicPages?: PublicPages;
  /** Uses TLS (h2 by ALPN) instead of plain HTTP/2 with prior knowledge. */
  readonly tls?: TlsOptions;
  /** @internal */
  readonly tlsExtras?: TlsExtras;
  /** Passes waves of connections to other processes. `tls` must then contain no function. @internal */
  readonly workers?: WorkerOptions;
  /** Decides about every call before its request is read. Default: accepts all calls. */
  readonly admit?: Admit<Identity>;
  /**
   * Returns the status for an error of a handler. Must not throw. Default: the status of an `RpcError`, and `INTERNAL`
   * without details for other errors.
   */
  readonly statusOf?: (error: unknown, path: string) => CallStatus;
  /** Connections that are open at the same time. The process needs as many file descriptors. Default 32,768. */
  readonly maxConnections?: number;
  /** Limits for one address. Default: none. */
  readonly perAddress?: AddressLimits;
  /** Streams that are open at the same time on one connection. Default 256. */
  readonly maxStreamsPerConnection?: number;
  /** The time between two pings of a connection, and how long the answer may take, in ms. Default 30,000 and 20,000. */
  readonly keepAliveIntervalMs?: number;
  readonly keepAliveTimeoutMs?: number;
  /**
   * Memory of one connection for incomplete requests and unsent responses, in bytes. Shared messages do not count.
   * Default 64 MiB.
   */
  readonly maxSessionMemoryBytes?: number;
  /** The same limit for all connections of one caller together, in bytes. Default 256 MiB. */
  readonly maxCallerMemoryBytes?: number;
  /** How long a request message may take to arrive, in ms. Then its call ends. Default 30,000. */
  readonly messageTimeoutMs?: number;
  /** The size of all headers of one call, in bytes. Default 16 KiB. */
  readonly maxHeaderBytes?: number;
  /**
   * How long a connection may take for each of these, in ms: its first byte, its TLS handshake, and its first frames.
   * Default 10,000.
   */
  readonly handshakeTimeoutMs?: number;
  /** How long a connection may be open without a stream, in ms. Then it is closed. Default 900,000. */
  readonly idleTimeoutMs?: number;
  /**
   * A client loses its connection if it reads less than 16 KiB of each waiting response in this time, in ms. Default
   * 30,000.
   */
  readonly stallTimeoutMs?: number;
  /** Called with the address of a client that loses its connection, and the reason. Must not throw. */
  readonly onFlood?: (address: string, reason: FloodReason | 'stalled') => void;
  /** Called with the address of each connection that is refused because there are too many. Must not throw. */
  readonly onConnectionRefused?: (address: string | undefined) => void;
  /** Called for each request that is not a gRPC call, with its HTTP method. Must not throw. */
  readonly onNotGrpc?: (httpMethod: string, address: string | undefined) => void;
  /** Called for each connection whose TLS handshake fails. {@link addressOf} returns its address. Must not throw. */
  readonly onHandshakeFailure?: (error: Error, socket: Socket) => void;
}

/** The certificates and keys of the server, and the requirements for client certificates. */
export type TlsOptions = Pick<
  SecureServerOptions,
  | 'key'
  | 'cert'
  | 'ca'
  | 'pfx'
  | 'passphrase'
  | 'requestCert'
  | 'rejectUnauthorized'
  | 'minVersion'
  | 'maxVersion'
  | 'ciphers'
  | 'SNICallback'
>;

export type TlsContext = Pick<TlsOptions, 'key' | 'cert' | 'ca' | 'minVersion'>;

export interface TlsExtras {
  /** Other certificates and authorities, for clients that send one of these server names. */
  readonly byServerName: Readonly<Record<string, TlsContext>>;
  /** The authorities that `admit` passes to `isIssuedBy`, as PEM. Workers check their signatures in advance. */
  readonly issuers: readonly string[];
}

export interface WorkerOptions {
  /** Workers start when they are needed, up to this number. */
  readonly maxWorkers: number;
  /** How many connections can wait for a worker without counting as open. Each needs a file descriptor. */
  readonly maxWaiting: number;
  /** How many proven connections only a worker keeps open. They take no place. Default 0. */
  readonly maxReleased?: number;
  /** If all workers have this many connections, another one starts, also beyond `maxWorkers`. Default: no limit. */
  readonly maxPerWorker?: number;
  /** Returns true if the connections of an address should stay in this process during a wave of other connections. */
  readonly isPreferred?: (address: string) => boolean;
  /** The URL of a module whose exports build the responses of tasks. Without it, the server builds all responses. */
  readonly program?: string;
  /** How many connections at once are a wave. Default 64. */
  readonly waveSize?: number;
  /** How long the server watches slow workers before it helps them, in ms. Default 1,000. @internal */
  readonly patienceMs?: number;
  /** Called when a worker has ended unexpectedly, or cannot start. Must not throw. */
  readonly onFailure: (reason: string) => void;
}

export interface RpcServerStats {
  readonly connections: number;
  /** Connections that were refused because of their address. */
  readonly connectionsRefused: number;
  /** Connections that were closed because they flooded. */
  readonly floods: number;
  /** Connections that were closed because their client did not read. */
  readonly stalls: number;
}
