/** Staged rollouts: their methods, the leader's steps, and the watch over each undo. */
import { journal } from '@pact-journal/journal-proto';
import { byPath } from '@pact-journal/journal/internal/member';
import type { Fleet } from '../contacts/fleet.ts';
import type { Followers } from '../delivery/followers.ts';
import type { FleetFeature, FleetHost } from '../host.ts';
import type { AffectedOptions } from './affected.ts';
import type { FailureOutputs } from './failure-outputs.ts';
import { Observations } from './observations.ts';
import { overviewReadAhead } from './overview.ts';
import { RolloutDriver } from './rollout-driver.ts';
import { rolloutService } from './rollout-service.ts';
import type { SlurmReports } from './slurm/reports.ts';
import { UndoWatch } from './undo-watch.ts';

export function rollouts(
  member: FleetHost,
  nodes: Followers,
  fleet: Fleet,
  outputs: FailureOutputs,
  hardwareFacts: AffectedOptions['hardwareFacts'],
  slurm: SlurmReports,
): FleetFeature & { readonly driver: RolloutDriver } {
  const observations = new Observations(member, nodes);
  const driver = new RolloutDriver({
    ...member,
    ...nodes,
    fleet,
    observations,
    outputs,
    hardwareFacts,
    slurm,
  });
  const undos = new UndoWatch({ ...member, ...nodes, fleet });
  return {
    driver,
    methods: byPath(
      journal.RolloutServiceDefinition,
      rolloutService(member, { ...nodes, driver, fleet, observations, outputs, slurm, undos }),
    ),
    routes: { POST: (request) => observations.serve(request) },
    jobs: [driver, overviewReadAhead(member)],
    alarms: () => undos.alarms,
    start: () => void undos.run(member.signal),
  };
}
