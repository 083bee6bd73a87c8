/** sudo for root and the administrators. */
import { accessStamp } from './access-files.ts';
import {
  administrators,
  hasShell,
  isAboutAccess,
  isLocked,
  isRedeclared,
  isRemoved,
  likelyAdministrators,
  namedInSudoers,
  trySudo,
} from './administrators.ts';
import { answersFor, CannotProbe, INTENDED, lost, type Loss, type Sign, type SignReading } from './sign.ts';

/** One lost line of a site file can end the declarations of all administrators. `all` had the sign before the change. */
async function declaredLoss(reading: SignReading, all: readonly string[]): Promise<Loss> {
  if (all.filter((user) => user !== 'root').length < 2) return INTENDED;
  const isAnyLeft = (await administrators(reading)).some((user) => !isLocked(reading, user));
  return isAnyLeft ? INTENDED : lost('the change leaves none of the administrators');
}

/** Records whether the user has a shell. An account of a service can use sudo without one. */
export const sudoSign: Sign<boolean> = {
  stamp: accessStamp,
  words: (user) => [`${user} could use sudo`, 'cannot'],
  async record(reading) {
    if (!reading.host.programs.has('sudo')) return new Map();
    const others = await likelyAdministrators(reading);
    const users = isAboutAccess(reading) || others.length === 0 ? ['root', ...others] : others;
    return answersFor(users, async (user) => {
      const { isAllowed, isUndecided, loss } = await trySudo(reading, user);
      if (loss === undefined) return hasShell(reading, user);
      return isAllowed || isUndecided ? new CannotProbe(`the test command fails: ${loss.cause}`) : undefined;
    });
  },
  async check(reading, user, hadShell, all) {
    if (reading.changed.has('package sudo') && !reading.host.programs.has('sudo')) return INTENDED;
    if (isLocked(reading, user, hadShell) || isRemoved(reading, user)) return declaredLoss(reading, all);
    const { isAllowed, loss } = await trySudo(reading, user);
    if (isAllowed || user === 'root' || namedInSudoers(reading).includes(user)) return loss;
    // A change can take a user out of the rules, if it does so in the user's declaration, or if another administrator stays.
    if (isRedeclared(reading, user)) return declaredLoss(reading, all);
    return (await administrators(reading)).length > 0 ? INTENDED : loss;
  },
};
