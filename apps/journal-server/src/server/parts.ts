/** Creates and connects the parts of a server. */
import { status } from '@grpc/grpc-js';
import { BootFiles } from '@pact-journal/boot-files';
import { BootServer, type BootCallEnd } from '@pact-journal/boot-stream';
import { journal } from '@pact-journal/journal-proto';
import { encodeCommand, timestampToMs } from '@pact-journal/journal-state';
import type { Timestamp } from '@pact-journal/journal-state';
import type { OverlayManager } from '@pact-journal/overlay-builder';
import { Access, type Security, type CertificateFacts } from '@pact-journal/journal-auth/internal/auth';
import type { ServerConfig } from '../config/index.ts';
import type { LokiShipper } from '../loki/index.ts';
import type { Alarm, Alarms } from './alarms/alarms.ts';
import { BootFailureLog } from './boots/boot-failures.ts';
import { BootLoad } from './boots/boot-load.ts';
import { Console } from './console/console.ts';
import { createEnrollment, type EnrollmentParts } from './enrollment/enrollment.ts';
import { HttpBoots } from './boots/http-boots.ts';
import { watchIsolation } from './raft/isolation.ts';
import type { Checkpoints } from './raft/checkpoints.ts';
import { DiskWatch, endingCertificates, staleEmergencies, tooLargeOverlays } from './alarms/conditions.ts';
import { DiskUsage } from './alarms/disk-usage.ts';
import { LeaderJobs, type LeaderJobsOptions } from './lifecycle/leader-jobs.ts';
import { FIRST_LEVEL } from './levels/feature-levels.ts';
import { LevelRaiser } from './levels/level-raiser.ts';
import { AUTH_DISCOVERY_PATH, authDiscovery, endpointRoutes } from './health/endpoints.ts';
import { Expirer } from './clock/expirer.ts';
import { precheck } from './raft/precheck.ts';
import { LeaderClient } from './rpc/leader-client.ts';
import { LeaderHold } from './rpc/leader-hold.ts';
import { clientPlaces } from './rpc/port-limits.ts';
import { createClientPort, type ClientPort } from './rpc/client-port.ts';
import type { HttpRoute } from './health/http.ts';
import type { JournalClock } from './clock/journal-clock.ts';
import type { JournalMachine } from './raft/journal-machine.ts';
import { LeaderWatch } from './raft/leader-watch.ts';
import type { Logger } from './lifecycle/log.ts';
import { readdress } from './raft/members.ts';
import type { OwnMembership } from './raft/own-membership.ts';
import { createLoki } from './metrics/loki-job.ts';
import { ServerMetrics } from './metrics/metrics.ts';
import { SpaceGuard } from './alarms/space-guard.ts';
import { createOverlays, type Overlays } from './boots/overlays.ts';
import { clientAddress } from './raft/raft-facts.ts';
import type { RaftGroup } from './raft/raft-group.ts';
import { QuotaWatch } from './alarms/quota-watch.ts';
import { readiness } from './health/readiness.ts';
import { ReplicaSource } from './boots/replica-source.ts';
import { SilentMembers } from './raft/silent-members.ts';
import { RpcHost } from './rpc/rpc.ts';
import { registerDataProtection } from './data-protection/metrics.ts';
import { DataProtection } from './data-protection/data-protection.ts';
import type { ClusterControl } from './services/cluster-service.ts';
import type { Tracing } from './metrics/tracing.ts';
import { checkNodes } from './rpc/node-names.ts';
import { JournalWriter } from './raft/writer.ts';

/** Time limit for the disk status of another member, in milliseconds. */
const STATUS_TIMEOUT_MS = 1_000;

export interface PartsOptions {
  readonly config: ServerConfig;
  readonly version: string;
  readonly log: Logger;
  readonly alarms: Alarms;
  readonly clock: JournalClock;
  readonly machine: JournalMachine;
  readonly checkpoints: Checkpoints;
  readonly group: RaftGroup;
  readonly membership: OwnMembership;
  /** Undefined without tracing. */
  readonly tracing: Tracing | undefined;
  readonly security: Security;
  /** A time of performance.now. */
  readonly startedMs: number;
  /** Stops the server, calls `between`, and starts the server again. */
  readonly restart: (between: () => Promise<void>) => void;
  readonly stopping: () => boolean;
  /** Returns the reason why consensus or storage has stopped, or undefined. */
  readonly fatal: () => string | undefined;
}

export interface Parts {
  readonly group: RaftGroup;
  /** Returns all alarms that are raised on this member. */
  readonly alarms: () => readonly Alarm[];
  readonly metrics: ServerMetrics;
  readonly overlays: Overlays;
  readonly bootServer: BootServer;
  readonly bootFiles: BootFiles;
  readonly httpBoots: HttpBoots;
  readonly jobs: LeaderJobs;
  readonly leaderClient: LeaderClient;
  readonly dataProtection: DataProtection;
  readonly enrollment: EnrollmentParts;
  readonly clientPort: ClientPort;
  readonly routes: ReadonlyMap<string, HttpRoute>;
  readonly console: Console;
}

/** Creates all parts. Nothing listens yet, but the leader's tasks can start. */
export function createParts(options: PartsOptions): Parts {
  const { tracing, config, log, machine, group, membership, version, clock, security } = options;
  const { node } = group;
  const isolation = watchIsolation(node, () => {
    bootServer.endRefused();
  });
  const refusal = (): string | undefined => membership.refusal ?? dataProtection.refusal ?? isolation();
  const now = (): Timestamp => clock.timestamp();
  const journal = (): JournalMachine['state'] => machine.state;
  const writer = new JournalWriter(
    {
      propose: (data) => {
        const outcome = space.hasRoomFor(data.length)
          ? node.propose(data)
          : space.admit(data.length).then(() => node.propose(data));
        outcome.catch((error: unknown) => {
          metrics.proposalFailed(error);
        });
        return outcome;
      },
    },
    (envelope) => encodeCommand(group.level.writable(envelope, group.whoLeads())),
    now,
    { log, tracing },
    (envelope, encoded) => precheck(machine, envelope, encoded, group.whoLeads() === undefined),
  );
  const failures = new BootFailureLog(log);
  const overlays: Overlays = createOverlays({
    machine,
    writer,
    leads: () => group.whoLeads() === undefined,
    plainMounts: () => group.level.levels.current === FIRST_LEVEL,
    rebuildDelayMs: config.overlay.rebuildDelay,
    observer: (event) => {
      metrics.overlay(event);
      failures.overlay(event);
    },
  });
  const { maxConcurrentBootStreams, maxSubscribers, maxMessageSize } = config.limits;
  const source = new ReplicaSource(machine, overlays.manager, {
    refusal,
    catchUp: () => node.linearizableRead(),
  });
  const bootServer = new BootServer({
    source,
    limits: { bootStreamsMax: maxConcurrentBootStreams, subscribersMax: maxSubscribers },
  });
  const bootLoad = new BootLoad(() => bootServer.stats().bootsActive);
  const watches: Watches = {
    usage: new DiskUsage(config.node.dataDir, () => group.logStore.shortage === 'diskFull'),
    disk: new DiskWatch(),
    leader: new LeaderWatch(node, () => group.voters()),
    silent: new SilentMembers(),
    quotas: new QuotaWatch(),
    overlays: overlays.manager,
  };
  const alarms = (): readonly Alarm[] => alarmsOf(options, watches, security.certificates());
  const metrics = new ServerMetrics({
    facts: () => group.facts(),
    raft: () => node.status(),
    journal,
    overlays: () => overlays.manager.stats(),
    boots: () => bootServer.stats(),
    staleEmergencies: () =>
      journal()
        .emergencies(now())
        .filter(({ stale }) => stale).length,
    refusedCallers: () => group.refusedCallers,
    authFailures: () => security.refusalCounts,
    disk: () => watches.usage.facts(),
    loki: () => loki?.lag(clock.now()),
    alarms,
    pendingSizeBytesMax: config.raft.maxPendingSize,
    version,
  });
  const isRevoked = (nodeId: string): boolean => journal().registry.get(nodeId)?.state === 'Revoked';
  const access = new Access({
    enforced: security.enforced,
    view: journal,
    isRevoked,
    onRefusal: security.refused,
  });
  machine.onChanges((changes) => {
    metrics.changed(changes);
  });
  const loki = createLoki(options, { source, writer, observer: metrics.loki });
  const readdressed = readdress(config);
  const leaderClient = new LeaderClient({
    nodeId: config.node.id,
    maxMessageSize,
    clientAddress: (member) => clientAddress(readdressed(member)),
    channel: (memberId) => security.memberChannel(memberId),
    shortage: () => group.shortage(),
  });
  const leaderHold = new LeaderHold({
    node,
    leads: () => group.whoLeads() === undefined,
    isStopping: options.stopping,
  });
  const space = guardSpace(options, watches.usage, leaderClient);
  security.onRenewal(() => {
    leaderClient.renew();
  });
  const dataProtection = new DataProtection({ ...options, leaderClient, writer });
  metrics.add((registry) => {
    registerDataProtection(registry, dataProtection.backup, dataProtection.check);
  });
  const clientWriter = checkNodes(writer, (name) => journal().nodeState(name) !== undefined);
  const enrollment = createEnrollment({
    config,
    journal,
    facts: () => group.facts(),
    writer: clientWriter,
    leaderClient,
    leaderHold,
    catchUp: () => node.linearizableRead(),
    now,
    log,
  });
  const jobs = createJobs(options, overlays, writer, loki, now, {
    refusal: () => dataProtection.refusal,
    presence: enrollment.presence,
  });
  const observer = metrics.call.bind(metrics);
  const onBootEnd = (end: BootCallEnd): void => {
    bootEnded(metrics, tracing, bootLoad, end);
    failures.call(end);
  };
  const bootFiles = new BootFiles({ view: journal });
  const httpBoots = new HttpBoots({
    bootServer,
    files: bootFiles,
    isRevoked,
    isInEmergency: (nodeId) => journal().nodeState(nodeId) === 'Emergency',
    onEnd: onBootEnd,
  });
  const rpc = new RpcHost({
    log,
    leaderClient,
    leaderHold,
    observer,
    access,
    tracing,
    requestSizeBytesMax: maxMessageSize,
  });
  const context = { log, rpc, access, writer: clientWriter, journal, overlays: overlays.manager, now };
  const clientPort = createClientPort({
    context,
    control: {
      ...createControl(options, leaderClient, dataProtection, watches),
      boots: () => bootLoad.report(bootServer.stats()),
    },
    dataProtection,
    enrollment,
    append: { leaderClient, whoLeads: () => group.whoLeads(), observer, messageSizeBytesMax: maxMessageSize },
    bootServer,
    httpBoots,
    plainMounts: () => group.level.levels.current === FIRST_LEVEL,
    publicPages: new Map([[AUTH_DISCOVERY_PATH, () => authDiscovery(config)]]),
    limits: config.limits,
    maxConnections: clientPlaces(config),
    security,
    onBootEnd,
  });
  machine.onChanges((changes) => {
    if (changes.some(({ revoked }) => revoked !== undefined)) security.endRevoked();
    if (changes.some(({ authority }) => authority === true)) security.nameAuthorities();
  });
  machine.onReplaced(() => {
    security.endRevoked();
    security.nameAuthorities();
  });
  const routes = endpointRoutes({
    facts: () => group.facts(),
    entries: () => journal().entryCount,
    config,
    version,
    fatal: options.fatal,
    unreadiness: readiness({
      facts: () => group.facts(),
      stopping: options.stopping,
      fatal: options.fatal,
      refusal,
      waiting: () => node.status().participation.waiting,
      caughtUp: () => node.linearizableRead(),
      timeoutMs: config.limits.readyTimeout,
    }),
    metrics: () => metrics.render(),
  });
  const { admit, served } = clientPort;
  const page = new Console({
    config,
    facts: () => group.facts(),
    context,
    access,
    rpc,
    methods: served.methods,
    admit,
    leaderClient,
  });
  return {
    group,
    alarms,
    metrics,
    overlays,
    bootServer,
    bootFiles,
    httpBoots,
    jobs,
    leaderClient,
    dataProtection,
    enrollment,
    clientPort,
    routes,
    console: page,
  };
}

function guardSpace(
  { group, alarms, log }: PartsOptions,
  usage: DiskUsage,
  leaderClient: LeaderClient,
): SpaceGuard {
  const { getStatus } = journal.ClusterServiceDefinition;
  const space = new SpaceGuard({
    facts: () => group.facts(),
    disk: async () => {
      const disk = await usage.facts();
      return disk && { ...disk, lacksDescriptors: group.logStore.shortage === 'tooManyFiles' };
    },
    ask: async (member) => {
      const answer = await leaderClient.ask(member, getStatus, {}, STATUS_TIMEOUT_MS).catch(() => undefined);
      const lacksDescriptors = answer?.alarms.some(({ code }) => code === 'tooManyFiles') === true;
      return answer?.disk && { ...answer.disk, lacksDescriptors };
    },
    transferLeadership: (to) => group.transferLeadership(to),
    abandon: (ageMs, why) => {
      group.node.abandonProposals(ageMs, why);
    },
    alarms,
    log,
  });
  group.node.on('roleChange', ({ role }) => {
    if (role === 'leader') space.begin();
    else space.end();
  });
  if (group.node.status().role === 'leader') space.begin();
  return space;
}

function createJobs(
  { log, machine, group, clock }: PartsOptions,
  { rebuilder }: Overlays,
  writer: JournalWriter,
  loki: LokiShipper | undefined,
  now: () => string,
  { refusal, presence }: Pick<LeaderJobsOptions, 'refusal' | 'presence'>,
): LeaderJobs {
  const { node } = group;
  const jobs = new LeaderJobs({
    rebuilder,
    expirer: new Expirer({
      journal: () => machine.state,
      writer,
      log,
      now,
      isTimeDecided: () => clock.isDecided,
    }),
    raiser: new LevelRaiser({
      levels: group.level.levels,
      members: () => group.level.members(),
      applied: () => machine.state.level.applied,
      writer,
      log,
    }),
    refusal,
    presence,
    ...(loki === undefined ? {} : { loki }),
    persistAddresses: () => group.persistAddresses(),
    caughtUp: async () => {
      await node.linearizableRead();
      clock.continueFrom(timestampToMs(machine.state.clock) ?? 0);
    },
    log,
  });
  machine.onChanges((changes) => {
    jobs.changed(changes);
  });
  node.on('roleChange', ({ role }) => {
    if (role === 'leader') jobs.begin();
    else jobs.end();
  });
  if (node.status().role === 'leader') jobs.begin();
  return jobs;
}

function createControl(
  { group, machine, alarms, clock, config, version, startedMs, security }: PartsOptions,
  leaderClient: LeaderClient,
  dataProtection: DataProtection,
  watches: Watches,
): Omit<ClusterControl, 'boots'> {
  return {
    facts: () => group.facts(),
    alarms: () => alarmsOf({ alarms, machine, clock, group }, watches, security.certificates()),
    disk: () => watches.usage.recent(),
    certificates: () => security.certificates(),
    addLearner: (member, promote) => group.changes.addLearner(member, promote),
    promote: (id) => group.changes.promote(id),
    remove: (id) => group.changes.remove(id),
    replace: (oldId, newId) => group.changes.replace(oldId, newId),
    transferLeadership: (to) => group.transferLeadership(to),
    snapshot: () => group.snapshot(),
    digestMarks: (after) => dataProtection.checkpoints.marksAfter(after),
    rebuild: async () => {
      const { stored, fetchedBytes } = await dataProtection.rebuild();
      return { index: stored.meta.index, fetchedBytes };
    },
    whoLeads: () => group.whoLeads(),
    featureLevel: () => group.level.levels.current,
    leaderClient,
    version,
    startedMs,
    insecure: config.node.insecure,
  };
}

interface Watches {
  readonly usage: DiskUsage;
  readonly disk: DiskWatch;
  readonly leader: LeaderWatch;
  readonly silent: SilentMembers;
  readonly quotas: QuotaWatch;
  readonly overlays: OverlayManager;
}

function alarmsOf(
  { alarms, machine, clock, group }: Pick<PartsOptions, 'alarms' | 'machine' | 'clock' | 'group'>,
  { usage, disk, leader, silent, quotas, overlays }: Watches,
  certificates: readonly CertificateFacts[],
): readonly Alarm[] {
  return [
    ...alarms.list(),
    ...leader.alarms(Date.now()),
    ...silent.alarms(group.silentMembers(), Date.now()),
    ...staleEmergencies(machine.state.emergencies(clock.timestamp())),
    ...disk.alarms(usage.last, Date.now()),
    ...quotas.alarms(
      [...machine.state.crowdedQuotas(clock.timestamp()), ...machine.unrecorded.crowded(clock.timestamp())],
      Date.now(),
    ),
    ...tooLargeOverlays(overlays.tooLarge()),
    ...endingCertificates(certificates, Date.now()),
  ];
}

function bootEnded(
  metrics: ServerMetrics,
  tracing: Tracing | undefined,
  load: BootLoad,
  { method, statusCode, durationMs }: BootCallEnd,
): void {
  if (method === 'StreamBootConfig') {
    const code = status[statusCode] ?? String(statusCode);
    metrics.boot(code, durationMs);
    load.ended(durationMs, code !== 'OK');
    tracing?.ended('boot', durationMs, undefined, { code });
  }
  metrics.call(`/pact.stream.BootConfigService/${method}`, statusCode, durationMs);
}
