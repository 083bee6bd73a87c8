/** The variables of the site's programs that can refuse a change: checks, commands and the hook `restart`. */
import type { Scene } from '../scene.ts';
import { UnitMemory } from './memory.ts';

export type GuardedRun = Pick<Scene, 'host' | 'acceptedLosses'>;

/** `PACT_RESTARTING_UNITS` lets a program distinguish a unit that this change has stopped from one that was already down. */
export function guardEnvironment({ host, acceptedLosses = [] }: GuardedRun): NodeJS.ProcessEnv {
  const { owed, before, failedBefore } = new UnitMemory(host);
  // A unit that the hook has kept from starting still counts in the next run.
  const restarting = [...owed.keys()].filter((unit) => before.has(unit) || !failedBefore.has(unit));
  return { PACT_ACCEPTED_LOSSES: acceptedLosses.join(' '), PACT_RESTARTING_UNITS: restarting.join(' ') };
}
