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
import { answersFor, INTENDED, type Sign } from './sign.ts';

export const sudoSign: Sign<true> = {
  stamp: accessStamp,
  words: (user) => [`${user} could use sudo`, 'cannot'],
  async record(reading) {
    if (!reading.host.programs.has('sudo')) return new Map();
    const others = await administrators(reading);
    const users = isAboutAccess(reading) || others.length === 0 ? ['root', ...others] : others;
    return answersFor(users, async (user) => (await trySudo(reading, user)).loss === undefined || undefined);
  },
  async check(reading, user) {
    const { host, changed } = reading;
    const isLocked = isRedeclared(reading, user) && Boolean(rowsOf(host, 'shadow').get(user)?.[7]);
    if (isLocked || isRemoved(reading, user) || (changed.has('package sudo') && !host.programs.has('sudo')))
      return INTENDED;
    const { isAllowed, loss } = await trySudo(reading, user);
    if (isAllowed || user === 'root' || namedInSudoers(reading).includes(user)) return loss;
    // A change can take a user out of the rules, if it does so in the user's declaration, or if another administrator stays.
    return isRedeclared(reading, user) || (await administrators(reading)).length > 0 ? INTENDED : loss;
  },
};
