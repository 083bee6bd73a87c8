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
  runSudo,
  trySudo,
} from './administrators.ts';
import { checkWithGates, findGates, type GateFacts } from './gates.ts';
import { copyOfStack } from './pam.ts';
import {
  answersFor,
  CannotProbe,
  INTENDED,
  lost,
  requiredUsers,
  type Loss,
  type Sign,
  type SignReading,
} from './sign.ts';
import { loggingSettings } from './sudoers.ts';

interface Sudo {
  /** An account of a service can use sudo without a shell. */
  readonly hadShell: boolean;
  readonly gates?: GateFacts | undefined;
  readonly logging?: string;
}

const gatesOf = (reading: SignReading, user: string): readonly string[] =>
  copyOfStack(reading, { service: 'sudo', user }).gates;

const lossWith = async (
  reading: SignReading,
  user: string,
  closed: readonly string[],
): Promise<Loss | undefined> =>
  (await (closed.length === 0 ? trySudo(reading, user) : runSudo(reading, user, closed))).loss;

async function factsOf(reading: SignReading, user: string): Promise<Sudo> {
  const gates = await findGates(
    gatesOf(reading, user),
    async (closed) => (await lossWith(reading, user, closed)) === undefined,
  );
  return { hadShell: hasShell(reading, user), gates, logging: loggingSettings(reading) };
}

/** Tests what the first probe has replaced: the PAM gates, and new log settings. Only root's name may appear in those logs. */
async function hiddenLoss(
  reading: SignReading,
  user: string,
  { gates, logging }: Sudo,
): Promise<Loss | undefined> {
  const loss = await checkWithGates(gatesOf(reading, user), gates, true, (closed) =>
    lossWith(reading, user, closed),
  );
  const hasNewLogging = user === 'root' && logging !== undefined && logging !== loggingSettings(reading);
  return loss ?? (hasNewLogging ? (await runSudo(reading, user, [], true)).loss : undefined);
}

/** One lost line of a site file can end the declarations of all administrators. `all` had the sign before the change. */
async function declaredLoss(reading: SignReading, all: readonly string[]): Promise<Loss> {
  if (all.filter((user) => user !== 'root').length < 2) return INTENDED;
  const isAnyLeft = (await administrators(reading)).some((user) => !isLocked(reading, user));
  return isAnyLeft ? INTENDED : lost('the change leaves none of the administrators');
}

/** Earlier releases have stored only `hadShell`. */
export const sudoSign: Sign<Sudo | boolean> = {
  stamp: accessStamp,
  words: (user) => [`${user} could use sudo`, 'cannot'],
  async record(reading) {
    if (!reading.host.programs.has('sudo')) return new Map();
    const others = await likelyAdministrators(reading);
    const users = isAboutAccess(reading) || others.length === 0 ? ['root', ...others] : others;
    return answersFor([...new Set([...users, ...requiredUsers(reading, 'sudo')])], async (user) => {
      const { isAllowed, isUndecided, loss } = await trySudo(reading, user);
      if (loss === undefined) return factsOf(reading, user);
      return isAllowed || isUndecided ? new CannotProbe(`the test command fails: ${loss.cause}`) : undefined;
    });
  },
  async check(reading, user, facts, all) {
    const before = typeof facts === 'boolean' ? { hadShell: facts } : facts;
    if (reading.changed.has('package sudo') && !reading.host.programs.has('sudo')) return INTENDED;
    if (isLocked(reading, user, before.hadShell) || isRemoved(reading, user))
      return declaredLoss(reading, all);
    const { isAllowed, loss } = await trySudo(reading, user);
    if (loss === undefined) return hiddenLoss(reading, user, before);
    if (isAllowed || user === 'root' || namedInSudoers(reading).includes(user)) return loss;
    // A change can take a user out of the rules, if it does so in the user's declaration, or if another administrator stays.
    if (isRedeclared(reading, user)) return declaredLoss(reading, all);
    return (await administrators(reading)).length > 0 ? INTENDED : loss;
  },
};
