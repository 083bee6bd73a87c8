/** All features of the server. Each is a function of the member, and of the features above it that it needs. */
import { journalFeature, methodsOf } from '@pact-journal/journal/internal/member';
import { audit } from './audit/audit.ts';
import { boots, type BootParts } from './boots/boots.ts';
import { followers } from './boots/followers.ts';
import { Console } from './console/console.ts';
import { dataProtection } from './data-protection/data-protection.ts';
import { enrollment } from './enrollment/enrollment.ts';
import { fleetFeature } from './fleet/fleet-service.ts';
import { hardwareFeature } from './hardware/hardware-service.ts';
import type { HttpRoute } from './health/http.ts';
import { lokiExport } from './loki-export/loki-job.ts';
import type { Feature, ServerMember } from './member.ts';
import { members } from './members/members.ts';
import { checkReports } from './nodes/abandoned-versions.ts';
import { nodeRequests } from './nodes/node-requests.ts';
import { restoredAccess } from './outcomes/restored-access.ts';
import { forecast } from './rollouts/forecast.ts';
import { rollouts } from './rollouts/rollouts.ts';
import { slurmWatch } from './rollouts/slurm/watch.ts';
import { secretsFeature } from './secrets/secret-service.ts';
import { updatesFeature } from './updates/updates.ts';
import { createClientPort, type ClientPort } from './wiring/client-port.ts';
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
  /** Resolves when the leader has tried to raise the feature level. */
  readonly raiseLevel: () => Promise<void>;
}

/** Nothing listens yet, and no job runs. */
export function createFeatures(member: ServerMember): Features {
  const all: Feature[] = [];
  const add = <Added extends Feature>(feature: Added): Added => (all.push(feature), feature);

  const protection = add(dataProtection(member));
  const { secrets } = add(secretsFeature(member, protection.backup));
  const nodes = add(followers(member));
  const { slurm } = add(slurmWatch(member));
  const { fleet } = add(
    fleetFeature(member, nodes.contacts, (nodeId, filter) => slurm.describe(nodeId, filter)),
  );
  const { raiser, drain } = add(
    journalFeature(
      member,
      () => fleet.contacts(),
      (command) => checkReports({ ...member, fleet, view: nodes.view }, command),
      (...planned) => forecast({ ...member, ...nodes, fleet, hardwareFacts: hardware.table }, ...planned),
    ),
  );
  const enrolled = add(enrollment(member, (nodeId) => nodes.files.addressesWithPrefixes(nodeId)));
  const booting = add(boots(member, nodes, enrolled.sessions));
  const { hardware } = add(hardwareFeature(member, enrolled.unknown));
  const { inventories, updates } = add(updatesFeature(member));
  const { driver } = add(rollouts(member, nodes, fleet, secrets.outputs, hardware.table, slurm));
  add(restoredAccess(member));
  add(audit(member, enrolled.writer, protection.backup));
  // It answers each POST that the features above do not know.
  add(nodeRequests(member, nodes, fleet, hardware, methodsOf(all)));
  add(members(member, { protection, secrets, hardware, inventories, bootLoad: booting.load }));
  const { loki } = add(lokiExport(member, booting.source));

  const clientPort = createClientPort(member, all, enrolled, booting.bootServer);
  const { endpoints } = add(
    monitoring(member, booting.bootServer, clientPort, loki, { driver, fleet, updates }),
  );
  const page = new Console({ ...member, ...clientPort, ...clientPort.served, fleet });
  return {
    all,
    endAppends: drain,
    boots: booting,
    clientPort,
    endpoints,
    console: page,
    raiseLevel: () => raiser.raise(),
  };
}
