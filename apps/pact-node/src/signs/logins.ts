/** The sign `login`: selects the users whose login over SSH the node tests. */
import { basename } from 'node:path';
import { rowsOf } from '../kinds/accounts/database.ts';
import { KEYS_FOLDER } from '../kinds/accounts/logins.ts';
import { hasSshd } from '../kinds/accounts/sshd.ts';
import { messageOf } from '../messages.ts';
import { accessStamp, withItsFiles } from './access-files.ts';
import {
  hasExpired,
  hasShell,
  isAboutAccess,
  likelyAdministrators,
  namedInSudoers,
} from './administrators.ts';
import {
  answersFor,
  CannotProbe,
  INTENDED,
  lost,
  requiredUsers,
  WHOLE_KIND,
  type Loss,
  type Sign,
  type SignReading,
} from './sign.ts';
import { recentClients } from './ssh/clients.ts';
import { askSshd } from './ssh/daemon.ts';
import { checkLogin, recordLogin, type WorkingLogin } from './ssh/login.ts';

type Logins = ReadonlyMap<string, WorkingLogin | CannotProbe>;

const OTHER_USERS_MAX = 3;
const FIRST_ORDINARY_UID = 1_000;
/** The subject for the response of the daemon. The account of this name never logs in. */
const DAEMON = 'sshd';

const usersWithKeys = (reading: SignReading): readonly string[] =>
  [KEYS_FOLDER, '/etc/ssh/authorized_keys']
    .flatMap((folder) => withItsFiles(reading, folder).slice(1))
    .map((path) => basename(path))
    .filter((user) => rowsOf(reading.host, 'passwd').has(user));

/** Returns the users whose keys or account the change can alter. For a whole table of accounts, the last ones who logged in stand for all. */
function affectedUsers(reading: SignReading, recent: readonly string[]): readonly string[] {
  const users = [...reading.changed].flatMap((each) =>
    / \/etc\/(?:passwd|shadow|group)\b/u.test(each)
      ? [...recent, ...usersWithKeys(reading)]
      : (/(?:keys\/|^user )([^/]+)$/u.exec(each)?.[1] ?? []),
  );
  return [...new Set(users)].filter((user) => rowsOf(reading.host, 'passwd').has(user));
}

/** Returns the first ordinary user who can log in. A site can close a node to all of them, so a refusal causes no warning. */
async function ordinaryLogin(
  reading: SignReading,
  recent: readonly string[],
  tested: readonly string[],
): Promise<Logins> {
  const local = [...rowsOf(reading.host, 'passwd')].flatMap(([name, row]) =>
    Number(row[2]) >= FIRST_ORDINARY_UID ? name : [],
  );
  const declared = new Set(usersWithKeys(reading));
  const candidates = [...new Set([...recent, ...declared, ...local])].filter(
    (user) =>
      !tested.includes(user) &&
      !namedInSudoers(reading).includes(user) &&
      hasShell(reading, user) &&
      !hasExpired(reading, user),
  );
  // Most users keep their keys at home. A user with declared keys, such as an observer's account, says nothing about those.
  const ordered = [false, true].flatMap((hasDeclaredKeys) =>
    candidates.filter((user) => declared.has(user) === hasDeclaredKeys).slice(0, OTHER_USERS_MAX),
  );
  for (const user of ordered) {
    const login = await recordLogin(reading, user);
    if (login instanceof CannotProbe) {
      if (login.hasTimedOut) return new Map([[user, login]]);
    } else if (login !== undefined) return new Map([[user, { ...login, isSample: true }]]);
  }
  return new Map();
}

const hasWorking = (logins: Logins): boolean =>
  [...logins.values()].some((login) => !(login instanceof CannotProbe));

async function recordUsers(reading: SignReading): Promise<Logins> {
  const [, clients, others] = await Promise.all([
    askSshd(reading),
    recentClients(reading),
    isAboutAccess(reading) ? likelyAdministrators(reading) : [],
  ]);
  const users = [...new Set(['root', ...others, ...requiredUsers(reading, 'login')])];
  const recent = [...clients.keys()].toReversed();
  users.push(
    ...affectedUsers(reading, recent)
      .filter((user) => !users.includes(user) && !hasExpired(reading, user))
      .slice(0, OTHER_USERS_MAX),
  );
  const loginOf = (user: string): ReturnType<typeof recordLogin> => recordLogin(reading, user);
  const logins = await answersFor(users, loginOf);
  if (isAboutAccess(reading)) return new Map([...logins, ...(await ordinaryLogin(reading, recent, users))]);
  // If root cannot log in, an administrator stands for all.
  return hasWorking(logins)
    ? logins
    : new Map([...logins, ...(await answersFor(await likelyAdministrators(reading), loginOf))]);
}

async function checkDaemon(reading: SignReading): Promise<Loss | undefined> {
  const sshd = await askSshd(reading);
  if (typeof sshd !== 'string')
    return sshd.refusesNode
      ? { state: 'unchecked', cause: 'sshd admits only other clients than the node itself' }
      : undefined;
  const isTurnedOff =
    !hasSshd(reading.host) || [...reading.changed].some((each) => /^unit sshd?\./u.test(each));
  return isTurnedOff ? INTENDED : lost(sshd);
}

export const loginSign: Sign<WorkingLogin | true> = {
  stamp: accessStamp,
  words: (user) => (user === DAEMON ? ['sshd responded', 'does not'] : [`${user} could log in`, 'cannot']),
  async record(reading) {
    if (!hasSshd(reading.host)) return new Map();
    const unknown = (reason: string): Logins => new Map([[WHOLE_KIND, new CannotProbe(reason)]]);
    const logins = await recordUsers(reading).catch((error: unknown) => unknown(messageOf(error)));
    if (hasWorking(logins))
      return reading.host.programs.has('sftp')
        ? logins
        : new Map([...logins, ...unknown('the node has no sftp to test a file transfer')]);
    if ((await checkDaemon(reading)) !== undefined) return logins;
    return new Map<string, WorkingLogin | CannotProbe | true>([
      ...(logins.size > 0 ? logins : unknown('no tested user has a key or a recent login')),
      [DAEMON, true],
    ]);
  },
  check: (reading, user, before) =>
    before === true ? checkDaemon(reading) : checkLogin(reading, user, before),
};
