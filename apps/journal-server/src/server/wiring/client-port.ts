/** The client port: the methods and routes of all features, health and reflection on one RPC server. */
import type { BootServer } from '@pact-journal/boot-stream';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import {
  RpcServer,
  type AddressLimits,
  type Admission,
  type Admit,
  type CallHead,
  type RpcServerOptions,
} from '@pact-journal/rpc-server';
import { methodsOf } from '@pact-journal/journal/internal/member';
import { routerOf, type EnrollmentParts, inNetworks } from '@pact-journal/fleet/internal/server';
import type { ServerConfig } from '../../config/index.ts';
import { Workers } from '../boots/workers.ts';
import { AUTH_DISCOVERY_PATH, authDiscovery } from '../health/endpoints.ts';
import { healthAndReflection, type HealthService } from '../health/health.ts';
import type { Feature, ServerMember } from '../member.ts';
import { clientPlaces, limitPerAddress } from '../rpc/port-limits.ts';

export interface ClientPort {
  readonly server: RpcServer<Caller>;
  /** The services, which the local socket serves too. */
  readonly served: Pick<RpcServerOptions<Caller>, 'methods' | 'statusOf'>;
  readonly workers: Workers;
  readonly health: HealthService;
  /** Undefined without authentication. */
  readonly admit: Admit<Caller> | undefined;
}

export function createClientPort(
  member: ServerMember,
  features: readonly Feature[],
  enrollment: EnrollmentParts,
  bootServer: BootServer,
): ClientPort {
  const { config, security } = member;
  const { limits } = config;
  const places = clientPlaces(config);
  const workers = new Workers(config, member.log, () => member.facts().members.map(({ grpc }) => grpc));
  const admit = admission(member, enrollment, workers);
  const tls = security.clientTls();
  const services = methodsOf(features);
  const names = Object.keys(services).map((path) => path.split('/')[1] ?? '');
  const health = healthAndReflection([...new Set(names)]);
  const served = { methods: { ...services, ...health.methods }, statusOf: member.rpc.failure };
  const server = new RpcServer<Caller>({
    ...served,
    get: {
      prefix: BOOT_PATHS,
      maxDurationMs: bootServer.limits.bootDurationMsMax,
      handle: routerOf(member, features),
    },
    publicPages: new Map([[AUTH_DISCOVERY_PATH, () => authDiscovery(config)]]),
    ...tls,
    // A connection without a handshake costs less here than its way to a worker.
    ...(tls === undefined || workers.options === undefined ? {} : { workers: workers.options }),
    // Without authentication, all users of this machine are trusted.
    ...(admit === undefined ? {} : { admit, perAddress: addressLimits(limits, places) }),
    onHandshakeFailure: security.handshakeFailed,
    onFlood: security.flooded,
    onConnectionRefused: security.tooManyConnections('client port'),
    onNotGrpc: security.notGrpc,
    maxConnections: places,
    maxStreamsPerConnection: limits.maxStreamsPerConnection,
    maxSessionMemoryBytes: limits.maxSessionMemory,
    maxHeaderBytes: limits.maxHeaderSize,
    handshakeTimeoutMs: limits.handshakeTimeout,
    stallTimeoutMs: limits.stallTimeout,
    idleTimeoutMs: limits.idleTimeout,
  });
  security.renews(server);
  return { server, served, workers, health, admit };
}

function admission(
  { config, journal, lag, security }: ServerMember,
  { issued, sessions }: EnrollmentParts,
  workers: Workers,
): Admit<Caller> | undefined {
  const admitted = security.admit(
    () => journal().formerClusters,
    { registry: () => issued, find: issued.find, catchUp: () => lag.catchUp() },
    (principal) => journal().registry.isRevokedUser(principal),
  );
  if (admitted === undefined) return undefined;
  const isGateway = inNetworks(config.limits.gateways);
  const noted = ({ socket }: CallHead, decision: Admission<Caller>): Admission<Caller> => {
    const caller = decision.type === 'admitted' ? decision.identity : undefined;
    if (caller?.kind === 'node') sessions.requested(caller.nodeId);
    else if ((caller?.kind === 'user' || caller?.kind === 'member') && !isGateway(socket.remoteAddress ?? ''))
      workers.prefer(socket.remoteAddress);
    return decision;
  };
  return (call) => {
    const decision = admitted(call);
    return decision instanceof Promise ? decision.then((it) => noted(call, it)) : noted(call, decision);
  };
}

/** A burst can be this many times as large as the rate per second. */
const BURST_S = 16;

export function addressLimits(
  { maxConnectionsPerAddress, connectionRatePerAddress, floodPenalty, gateways }: ServerConfig['limits'],
  places: number,
): AddressLimits {
  return {
    maxConnections: Math.min(maxConnectionsPerAddress, limitPerAddress(places)),
    connectionsPerSecond: connectionRatePerAddress,
    connectionsBurst: BURST_S * connectionRatePerAddress,
    penaltyMs: floodPenalty,
    queuesBeyondRate: true,
    isGateway: inNetworks(gateways),
  };
}
