/** Creates and connects the parts of a server. */
import { monitor } from './wiring/monitoring.ts';
import type { Alarm } from './alarms/alarms.ts';
import type { LeaderJobs } from './wiring/leader-jobs.ts';
import type { LeaderClient } from './rpc/leader-client.ts';
import type { HttpRoute } from './health/http.ts';
import { createLoki } from './loki-export/loki-job.ts';
import { ServerMetrics } from './metrics/metrics.ts';
import type { RaftGroup } from './raft/raft-group.ts';
import { DataProtection } from './data-protection/data-protection.ts';
import { Secrets } from './secrets/secrets.ts';
import type { PartsOptions } from './wiring/options.ts';
import { createWrites } from './wiring/writes.ts';
import { type BootParts, createBoots } from './wiring/boots.ts';
import { createJobs } from './wiring/jobs.ts';
import { watchAlarms } from './wiring/alarms.ts';
import { createClients, type Clients } from './wiring/clients.ts';

export interface Parts
  extends
    Clients,
    Pick<
      BootParts,
      | 'nodeView'
      | 'undos'
      | 'hardware'
      | 'overlays'
      | 'bootServer'
      | 'addresses'
      | 'httpBoots'
      | 'bootHold'
      | 'waits'
      | 'earlyRendering'
    > {
  readonly group: RaftGroup;
  /** Returns all alarms that are raised on this member. */
  readonly alarms: () => readonly Alarm[];
  readonly metrics: ServerMetrics;
  readonly jobs: LeaderJobs;
  readonly leaderClient: LeaderClient;
  readonly dataProtection: DataProtection;
  readonly secrets: Secrets;
  readonly routes: ReadonlyMap<string, HttpRoute>;
}

/** Creates all parts. Each uses only those above it. Nothing listens yet, but the leader's tasks can start. */
export function createParts(options: PartsOptions): Parts {
  const metrics = new ServerMetrics();
  const writes = createWrites(options, metrics);
  const { leaderClient, writer } = writes;
  const dataProtection = new DataProtection({ ...options, leaderClient, writer });
  const secrets = new Secrets({ ...options, leaderClient, writer, backup: dataProtection.backup });
  const boots = createBoots(options, metrics, writes, dataProtection, secrets.outputs);
  const loki = createLoki(options, { source: boots.source, writer, observer: metrics.loki });
  const alarms = watchAlarms(options, writes.usage, boots.overlays.manager, loki, boots.undos);
  const clients = createClients(options, { metrics, writes, dataProtection, secrets, boots, loki, alarms });
  const jobs = createJobs(options, boots.overlays, writer, loki, {
    refusal: () => dataProtection.refusal,
    presence: clients.enrollment.presence,
    rollouts: boots.driver,
    backup: dataProtection.backup,
  });
  const routes = monitor(options, { ...clients, metrics, writes, dataProtection, boots, loki, alarms });
  return {
    ...boots,
    ...clients,
    group: options.group,
    alarms,
    metrics,
    jobs,
    leaderClient,
    dataProtection,
    secrets,
    routes,
  };
}
