/** The alarms, the metrics and the health checks of the whole member. */
import { readiness } from '@pact-journal/raft-core/internal/health';
import type { BootServer } from '@pact-journal/boot-stream';
import { timestampToMs } from '@pact-journal/journal-state';
import type { OverviewCounts } from '@pact-journal/fleet/internal/server';
import type { LokiShipper } from '../../loki/index.ts';
import { logAlarms } from '../alarms/alarm-log.ts';
import type { Alarm } from '../alarms/alarms.ts';
import { watchClock } from '../alarms/clock-watch.ts';
import {
  DiskWatch,
  endingCertificates,
  staleEmergencies,
  tooLargeOverlays,
  unavailableProvider,
  unconfirmed,
} from '../alarms/conditions.ts';
import { QuotaWatch } from '../alarms/quota-watch.ts';
import { endpointRoutes } from '../health/endpoints.ts';
import type { HttpRoute } from '../health/http.ts';
import type { Feature, ServerMember } from '../member.ts';
import { registerEntryCounts } from '../metrics/entry-counts.ts';
import { watched } from '../metrics/metric-kinds.ts';
import { OverviewMetrics } from '../metrics/overview-metrics.ts';
import type { ClientPort } from './client-port.ts';

/** `endpoints` are the routes of the metrics port. */
export function monitoring(
  member: ServerMember,
  bootServer: BootServer,
  clientPort: ClientPort,
  loki: LokiShipper | undefined,
  countOverview: () => Promise<OverviewCounts>,
): Feature & { readonly endpoints: ReadonlyMap<string, HttpRoute> } {
  const { allAlarms, clock, config, group, journal, metrics } = member;
  metrics.scrape({
    ...member,
    raft: () => group.node.status(),
    overlays: () => member.overlays.stats(),
    boots: () => bootServer.stats(),
    workers: () => clientPort.server.workerStats(),
    staleEmergencies: () =>
      journal()
        .emergencies(member.now())
        .filter(({ stale }) => stale).length,
    refusedCallers: () => group.refusedCallers,
    authFailures: () => member.security.refusalCounts,
    disk: () => member.usage.facts(),
    loki: () => loki?.lag(clock.now()),
    alarms: allAlarms,
    pendingSizeBytesMax: config.raft.maxPendingSize,
  });
  const overview = new OverviewMetrics(countOverview, member.log);
  metrics.add((registry) => {
    overview.register(registry);
    registerEntryCounts(registry, member.machine);
    watched(
      registry,
      'pact_index_pending_records',
      'Old entries and audit records that are not in the index of this member yet. Searches read them one by one.',
      () => member.index.pendingRecords,
    );
  });
  watchClock({ ...member, newestMs: () => timestampToMs(journal().clock) ?? 0 });
  const unreadiness = readiness({
    ...member,
    stopping: member.isStopping,
    waiting: () => group.node.status().participation.waiting,
    caughtUp: member.catchUp,
    timeoutMs: config.limits.readyTimeout,
  });
  return {
    jobs: [overview],
    start: () => logAlarms({ ...member, alarms: allAlarms }),
    alarms: watchConditions(member),
    endpoints: endpointRoutes({
      ...member,
      unreadiness,
      entries: () => journal().entryCount,
      metrics: () => metrics.render(),
    }),
  };
}

function watchConditions({
  journal,
  machine,
  now,
  overlays,
  security,
  tracing,
  usage,
}: ServerMember): () => readonly Alarm[] {
  const [disk, quotas] = [new DiskWatch(), new QuotaWatch()];
  return () => [
    ...staleEmergencies(journal().emergencies(now()), journal().audit.names.shown),
    ...disk.alarms(usage.last, Date.now()),
    ...quotas.alarms([...journal().crowdedQuotas(now()), ...machine.unrecorded.crowded(now())], Date.now()),
    ...unconfirmed('tracesFailing', tracing?.overdue()),
    ...tooLargeOverlays(overlays.tooLarge()),
    ...unavailableProvider(security.providerOutage),
    ...endingCertificates(security.certificates(), Date.now()),
  ];
}
