/** Before any file changes: notes which units must run afterward, and stops those that need their old files for it. */
import { basename, dirname } from 'node:path';
import type { Scene } from '../scene.ts';
import { isSystemJob, type Job, type Origin } from '../state/records.ts';
import { bestEffort, exists } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { isDeclaredOff, isOwnUnit, type UnitMemory } from './memory.ts';
import {
  DEPENDENTS,
  hasEverStarted,
  hasFailed,
  hasJob,
  hasQuit,
  isOfTimer,
  isRunning,
  isStarting,
  isStopped,
  isTask,
  listUnits,
  reachedFrom,
  showUnits,
  systemctl,
  templateOf,
  unitsIn,
  type UnitFacts,
  type UnitLookup,
} from './systemd.ts';
import { UNIT_FOLDERS } from './unit-files.ts';

export interface ComingChange {
  readonly origin: Origin;
  readonly jobs: readonly Job[];
  /** The paths that change, and for each one whether it goes away. */
  readonly paths: ReadonlyMap<string, boolean>;
  /** The IDs of the items that have failed before. They stop no unit in advance. */
  readonly retried: ReadonlySet<string>;
}

const dependentsOf = (unit: UnitFacts, { dependents }: UnitMemory): readonly string[] => [
  ...unitsIn(unit, DEPENDENTS),
  ...(isRunning(unit) && unit.NRestarts === '0' ? [] : (dependents.get(unit.Id) ?? [])),
];

/** A session, a task and the service of one connection end by themselves. */
export const canBeOwed = (unit: UnitFacts): boolean =>
  /\.(?:service|socket|timer|path|target|mount)$/u.test(unit.Id) &&
  !isOwnUnit(unit.Id) &&
  !isTask(unit) &&
  ![unit.Transient, unit.RefuseManualStart].includes('yes') &&
  !(/@\d+-/u.test(unit.Id) && unit.TriggeredBy !== '');

/** Returns the failed units. */
async function noteRunning(host: Host, memory: UnitMemory, { since }: Origin): Promise<readonly string[]> {
  const { running, failed } = await listUnits(host);
  if (memory.before.size > 0) return failed;
  for (const unit of memory.failedBefore.keys()) if (!failed.includes(unit)) memory.failedBefore.delete(unit);
  for (const unit of failed)
    if (!memory.failedBefore.has(unit) && memory.lastRan.get(unit) !== since)
      memory.failedBefore.set(unit, since);
  for (const [unit, origin] of memory.failedStops) if (origin.since < since) memory.failedStops.delete(unit);
  for (const unit of running) {
    memory.before.set(unit, true);
    memory.lastRan.set(unit, Math.max(since, memory.lastRan.get(unit) ?? since));
  }
  return failed;
}

/** Returns the units whose only unit file goes away. */
function leavingUnits({ root }: Host, { paths }: ComingChange, units: readonly string[]): readonly string[] {
  const stays = (path: string): boolean =>
    paths.has(path) ? paths.get(path) === false : bestEffort(() => exists(root + path)) !== false;
  const gone = [...paths].flatMap(([path, goes]) =>
    goes && UNIT_FOLDERS.includes(dirname(path)) ? basename(path) : [],
  );
  return units.filter((unit) => {
    const names = [unit, templateOf(unit)];
    // /lib can be a link to /usr/lib.
    const places = UNIT_FOLDERS.flatMap((folder) => names.map((name) => `${folder}/${name}`)).filter(
      (path) =>
        !paths.has(`/usr${path}`) && !(path.startsWith('/usr/') && paths.has(path.slice('/usr'.length))),
    );
    return names.some((name) => gone.includes(name)) && !places.some(stays);
  });
}

/** Returns the units that must run after a job on `target`. A unit that an administrator has stopped stays off. */
function owedWith(
  target: string,
  { undoes }: Origin,
  lookup: UnitLookup,
  memory: UnitMemory,
): readonly string[] {
  const { started, lastRan } = memory;
  const unit = lookup(target);
  const start = started.get(unit.Id);
  const isTroubled =
    hasFailed(unit) ||
    hasQuit(unit) ||
    (start !== undefined &&
      (!start.cameUp ||
        Number(unit.NRestarts) > 0 ||
        (start.origin.rollout !== undefined && undoes !== undefined)));
  const from = Math.min(undoes ?? Infinity, lastRan.get(unit.Id) ?? Infinity);
  const isCasualty = (each: UnitFacts): boolean =>
    (lastRan.get(each.Id) ?? -Infinity) >= from ||
    started.get(each.Id)?.cameUp === false ||
    (each.UnitFileState === 'enabled' && !hasEverStarted(each));
  return reachedFrom(target, lookup, (each) => dependentsOf(each, memory))
    .map(lookup)
    .filter(
      (each) => canBeOwed(each) && (isRunning(each) || isStarting(each) || (isTroubled && isCasualty(each))),
    )
    .map(({ Id }) => Id);
}

/** Other units restart in one step afterward, so they are down for a shorter time, and keep their stored descriptors. */
function needsOldFiles(unit: UnitFacts, { paths }: ComingChange): boolean {
  const names = [unit.Id, templateOf(unit.Id)];
  const changes = [...paths.keys()].some((path) =>
    names.some((name) => path.endsWith(`/${name}`) || path.includes(`/${name}.d/`)),
  );
  return (
    (changes || unit.ExecStop + unit.ExecStopPost !== '') &&
    !(Number(unit.FileDescriptorStoreMax) > 0) &&
    canBeOwed(unit)
  );
}

/** Returns the units whose commands for the stop have failed, so that their effects can remain. */
export async function stopUnits(
  host: Host,
  units: readonly string[],
  before: UnitLookup,
): Promise<readonly string[]> {
  const active = units.filter((unit) => !isStopped(before(unit)) || hasJob(before(unit)));
  await systemctl(host, 'stop', active);
  const after = await showUnits(
    host,
    active.filter((unit) => isRunning(before(unit))),
  );
  return active.filter((unit) =>
    /ignore_errors=no ;[^}]*; status=[1-9]/u.test(after(unit).ExecStop + after(unit).ExecStopPost),
  );
}

export async function prepareUnits(
  { host, bundle }: Scene,
  memory: UnitMemory,
  change: ComingChange,
): Promise<void> {
  const { origin } = change;
  const failed = await noteRunning(host, memory, origin);
  const jobs = change.jobs.filter(
    (job) =>
      !isSystemJob(job) &&
      !isOwnUnit(job.target) &&
      !(job.verb.startsWith('re') && change.retried.has(job.itemId)),
  );
  const leaving = leavingUnits(host, change, [...memory.before.keys(), ...failed]).filter(
    (unit) => !isOwnUnit(unit),
  );
  // A change can break a unit that it does not name.
  const broken: string[] = [];
  for (const unit of failed)
    if (
      (memory.lastRan.get(unit) ?? -Infinity) >= (origin.undoes ?? Infinity) &&
      !(await isOfTimer(host, unit))
    )
      broken.push(unit);
  const targets = new Map([
    ...[...leaving, ...broken].map((unit) => [unit, origin] as const),
    ...jobs.map((job) => [job.target, job.origin] as const),
  ]);
  const lookup = await showUnits(host, targets.keys(), (unit) => dependentsOf(unit, memory));
  for (const [target, cause] of targets) {
    const units = owedWith(target, cause, lookup, memory);
    for (const unit of units) memory.owed.set(unit, cause);
    if (units.length > 0) memory.dependents.set(lookup(target).Id, units);
  }
  const having = (verb: string): readonly Job[] => jobs.filter((job) => job.verb === verb);
  const ending = [...having('stop'), ...having('unmount')].map(({ target }) => lookup(target).Id);
  for (const unit of [...ending, ...leaving.filter((each) => memory.pulled.has(each))])
    memory.owed.delete(unit);
  memory.save();

  const first = (verb: string): readonly string[] =>
    having(verb).flatMap(({ itemId, target }) => (change.retried.has(itemId) ? [] : target));
  const paused = first('restart').filter(
    (unit) =>
      needsOldFiles(lookup(unit), change) && memory.owed.has(lookup(unit).Id) && !isDeclaredOff(bundle, unit),
  );
  for (const unit of await stopUnits(host, [...new Set([...first('stop'), ...leaving, ...paused])], lookup)) {
    const cause = targets.get(unit) ?? origin;
    // A new version can be the repair of that command.
    if (!paused.includes(unit) || cause.undoes !== undefined) memory.failedStops.set(unit, cause);
  }
  await systemctl(host, 'reset-failed', leaving);
  memory.save();
}
