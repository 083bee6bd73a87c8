/** Finds out why sshd would refuse the declared keys of a user. */
import { digestOf } from '@pact-journal/boot-files/internal/protocol';
import { statOfTarget } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { rowsOf } from './database.ts';
import { askDirectory } from './directory.ts';
import { settingOf, settingsFor, type SshdConfiguration, type SshdSettings } from './sshd.ts';

/** The nodes share the home directories, but not the keys. */
export const KEYS_FOLDER = '/etc/ssh/pact-keys';

const DAY_MS = 86_400_000;

/** The criteria of `Match` that depend on the connection, with their names for `sshd -C`. */
const CLIENT_PARTS = new Map(
  Object.entries({ address: 'addr', host: 'host', localaddress: 'laddr', localport: 'lport' }),
);

/** Returns a connection for which the block can apply. */
function clientFor(criteria: string): Readonly<Record<string, string>> {
  const pairs = Array.from(criteria.replaceAll('"', '').matchAll(/(\w+)[\s=]+(\S+)/gu), (pair) => {
    const [, criterion = '', patterns = ''] = pair;
    const example = patterns.split(',').find((pattern) => !/^(?:!|\*?$)/u.test(pattern));
    return [
      CLIENT_PARTS.get(criterion.toLowerCase()),
      example?.replace(/\/\d+$/u, '').replaceAll(/[*?]/gu, '1'),
    ];
  });
  return Object.fromEntries(pairs.filter((pair) => !pair.includes(undefined))) as Record<string, string>;
}

const isNamed = (patterns: readonly string[], names: readonly string[]): boolean =>
  patterns.some((pattern) => {
    const source = pattern
      .replaceAll(/[$()+.[\\\]^{|}]/gu, '\\$&')
      .replaceAll('?', '.')
      .replaceAll('*', '.*');
    return names.some((name) => new RegExp(`^${source}$`, 'u').test(name));
  });

/** Returns the setting that keeps the user out. An entry such as `alice@10.*` counts as open. */
async function barrierIn(host: Host, settings: SshdSettings, user: string): Promise<string | undefined> {
  const is = (keyword: string, value: string): boolean => settingOf(settings, keyword) === value;
  if (is('pubkeyauthentication', 'no')) return 'PubkeyAuthentication no';
  if (user === 'root' && is('permitrootlogin', 'no')) return 'PermitRootLogin no';
  if (!/^any$|^$|publickey/u.test(settingOf(settings, 'authenticationmethods')))
    return 'AuthenticationMethods without publickey';
  const [, password = '', , , , , , expiry = ''] = rowsOf(host, 'shadow').get(user) ?? [];
  // An account that has also expired is locked on purpose.
  const hasExpired = expiry !== '' && Number(expiry) * DAY_MS < host.clock.nowMs();
  if (!is('usepam', 'yes') && password.startsWith('!') && !hasExpired)
    return `UsePAM no, and the account's password is locked: run usermod --password '*' ${user}`;
  if (isNamed(settings.get('denyusers') ?? [], [user])) return 'the user in DenyUsers';
  const allowed = settings.get('allowusers')?.map((pattern) => pattern.replace(/@[^@]*$/u, ''));
  if (!isNamed(allowed ?? ['*'], [user])) return 'AllowUsers without the user';
  if (!settings.has('allowgroups') && !settings.has('denygroups')) return undefined;
  const inside = host.root === '' ? [] : ['chroot', host.root];
  const { status, stdout } = await askDirectory(host, 'env', [...inside, 'id', '-Gnz', '--', user]);
  if (status !== 0) return undefined;
  const groups = stdout.split('\0').slice(0, -1);
  if (isNamed(settings.get('denygroups') ?? [], groups)) return 'a group of the user in DenyGroups';
  return isNamed(settings.get('allowgroups') ?? ['*'], groups)
    ? undefined
    : 'AllowGroups without a group of the user';
}

const readsKeysOf = (settings: SshdSettings, user: string): boolean =>
  settingOf(settings, 'authorizedkeysfile')
    .split(' ')
    .some((path) => path.replace('%u', user) === `${KEYS_FOLDER}/${user}`);

/** The advice keeps all present files, and needs no keyword that an old sshd lacks. */
function adviceFor({ settings, keyFiles: [first] }: SshdConfiguration, unread: SshdSettings): string {
  const present = settingOf(unread, 'authorizedkeysfile');
  if (present !== settingOf(settings, 'authorizedkeysfile'))
    return `add ${KEYS_FOLDER}/%u to "AuthorizedKeysFile ${present}" in its Match block`;
  return first === undefined || first.value.includes(KEYS_FOLDER)
    ? `set "AuthorizedKeysFile ${present} ${KEYS_FOLDER}/%u" in the first line of sshd_config, or in an option of sshd that overrides it`
    : `add ${KEYS_FOLDER}/%u to AuthorizedKeysFile in line ${String(first.line)} of ${first.file}`;
}

/** The state of the files when each user was last let in. With `Match` blocks, each user costs several runs of sshd. */
const admitted = new Map<string, string>();

/** Returns undefined if the keys can log in. A site can close some networks to a user, so one open connection is enough. */
export async function problemOfLogin(
  host: Host,
  sshd: SshdConfiguration,
  user: string,
): Promise<string | undefined> {
  const stamp = digestOf(
    JSON.stringify([
      [...sshd.settings],
      [...sshd.files, '/etc/passwd', '/etc/group', '/etc/shadow'].map(
        (file) => statOfTarget(host.root + file)?.ctimeMs,
      ),
    ]),
  );
  if (admitted.get(user) === stamp) return undefined;
  const clients = new Map([{}, ...sshd.matches.map(clientFor)].map((each) => [JSON.stringify(each), each]));
  const [open, barriers]: [SshdSettings[], string[]] = [[], []];
  for (const client of clients.values()) {
    const settings = sshd.matches.length === 0 ? sshd.settings : await settingsFor(host, user, client);
    const barrier = await barrierIn(host, settings, user);
    if (barrier === undefined) open.push(settings);
    else barriers.push(barrier);
  }
  if (open.length === 0) return `sshd refuses the keys: it has ${String(barriers[0])}`;
  const unread = open.find((settings) => !readsKeysOf(settings, user));
  if (unread === undefined) admitted.set(user, stamp);
  return unread && `sshd does not read the keys: ${adviceFor(sshd, unread)}`;
}
