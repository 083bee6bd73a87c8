/** Creates what callers reach: enrollment, the client port and the console. */
import type { JournalCommand, Timestamp } from '@pact-journal/journal-state';
import { Access } from '@pact-journal/journal-auth/internal/access';
import type { LokiShipper } from '../../loki/index.ts';
import type { Alarm } from '../alarms/alarms.ts';
import { Console } from '../console/console.ts';
import { createEnrollment, type EnrollmentParts } from '../enrollment/enrollment.ts';
import { AUTH_DISCOVERY_PATH, authDiscovery } from '../health/endpoints.ts';
import { checkSiteLevel } from '../levels/command-at-level.ts';
import { clientPlaces } from '../rpc/port-limits.ts';
import { createClientPort, type ClientPort } from './client-port.ts';
import type { JournalMachine } from '../raft/journal-machine.ts';
import type { ServerMetrics } from '../metrics/metrics.ts';
import { ReadGate } from '../rpc/read-gate.ts';
import { RpcHost } from '../rpc/rpc.ts';
import { Workers } from '../boots/workers.ts';
import type { DataProtection } from '../data-protection/data-protection.ts';
import type { ClusterControl } from '../members/cluster-service.ts';
import { Handover } from '../members/handover.ts';
import type { OwnHoldings } from '../members/holdings.ts';
import { checkNodes } from '../services/node-names.ts';
import type { Secrets } from '../secrets/secrets.ts';
import type { PartsOptions } from './options.ts';
import type { Writes } from './writes.ts';
import type { BootParts } from './boots.ts';

export interface Served {
  readonly metrics: ServerMetrics;
  readonly writes: Writes;
  readonly dataProtection: DataProtection;
  readonly boots: BootParts;
  readonly loki: LokiShipper | undefined;
  readonly alarms: () => readonly Alarm[];
}

export interface Clients {
  readonly enrollment: EnrollmentParts;
  readonly clientPort: ClientPort;
  readonly console: Console;
}

export function createClients(
  options: PartsOptions,
  served: Served & { readonly secrets: Secrets },
): Clients {
  const { config, group, machine, clock, security, log, tracing } = options;
  const { metrics, dataProtection, secrets } = served;
  const { leaderClient, leaderHold, levelWait } = served.writes;
  const { bootHold, lag, bootServer, httpBoots, overlays, isRevoked, plainMounts, onBootEnd } = served.boots;
  const { maxMessageSize } = config.limits;
  const now = (): Timestamp => clock.timestamp();
  const journal = (): JournalMachine['state'] => machine.state;
  const access = new Access({
    enforced: security.enforced,
    view: journal,
    isRevoked,
    isRevokedUser: (principal) => journal().registry.isRevokedUser(principal),
    onRefusal: security.refused,
    onName: (principal, name) => served.writes.callerNames.set(principal, name),
  });
  const writer = checkNodes(served.writes.writer, (name) => journal().nodeState(name) !== undefined);
  const enrollment = createEnrollment({
    config,
    journal,
    facts: () => group.facts(),
    writer,
    leaderClient,
    leaderHold,
    catchUp: () => group.node.linearizableRead(),
    lag,
    addresses: (nodeId) => served.boots.bootFiles.addressesWithPrefixes(nodeId),
    featureLevel: () => group.level.levels.current,
    refusal: served.boots.refusal,
    now,
    log,
  });
  const observer = metrics.call.bind(metrics);
  const rpc = new RpcHost({
    log,
    leaderClient,
    leaderHold,
    readGate: new ReadGate({
      raft: () => group.node.status(),
      entryCount: () => journal().entryCount,
      lag,
    }),
    lag,
    leads: () => group.whoLeads() === undefined,
    observer,
    access,
    tracing,
    requestSizeBytesMax: maxMessageSize,
  });
  const checkLevel = async (command: JournalCommand): Promise<void> => {
    await levelWait.before(command);
    checkSiteLevel(command, group.level.levels.current, () => group.level.members());
  };
  const applied = (): { index: number; term: number } => {
    const { appliedIndex, term } = group.facts();
    return { index: appliedIndex, term };
  };
  const context = {
    applied,
    log,
    rpc,
    access,
    writer,
    checkLevel,
    journal,
    index: options.index,
    overlays: overlays.manager,
    secrets,
    now,
  };
  const { contacts, fleet, hardware, undos } = served.boots;
  const holdings: OwnHoldings = {
    keys: () =>
      secrets.keys.kept(
        journal()
          .secrets.keys()
          .map(({ key_id }) => key_id),
      ),
    addKey: (key) => secrets.keys.add(key),
    findKeys: async () => {
      // The background search logs why a key file cannot be read.
      await secrets.findKeys().catch(() => undefined);
      return secrets.missingKeys();
    },
    factsPage: (page) => hardware.table.pageAt(page),
    addFacts: (page) => hardware.receive(page),
    check: () => hardware.save().then(() => options.history.guard.checkAll()),
  };
  const clientPort = createClientPort({
    context,
    control: createControl(options, served, holdings),
    holdings,
    dataProtection,
    loki: served.loki,
    enrollment,
    append: {
      lag,
      leaderClient,
      whoLeads: () => group.whoLeads(),
      observer,
      tracing,
      messageSizeBytesMax: maxMessageSize,
    },
    bootServer,
    httpBoots,
    bootHold,
    lag,
    waits: served.boots.waits,
    driver: served.boots.driver,
    contacts,
    undos,
    hardware,
    fleet,
    plainMounts,
    publicPages: new Map([[AUTH_DISCOVERY_PATH, () => authDiscovery(config)]]),
    hasProvider: config.auth.issuer !== '',
    limits: config.limits,
    maxConnections: clientPlaces(config),
    workers: new Workers(config, log, () => group.facts().members.map(({ grpc }) => grpc)),
    security,
    onBootEnd,
  });
  machine.onChanges((changes) => {
    if (changes.some(({ revoked, revokedUser }) => (revoked ?? revokedUser) !== undefined))
      security.endRevoked();
    if (changes.some(({ authority }) => authority === true)) {
      security.nameAuthorities();
      enrollment.authority.prepare();
    }
  });
  machine.onReplaced(() => {
    security.endRevoked();
    security.nameAuthorities();
  });
  const page = new Console({
    config,
    facts: () => group.facts(),
    context,
    access,
    rpc,
    methods: clientPort.served.methods,
    admit: clientPort.admit,
    fleet,
    leaderClient,
  });
  return { enrollment, clientPort, console: page };
}

function createControl(
  { group, machine, config, version, startedMs, security }: PartsOptions,
  { writes: { leaderClient, levelWait, usage }, boots, dataProtection, alarms }: Served,
  holdings: OwnHoldings,
): ClusterControl {
  const handover = new Handover(() => group.facts(), holdings, leaderClient);
  return {
    facts: () => group.facts(),
    alarms,
    boots: () => boots.load.report(boots.bootServer.stats()),
    disk: () => usage.recent(),
    certificates: () => security.certificates(),
    addLearner: (member, promote) => group.changes.addLearner(member, promote),
    move: (move, acceptLoss) => group.changes.move(move, acceptLoss === true ? undefined : handover.prepare),
    transferLeadership: (to) => group.transferLeadership(to),
    snapshot: () => group.snapshot(),
    hasFailed: () => machine.hasFailed,
    digestMarks: (after) => dataProtection.checkpoints.marksAfter(after),
    hasBackup: () => dataProtection.backup.status().url !== '',
    rebuild: async () => {
      const { stored, fetchedBytes } = await dataProtection.rebuild();
      return { index: stored.meta.index, fetchedBytes };
    },
    whoLeads: () => group.whoLeads(),
    featureLevel: () => group.level.levels.current,
    awaitLevel: () => levelWait.forRise(),
    leaderClient,
    version,
    startedMs,
    insecure: config.node.insecure,
  };
}
