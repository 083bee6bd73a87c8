/** The services and sockets that run. Sessions, jobs, tasks and what a timer starts are no signs. */
import { cached } from '../scene.ts';
import { statOf } from '../system/files.ts';
import { isDeclaredOff, isOwnUnit } from '../units/memory.ts';
import { findBlocked } from '../units/starting.ts';
import { canBeOwed } from '../units/stopping.ts';
import {
  hasEverStarted,
  hasFailed,
  hasQuit,
  isOfTimer,
  isRunning,
  isSkipped,
  isStarting,
  listUnits,
  showUnits,
  type UnitFacts,
} from '../units/systemd.ts';
import { INTENDED, lastLineOf, lost, STARTING, type Loss, type SignReading, type Sign } from './sign.ts';

/** They come and go with logins. */
const OF_SESSIONS = /^(?:user@|user-runtime-dir@|[\w-]*getty[@.])|@\d+-/u;
/** A unit that systemd has restarted this lately was not healthy. */
const STEADY_SECONDS = 600;

const listed = cached(({ host }: SignReading) => listUnits(host));

/** Returns for how long the unit has been up, in seconds. */
export const ageOf = ({ host }: SignReading, unit: UnitFacts): number =>
  host.kernel.monotonicSeconds() - Number(unit.InactiveExitTimestampMonotonic || 0) / 1e6;

const isSign = (unit: UnitFacts): boolean => canBeOwed(unit) && !/\.(?:timer|path)\b/u.test(unit.TriggeredBy);

/** The services that have processes. */
export const daemons = cached(async (reading: SignReading): Promise<readonly UnitFacts[]> => {
  const names = (await listed(reading)).withProcess.filter(
    (name) => name.endsWith('.service') && !OF_SESSIONS.test(name),
  );
  return names
    .map(await showUnits(reading.host, names))
    .filter(
      (unit) =>
        isRunning(unit) &&
        isSign(unit) &&
        (Number(unit.NRestarts) === 0 || ageOf(reading, unit) > STEADY_SECONDS),
    );
});

async function lastMessageOf({ host, timeoutMs }: SignReading, unit: string): Promise<string> {
  const options = ['--quiet', '--output=cat', '--lines=1', '--since=-10min', `_SYSTEMD_UNIT=${unit}`];
  return lastLineOf((await host.programs.run('journalctl', options, { timeoutMs })).stdout);
}

/** A unit that was stopped on request is no loss: a declaration or an administrator has asked for that. */
async function lossOf(reading: SignReading, unit: UnitFacts): Promise<Loss | undefined> {
  const { Id, LoadState, UnitFileState, BusName, isWaiting = false } = unit;
  if (
    !isSign(unit) ||
    isDeclaredOff(reading.bundle, Id) ||
    LoadState === 'not-found' ||
    LoadState === 'masked'
  )
    return INTENDED;
  if (LoadState === 'bad-setting' || LoadState === 'error') return lost('systemd cannot load its unit file');
  if (isRunning(unit)) return undefined;
  if (await isOfTimer(reading.host, Id)) return INTENDED;
  if (hasFailed(unit)) return lost((await lastMessageOf(reading, Id)) || 'it has failed');
  if (isStarting(unit) || unit.ActiveState === 'deactivating') return STARTING;
  // A unit that only prepares something, as after an update, need not run again.
  if (unit.Type === 'oneshot') return INTENDED;
  if (isSkipped(unit))
    return { ...lost('systemd skips it, because one of its conditions does not hold'), outlastsReboot: true };
  const shouldRun = UnitFileState === 'enabled' && !isWaiting && BusName === '';
  if (!shouldRun || (hasEverStarted(unit) && !hasQuit(unit))) return INTENDED;
  if ((await findBlocked(reading, [Id])).length > 0) return INTENDED;
  return lost(hasQuit(unit) ? 'its program has ended' : 'it has not started since the boot');
}

export const unitSign: Sign<true> = {
  // systemd has a link in this folder for each unit that runs.
  stamp: ({ host }) => statOf(`${host.root}/run/systemd/units`)?.ctimeMs.toString(),
  words: (unit) => [`${unit} ran`, 'does not'],
  async record(reading) {
    const { running, withProcess } = await listed(reading);
    const others = running.filter(
      (name) => name.endsWith('.socket') || (name.endsWith('.service') && !withProcess.includes(name)),
    );
    const names = [
      ...(await daemons(reading)).map(({ Id }) => Id),
      ...others.filter((name) => !OF_SESSIONS.test(name) && !isOwnUnit(name)),
    ];
    return new Map(names.map((name) => [name, true]));
  },
  async check(reading, name) {
    const { running, unloadable } = await listed(reading);
    if (running.includes(name) && !unloadable.includes(name)) return undefined;
    return lossOf(reading, (await showUnits(reading.host, [name]))(name));
  },
};
