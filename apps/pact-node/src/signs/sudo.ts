/** sudo for root and the administrators. */
import { rowsOf } from '../kinds/accounts/database.ts';
import { accessStamp } from './access-files.ts';
import {
  administrators,
  isAboutAccess,
  isRedeclared,
  isRemoved,
  namedInSudoers,
  trySudo,
} from './administrators.ts';
import { answersFor, INTENDED, lost, type Loss, type Sign, type SignReading } from './sign.ts';

const isLocked = (reading: SignReading, user: string): boolean =>
  isRedeclared(reading, user) && Boolean(rowsOf(reading.host, 'shadow').get(user)?.[7]);

/** One lost line of a site file can end the declarations of all administrators. `all` had the sign before the change. */
async function declaredLoss(reading: SignReading, all: readonly string[]): Promise<Loss> {
  if (all.filter((user) => user !== 'root').length < 2) return INTENDED;
  const isAnyLeft = (await administrators(reading)).some((user) => !isLocked(reading, user));
  return isAnyLeft ? INTENDED : lost('the change leaves none of the administrators');
}

export const sudoSign: Sign<true> = {
  stamp: accessStamp,
  words: (user) => [`${user} could use sudo`, 'cannot'],
  async record(reading) {
    if (!reading.host.programs.has('sudo')) return new Map();
    const others = await administrators(reading);
    const users = isAboutAccess(reading) || others.length === 0 ? ['root', ...others] : others;
    return answersFor(users, async (user) => (await trySudo(reading, user)).loss === undefined || undefined);
  },
  async check(reading, user, _, all) {
    if (reading.changed.has('package sudo') && !reading.host.programs.has('sudo')) return INTENDED;
    if (isLocked(reading, user) || isRemoved(reading, user)) return declaredLoss(reading, all);
    const { isAllowed, loss } = await trySudo(reading, user);
    if (isAllowed || user === 'root' || namedInSudoers(reading).includes(user)) return loss;
    // A change can take a user out of the rules, if it does so in the user's declaration, or if another administrator stays.
    if (isRedeclared(reading, user)) return declaredLoss(reading, all);
    return (await administrators(reading)).length > 0 ? INTENDED : loss;
  },
};
