/** A unit that fails after a change is a problem of this change, until it runs again or should no longer run. */
import { reasonIn, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../scene.ts';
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

export interface UnitProblem {
  readonly name: string;
  readonly reason: Reason;
  readonly origin: Origin;
}

const WATCH_SECONDS = 30;

const unitFailure = (detail: string): Reason => ({ code: 'unitFailed', detail });

function failureOf(unit: UnitFacts, { restarts, cameUp }: StartedUnit): Reason | undefined {
  // A unit with Restart= runs most of the time, even if it fails again and again.
  if (Number(unit.NRestarts) > restarts) return unitFailure('has ended, and systemd has restarted it');
  const isDown =
    isStopped(unit) &&
    !isStarting(unit) &&
    !isTask(unit) &&
    !mayBeInactive(unit) &&
    (!cameUp || (hasQuit(unit) && unit.BusName === ''));
  return hasFailed(unit) || isDown ? unitFailure('does not run') : undefined;
}

/** Updates `memory` without saving it. `isSettling`: a unit can still fail, so the node should look again soon. */
export async function findUnitProblems(
  { host, bundle, state }: Scene,
  { started, failedStops }: UnitMemory,
): Promise<{ readonly problems: readonly UnitProblem[]; readonly isSettling: boolean }> {
  const problems: UnitProblem[] = [];
  const note = (unit: string, reason: Reason, origin: Origin): unknown =>
    problems.push({ name: `services ${unit}`, reason, origin });
  for (const job of state.jobs.values())
    if (job.failure !== undefined && !isCommand(job)) note(job.target, reasonIn(job.failure), job.origin);
  for (const [unit, origin] of failedStops) note(unit, unitFailure('did not stop cleanly'), origin);
  const lookup = await showUnits(host, started.keys());
  let isSettling = false;
  for (const [name, start] of started) {
    const unit = lookup(name);
    const failure = failureOf(unit, start);
    const cameUp = isRunning(unit) || (start.cameUp && failure === undefined);
    started.set(name, { ...start, cameUp, restarts: Number(unit.NRestarts) });
    if (isStopped(unit) && (['not-found', 'masked'].includes(unit.LoadState) || isDeclaredOff(bundle, name)))
      started.delete(name);
    else if (failure !== undefined) note(name, failure, start.origin);
    else if (host.clock.uptime() - start.atSeconds < WATCH_SECONDS || isStarting(unit)) isSettling = true;
    else if ((cameUp || isTask(unit)) && bundle.header.rollout === undefined) started.delete(name);
  }
  return { problems, isSettling };
}
