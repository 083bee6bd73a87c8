/** Finds the addresses of a test login, and the clients that access rules name. */
import { isIP } from 'node:net';
import type { SshdSettings } from '../../kinds/accounts/sshd.ts';
import { cached } from '../../scene.ts';
import { readLocal, withItsFiles } from '../access-files.ts';
import type { SignReading } from '../sign.ts';

/** The fields have the names that `sshd -C` uses: the client's address, and the server's address and port. */
export type SshEndpoints = Readonly<Record<'addr' | 'laddr' | 'lport', string>>;

const CONNECTIONS_MAX = 3;
const LOOPBACK = /^(?:127\.|::1$|localhost)/u;
/** These words match all remote clients, or none. */
const NO_CLIENT = /^(?:ALL|EXCEPT|LOCAL|NONE|\*|crond?|console|tty\w*|:\d+|)$/iu;

/** Returns the address of each user's last login, with the newest one last. */
export const recentClients = cached(
  async ({ host, timeoutMs }: SignReading): Promise<ReadonlyMap<string, string>> => {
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
  },
);

export const listenersIn = (settings: SshdSettings): readonly (readonly [address: string, port: string])[] =>
  (settings.get('listenaddress') ?? []).map((text) => {
    const [, address = '', port = '22'] = /^\[?(.*?)\]?:(\d+)(?: |$)/u.exec(text) ?? [];
    return [address, port];
  });

/** Returns the node's address on its route to the client, or undefined without a route. */
async function addressFacing({ host, timeoutMs }: SignReading, client: string): Promise<string | undefined> {
  const { stdout } = await host.programs.run('ip', ['route', 'get', client], { timeoutMs });
  return / src (\S+)/u.exec(stdout)?.[1];
}

/** Returns the connections that a client can open to sshd. There is at least one. */
export async function connectionsFrom(
  reading: SignReading,
  settings: SshdSettings,
  addr: string,
): Promise<readonly SshEndpoints[]> {
  const facing = (await addressFacing(reading, addr)) ?? addr;
  const connections = listenersIn(settings)
    .filter(([address]) => isIP(address) === isIP(addr) && !LOOPBACK.test(address))
    .map(([address, lport]) => ({ addr, laddr: /^[0.:]+$/u.test(address) ? facing : address, lport }));
  return connections.length > 0
    ? connections.slice(0, CONNECTIONS_MAX)
    : [{ addr, laddr: facing, lport: settings.get('port')?.[0] ?? '22' }];
}

const textOf = (reading: SignReading, ...paths: readonly string[]): string =>
  paths
    .flatMap((path) => (path.endsWith('.d') ? withItsFiles(reading, path).slice(1) : path))
    .map((path) => readLocal(reading, path))
    .join('\n')
    .replaceAll('\\\n', ' ')
    .replaceAll(/#.*/gu, '');

const clientsIn = (text: string, list: RegExp): readonly string[] =>
  Array.from(text.matchAll(list), ([, words = '']) => words.replaceAll(/[!"[\]]/gu, '').split(/[\s,]+/u))
    .flat()
    .filter((word) => !NO_CLIENT.test(word) && !LOOPBACK.test(word));

export const clientsOfTcpWrappers = (reading: SignReading): readonly string[] =>
  clientsIn(
    textOf(reading, '/etc/hosts.allow', '/etc/hosts.deny'),
    /^[^:\n]*:((?:\[[^\]\n]*\]|[^:[\n])*)/gmu,
  );

/** Returns the networks, hosts and patterns in the rules of sshd, pam_access and TCP wrappers, and in the options of `keys`. */
export function namedClients(reading: SignReading, keys: string): readonly string[] {
  const sshd = textOf(reading, '/etc/ssh/sshd_config', '/etc/ssh/sshd_config.d');
  const accessFiles = textOf(reading, '/etc/pam.d').match(/(?<=\saccessfile=)\/\S+/gu) ?? [];
  const access = textOf(reading, '/etc/security/access.conf', '/etc/security/access.d', ...accessFiles);
  const linesOf = (pattern: RegExp): string => sshd.match(pattern)?.join('\n') ?? '';
  return [
    ...new Set([
      ...clientsIn(access, /^[ \t]*[+-][ \t]*:[^:\n]*:(.*)/gmu),
      ...clientsOfTcpWrappers(reading),
      ...clientsIn(linesOf(/^[ \t]*(?:Allow|Deny)Users\b.*/gimu), /@([^\s@]+)(?!\S)/gu),
      ...clientsIn(linesOf(/^[ \t]*Match\b.*/gimu), /\s(?:Address|Host)[ \t=]+(\S+)/giu),
      ...clientsIn(keys, /\bfrom="([^"]*)"/giu),
    ]),
  ];
}

/** Returns true for a domain, a netgroup, a file or a pattern of names. The node cannot list the hosts of these. */
export const isHostPattern = (client: string): boolean => /^[.@/]|\?|[a-z].*\*|\*.*[a-z]/iu.test(client);

/** Returns an address that a network or host in a rule matches, if the node has a route to it. */
export async function exampleOf(reading: SignReading, client: string): Promise<string | undefined> {
  const [start = ''] = client.split('/');
  let address = start.replace(/::$/u, '::1');
  if (/^[\d.*]+$/u.test(start))
    address = [...(start.match(/\d+/gu) ?? []), '1', '1', '1'].slice(0, 4).join('.').replace(/\.0$/u, '.1');
  else if (isIP(address) === 0) {
    const { stdout } = await reading.host.programs.run('getent', ['ahosts', '--', client], {
      timeoutMs: reading.timeoutMs,
    });
    address = /^\S+/u.exec(stdout)?.[0] ?? '';
  }
  return isIP(address) !== 0 && (await addressFacing(reading, address)) !== undefined ? address : undefined;
}
