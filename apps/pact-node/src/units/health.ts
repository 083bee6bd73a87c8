/** A unit that fails after a change is a problem of this change, until it runs again or should no longer run. */
import { uptime } from 'node:os';
import type { Difference } from '../apply/outcome.ts';
import type { Scene } from '../kinds/kind.ts';
import { isCommand, type Origin } from '../state/records.ts';
import { isDeclaredOff, type StartedUnit, type UnitMemory } from './memory.ts';
import {
  hasFailed,
  hasQuit,
  isRunning,
  isStarting,
  isStopped,
  isTask,
  mayBeInactive,
  showUnits,
  type UnitFacts,
} from './systemd.ts';

const WATCH_SECONDS = 30;

function failureOf(unit: UnitFacts, { restarts, cameUp }: StartedUnit): string | undefined {
  // A unit with Restart= runs most of the time, even if it fails again and again.
  if (Number(unit.NRestarts) > restarts) return 'failed: the unit has ended, and systemd has restarted it';
  const isDown =
    isStopped(unit) &&
    !isStarting(unit) &&
    !isTask(unit) &&
    !mayBeInactive(unit) &&
    (!cameUp || (hasQuit(unit) && unit.BusName === ''));
  return hasFailed(unit) || isDown ? 'failed: the unit does not run' : undefined;
}

/** Updates `memory` without saving it. `isSettling`: a unit can still fail, so the node should look again soon. */
export async function findUnitProblems(
  { bundle, state }: Scene,
  { started, failedStops }: UnitMemory,
): Promise<{ readonly problems: readonly Difference[]; readonly isSettling: boolean }> {
  const problems: Difference[] = [];
  const note = (unit: string, reason: string, origin: Origin): unknown =>
    problems.push({ name: `services ${unit}`, reason, origin });
  for (const job of state.jobs.values())
    if (job.failure !== undefined && !isCommand(job)) note(job.target, job.failure, job.origin);
  for (const [unit, origin] of failedStops) note(unit, 'failed: the unit did not stop cleanly', origin);
  const lookup = await showUnits(started.keys());
  let isSettling = false;
  for (const [name, start] of started) {
    const unit = lookup(name);
    const failure = failureOf(unit, start);
    const cameUp = isRunning(unit) || (start.cameUp && failure === undefined);
    started.set(name, { ...start, cameUp, restarts: Number(unit.NRestarts) });
    if (isStopped(unit) && (['not-found', 'masked'].includes(unit.LoadState) || isDeclaredOff(bundle, name)))
      started.delete(name);
    else if (failure !== undefined) note(name, failure, start.origin);
    else if (uptime() - start.atSeconds < WATCH_SECONDS || isStarting(unit)) isSettling = true;
    else if ((cameUp || isTask(unit)) && bundle.header.rollout === undefined) started.delete(name);
  }
  return { problems, isSettling };
}
