import type { Server } from 'node:net';
import { createSecureContext } from 'node:tls';
import type { SecureContextOptions, TlsOptions, TLSSocket } from 'node:tls';
import type { ChannelCredentials, ChannelOptions } from '@grpc/grpc-js';
import { findUnknownOption } from '@pact-journal/raft-core';
import type { Member, NodeId } from '@pact-journal/raft-core';
import { findAddressProblem } from './address.ts';
import type { DecodeLimits } from './codec/decode.ts';
import { RaftGrpcError } from './errors.ts';
import type { TransportEvent } from './events.ts';
import type { FeatureOptions } from './features.ts';
import { compareVersions, type SoftwareRelease } from './inbound/version-rule.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const HTTP2_WINDOW_MAX_BYTES = 2 ** 31 - 1;

/** Limits of the transport. A value equal to the limit is allowed. */
export interface TransportLimits extends DecodeLimits {
  /**
   * Largest data of an entry, in bytes. Members send each other this limit, and the lowest one applies to all new
   * entries. Entries in the log are accepted up to `maxFrameBytes`. Default 16 MiB.
   */
  readonly maxEntryBytes: number;
  /**
   * Largest gRPC message, sent or received, in bytes. It must have room for the largest entry and the fields around it.
   * Default 24 MiB.
   */
  readonly maxFrameBytes: number;
  /** Messages are combined into writes of about this size. Larger messages are written alone. Default 1 MiB. */
  readonly batchBytes: number;
  /**
   * Limit on queued appends, proposals and snapshots per peer, in bytes. New ones are dropped above it. Default 32 MiB.
   */
  readonly maxQueuedBulkBytes: number;
  /** Limit on queued heartbeats, votes and reads per peer, in bytes. The oldest are dropped above it. Default 1 MiB. */
  readonly maxQueuedControlBytes: number;
  /** Limit on bytes that gRPC has accepted and the network has not. Above it, messages stay queued. Default 4 MiB. */
  readonly maxUnsentBytes: number;
  /** The HTTP/2 window: how many unread bytes a peer may send on one connection. Default 4 MiB. */
  readonly windowBytes: number;
  /** Limit on concurrent snapshot reads by peers. Default 16. */
  readonly maxSnapshotReads: number;
  /** Limit on the memory of an incoming HTTP/2 session, in MiB. Default 64. */
  readonly maxSessionMemoryMib: number;
  /** Limit on incoming connections if there is no `connectionGuard`. A peer needs three. Default 256. */
  readonly maxConnections: number;
}

/** Timeouts and intervals, in milliseconds. */
export interface TransportTimings {
  /** Timeout of a connection attempt with its handshake. Default 2,000. */
  readonly connectTimeoutMs: number;
  /** Timeout of the TLS handshake of an incoming connection. Default 5,000. */
  readonly handshakeTimeoutMs: number;
  /** Delay after the first failed connection. It doubles with each failure, with jitter. Default 50. */
  readonly backoffMinMs: number;
  /**
   * Maximum delay after a failed connection. If the peer connects to this node, this node connects back at once.
   * Default 1,000.
   */
  readonly backoffMaxMs: number;
  /** Interval of the pings on a connection. Default 3,000. */
  readonly keepaliveMs: number;
  /** A connection is closed if a ping is not answered within this time. Default 3,000. */
  readonly keepaliveTimeoutMs: number;
  /** Timeout of each answer to a snapshot call. Default 10,000. */
  readonly snapshotTimeoutMs: number;
  /** Interval at which peers get the time of day. Default 10,000. */
  readonly timeOfDayIntervalMs: number;
  /** How long queued messages are still sent after the transport stops or a peer is removed. Default 500. */
  readonly drainMs: number;
}

/** The claimed id and the certificate of a caller. */
export interface PeerIdentity {
  /** The node id that the caller claims. */
  readonly nodeId: NodeId;
  /**
   * The subject alternative names of the certificate, for example `DNS:node-1, URI:...`. Undefined without a
   * certificate.
   */
  readonly subjectAltName: string | undefined;
  /** The common name of the certificate. */
  readonly commonName: string | undefined;
}

/** Decides which connections the listener accepts. */
export interface ConnectionGuard {
  /** Takes over the connections of `listener`. Called once, before it listens. */
  receive(listener: Server): void;
  /** Reports that the connection from `peer`, which is `host:port`, belongs to a member. */
  proven(peer: string): void;
  /** Closes the connections that were not passed on yet. */
  close(): void;
}

/** Options of a {@link GrpcTransport}. */
export interface GrpcTransportOptions {
  /** This node's id. */
  readonly id: NodeId;
  /** Identifies the group, with 1 to 128 characters. Nodes of other groups are rejected. */
  readonly clusterId: string;
  /** The address to listen on, `host:port`. Port 0 selects a free port. */
  readonly listen: string;
  /** The address at which peers reach this node, `host:port`. Default: the address that it listens on. */
  readonly advertise?: string;
  /** Returns a second address of a peer. Attempts to connect alternate between both, until one answers. @internal */
  readonly otherAddressOf?: (peer: NodeId) => string | undefined;
  /** Also tries the IP address from which a peer has called, if its name leads nowhere. @internal */
  readonly remembersCallers?: boolean;
  /** TLS options of the listener, as in `node:tls`. Default: no encryption and no authentication. */
  readonly serverTls?: TlsOptions;
  /** Protects the listener from floods. Default: only `limits.maxConnections` applies. */
  readonly connectionGuard?: ConnectionGuard;
  /** Called when an incoming connection fails its TLS handshake, or has no valid certificate. Must not throw. */
  readonly onHandshakeFailure?: (error: Error, socket: TLSSocket) => void;
  /** Returns the credentials for a new connection to a peer, so renewed certificates are used. Default: plain text. */
  readonly channelCredentials?: (peer: Pick<Member, 'id' | 'address'>) => ChannelCredentials;
  /** Channel options of each connection, for example to override the TLS server name. */
  readonly channelOptions?: ChannelOptions;
  /**
   * Returns why a caller is not the member that it claims to be, or undefined to accept it. Called for each handshake
   * and snapshot call.
   */
  readonly verifyPeer?: (peer: PeerIdentity) => string | undefined;
  /** Answers the calls of other members, see {@link GrpcTransport.call}. Default: calls are refused. */
  readonly answerCall?: (from: NodeId, data: Uint8Array) => Promise<Uint8Array>;
  /** The version of this program. Default: every version of the program is accepted. */
  readonly release?: SoftwareRelease;
  /** The feature levels of this program. Default: none. @internal */
  readonly features?: FeatureOptions;
  /**
   * Returns the time of day, in milliseconds since 1970. Peers get it in each handshake, and then at the interval
   * `timeOfDayIntervalMs`. Default: none.
   */
  readonly timeOfDayMs?: () => number;
  /** Limits that differ from {@link defaultLimits}. */
  readonly limits?: Partial<TransportLimits>;
  /** Timings that differ from {@link defaultTimings}. */
  readonly timings?: Partial<TransportTimings>;
  /** Receives events about accepted and refused connections, for logs. Must not throw. */
  readonly onEvent?: (event: TransportEvent) => void;
}

/** The default limits. */
export const defaultLimits: TransportLimits = {
  maxMessages: 65_536,
  maxEntries: 262_144,
  maxEntryBytes: 16 * MIB,
  maxContextBytes: 64 * KIB,
  maxFrameBytes: 24 * MIB,
  batchBytes: MIB,
  maxQueuedBulkBytes: 32 * MIB,
  maxQueuedControlBytes: MIB,
  maxUnsentBytes: 4 * MIB,
  windowBytes: 4 * MIB,
  maxSnapshotReads: 16,
  maxSessionMemoryMib: 64,
  maxConnections: 256,
};

/** The default timings. */
export const defaultTimings: TransportTimings = {
  connectTimeoutMs: 2_000,
  handshakeTimeoutMs: 5_000,
  backoffMinMs: 50,
  backoffMaxMs: 1_000,
  keepaliveMs: 3_000,
  keepaliveTimeoutMs: 3_000,
  snapshotTimeoutMs: 10_000,
  timeOfDayIntervalMs: 10_000,
  drainMs: 500,
};

/** The options with all defaults. */
export interface ResolvedTransportOptions extends Omit<GrpcTransportOptions, 'limits' | 'timings'> {
  readonly limits: TransportLimits;
  readonly timings: TransportTimings;
}

const OPTIONS: Readonly<Record<keyof GrpcTransportOptions, true>> = {
  id: true,
  clusterId: true,
  listen: true,
  advertise: true,
  otherAddressOf: true,
  remembersCallers: true,
  serverTls: true,
  connectionGuard: true,
  onHandshakeFailure: true,
  channelCredentials: true,
  channelOptions: true,
  verifyPeer: true,
  answerCall: true,
  release: true,
  features: true,
  timeOfDayMs: true,
  limits: true,
  timings: true,
  onEvent: true,
};

/** Checks the options and adds the defaults. Throws `invalidOption`. */
export function resolveOptions(options: GrpcTransportOptions): ResolvedTransportOptions {
  const unknown =
    findUnknownOption(options, Object.keys(OPTIONS)) ??
    findUnknownOption(options.limits ?? {}, Object.keys(defaultLimits)) ??
    findUnknownOption(options.timings ?? {}, Object.keys(defaultTimings));
  if (unknown !== undefined) throw new RaftGrpcError('invalidOption', unknown);
  if (!Number.isSafeInteger(options.id) || options.id < 1) {
    throw new RaftGrpcError('invalidOption', `id must be a positive safe integer; got ${options.id}`);
  }
  if (
    typeof options.clusterId !== 'string' ||
    options.clusterId.length < 1 ||
    options.clusterId.length > 128
  ) {
    throw new RaftGrpcError('invalidOption', 'clusterId must have 1 to 128 characters');
  }
  for (const name of ['listen', 'advertise'] as const) {
    if (name === 'advertise' && options.advertise === undefined) continue;
    const problem = findAddressProblem(options[name]);
    if (problem !== undefined) throw new RaftGrpcError('invalidOption', `${name} ${problem}`);
  }
  checkTls(options.serverTls);
  const limits = { ...defaultLimits, ...options.limits };
  const timings = { ...defaultTimings, ...options.timings };
  for (const [name, value] of [...Object.entries(limits), ...Object.entries(timings)]) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw new RaftGrpcError('invalidOption', `${name} must be a positive integer; got ${value}`);
    }
  }
  const { release } = options;
  if (release !== undefined && compareVersions(release.oldestPeer, release.version) === undefined) {
    const given = `${JSON.stringify(release.version)} and ${JSON.stringify(release.oldestPeer)}`;
    throw new RaftGrpcError('invalidOption', `release must have versions like 1.4.2; got ${given}`);
  }
  if (limits.windowBytes > HTTP2_WINDOW_MAX_BYTES) {
    throw new RaftGrpcError('invalidOption', `windowBytes must be at most ${HTTP2_WINDOW_MAX_BYTES}`);
  }
  if (limits.maxFrameBytes < limits.maxEntryBytes + limits.maxContextBytes + KIB) {
    throw new RaftGrpcError(
      'invalidOption',
      'maxFrameBytes must be larger than maxEntryBytes and maxContextBytes together',
    );
  }
  return { ...options, limits, timings };
}

/** Node reports an unusable certificate or key without the name of the option, and ignores an unusable `ca`. */
function checkTls(tls: TlsOptions | undefined): void {
  if (tls === undefined) return;
  const { ca, cert, key, passphrase } = tls;
  const contents = 'pass the contents of its PEM file, not the path';
  const checks: readonly (readonly [string, SecureContextOptions, string])[] = [
    ['ca', { cert: ca }, contents],
    ['cert', { cert }, contents],
    ['key', { key, passphrase }, contents],
    ['key', { cert, key, passphrase }, 'pass the key that belongs to cert'],
  ];
  for (const [name, part, advice] of checks) {
    try {
      createSecureContext(part);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new RaftGrpcError('invalidOption', `TLS option ${name}: ${advice} (${reason})`, error);
    }
  }
}
