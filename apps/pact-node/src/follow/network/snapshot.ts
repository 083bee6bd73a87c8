/**
 * A unit can leave routes and firewall rules behind when it stops. A node that is cut off takes back what has changed between the
 * start of the change and the loss of its contact.
 */
import { readJson, writeDurably } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { readFirewall, restoreFirewall, type Firewall } from './firewall.ts';
import { attempt, minus, outputOf, withoutChange, type Versions } from './versions.ts';

const LISTS = ['-4 route', '-6 route', '-4 rule', '-6 rule'] as const;

interface NetworkState extends Firewall {
  readonly lists: readonly (readonly string[] | undefined)[];
}

interface NetworkSnapshot extends NetworkState {
  readonly sequence: number;
  readonly cutOff?: NetworkState;
}

/** Returns the lines as `ip` accepts them, without what the kernel and routers maintain. */
async function readList(host: Host, list: string): Promise<readonly string[] | undefined> {
  return (await outputOf(host, 'ip', '-oneline', ...list.split(' ')))
    ?.split('\n')
    .filter((line) => line !== '' && !/ proto (?:kernel|ra) | expires /u.test(line))
    .map((line) =>
      line
        .replace(/^(\d+):\s/u, 'priority $1 ')
        .replaceAll(/\\| linkdown| dead/gu, '')
        .trim(),
    );
}

async function readNetwork(host: Host): Promise<NetworkState> {
  const [firewall, ...lists] = await Promise.all([
    readFirewall(host),
    ...LISTS.map((list) => readList(host, list)),
  ]);
  return { lists, ...firewall };
}

const pathOf = ({ run }: Host): string => `${run}/network.json`;

function loadSnapshot(host: Host, sequence: number): NetworkSnapshot | undefined {
  const snapshot = readJson(pathOf(host)) as NetworkSnapshot | undefined;
  return snapshot?.sequence === sequence ? snapshot : undefined;
}

/** `sequence`: the entry that the node is about to apply. */
export async function saveNetwork(host: Host, sequence: number): Promise<void> {
  writeDurably(pathOf(host), JSON.stringify({ sequence, ...(await readNetwork(host)) }));
}

export async function noteCutOff(host: Host, sequence: number): Promise<void> {
  const snapshot = loadSnapshot(host, sequence);
  if (snapshot !== undefined)
    writeDurably(pathOf(host), JSON.stringify({ ...snapshot, cutOff: await readNetwork(host) }));
}

async function restoreList(
  host: Host,
  list: string,
  versions: Versions<readonly string[]>,
): Promise<readonly string[]> {
  const [wanted, present] = [withoutChange(versions), versions[2]];
  const failures: string[] = [];
  // A route through a gateway needs the route to that gateway.
  const lost = minus(wanted, present).toSorted(
    (a, b) => Number(a.includes(' via ')) - Number(b.includes(' via ')),
  );
  for (const [verb, lines] of [
    ['delete', minus(present, wanted)],
    ['add', lost],
  ] as const)
    for (const line of lines)
      failures.push(...(await attempt(host, `ip ${list} ${verb} ${line}`.split(/\s+/u))));
  return failures;
}

/** Returns what has failed. The next contact with a member shows whether the rest has helped. */
export async function restoreNetwork(host: Host, sequence: number): Promise<readonly string[]> {
  const before = loadSnapshot(host, sequence);
  if (before === undefined) return [];
  const present = await readNetwork(host);
  const { cutOff = present } = before;
  const failures: string[] = [];
  for (const [at, list] of LISTS.entries()) {
    const [then, cut, now] = [before.lists[at], cutOff.lists[at], present.lists[at]];
    if (then && cut && now) failures.push(...(await restoreList(host, list, [then, cut, now])));
  }
  return [...failures, ...(await restoreFirewall(host, [before, cutOff, present]))];
}
