/** Packages with rpm and dnf 4. */
import { existsSync, writeFileSync } from 'node:fs';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedFile } from '../../bundle/derived.ts';
import { say } from '../../messages.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, mustRun, type ProgramResult } from '../../system/programs.ts';
import { runToTheEnd, withoutArchitecture, type InstalledPackage, type PackageManager } from './manager.ts';
import { changesOfDnf } from './plans.ts';

const OPTIONS = [
  'clean_requirements_on_remove=False',
  'color=never',
  'install_weak_deps=False',
  // A new kernel would displace the oldest one.
  'installonly_limit=0',
  'max_parallel_downloads=1',
].map((option) => `--setopt=${option}`);

const optionsOf = ({ root }: Host): readonly string[] =>
  root === ''
    ? OPTIONS
    : [...OPTIONS, `--installroot=${root}`, `--setopt=pluginconfpath=${root}/etc/dnf/plugins`];
const ask = (host: Host, args: readonly string[]): Promise<ProgramResult> =>
  host.programs.run('dnf', [...optionsOf(host), ...args], { timeoutMs: 300_000, isForSystem: true });
const errorsIn = (output: string): string | undefined =>
  output.match(/^(?:[Ee]rror(?!: Operation aborted)| ?Problem| {2}- |No match).*/gmu)?.join(' ');

function specsOf(name: string, versions: string): readonly string[] {
  if (versions === ANY_VERSION || versions === NOT_INSTALLED) return [name];
  const plain = withoutArchitecture(name);
  return versions
    .split(',')
    .map(
      (version) =>
        `${plain}-${version}${version.includes('-') ? '' : '-*'}${name.slice(plain.length) || '.*'}`,
    );
}

export const dnf: PackageManager = {
  async installed(host) {
    const { root } = host;
    const found = new Map<string, InstalledPackage>();
    // rpm would create a database in an empty folder.
    if (
      !host.programs.has('rpm') ||
      !['/var/lib/rpm', '/usr/lib/sysimage/rpm', '/var/lib/dnf'].some((path) => existsSync(root + path))
    )
      return found;
    const format = '%{NAME} %{ARCH} %|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}\\n';
    for (const line of (
      await mustRun(host, 'rpm', [`--root=${root}/`, '--query', '--all', '--queryformat', format])
    ).split('\n')) {
      const [plain = '', architecture = '', version] = line.split(' ');
      if (version === undefined) continue;
      const name = `${plain}.${architecture}`;
      for (const key of [name, plain])
        found.set(key, {
          name,
          versions: [...new Set([...(found.get(key)?.versions ?? []), version])],
          isWhole: true,
        });
    }
    return found;
  },

  pins: (_, versions) => [
    derivedFile(
      '',
      '/etc/dnf/plugins/versionlock.list',
      [...versions].flatMap((wish) => specsOf(...wish)),
      true,
    ),
  ],

  async refresh(host) {
    const result = await ask(host, ['--assumeyes', '--refresh', 'makecache']);
    if (result.status !== 0) say(`dnf makecache has failed: ${failureOf(result)}`);
  },

  /** Only `dnf shell` installs and removes in one transaction. Its exit status says nothing about the result. */
  async plan(host, wishes) {
    const file = `${host.run}/packages.dnf`;
    const lines = [...wishes].map(
      ([name, version]) =>
        `${version === NOT_INSTALLED ? 'remove' : 'install'} ${specsOf(name, version).join(' ')}\n`,
    );
    const script = (): string => {
      writeFileSync(file, `${lines.toSorted().join('')}run\n`);
      return file;
    };
    const { stdout, output } = await ask(host, ['--verbose', '--assumeno', 'shell', script()]);
    const changes = changesOfDnf(stdout);
    // dnf also prints errors for a repository that it can skip.
    const planned = [...changes.keys()].map(withoutArchitecture);
    const missing = [...wishes.keys()].find((name) => !planned.includes(withoutArchitecture(name)));
    if (missing !== undefined)
      throw new Error(`dnf cannot change ${missing}: ${errorsIn(output) ?? output.slice(-300)}`);
    return {
      changes,
      run: async () =>
        errorsIn(await runToTheEnd(host, ['dnf', ...optionsOf(host), '--assumeyes', 'shell', script()])) ??
        '',
    };
  },

  /** A kernel stays installed next to its successor. */
  async offered(host, names) {
    const query = ['--quiet', 'repoquery', '--queryformat', '%{name} %{evr}'];
    const available = await ask(host, [...query, '--available', ...names]);
    return new Set(
      `${available.stdout}\n${(await ask(host, [...query, '--installonly'])).stdout}`.split('\n'),
    );
  },

  files: async (host, names) =>
    (await host.programs.run('rpm', ['--query', '--list', '--', ...names])).stdout,
};
