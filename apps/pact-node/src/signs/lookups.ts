/** The lookup of users, groups and host names. getent asks the real libraries, as a user without privileges. */
import { isIP } from 'node:net';
import { withContent } from '@pact-journal/boot-files/internal/protocol';
import { listFolder, readText } from '@pact-journal/host-capture/internal/readers';
import { rowsOf } from '../kinds/accounts/database.ts';
import { cached } from '../scene.ts';
import { accessStamp } from './access-files.ts';
import { namedInSudoers } from './administrators.ts';
import { mounted } from './mounts.ts';
import {
  answersFor,
  AS_NOBODY,
  CannotProbe,
  INTENDED,
  lost,
  NO_ANSWER,
  TIMED_OUT,
  type Loss,
  type SignReading,
  type Sign,
} from './sign.ts';

type Database = 'passwd' | 'group' | 'ahosts';

/** The status of getent for an unknown name. */
const NOT_FOUND = 2;
const NAMES_MAX = 12;
const SCANNED_BYTES_MAX = 65_536;

const getent = ({ host, timeoutMs }: SignReading, database: Database, names: readonly string[]) =>
  host.programs.run('setpriv', [...AS_NOBODY, 'getent', database, '--', ...names], { timeoutMs });

/** One process answers for all names of a reading. Only if it fails does each name get its own. */
const batches = cached((_: SignReading) => new Map<Database, Promise<{ readonly status: number }>>());

async function statusOf(
  reading: SignReading,
  database: Database,
  name: string,
  all: readonly string[],
): Promise<number> {
  const batch = batches(reading).get(database) ?? getent(reading, database, all);
  batches(reading).set(database, batch);
  return (await batch).status === 0 ? 0 : (await getent(reading, database, [name])).status;
}

interface Lookup {
  readonly database: Database;
  readonly noun: string;
  names(reading: SignReading): Promise<readonly string[]> | readonly string[];
  /** The node's own file has the name, so no server is needed. */
  isLocal(reading: SignReading, name: string): boolean;
  /** The change declares that a name of the node's own file goes. */
  isEnded(reading: SignReading, name: string): boolean;
  /** Returns the address in /etc/hosts if this is the node's own name. */
  ownAddressOf?(reading: SignReading, name: string): string | undefined;
}

const lookupSign = (
  lookup: Lookup,
): Sign<{ readonly isLocal: boolean; readonly address?: string | undefined }> => ({
  stamp: accessStamp,
  words: (name) => [`the ${lookup.noun} ${name} was known`, 'is not'],
  async record(reading) {
    const names = [...new Set(await lookup.names(reading))].slice(0, NAMES_MAX);
    return answersFor(names, async (name) => {
      const status = await statusOf(reading, lookup.database, name, names);
      if (status === 0)
        return { isLocal: lookup.isLocal(reading, name), address: lookup.ownAddressOf?.(reading, name) };
      if (status === NOT_FOUND) return undefined;
      return new CannotProbe(
        status === TIMED_OUT ? NO_ANSWER.cause : `getent has ended with status ${String(status)}`,
      );
    });
  },
  async check(reading, name, { isLocal, address }, all): Promise<Loss | undefined> {
    // A node that only changes to DHCP keeps its services, and must still prove that it can boot.
    if (address !== undefined && isWithdrawn(reading, address))
      return { ...INTENDED, retiresNode: [...reading.changed].some((each) => each.startsWith('unit ')) };
    const status = await statusOf(reading, lookup.database, name, all);
    if (status === 0) return undefined;
    if (status === TIMED_OUT) return NO_ANSWER;
    const file = `/etc/${lookup.database.replace(/^a/u, '')}`;
    if (lookup.database === 'ahosts' && !isLocal && lookup.isEnded(reading, name)) return INTENDED;
    if (!isLocal) return { state: 'elsewhere', cause: 'the name service does not find it' };
    if (lookup.isLocal(reading, name))
      return lost(`${file} has it, so check its mode and /etc/nsswitch.conf`);
    return lookup.isEnded(reading, name) ? INTENDED : lost(`${file} lacks it`);
  },
});

const declared = ({ bundle }: SignReading, type: string): readonly string[] =>
  bundle.items.flatMap((item) => (item.type === type ? item.key : []));

/** A group can go with its user, and both with their package. */
const isAccountEnded = ({ changed }: SignReading, name: string): boolean =>
  changed.has(`user ${name}`) ||
  changed.has(`group ${name}`) ||
  [...changed].some((each) => each.startsWith('package '));

/** The users who are logged in stand for the directory service. */
const loggedIn = cached(async (reading: SignReading): Promise<readonly (readonly string[])[]> => {
  const ids = listFolder(`${reading.host.root}/run/user`).filter((name) => /^\d+$/u.test(name));
  const { stdout = '' } = ids.length === 0 ? {} : await getent(reading, 'passwd', ids.slice(0, 3));
  const rows = stdout.split('\n').map((line) => line.split(':'));
  return rows.filter(([name = '']) => name !== '' && !rowsOf(reading.host, 'passwd').has(name));
});

export const userSign = lookupSign({
  database: 'passwd',
  noun: 'user',
  names: async (reading) => [
    'root',
    ...(await loggedIn(reading)).map(([name = '']) => name),
    ...namedInSudoers(reading).slice(0, 2),
    ...declared(reading, 'user').filter((name) => rowsOf(reading.host, 'passwd').has(name)),
  ],
  isLocal: ({ host }, name) => rowsOf(host, 'passwd').has(name),
  isEnded: isAccountEnded,
});

export const groupSign = lookupSign({
  database: 'group',
  noun: 'group',
  names: async (reading) => [
    'root',
    ...(await loggedIn(reading)).map(([, , , gid = '']) => gid),
    ...[...declared(reading, 'group'), ...declared(reading, 'user')].filter((name) =>
      rowsOf(reading.host, 'group').has(name),
    ),
  ],
  isLocal: ({ host }, name) => rowsOf(host, 'group').has(name),
  isEnded: isAccountEnded,
});

const namesIn = (text: string): readonly string[] =>
  text.replaceAll(/#.*/gu, '').match(/[a-z][\w.-]*\w/giu) ?? [];
/** Maps the names in /etc/hosts to their addresses. */
const inHostsFile = cached(({ host }: SignReading): ReadonlyMap<string, string> => {
  const lines = (readText(`${host.root}/etc/hosts`) ?? '').matchAll(/^[ \t]*([^\s#]+)(.*)/gmu);
  return new Map(
    [...lines].flatMap(([, address = '', rest = '']) =>
      namesIn(rest).map((name) => [name, address] as const),
    ),
  );
});

const declaredSettings = cached(({ bundle: { items, contents } }: SignReading): readonly string[] =>
  items.flatMap((item) => {
    const { path = '', sha256 = '', isSecret = true } = withContent(item) ?? {};
    const isSetting = !isSecret && /^\/etc\/(?!hosts$|pact\/|ssh\/|motd|issue)/u.test(path);
    return isSetting ? (contents.get(sha256)?.toString('latin1', 0, SCANNED_BYTES_MAX) ?? []) : [];
  }),
);

/**
 * Returns true if the change removes the node's line from /etc/hosts, and no declared setting has its address any longer.
 * After a misspelled name or a line that was deleted by mistake, the address is still declared.
 */
function isWithdrawn(reading: SignReading, address: string): boolean {
  if (/^(?:127\.|::1$)/u.test(address)) return false;
  const separator = isIP(address) === 4 ? /[^\d.]+/u : /[^\da-f:]+/iu;
  return (
    ['file', 'edit'].some((type) => reading.changed.has(`${type} /etc/hosts`)) &&
    ![...inHostsFile(reading).values()].includes(address) &&
    !declaredSettings(reading).some((text) => text.split(separator).includes(address))
  );
}

/** The names that the node needs: its own, its file servers, and the hosts that its declared settings mention. */
const neededHosts = cached((reading: SignReading): ReadonlySet<string> => {
  const servers = Array.from(
    mounted(reading).values(),
    ({ source }) => /^([^/@:]+):\//u.exec(source)?.[1] ?? '',
  );
  return new Set([
    'localhost',
    reading.host.kernel.hostname(),
    ...servers.filter((name) => name !== '' && isIP(name) === 0),
    ...namesIn(
      readText(`${reading.host.root}/etc/pact/node.conf`)
        ?.match(/^MEMBERS=(.*)/mu)?.[1]
        ?.replaceAll(/\w+:\/\//gu, '') ?? '',
    ),
    ...declaredSettings(reading)
      .flatMap(namesIn)
      .filter((name) => name.includes('.') || !/^[a-z]{1,2}$/iu.test(name)),
  ]);
});

const isOwnName = ({ host }: SignReading, name: string): boolean =>
  name.split('.')[0] === host.kernel.hostname().split('.')[0];

export const hostSign = lookupSign({
  database: 'ahosts',
  noun: 'host',
  names(reading) {
    const domains = namesIn(
      readText(`${reading.host.root}/etc/resolv.conf`)?.match(/^(?:search|domain)(.*)/mu)?.[1] ?? '',
    );
    return [...neededHosts(reading)].filter(
      (name) => inHostsFile(reading).has(name) || domains.some((domain) => name.endsWith(`.${domain}`)),
    );
  },
  isLocal: (reading, name) => inHostsFile(reading).has(name),
  ownAddressOf: (reading, name) => (isOwnName(reading, name) ? inHostsFile(reading).get(name) : undefined),
  isEnded: (reading, name) => !neededHosts(reading).has(name),
});
