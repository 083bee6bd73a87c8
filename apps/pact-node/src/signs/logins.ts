/** The login over SSH of root and the administrators. */
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { rowsOf } from '../kinds/accounts/database.ts';
import { KEYS_FOLDER } from '../kinds/accounts/logins.ts';
import { hasSshd, settingOf, settingsFor, type SshdSettings } from '../kinds/accounts/sshd.ts';
import { cached } from '../scene.ts';
import { messageOf } from '../messages.ts';
import { statOf } from '../system/files.ts';
import { administrators, isAboutAccess, isRedeclared, isRemoved } from './administrators.ts';
import { accessStamp, answersFor, INTENDED, lost, type SignReading, type Sign } from './sign.ts';
import { hasTraceOf, keyFilesOf, keysIn, readKeyFiles } from './ssh-keys.ts';
import { offersKeyExchange, tryLogin } from './ssh-probe.ts';

interface Login {
  readonly client: string;
  readonly keyFiles: readonly string[];
  readonly acceptedKeys: readonly string[];
  readonly programs: readonly string[];
}

const KEYS_MAX = 20;
const OWNERS_MAX = 3;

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
  return new Map(logins.flatMap(([, user = '', address = '']) => (isIP(address) ? [[user, address]] : [])));
}

const ownAddress = (): string =>
  Object.values(networkInterfaces())
    .flat()
    .find((each) => each?.family === 'IPv4' && !each.internal)?.address ?? '127.0.0.1';

/** Returns the users, also ordinary ones, whose file of keys the change alters. */
const ownersOfChangedKeys = ({ host, changed }: SignReading): readonly string[] =>
  [...changed]
    .flatMap((each) => /keys\/([^/]+)$/u.exec(each)?.[1] ?? [])
    .filter((user) => rowsOf(host, 'passwd').has(user))
    .slice(0, OWNERS_MAX);

/** A probe must not run the command that sshd forces on a user. */
async function isForced({ host }: SignReading, ofRoot: SshdSettings, user: string): Promise<boolean> {
  const settings = user === 'root' ? ofRoot : await settingsFor(host, user);
  return !['', 'none'].includes(settingOf(settings, 'forcecommand'));
}

/** A declaration can lock an account, give it a shell that refuses logins, or end its keys. */
function isClosed(reading: SignReading, user: string): boolean {
  const { host, changed } = reading;
  const shell = rowsOf(host, 'passwd').get(user)?.[6] ?? '';
  const isLocked = Boolean(rowsOf(host, 'shadow').get(user)?.[7]) || /\/(?:nologin|false)$/u.test(shell);
  const keys = `${KEYS_FOLDER}/${user}`;
  return (
    user !== 'root' &&
    (isRemoved(reading, user) ||
      (isRedeclared(reading, user) && isLocked) ||
      (changed.has(`file ${keys}`) && !changed.has(`absent ${keys}`) && statOf(keys) === undefined))
  );
}

export const loginSign: Sign<Login> = {
  stamp: accessStamp,
  words: (user) => [`${user} could log in`, 'cannot'],
  async record(reading) {
    if (!hasSshd(reading.host)) return new Map();
    const [settings, clients, others] = await Promise.all([
      askSshd(reading),
      recentClients(reading),
      isAboutAccess(reading) ? administrators(reading) : [],
    ]);
    if (typeof settings === 'string') return new Map();
    return answersFor(['root', ...others, ...ownersOfChangedKeys(reading)], async (user) => {
      const keyFiles = keyFilesOf(reading, settings, user);
      const keys = keysIn(await readKeyFiles(reading, user, keyFiles)).slice(0, KEYS_MAX);
      // Without a key or a recent login, nothing shows that the user has a way in.
      if ((keys.length === 0 && !clients.has(user)) || (await isForced(reading, settings, user)))
        return undefined;
      const client = clients.get(user) ?? clients.get('root') ?? ownAddress();
      const { loss, acceptedKeys, programs } = await tryLogin(reading, settings, { user, client, keys });
      const works = loss === undefined && (acceptedKeys.length > 0 || clients.has(user));
      return works ? { client, keyFiles, acceptedKeys, programs } : undefined;
    });
  },
  async check(reading, user, before) {
    if (isClosed(reading, user)) return INTENDED;
    const settings = await askSshd(reading);
    if (typeof settings === 'string') return lost(settings);
    if (await isForced(reading, settings, user)) return INTENDED;
    const text = await readKeyFiles(reading, user, [
      ...new Set([...keyFilesOf(reading, settings, user), ...before.keyFiles]),
    ]);
    const keys = [...new Set([...before.acceptedKeys, ...keysIn(text).slice(0, KEYS_MAX)])];
    const now = await tryLogin(reading, settings, { user, client: before.client, keys });
    if (now.loss !== undefined) return now.loss;
    const refused = before.acceptedKeys.filter((key) => !now.acceptedKeys.includes(key));
    // A change can withdraw a key, if another one stays.
    const damaged = refused.find((key) => hasTraceOf(text, key));
    if (damaged !== undefined) return lost(now.complaint ?? `sshd refuses the key ...${damaged.slice(-12)}`);
    if (refused.length > 0 && now.acceptedKeys.length === 0)
      return lost(now.complaint ?? 'sshd no longer accepts any key');
    const missing = before.programs.find((program) => !now.programs.includes(program));
    const isRemovedProgram = missing !== undefined && !reading.host.programs.has(missing.replace(/ .*/u, ''));
    return missing === undefined || isRemovedProgram ? undefined : lost(`the PATH lacks ${missing}`);
  },
};
