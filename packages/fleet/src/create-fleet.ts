/** Connects the journal with everything that concerns compute nodes. Begin here. */
import { journalFeature, methodsOf } from '@pact-journal/journal/internal/member';
import { fleetFeature } from './contacts/fleet-service.ts';
import type { Fleet } from './contacts/fleet.ts';
import { boots, type BootParts } from './delivery/boots.ts';
import { followers } from './delivery/followers.ts';
import { ForeignNodes } from './delivery/foreign-nodes.ts';
import type { EnrollmentParts } from './enrollment/enrollment-service.ts';
import { enrollment } from './enrollment/enrollment.ts';
import type { FleetFeature, FleetHost } from './host.ts';
import { SlurmNames } from './delivery/slurm-names.ts';
import { hardwareFeature } from './reports/hardware/hardware-service.ts';
import type { Hardware } from './reports/hardware/hardware.ts';
import { HttpRecords } from './reports/http-records.ts';
import { checkReports } from './reports/nodes/abandoned-versions.ts';
import { nodeRequests } from './reports/nodes/node-requests.ts';
import type { SharedTable } from './reports/table-sharing.ts';
import { updatesFeature, type UpdateFacts } from './reports/updates/updates.ts';
import { FailureOutputs } from './rollouts/failure-outputs.ts';
import { forecast } from './rollouts/forecast.ts';
import type { RolloutDriver } from './rollouts/rollout-driver.ts';
import { rollouts } from './rollouts/rollouts.ts';
import { slurmWatch } from './rollouts/slurm/watch.ts';

export interface FleetParts {
  /** Includes the methods of the journal, because its planner asks for the nodes. The first route that knows a path answers. */
  readonly features: readonly FleetFeature[];
  readonly journal: ReturnType<typeof journalFeature>;
  readonly fleet: Fleet;
  readonly boots: BootParts;
  readonly enrollment: EnrollmentParts;
  readonly foreignNodes: ForeignNodes;
  readonly hardware: Hardware;
  readonly inventories: SharedTable;
  readonly updates: UpdateFacts;
  readonly driver: RolloutDriver;
  readonly outputs: FailureOutputs;
}

/** Each feature is a function of the host, and of the features above it that it needs. The caller starts and stops them. */
export function createFleet(host: FleetHost): FleetParts {
  const features: FleetFeature[] = [];
  const add = <Added extends FleetFeature>(feature: Added): Added => (features.push(feature), feature);

  const nodes = add(followers(host, new SlurmNames(host.journal, (): Hardware['table'] => hardware.table)));
  const { slurm } = add(slurmWatch(host, nodes));
  const { fleet } = add(
    fleetFeature(host, nodes.contacts, (nodeId, filter) => slurm.describe(nodeId, filter)),
  );
  const journal = add(
    journalFeature(
      host,
      async () => Object.assign(await fleet.contacts(), { isDiskless }),
      (command) => checkReports({ ...host, fleet, view: nodes.view }, command),
      (...planned) => forecast({ ...host, ...nodes, fleet, hardwareFacts: hardware.table }, ...planned),
    ),
  );
  const enrolled = add(enrollment(host, (nodeId) => nodes.files.addressesWithPrefixes(nodeId)));
  const foreignNodes = add(new ForeignNodes(host, nodes.view, enrolled.writer));
  const booting = add(boots(host, nodes, enrolled.sessions));
  const { hardware } = add(hardwareFeature(host, enrolled.unknown));
  const { inventories, isDiskless, updates } = add(updatesFeature(host));
  const outputs = new FailureOutputs(host);
  const { driver } = add(rollouts(host, nodes, fleet, outputs, hardware.table, slurm));
  const records = new HttpRecords(host, enrolled.writer);
  add({ routes: { POST: (request) => records.serve(request) } });
  // It answers each POST that the features above do not know.
  add(nodeRequests(host, nodes, fleet, hardware, methodsOf(features)));
  return {
    features,
    journal,
    fleet,
    boots: booting,
    enrollment: enrolled,
    foreignNodes,
    hardware,
    inventories,
    updates,
    driver,
    outputs,
  };
}
