/** Reads and restores what the program `ip` manages: links, addresses, neighbors, next hops, routes and routing rules. */
import type { Host } from '../../system/host.ts';
import { attempt, minus, outputOf, withoutChange, type Versions } from './versions.ts';

/** One list for each row of `LISTS`. It is undefined if `ip` could not show it. */
export type IpLists = readonly (readonly string[] | undefined)[];

interface IpList {
  readonly object: string;
  readonly selector?: string;
  /** Lower stages are restored first, because the others depend on them. */
  readonly stage: number;
  /** Turns a printed line into arguments. Returns undefined for what the kernel, routers or leases maintain. */
  readonly parse: (line: string) => string | undefined;
}

const route = (line: string): string | undefined =>
  / proto (?:kernel|ra) | expires /u.test(line)
    ? undefined
    : line.replaceAll(
        line.includes(' nhid ')
          ? / (?:via|dev|weight) \S+|\snexthop| onlink| linkdown| dead/gu
          : / linkdown| dead/gu,
        '',
      );
const otherRoute = (line: string): string | undefined => (line.includes(' table ') ? route(line) : undefined);
const rule = (line: string): string | undefined => route(line)?.replace(/^(\d+):\s/u, 'priority $1 ');

function link(line: string): string | undefined {
  const [, name, flags = '', mtu = ''] = /^\d+: ([^\s@]+)\S*: <(.*?)> (mtu \d+)/u.exec(line) ?? [];
  return name && `dev ${name} ${mtu} ${flags.split(',').includes('UP') ? 'up' : 'down'}`;
}

function address(line: string): string | undefined {
  const [, name, text = ''] = /^\d+: (\S+)\s+inet6? (.*?) scope global/u.exec(line) ?? [];
  return name && `${text} dev ${name}${line.includes(' noprefixroute') ? ' noprefixroute' : ''}`;
}

/** A snapshot stores the lists by position, so add new rows at the end. */
const LISTS: readonly IpList[] = [
  { object: '-4 route', stage: 3, parse: route },
  { object: '-6 route', stage: 3, parse: route },
  { object: '-4 rule', stage: 4, parse: rule },
  { object: '-6 rule', stage: 4, parse: rule },
  { object: '-4 route', selector: 'table all', stage: 3, parse: otherRoute },
  { object: '-6 route', selector: 'table all', stage: 3, parse: otherRoute },
  { object: 'link', stage: 0, parse: link },
  { object: 'address', selector: 'permanent', stage: 1, parse: address },
  {
    object: 'neighbor',
    selector: 'nud permanent',
    stage: 2,
    parse: (line) => (/ lladdr /u.test(line) ? line.replace(/ PERMANENT.*/u, '') : undefined),
  },
  { object: 'nexthop', stage: 2, parse: (line) => route(line)?.replace(/ scope \w+/u, '') },
];

const wordsIn = (text: string): readonly string[] => text.trim().split(/\s+/u);
/** Returns `dev NAME` for a link, and `id NUMBER` for a next hop. */
const identityOf = (line: string): string => wordsIn(line).slice(0, 2).join(' ');

async function readList(host: Host, { object, selector = '', parse }: IpList): Promise<IpLists[number]> {
  return (await outputOf(host, 'ip', '-oneline', ...wordsIn(`${object} show ${selector}`)))
    ?.split('\n')
    .flatMap((line) => parse(line.replaceAll('\\', ''))?.trim() || []);
}

export const readIpLists = (host: Host): Promise<IpLists> =>
  Promise.all(LISTS.map((list) => readList(host, list)));

function editsOf(
  { object }: IpList,
  present: readonly string[],
  wanted: readonly string[],
): readonly string[] {
  // A route through a gateway needs the route to that gateway.
  const missing = minus(wanted, present).toSorted(
    (a, b) => Number(/ (?:via|group) /u.test(a)) - Number(/ (?:via|group) /u.test(b)),
  );
  if (object === 'link')
    return missing
      .filter((line) => present.map(identityOf).includes(identityOf(line)))
      .map((line) => `set ${line}`);
  return [
    // Deleting a primary address also deletes the secondary ones after it.
    ...minus(present, wanted)
      .toReversed()
      .map((line) => `delete ${object === 'nexthop' ? identityOf(line) : line}`),
    ...missing.map((line) => `add ${line}`),
  ];
}

/** Returns the failures. */
export async function restoreIpLists(host: Host, versions: Versions<IpLists>): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const [at, list] of [...LISTS.entries()].sort(([, a], [, b]) => a.stage - b.stage)) {
    const [before, cutOff, present] = versions.map((lists) => lists[at]);
    if (!before || !cutOff || !present) continue;
    // An earlier stage can have changed the list: routes disappear with their address.
    const now = (await readList(host, list)) ?? present;
    for (const edit of editsOf(list, now, withoutChange([before, cutOff, present])))
      failures.push(...(await attempt(host, wordsIn(`ip ${list.object} ${edit}`))));
  }
  return failures;
}
