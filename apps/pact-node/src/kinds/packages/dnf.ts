/** Packages with rpm and dnf 4. */
import { randomUUID } from 'node:crypto';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedFile } from '../../bundle/derived.ts';
import { removeFile, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import { updatesOfDnf } from './listings.ts';
import {
  askManager,
  isKernel,
  outputOf,
  runToTheEnd,
  withoutArchitecture,
  type PackageManager,
  type PackageWishes,
} from './manager.ts';
import { changesOfDnf } from './plans.ts';
import { rpm, scriptErrorsIn } from './rpm.ts';

const OPTIONS = [
  'clean_requirements_on_remove=False',
  'color=never',
  'exit_on_lock=False',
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
  askManager(host, ['dnf', ...optionsOf(host), ...args]);
const errorsIn = (output: string): string | undefined =>
  output.match(/^(?:[Ee]rror(?!: Operation aborted)| ?Problem| {2}- |No match).*/gmu)?.join(' ');

/** The only architecture that has a foreign one. */
const NATIVE = '.x86_64';

/** With `.*` as the architecture, dnf installs the foreign ones too. */
function specsOf(name: string, versions: string, architecture = '.*'): readonly string[] {
  if (versions === ANY_VERSION) return [architecture === NATIVE ? name + NATIVE : name];
  const plain = withoutArchitecture(name);
  return versions
    .split(',')
    .map(
      (version) =>
        `${plain}-${version}${version.includes('-') ? '' : '-*'}${name.slice(plain.length) || architecture}`,
    );
}

/** The parts of a kernel are upgraded without the package that needs them. */
const withKernelParts = (versions: PackageWishes): PackageWishes =>
  new Map([
    ...[...versions].flatMap(([name, version]) =>
      (isKernel(name) ? ['', '-core', '-modules', '-modules-core', '-modules-extra'] : []).map(
        (part) => [withoutArchitecture(name).replace(/(?:-core)?$/u, part), version] as const,
      ),
    ),
    ...versions,
  ]);

export const dnf: PackageManager = {
  ...rpm,

  pins: (_, versions, locksKernelParts) => [
    derivedFile(
      '',
      '/etc/dnf/plugins/versionlock.list',
      [...(locksKernelParts ? withKernelParts(versions) : versions)].flatMap((wish) => specsOf(...wish)),
      true,
    ),
  ],

  refresh: (host) => ask(host, ['--assumeyes', '--refresh', 'makecache']),

  /** By default, dnf can skip a repository that it cannot reach, and then finds no updates. */
  async updates(host) {
    const list = (...args: readonly string[]): Promise<ProgramResult> =>
      ask(host, ['--quiet', '--setopt=*.skip_if_unavailable=False', ...args]);
    const allowed = updatesOfDnf(await list('--refresh', 'check-update'));
    const candidates = new Map([...allowed].filter(([, version]) => version !== NOT_INSTALLED));
    const unfiltered = ['--disableplugin=versionlock', '--disableexcludes=all', 'check-update'];
    const withheld = new Map(
      [...updatesOfDnf(await list(...unfiltered))].filter(([name]) => !candidates.has(name)),
    );
    const fixes = updatesOfDnf(await list('--security', ...unfiltered));
    const hasAdvisories = fixes.size > 0 || /\S/u.test(outputOf(await list('updateinfo', '--list', '--all')));
    return { candidates, withheld, insecure: hasAdvisories ? new Set(fixes.keys()) : undefined };
  },

  outdatedServices: async (host) =>
    (await ask(host, ['--disablerepo=*', 'needs-restarting', '--services'])).stdout.match(
      /^\S+\.service$/gmu,
    ) ?? [],

  /** Only `dnf shell` installs and removes in one transaction. Its exit status says nothing about the result. */
  async plan(host, wishes, installed) {
    if (!host.programs.has('dnf')) throw new Error('this system has none of apt, dnf and zypper');
    const architectureOf = (name: string): string => {
      const all = installed.get(`${name}.*`);
      return all === undefined ? '' : all.versions.length > 0 && !installed.has(name) ? NATIVE : '.*';
    };
    // dnf would remove the foreign package with the native one.
    const removalOf = (name: string): string => {
      const foreign = name.replace(NATIVE, '.i686');
      return `${foreign !== name && installed.has(foreign) && !wishes.has(foreign) ? `install ${foreign}\n` : ''}remove ${name}\n`;
    };
    const lines = [...wishes].map(([name, version]) =>
      version === NOT_INSTALLED
        ? removalOf(installed.get(name)?.name ?? name)
        : `install ${specsOf(name, version, architectureOf(name)).join(' ')}\n`,
    );
    const script = (file: string): string => {
      writeFile(file, `${lines.toSorted().join('')}run\n`);
      return file;
    };
    // A search for updates can plan at the same time.
    const trial = script(`${host.run}/plan-${randomUUID()}.dnf`);
    const { stdout, output } = await ask(host, ['--verbose', '--assumeno', 'shell', trial]);
    removeFile(trial);
    const changes = changesOfDnf(stdout);
    // dnf also prints errors for a repository that it can skip.
    const planned = [...changes.keys()].map(withoutArchitecture);
    const missing = [...wishes.keys()].find((name) => !planned.includes(withoutArchitecture(name)));
    if (missing !== undefined)
      throw new Error(`dnf cannot change ${missing}: ${errorsIn(output) ?? output.slice(-300)}`, {
        // The other managers would plan to remove these.
        cause: output.match(/(?<=problem with installed package )\S+(?=-[^-\s]+-[^-\s]+$)/gmu) ?? undefined,
      });
    return {
      changes,
      async run() {
        const file = script(`${host.run}/packages.dnf`);
        const log = await runToTheEnd(host, ['dnf', ...optionsOf(host), '--assumeyes', 'shell', file]);
        return [errorsIn(log) ?? '', ...scriptErrorsIn(log)].join(' ');
      },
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

  async lacksNative(host, name) {
    const query = [
      '--quiet',
      '--cacheonly',
      '--setopt=*.skip_if_unavailable=False',
      'repoquery',
      name + NATIVE,
    ];
    const { status, stdout } = await ask(host, query);
    return status === 0 && !stdout.includes(NATIVE);
  },

  async automatic(host) {
    const query = [
      '--quiet',
      '--disablerepo=*',
      'repoquery',
      '--installed',
      '--queryformat',
      '%{name}.%{arch} %{reason}',
    ];
    return (await ask(host, query)).stdout.match(/^\S+(?= (?:weak-)?dependency$)/gmu) ?? [];
  },
  mark: (host, names, isAutomatic) =>
    ask(host, ['--disablerepo=*', 'mark', isAutomatic ? 'remove' : 'install', ...names]),
};
