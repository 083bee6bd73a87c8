/** The client port: all services, boots, health and reflection on one RPC server. */
import type { ServiceDefinition } from '@grpc/grpc-js';
import { bootMethods, type BootCall, type BootCallEnd, type BootServer } from '@pact-journal/boot-stream';
import {
  RpcServer,
  type AddressLimits,
  type Admission,
  type Admit,
  type CallHead,
  type GetOptions,
  type PublicPages,
  type RpcMethod,
  type RpcServerOptions,
} from '@pact-journal/rpc-server';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { ServerConfig } from '../../config/index.ts';
import { enrollment, firstRelease, journal, policy, reportToWire } from '@pact-journal/journal-proto';
import type { LokiShipper } from '../../loki/index.ts';
import type { EnrollmentParts } from '../enrollment/enrollment.ts';
import { HttpCertificates, isCertificatePath } from '../enrollment/http-certificates.ts';
import type { BootHold } from '../boots/boot-hold.ts';
import { nodeIn, type HttpBoots } from '../boots/http-boots.ts';
import type { ChangeWaits } from '../boots/change-waits.ts';
import { serveChanges } from '../boots/http-changes.ts';
import { serveCommit } from '../nodes/http-commits.ts';
import { serveDeclared } from '../nodes/http-declared.ts';
import { HttpRecords } from '../audit/http-records.ts';
import { HttpReports } from '../nodes/http-reports.ts';
import { ReportQueue } from '../nodes/report-queue.ts';
import type { Contacts } from '../boots/contacts.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { fleetService } from '../fleet/fleet-service.ts';
import type { Hardware } from '../hardware/hardware.ts';
import { hardwareService } from '../hardware/hardware-service.ts';
import { healthAndReflection, type HealthService } from '../health/health.ts';
import { ClientForms } from '../rpc/client-forms.ts';
import type { LagGuard } from '../rpc/lag-guard.ts';
import { inNetworks } from '../rpc/networks.ts';
import { limitPerAddress } from '../rpc/port-limits.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import type { Workers } from '../boots/workers.ts';
import { AppendService, type AppendServiceOptions } from '../entries/append-service.ts';
import type { DataProtection } from '../data-protection/data-protection.ts';
import { changeService } from '../entries/change-service.ts';
import { secretService } from '../secrets/secret-service.ts';
import { identityService } from '../access/identity-service.ts';
import { userService } from '../access/user-service.ts';
import { fileService } from '../queries/file-service.ts';
import { auditService } from '../audit/audit-service.ts';
import { backupService } from '../data-protection/backup-service.ts';
import { clusterService, type ClusterControl } from '../members/cluster-service.ts';
import { holdingsMethods, type OwnHoldings } from '../members/holdings.ts';
import { configService } from '../entries/config-service.ts';
import { enrollmentService } from '../enrollment/enrollment-service.ts';
import { lokiService } from '../loki-export/loki-service.ts';
import { memberService } from '../enrollment/member-service.ts';
import { nodeService } from '../nodes/node-service.ts';
import { overlayService } from '../boots/overlay-service.ts';
import { policyService } from '../access/policy-service.ts';
import { queryService } from '../queries/query-service.ts';
import { rolloutService, type RolloutServiceOptions } from '../rollouts/rollout-service.ts';
import type { SecretsContext } from '../secrets/context.ts';

export interface ClientPortOptions {
  readonly context: SecretsContext;
  readonly control: ClusterControl;
  readonly holdings: OwnHoldings;
  readonly append: AppendServiceOptions;
  readonly dataProtection: DataProtection;
  readonly loki: LokiShipper | undefined;
  readonly enrollment: EnrollmentParts;
  readonly bootServer: BootServer;
  readonly httpBoots: HttpBoots;
  readonly bootHold: BootHold;
  readonly lag: LagGuard;
  readonly waits: ChangeWaits;
  readonly driver: RolloutServiceOptions['driver'];
  readonly undos: RolloutServiceOptions['undos'];
  readonly contacts: Contacts;
  readonly fleet: Fleet;
  readonly hardware: Hardware;
  readonly publicPages: PublicPages;
  /** Returns true while the cluster needs the overlays of the first feature level. */
  readonly plainMounts: () => boolean;
  /** True if users can log in at an OpenID provider. */
  readonly hasProvider: boolean;
  readonly limits: ServerConfig['limits'];
  readonly maxConnections: number;
  readonly workers: Workers;
  readonly security: Pick<
    Security,
    | 'clientTls'
    | 'admit'
    | 'bind'
    | 'renews'
    | 'handshakeFailed'
    | 'flooded'
    | 'notGrpc'
    | 'tooManyConnections'
  >;
  readonly onBootEnd: (end: BootCallEnd) => void;
}

export interface ClientPort {
  readonly server: RpcServer<Caller>;
  /** The services, which the local socket serves too. */
  readonly served: Pick<RpcServerOptions<Caller>, 'methods' | 'statusOf'>;
  readonly workers: Workers;
  readonly health: HealthService;
  /** Undefined without authentication. */
  readonly admit: Admit<Caller> | undefined;
  /** Finishes the running requests of append streams, and ends the streams. */
  drain(): Promise<void>;
}

const EVERYTHING = [{ kind: 'everything' }] as const;

export function createClientPort(options: ClientPortOptions): ClientPort {
  const { context, control, bootServer, httpBoots, limits, security, dataProtection, onBootEnd } = options;
  const { access, rpc } = context;
  const { bootHold, lag, waits, workers, contacts, hardware } = options;
  const places = options.maxConnections;
  const { sessions, catchUp, issued } = options.enrollment;
  const registry = { registry: () => issued, find: issued.find, catchUp: () => lag.catchUp() };
  const admitted = security.admit(
    () => context.journal().formerClusters,
    registry,
    (principal) => context.journal().registry.isRevokedUser(principal),
  );
  const isGateway = inNetworks(limits.gateways);
  const noted = ({ socket }: CallHead, admission: Admission<Caller>): Admission<Caller> => {
    const caller = admission.type === 'admitted' ? admission.identity : undefined;
    if (caller?.kind === 'node') sessions.requested(caller.nodeId);
    else if ((caller?.kind === 'user' || caller?.kind === 'member') && !isGateway(socket.remoteAddress ?? ''))
      workers.prefer(socket.remoteAddress);
    return admission;
  };
  const admit: Admit<Caller> | undefined =
    admitted &&
    ((call) => {
      const admission = admitted(call);
      return admission instanceof Promise ? admission.then((it) => noted(call, it)) : noted(call, admission);
    });
  const tls = security.clientTls();
  const forms = new ClientForms(options.plainMounts);
  const appends = new AppendService(context, options.append, forms);
  const backups = backupService(
    context,
    control.facts().nodeId,
    dataProtection.backup,
    () => dataProtection.refusal,
    () => control.whoLeads(),
  );
  const { leaderClient, observer } = options.append;
  const queue = new ReportQueue({
    ...context,
    catchUp,
    lag,
    forward: (command, reason) =>
      leaderClient.tell(reason, journal.NodeServiceDefinition.reportNodes, reportToWire(command)),
  });
  const httpReports = new HttpReports({ access, rpc, observer, queue, contacts, hardware });
  const httpRecords = new HttpRecords({ ...context, observer, writer: options.enrollment.writer });
  const { certificates } = options.enrollment;
  const httpCertificates = new HttpCertificates({ access, rpc, observer, certificates, security });
  const services: Record<string, RpcMethod<Caller>> = {
    ...byPath(journal.ConfigServiceDefinition, configService(context, forms)),
    ...byPath(journal.JournalAppendServiceDefinition, appends),
    ...byPath(journal.NodeServiceDefinition, nodeService(context, { ...options, catchUp })),
    ...byPath(journal.AuditServiceDefinition, auditService(context)),
    ...byPath(
      journal.ChangeServiceDefinition,
      changeService(context, () => options.fleet.byName()),
    ),
    ...byPath(journal.RolloutServiceDefinition, rolloutService(context, options)),
    ...byPath(journal.IdentityServiceDefinition, identityService(context)),
    ...byPath(journal.FileServiceDefinition, fileService(context)),
    ...byPath(
      journal.SecretServiceDefinition,
      secretService(context, control, () => dataProtection.backup.status().url),
    ),
    ...byPath(journal.UserServiceDefinition, userService(context)),
    ...byPath(journal.ClusterServiceDefinition, clusterService(context, control)),
    ...byPath(journal.BackupServiceDefinition, backups),
    ...byPath(journal.LokiServiceDefinition, lokiService(context, options.loki, options.append.whoLeads)),
    ...byPath(journal.OverlayServiceDefinition, overlayService(context)),
    ...byPath(journal.JournalQueryServiceDefinition, queryService(context, forms)),
    ...byPath(policy.PolicyServiceDefinition, policyService(context, options.hasProvider)),
    ...byPath(
      enrollment.EnrollmentServiceDefinition,
      enrollmentService(context, {
        clusterId: control.facts().clusterId,
        parts: options.enrollment,
        whoLeads: () => control.whoLeads(),
      }),
    ),
    ...byPath(journal.FleetServiceDefinition, fleetService(context, options.fleet, contacts)),
    ...byPath(
      journal.HardwareServiceDefinition,
      hardwareService(context, hardware, options.enrollment.unknown, control),
    ),
    ...byPath(journal.MemberServiceDefinition, {
      ...memberService(context, options.enrollment),
      ...holdingsMethods(context, options.holdings),
    }),
    ...bootMethods<Caller>({
      bootServer,
      hold: (call) => bootHold.call(call, access),
      authorize: (call: BootCall<Caller>) => {
        access.authorizeBoot(call);
        if (call.method === 'StreamBootConfig' && call.identity?.kind !== 'user')
          contacts.booted(call.nodeId);
      },
      onBootRefused: ({ identity, nodeId }, statusCode) => {
        if (identity?.kind !== 'user')
          contacts.refused(identity?.kind === 'node' ? identity.nodeId : nodeId, statusCode);
      },
      onSubscribe: ({ identity, nodeId }, response) => {
        // Users can watch a node too.
        if (nodeId === '' || (identity !== undefined && identity.kind !== 'node')) return;
        response.onceClosed(sessions.open(nodeId));
        response.onceClosed(contacts.subscribed(nodeId));
      },
      onCallEnd: onBootEnd,
    }),
  };
  const names = Object.keys(services).map((path) => path.split('/')[1] ?? '');
  const health = healthAndReflection([...new Set(names), firstRelease.READS_BOTH_FORMS]);
  const served = { methods: { ...services, ...health.methods }, statusOf: rpc.failure };
  const route: GetOptions<Caller>['handle'] = (request) => {
    if (request.method === 'POST' && isCertificatePath(request.path)) return httpCertificates.serve(request);
    if (
      request.method === 'POST' &&
      serveCommit(request, { ...context, observer, methods: services, catchUp })
    )
      return;
    const ownNode = request.identity?.kind === 'node' ? request.identity.nodeId : undefined;
    const recorder = request.method === 'POST' ? nodeIn(request.path, '/records', ownNode) : undefined;
    if (recorder !== undefined) return httpRecords.serve(request, recorder);
    const asker = request.method === 'POST' ? nodeIn(request.path, '/declared', ownNode) : undefined;
    if (asker !== undefined)
      return serveDeclared(request, asker, { ...context, observer, catchUp: () => lag.catchUp() });
    if (request.method === 'POST') return httpReports.serve(request);
    if (serveChanges(request, { access, sessions, waits, contacts })) return;
    const { identity, share } = request;
    const authorize = (nodeId: string): void => {
      const { address } = request;
      access.authorizeBoot({ method: 'StreamBootConfig', nodeId, vclusterId: '', identity, address });
    };
    // A role for a virtual cluster does not allow to read secret files.
    const readsAll = identity?.kind === 'node' || access.canRead(access.callerOf(identity), EVERYTHING);
    const isPerson = identity?.kind === 'user';
    httpBoots.serve({ exchange: request, ownNode, share, authorize, onlyPublic: !readsAll, isPerson });
  };
  const get: GetOptions<Caller> = {
    prefix: BOOT_PATHS,
    maxDurationMs: bootServer.limits.bootDurationMsMax,
    handle: (request) => {
      const { address, identity } = request;
      const call = { method: 'StreamBootConfig', vclusterId: '', identity, address } as const;
      const isAllowed = (nodeId: string): boolean =>
        access.ifAllowed((quiet) => quiet.authorizeBoot({ ...call, nodeId })) !== undefined;
      const ownNode = identity?.kind === 'node' ? identity.nodeId : undefined;
      bootHold.request(request, ownNode, isAllowed, () => route(request));
    },
  };
  const server = new RpcServer<Caller>({
    ...served,
    get,
    publicPages: options.publicPages,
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
  return { server, served, workers, health, admit, drain: () => appends.drain() };
}

/** Returns the methods of a service by their paths. */
function byPath<Definition extends ServiceDefinition>(
  definition: Definition,
  methods: ServiceMethods<Definition>,
): Record<string, RpcMethod<Caller>> {
  const names: (keyof Definition)[] = Object.keys(definition);
  return Object.fromEntries(names.map((name) => [definition[name]?.path ?? '', methods[name]]));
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
