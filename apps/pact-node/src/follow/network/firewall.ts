/** Restores each changed table of the firewall with the program that has made it: firewalld, iptables or nft. */
import type { Host } from '../../system/host.ts';
import { readZones, restoreZones, type Zones } from './firewalld.ts';
import { attempt, eachVersion, isSame, minus, outputOf, withoutChange, type Versions } from './versions.ts';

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

/** Returns the name that nft has for a table of iptables, or an empty text. */
const nftName = (program: string, name: string): string =>
  program.endsWith('-legacy') ? '' : `${program.startsWith('ip6') ? 'ip6' : 'ip'} ${name}`;

/** Leaves out a table with a chain that iptables does not show, because it would drop that chain. */
function iptablesTables(program: string, version: Firewall): ReadonlyMap<string, readonly string[]> {
  const [saved, ofNft] = [version.iptables?.[program] ?? '', nftTables(version)];
  return new Map(
    [...saved.matchAll(/^\*(\w+)\n([^]*?)^COMMIT$/gmu)].flatMap(([, name = '', text = '']) => {
      const chains = ofNft.get(nftName(program, name))?.match(/(?<=^\tchain )\S+/gmu) ?? [];
      const lines = text.replaceAll(/^(:.*) \[\d+:\d+\]$/gmu, '$1').match(/^[:-].*/gmu) ?? [];
      return chains.every((chain) => text.includes(`:${chain} `)) ? [[name, lines]] : [];
    }),
  );
}

const isOfFirewalld = (table: string): boolean => /^\w+ firewalld/u.test(table);

export async function readFirewall(host: Host): Promise<Firewall> {
  const iptables: Record<string, string | undefined> = {};
  const firewall = await outputOf(host, 'nft', '--stateless', 'list', 'ruleset');
  for (const program of iptablesOf(host)) iptables[program] = await outputOf(host, `${program}-save`);
  const hasFirewalld = [...nftTables({ firewall }).keys()].some(isOfFirewalld);
  return { firewall, iptables, zones: hasFirewalld ? await readZones(host) : undefined };
}

/** Returns the commands that turn one table into another. Other rules stay, because iptables cannot find some after a reload. */
function editsOf(present: readonly string[], wanted: readonly string[]): readonly string[] {
  const chainsIn = (lines: readonly string[]): readonly string[] =>
    lines.filter((line) => line.startsWith(':'));
  const nameOf = (chain: string): string => chain.slice(1, chain.indexOf(' '));
  const [deletions, insertions]: [string[], string[]] = [[], []];
  for (const chain of new Set(chainsIn([...present, ...wanted]).map(nameOf))) {
    const start = `-A ${chain} `;
    const rules = wanted.filter((line) => line.startsWith(start));
    const kept = new Set<number>();
    let next = 0;
    for (const [at, rule] of present.filter((line) => line.startsWith(start)).entries()) {
      const found = rules.indexOf(rule, next);
      if (found < 0) deletions.unshift(`-D ${chain} ${String(at + 1)}`);
      else kept.add((next = found + 1));
    }
    for (const [at, rule] of rules.entries())
      if (!kept.has(at + 1)) insertions.push(`-I ${chain} ${String(at + 1)} ${rule.slice(start.length)}`);
  }
  // A chain without a policy is no built-in one.
  const gone = minus(chainsIn(present), wanted).filter((chain) => chain.endsWith(' -'));
  const declared = minus(chainsIn(wanted), present).map((chain) => `${chain} [0:0]`);
  return [...declared, ...deletions, ...insertions, ...gone.map((chain) => `-X ${nameOf(chain)}`)];
}

/** Deletes the names of its tables from `left`. Returns the failures. */
async function restoreIptables(
  host: Host,
  program: string,
  versions: Versions<Firewall>,
  left: Set<string>,
): Promise<readonly string[]> {
  if (versions[0].iptables?.[program] === undefined) return [];
  const [before, cutOff, present] = eachVersion(versions, (version) => iptablesTables(program, version));
  const [formerTables, , presentTables] = eachVersion(versions, nftTables);
  const failures: string[] = [];
  for (const name of new Set([...before.keys(), ...cutOff.keys()])) {
    const table = nftName(program, name);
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
    const script = [`*${name}`, ...editsOf(now, lines), 'COMMIT\n'].join('\n');
    failures.push(...(await attempt(host, [`${program}-restore`, '--noflush'], script)));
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
    // It cannot reload without its tables.
    for (const name of ofFirewalld)
      if (!present.has(name)) failures.push(...(await attempt(host, ['nft', `add table ${name}`])));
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
