/** The login over SSH of root and the administrators. */
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { listFolder } from '@pact-journal/host-capture/internal/readers';
import { rowsOf } from '../kinds/accounts/database.ts';
import { KEYS_FOLDER } from '../kinds/accounts/logins.ts';
import { hasSshd, settingOf, settingsFor, type SshdSettings } from '../kinds/accounts/sshd.ts';
import { cached } from '../scene.ts';
import { messageOf } from '../messages.ts';
import { statOf } from '../system/files.ts';
import { accessStamp, isMissing, readLocal } from './access-files.ts';
import {
  likelyAdministrators,
  isAboutAccess,
  isLocked,
  isRedeclared,
  isRemoved,
  namedInSudoers,
} from './administrators.ts';
import { answersFor, CannotProbe, INTENDED, lost, type Loss, type SignReading, type Sign } from './sign.ts';
import { hasTraceOf, keyFilesOf, keysIn, readKeyFiles, runKeyCommand, type KeyText } from './ssh-keys.ts';
import { offersKeyExchange, tryLogin, type LoginResult } from './ssh-probe.ts';

interface Login {
  readonly client: string;
  /** No recent login shows the address of the user. */
  readonly isGuessed?: boolean;
  readonly keyFiles: readonly string[];
  readonly acceptedKeys: readonly string[];
  readonly programs: readonly string[];
  readonly shell?: string | undefined;
}

const KEYS_MAX = 20;
const OTHER_USERS_MAX = 3;
const GUESSES_MAX = 3;

/** Returns why no login can work, or else the settings of sshd. */
const askSshd = cached(async (reading: SignReading): Promise<SshdSettings | string> => {
  try {
    const settings = await settingsFor(reading.host, 'root');
    // hosts.deny can refuse the loopback address.
    const addresses = settings.get('listenaddress') ?? [];
    for (const address of [
      ...addresses,
      ...addresses.map((each) => each.replace('0.0.0.0:', `${ownAddress()}:`)),
    ])
      if (await offersKeyExchange(reading, address)) return settings;
    return `sshd does not answer on port ${settings.get('port')?.join(' or ') ?? '22'}`;
  } catch (error) {
    return messageOf(error);
  }
});

/** Returns the address of each user's last login, with the newest one last. */
async function recentClients({ host, timeoutMs }: SignReading): Promise<ReadonlyMap<string, string>> {
  const { stdout } = await host.programs.run(
    'journalctl',
    ['--quiet', '--output=cat', '--lines=500', '_UID=0', '_COMM=sshd', '_COMM=sshd-session'],
    { timeoutMs },
  );
  const logins = Array.from(stdout.matchAll(/^Accepted \S+ for (\S+) from (\S+) port/gmu));
  const clients = new Map<string, string>();
  for (const [, user = '', address = ''] of logins.filter((login) => isIP(login[2] ?? '') !== 0)) {
    clients.delete(user);
    clients.set(user, address);
  }
  return clients;
}

const ownAddress = (): string =>
  Object.values(networkInterfaces())
    .flat()
    .find((each) => each?.family === 'IPv4' && !each.internal)?.address ?? '127.0.0.1';

/** Returns the users whose keys or account the change can alter. For a whole table of accounts, the last ones who logged in stand for all. */
function affectedUsers({ host, changed }: SignReading, recent: readonly string[]): readonly string[] {
  const users = [...changed].flatMap((each) =>
    / \/etc\/(?:passwd|shadow|group)\b/u.test(each)
      ? [...recent.toReversed(), ...listFolder(KEYS_FOLDER)]
      : (/(?:keys\/|^user )([^/]+)$/u.exec(each)?.[1] ?? []),
  );
  return [...new Set(users)].filter((user) => rowsOf(host, 'passwd').has(user));
}

/** Returns an address for each network that a rule names, such as 10.1.0.0/16, 10.1.* or 10.1. */
export const addressesIn = (text: string): readonly string[] =>
  (text.replaceAll(/#.*/gu, '').match(/(?<![\w.])(?:\d+\.){1,3}[\d*]*(?![\w.])/gu) ?? [])
    .filter((word) => isIP(word) !== 0 || /[.*]$/u.test(word))
    .map((word) => [...(word.match(/\d+/gu) ?? []), '1', '1', '1'].slice(0, 4).join('.'))
    .map((address) => address.replace(/\.0$/u, '.1'))
    .filter((address) => isIP(address) !== 0 && !/^(?:0|127|255)\./u.test(address));

const settingsOf = async (
  { host }: SignReading,
  ofRoot: SshdSettings,
  user: string,
): Promise<SshdSettings> => (user === 'root' ? ofRoot : settingsFor(host, user));

/** A probe must not run the command that sshd forces on a user. */
const isForced = (settings: SshdSettings): boolean =>
  !['', 'none'].includes(settingOf(settings, 'forcecommand'));

/** A forced command can start a shell, unless it is sftp or does not exist. */
export function endsShells(look: object, command: string): boolean {
  const [program = ''] = command.split(' ');
  return program === 'internal-sftp' || (/^\/[\w./-]+$/u.test(program) && isMissing(look, program));
}

async function lossIfForced(reading: SignReading, user: string, { client }: Login): Promise<Loss> {
  const command = settingOf(await settingsFor(reading.host, user, { addr: client }), 'forcecommand');
  const needsShell =
    user === 'root' || (namedInSudoers(reading).includes(user) && !isRedeclared(reading, user));
  return needsShell && endsShells(reading, command) ? lost(`sshd forces the command ${command}`) : INTENDED;
}

/** A declaration can lock an account, give it a shell that refuses logins, or end its keys. */
function isClosed(reading: SignReading, user: string): boolean {
  const { changed } = reading;
  const keys = `${KEYS_FOLDER}/${user}`;
  return (
    user !== 'root' &&
    (isRemoved(reading, user) ||
      isLocked(reading, user) ||
      (changed.has(`file ${keys}`) && !changed.has(`absent ${keys}`) && statOf(keys) === undefined))
  );
}

async function readKeys(
  reading: SignReading,
  settings: SshdSettings,
  user: string,
  files: readonly string[],
): Promise<KeyText> {
  const sources = await Promise.all([
    readKeyFiles(reading, user, files),
    runKeyCommand(reading, settings, user),
  ]);
  return {
    text: sources.map(({ text }) => text).join('\n'),
    isIncomplete: sources.some(({ isIncomplete }) => isIncomplete),
  };
}

const shellOf = ({ host }: SignReading, user: string): string | undefined =>
  rowsOf(host, 'passwd').get(user)?.[6];

/** Tries a user's login before a change. Returns undefined if neither a key nor a recent login shows that the user has access. */
async function recordLogin(
  reading: SignReading,
  user: string,
  clients: ReadonlyMap<string, string>,
): Promise<Login | CannotProbe | undefined> {
  const ofRoot = await askSshd(reading);
  const settings = await (typeof ofRoot === 'string'
    ? settingsFor(reading.host, user)
    : settingsOf(reading, ofRoot, user));
  const keyFiles = keyFilesOf(reading, settings, user);
  const { text, isIncomplete } = await readKeys(reading, settings, user, keyFiles);
  const keys = keysIn(text).slice(0, KEYS_MAX);
  if (keys.length === 0 && !clients.has(user))
    return isIncomplete ? new CannotProbe('the keys of the user cannot be read') : undefined;
  if (typeof ofRoot === 'string') return new CannotProbe(ofRoot);
  if (isForced(settings)) return new CannotProbe('sshd forces a command, which a probe must not run');
  const known = clients.get(user) ?? clients.get('root');
  const attempt = { user, client: known ?? ownAddress(), keys };
  const works = ({ loss, acceptedKeys }: LoginResult): boolean =>
    loss === undefined && (acceptedKeys.length > 0 || clients.has(user));
  let result = await tryLogin(reading, settings, attempt);
  // The second attempt collects the log of sshd, which names the cause.
  if (!works(result) && result.loss?.state !== 'elsewhere')
    result = await tryLogin({ ...reading, explains: true }, settings, attempt);
  const { loss, complaint = 'sshd accepts none of the keys', acceptedKeys, programs = [] } = result;
  return works(result)
    ? {
        client: attempt.client,
        isGuessed: known === undefined,
        keyFiles,
        acceptedKeys,
        programs,
        shell: shellOf(reading, user),
      }
    : new CannotProbe(`the test login fails: ${loss?.cause ?? complaint}`);
}

/** `text`: the files with the keys of the user. */
async function compare(
  reading: SignReading,
  settings: SshdSettings,
  user: string,
  before: Login,
  text: string,
): Promise<Loss | undefined> {
  const keys = [...new Set([...before.acceptedKeys, ...keysIn(text).slice(0, KEYS_MAX)])];
  const now = await tryLogin(reading, settings, { user, client: before.client, keys });
  const hasChosenShell =
    user !== 'root' &&
    before.shell !== undefined &&
    before.shell !== shellOf(reading, user) &&
    !isRedeclared(reading, user);
  if (now.loss !== undefined) return { ...now.loss, canUserCause: hasChosenShell };
  const refused = before.acceptedKeys.filter((key) => !now.acceptedKeys.includes(key));
  // A change can withdraw a key, if another one stays.
  const damaged = refused.find((key) => hasTraceOf(text, key));
  if (damaged !== undefined || (refused.length > 0 && now.acceptedKeys.length === 0)) {
    const cause =
      damaged === undefined
        ? 'sshd no longer accepts any key'
        : `sshd refuses the key ...${damaged.slice(-12)}`;
    const declared = keysIn(readLocal(reading, `${KEYS_FOLDER}/${user}`) ?? '');
    const canUserCause = user !== 'root' && !refused.some((key) => declared.includes(key));
    return { ...lost(now.complaint ?? cause), canUserCause };
  }
  const missing = before.programs.find((program) => now.programs?.includes(program) === false);
  const isRemovedProgram = missing !== undefined && !reading.host.programs.has(missing.replace(/ .*/u, ''));
  return missing === undefined || isRemovedProgram
    ? undefined
    : { ...lost(`the PATH lacks ${missing}`), canUserCause: hasChosenShell };
}

export const loginSign: Sign<Login> = {
  stamp: accessStamp,
  words: (user) => [`${user} could log in`, 'cannot'],
  async record(reading) {
    if (!hasSshd(reading.host)) return new Map();
    const [, clients, others] = await Promise.all([
      askSshd(reading),
      recentClients(reading),
      isAboutAccess(reading) ? likelyAdministrators(reading) : [],
    ]);
    const users = ['root', ...others];
    const affected = affectedUsers(reading, [...clients.keys()]).filter((user) => !users.includes(user));
    const loginOf = (user: string): ReturnType<typeof recordLogin> => recordLogin(reading, user, clients);
    const logins = await answersFor([...users, ...affected.slice(0, OTHER_USERS_MAX)], loginOf);
    // If root cannot log in, an administrator stands for all.
    return [...logins.values()].some((login) => !(login instanceof CannotProbe)) || isAboutAccess(reading)
      ? logins
      : new Map([...logins, ...(await answersFor(await likelyAdministrators(reading), loginOf))]);
  },
  async check(reading, user, before) {
    if (isClosed(reading, user)) return INTENDED;
    const ofRoot = await askSshd(reading);
    if (typeof ofRoot === 'string') return lost(ofRoot);
    const settings = await settingsOf(reading, ofRoot, user);
    if (isForced(settings)) return lossIfForced(reading, user, before);
    const { text } = await readKeys(reading, settings, user, [
      ...new Set([...keyFilesOf(reading, settings, user), ...before.keyFiles]),
    ]);
    const loss = await compare(reading, settings, user, before, text);
    if (loss?.state !== 'lost' || before.isGuessed !== true) return loss;
    // A new rule can admit only the addresses that it names.
    const rules = [...reading.changed].map(
      (each) => / (\/etc\/(?:ssh|security|hosts\.)\S+)/u.exec(each)?.[1],
    );
    const named = addressesIn([text, ...rules.map((path) => path && readLocal(reading, path))].join('\n'));
    for (const client of [...new Set(named)].slice(0, GUESSES_MAX))
      if ((await compare(reading, settings, user, { ...before, client }, text)) === undefined)
        return undefined;
    return loss;
  },
};
