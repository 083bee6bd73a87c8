/** All features of the server. Each is a function of the member, and of the features above it that it needs. */
import { countOverview, createFleet, type BootParts } from '@pact-journal/fleet/internal/server';
import { Console } from './console/console.ts';
import { auditArchive } from './data-protection/audit-archive.ts';
import { dataProtection } from './data-protection/data-protection.ts';
import { restoredAccess } from './data-protection/restored-access.ts';
import type { HttpRoute } from './health/http.ts';
import { lokiExport } from './loki-export/loki-job.ts';
import type { Feature, ServerMember } from './member.ts';
import { members } from './members/members.ts';
import { startOverWatch } from './data-protection/start-over.ts';
import { secretsFeature } from './secrets/secret-service.ts';
import { createClientPort, type ClientPort } from './wiring/client-port.ts';
import { fleetHostOf } from './wiring/fleet-host.ts';
import { monitoring } from './wiring/monitoring.ts';

export interface Features {
  readonly all: readonly Feature[];
  readonly boots: BootParts;
  readonly clientPort: ClientPort;
  /** The metrics port serves these two. */
  readonly endpoints: ReadonlyMap<string, HttpRoute>;
  readonly console: Console;
  /** Ends the append streams, so that their clients continue on another member. */
  readonly endAppends: () => unknown;
}

/** Nothing listens yet, and no job runs. */
export function createFeatures(member: ServerMember): Features {
  const all: Feature[] = [];
  const add = <Added extends Feature>(feature: Added): Added => (all.push(feature), feature);

  const protection = add(dataProtection(member));
  const host = fleetHostOf(member);
  const nodes = createFleet(host);
  const { boots, fleet, hardware, inventories, journal } = nodes;
  const { secrets } = add(secretsFeature(member, protection.backup, nodes.outputs));
  all.push(...nodes.features);
  add(startOverWatch(member, nodes.foreignNodes));
  add(restoredAccess(member));
  add(auditArchive(member, protection.backup));
  add(members(member, { protection, secrets, hardware, inventories, bootLoad: boots.load }));
  const { loki } = add(lokiExport(member, boots.source));

  const clientPort = createClientPort(member, all, nodes.enrollment, boots.bootServer);
  const { endpoints } = add(
    monitoring(member, boots.bootServer, clientPort, loki, () => countOverview(host, nodes)),
  );
  const page = new Console({ ...member, ...clientPort, ...clientPort.served, fleet });
  return {
    all,
    endAppends: journal.drain,
    boots,
    clientPort,
    endpoints,
    console: page,
  };
}
