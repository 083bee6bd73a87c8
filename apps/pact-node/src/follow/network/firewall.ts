/** Restores each changed table of the firewall with the program that has made it: firewalld, iptables or nft. */
import type { Host } from '../../system/host.ts';
import { readZones, restoreZones, type Zones } from './firewalld.ts';
import { attempt, eachVersion, isSame, outputOf, withoutChange, type Versions } from './versions.ts';

export interface Firewall {
  /** The output of nft. */
  readonly firewall?: string | undefined;
  /** The output of `PROGRAM-save`, by the programs. */
  readonly iptables?: Readonly<Record<string, string | undefined>>;
  readonly zones?: Zones | undefined;
}

/** Each variant has its own rules. An iptables without a suffix is one of them, or the only one. */
const iptablesOf = ({ programs }: Host): readonly string[] =>
  ['iptables', 'ip6tables'].flatMap((name) =>
    programs.has(`${name}-nft-save`) ? [`${name}-nft`, `${name}-legacy`] : name,
  );

/** By their families and names, such as `ip filter`. */
const nftTables = ({ firewall = '' }: Firewall): ReadonlyMap<string, string> =>
  new Map(Array.from(firewall.matchAll(/^table (.*?) \{[^]*?^\}/gmu), ([text, name = '']) => [name, text]));

/** It lacks the tables that iptables cannot read. */
const iptablesTables = (text = ''): ReadonlyMap<string, readonly string[]> =>
  new Map(
    Array.from(text.matchAll(/^\*(\w+)\n([^]*?)^COMMIT$/gmu), ([, name = '', lines = '']) => [
      name,
      lines.replaceAll(/^(:.*) \[\d+:\d+\]$/gmu, '$1').match(/^[:-].*/gmu) ?? [],
    ]),
  );

const isOfFirewalld = (table: string): boolean => /^\w+ firewalld/u.test(table);

export async function readFirewall(host: Host): Promise<Firewall> {
  const iptables: Record<string, string | undefined> = {};
  const firewall = await outputOf(host, 'nft', '--stateless', 'list', 'ruleset');
  for (const program of iptablesOf(host)) iptables[program] = await outputOf(host, `${program}-save`);
  const hasFirewalld = [...nftTables({ firewall }).keys()].some(isOfFirewalld);
  return { firewall, iptables, zones: hasFirewalld ? await readZones(host) : undefined };
}

/** Deletes the names of its tables from `left`. Returns the failures. */
async function restoreIptables(
  host: Host,
  program: string,
  versions: Versions<Firewall>,
  left: Set<string>,
): Promise<readonly string[]> {
  const texts = eachVersion(versions, ({ iptables }) => iptables?.[program]);
  if (texts[0] === undefined) return [];
  const [before, cutOff, present] = eachVersion(texts, iptablesTables);
  const [formerTables, , presentTables] = eachVersion(versions, nftTables);
  const failures: string[] = [];
  for (const name of new Set([...before.keys(), ...cutOff.keys()])) {
    const table = program.endsWith('-legacy') ? '' : `${program.startsWith('ip6') ? 'ip6' : 'ip'} ${name}`;
    if (!before.has(name) && formerTables.has(table)) continue;
    left.delete(table);
    const [changed, now] = [cutOff.get(name) ?? [], present.get(name) ?? []];
    const policies = changed.flatMap((line) =>
      /^:\S+ [A-Z]/u.test(line) ? line.replace(/\w+$/u, 'ACCEPT') : [],
    );
    const lines = withoutChange([before.get(name) ?? policies, changed, now]);
    if (isSame(lines, now)) continue;
    // A rule of nft can make the table unreadable for iptables.
    const wasUnreadable = !present.has(name) && presentTables.has(table);
    if (wasUnreadable) failures.push(...(await attempt(host, ['nft', `delete table ${table}`])));
    const chainsFirst = lines.toSorted((a, b) => Number(b.startsWith(':')) - Number(a.startsWith(':')));
    failures.push(
      ...(await attempt(host, [`${program}-restore`], [`*${name}`, ...chainsFirst, 'COMMIT\n'].join('\n'))),
    );
  }
  return failures;
}

/** Returns the failures. One table that cannot be restored does not keep the others back. */
export async function restoreFirewall(host: Host, versions: Versions<Firewall>): Promise<readonly string[]> {
  const [before, cutOff, present] = eachVersion(versions, nftTables);
  const isKnown = versions.every(({ firewall }) => firewall !== undefined);
  const left = new Set(
    [...before.keys(), ...cutOff.keys()].filter(
      (name) => isKnown && before.get(name) !== cutOff.get(name) && before.get(name) !== present.get(name),
    ),
  );
  const failures: string[] = [];
  for (const program of iptablesOf(host))
    failures.push(...(await restoreIptables(host, program, versions, left)));
  const ofFirewalld = [...left].filter(isOfFirewalld);
  const [zones, zonesAtCut, presentZones] = eachVersion(versions, (version) => version.zones);
  if (zones !== undefined && ofFirewalld.length > 0) {
    const all = [zones, zonesAtCut ?? zones, presentZones ?? zones] as const;
    const endsPanic = ofFirewalld.some((name) => name.endsWith('_policy_drop') && !before.has(name));
    failures.push(...(await restoreZones(host, all, endsPanic)));
    for (const name of ofFirewalld) left.delete(name);
  }
  for (const name of left) {
    const script = `table ${name}\ndelete table ${name}\n${before.get(name) ?? ''}\n`;
    failures.push(...(await attempt(host, ['nft', '--file'], script)));
  }
  return failures;
}
