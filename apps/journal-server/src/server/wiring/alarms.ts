/** Collects the alarms of all parts. */
import type { OverlayManager } from '@pact-journal/overlay-builder';
import type { LokiShipper } from '../../loki/index.ts';
import type { Alarm } from '../alarms/alarms.ts';
import {
  DiskWatch,
  endingCertificates,
  staleEmergencies,
  tooLargeOverlays,
  unavailableProvider,
  unconfirmed,
} from '../alarms/conditions.ts';
import type { DiskUsage } from '../alarms/disk-usage.ts';
import { LeaderWatch } from '../raft/leader-watch.ts';
import { QuotaWatch } from '../alarms/quota-watch.ts';
import { SilentMembers } from '../raft/silent-members.ts';
import type { UndoWatch } from '../rollouts/undo-watch.ts';
import type { PartsOptions } from './options.ts';

/** Returns a function that lists all alarms that are raised on this member. */
export function watchAlarms(
  { alarms, machine, clock, group, security, tracing }: PartsOptions,
  usage: DiskUsage,
  overlays: OverlayManager,
  loki: LokiShipper | undefined,
  undos: Pick<UndoWatch, 'alarms'>,
): () => readonly Alarm[] {
  const disk = new DiskWatch();
  const leader = new LeaderWatch(group.node, () => group.voters());
  const silent = new SilentMembers();
  const quotas = new QuotaWatch();
  return () => [
    ...alarms.list(),
    ...leader.alarms(Date.now()),
    ...silent.alarms(group.silentMembers(), Date.now()),
    ...staleEmergencies(machine.state.emergencies(clock.timestamp()), machine.state.audit.names.shown),
    ...undos.alarms,
    ...disk.alarms(usage.last, Date.now()),
    ...quotas.alarms(
      [...machine.state.crowdedQuotas(clock.timestamp()), ...machine.unrecorded.crowded(clock.timestamp())],
      Date.now(),
    ),
    ...unconfirmed('lokiFailing', loki?.overdue()),
    ...unconfirmed('tracesFailing', tracing?.overdue()),
    ...tooLargeOverlays(overlays.tooLarge()),
    ...unavailableProvider(security.providerOutage),
    ...endingCertificates(security.certificates(), Date.now()),
  ];
}
