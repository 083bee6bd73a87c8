/** A model of apt and dpkg, whose versions are numbers. The image tests show that the real programs agree. */
import { formatUpdates, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { file, type Declared } from '../bundles.ts';
import { text } from '../paths/disk.ts';
import { ModelNode } from './node.ts';

/** For each `NAME=VERSION`, the packages that it needs. The version `*` means any, and `-` means a conflict. */
export type Mirror = Readonly<Record<string, string>>;

/** Parses words such as `tool=1 lib=2`. */
const pairsIn = (words = ''): (readonly [string, string])[] =>
  Array.from(words.matchAll(/(\S+)=(\S+)/gu), ([, name = '', version = '']) => [name, version]);

export const packages = (words: string): Declared[] =>
  pairsIn(words).map(([packageName, version]) => ({
    type: 'package',
    packageName,
    version,
    role: undefined,
  }));

/** Takes the versions of each adoption, oldest first. */
export function adopted(adoptions: Readonly<Record<string, string>>, system = 'debian-12-x64'): Declared {
  const lines = Object.entries(adoptions).flatMap(([adoption, words]) =>
    pairsIn(words).map(([name, version]) => [name, { system, name, version, adoption }] as const),
  );
  return file(
    UPDATES_PATH,
    formatUpdates({ adoptions: Object.keys(adoptions), versions: [...new Map(lines).values()] }),
  );
}

const SOURCE = 'file:/mirror ./ Packages';

export class AptNode extends ModelNode {
  readonly versions: Map<string, string>;
  mirror: Mirror;
  held = '';
  /** The `NAME=VERSION` whose install script fails. */
  unconfigured = '';
  suite = 'stable-security';
  isReachable = true;

  /** The mirror also has the installed versions. */
  constructor(installed: string, mirror: Mirror) {
    super({ '/var/lib/dpkg/status': text('model'), '/etc/os-release': text('ID=debian\nVERSION_ID=12\n') });
    this.versions = new Map(pairsIn(installed));
    this.mirror = { ...Object.fromEntries(installed.split(' ').map((each) => [each, ''])), ...mirror };
    this.header = { vcluster: 'cpu', peers: 0 };
    this.respond = (words, input) =>
      this.#linesOf(words, input)
        .map((line) => `${line}\n`)
        .join('');
  }

  get installed(): string {
    return Array.from(this.versions, (pair) => pair.join('='))
      .sort()
      .join(' ');
  }

  withdraw(offer: string): void {
    this.mirror = Object.fromEntries(Object.entries(this.mirror).filter(([each]) => each !== offer));
  }

  #linesOf(words: readonly string[], input: string): readonly string[] {
    const names = words.slice(words.includes('--') ? words.indexOf('--') + 1 : -1);
    if (words.includes('--listfiles')) return names.map((name) => `/usr/lib/${name}.so`);
    if (words.some((word) => word.endsWith('${Depends}\\n')))
      return names.map((name) => `${name} ${this.versions.get(name)} ${name},`);
    if (words[0] === 'dpkg-query')
      return Array.from(
        this.versions,
        ([name, version]) =>
          `${name} all ${this.unconfigured === `${name}=${version}` ? 'half-configured' : 'installed'} ${version}`,
      );
    if (input !== '')
      return Array.from(input.matchAll(/(\S+) (\S+)/gu), ([, a, b]) => (Number(a) < Number(b) ? '0' : '1'));
    if (words.includes('update') && !this.isReachable) throw new Error('E: Failed to fetch');
    if (words.includes('showhold')) return [this.held];
    if (words.includes('madison'))
      return names.flatMap((name) =>
        this.#offered(name).map((version) => `${name} | ${version} | ${SOURCE}`),
      );
    if (words.includes('policy'))
      return names.length === 0
        ? [` 500 ${SOURCE}`, `     release a=${this.suite}`]
        : names.flatMap((name) => this.#policyOf(name));
    return words.includes('install') ? this.#install(names, words.includes('--simulate')) : [];
  }

  /** The newest comes first. */
  #offered(name: string): string[] {
    return pairsIn(Object.keys(this.mirror).join(' '))
      .flatMap(([each, version]) => (each === name ? version : []))
      .sort()
      .reverse();
  }

  /** A site's preferences keep every package at its version, unless a command names another one. */
  #candidateOf(name: string): string {
    const kept = this.disk.read('/etc/apt/preferences') === undefined ? undefined : this.versions.get(name);
    return kept ?? this.#offered(name)[0] ?? '';
  }

  #policyOf(name: string): string[] {
    const own = this.versions.get(name) ?? '';
    return [
      `${name}:\n  Installed: ${own}\n  Candidate: ${this.#candidateOf(name)}\n  Version table:`,
      ...this.#offered(name).flatMap((version) =>
        version > own ? `     ${version} 500\n        500 ${SOURCE}` : [],
      ),
      ` *** ${own} 100`,
    ];
  }

  #install(args: readonly string[], isDryRun: boolean): string[] {
    const wanted = new Map(
      args.map((arg) => pairsIn(arg.replace(/-$/u, '=-'))[0] ?? [arg, this.#candidateOf(arg)]),
    );
    const unmet = (name: string, version: string) =>
      pairsIn(this.mirror[`${name}=${version}`]).filter(([other, needed]) => {
        const present = wanted.get(other) ?? this.versions.get(other) ?? '-';
        return needed === '*' ? present === '-' : present !== needed;
      });
    for (const [name, version] of wanted) {
      if (version !== '-' && !this.#offered(name).includes(version))
        throw new Error(`E: Version '${version}' for '${name}' was not found`);
      for (const [other, needed] of unmet(name, version)) {
        if (wanted.has(other)) throw new Error(` ${name} : Depends: ${other} (= ${needed})`);
        wanted.set(other, needed === '*' ? this.#candidateOf(other) : needed);
      }
    }
    for (const [name, version] of this.versions)
      if (!wanted.has(name) && unmet(name, version).length > 0) wanted.set(name, '-');
    for (const [name, version] of isDryRun ? [] : wanted)
      if (version === '-') this.versions.delete(name);
      else this.versions.set(name, version);
    return [
      '0 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.',
      ...Array.from(wanted, ([name, version]) =>
        version === '-' ? `Remv ${name}` : `Inst ${name} (${version} site)`,
      ),
    ];
  }
}
