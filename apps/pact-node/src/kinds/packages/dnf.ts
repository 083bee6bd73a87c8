/** Packages with rpm and dnf 4. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedFile } from '../../bundle/derived.ts';
import { exists, listFolder, readLines, readText, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import { hasAdvisoriesOfDnf, obsoletesIn, updatesOfDnf } from './listings.ts';
import {
  askManager,
  isKernel,
  offersIn,
  outputOf,
  packagesIn,
  PlanError,
  runToTheEnd,
  withoutArchitecture,
  withScratchFile,
  type PackageOffers,
  type PlanLimits,
  type PackageManager,
  type PackageWishes,
} from './manager.ts';
import { changesOfDnf } from './plans.ts';
import { keepingEdits, settleEdits } from './rpm-edits.ts';
import { labelOf, rpm, scriptErrorsIn } from './rpm.ts';
import { newestUpgrades } from './version-order.ts';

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
  output
    .match(/^(?:[Ee]rror(?!: Operation aborted)| ?Problem| {2}- |No match|All matches were filtered).*/gmu)
    ?.join(' ');

const problemsIn = (output: string): readonly string[] =>
  output.match(
    /^(?: ?Problem.*(?:\n {2}- .*)*|No match.*|All matches were filtered.*|Error: Unable to find a match.*)/gmu,
  ) ?? [];

/** By default, dnf can skip a repository that it cannot reach, and then finds no updates. */
const STRICT = '--setopt=*.skip_if_unavailable=False';
/** A transaction with saved packages must work without the mirror. */
const LENIENT = ['--setopt=*.skip_if_unavailable=True', '--setopt=*.metadata_expire=-1'];
const UNFILTERED = ['--disableplugin=versionlock', '--disableexcludes=all'];
const LIST_OFFERS = ['--quiet', 'repoquery', '--available', '--queryformat', '%{name} %{evr}'];
/** A plugin can print its own lines, even with `--quiet`. */
const OFFER = /^([\w.+-]+) ((?:\d+:)?[\w.+~^]*\d[\w.+~^]*-[\w.+~^]+)$/gmu;

const offersOf = (output: string): PackageOffers =>
  offersIn(Array.from(output.matchAll(OFFER), ([, name = '', version = '']) => [name, version]));

const hiding = ({ hidden = new Map() }: PlanLimits): readonly string[] =>
  [...hidden].flatMap(([name, versions]) =>
    versions.map((version) => `--exclude=${version === ANY_VERSION ? name : `${name}-${version}.*`}`),
  );

/** Returns the packages for whose update the site demands a reboot. */
export function siteRebootPackages({ root }: Host): readonly string[] {
  const folder = `${root}/etc/dnf/plugins/needs-restarting.d`;
  return (exists(folder) ? listFolder(folder) : [])
    .filter((file) => file.endsWith('.conf'))
    .flatMap((file) => readLines(`${folder}/${file}`))
    .flatMap((line) => /^\w\S*/u.exec(line) ?? []);
}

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

  repair: settleEdits,

  pins: (_, versions, locksKernelParts) => [
    derivedFile(
      '',
      '/etc/dnf/plugins/versionlock.list',
      [...(locksKernelParts ? withKernelParts(versions) : versions)].flatMap((wish) => specsOf(...wish)),
      true,
    ),
  ],

  refresh: (host) => ask(host, ['--assumeyes', '--refresh', 'makecache']),

  async updates(host, installed) {
    const list = (...args: readonly string[]): Promise<ProgramResult> =>
      ask(host, ['--quiet', STRICT, ...UNFILTERED, ...args]);
    const offers = offersOf(outputOf(await list('--assumeyes', '--refresh', ...LIST_OFFERS)));
    if (offers.size === 0) throw new Error('dnf has no repository');
    const fixes = updatesOfDnf(await list('--security', 'check-update'));
    const hasAdvisories =
      fixes.size > 0 || hasAdvisoriesOfDnf(outputOf(await list('updateinfo', '--list', '--all')));
    return {
      newer: await newestUpgrades(host, dnf, packagesIn(installed), offers),
      insecure: hasAdvisories ? new Set(fixes.keys()) : undefined,
      offers,
    };
  },

  /** The status is the same for an error and for a plan that is declined. */
  async upgrade(host, _, limits) {
    const kept = limits.kept?.map((name) => `--exclude=${name}`) ?? [];
    const args = ['--verbose', '--assumeno', '--nobest', ...hiding(limits), ...kept, 'upgrade'];
    const { stdout, output } = await ask(host, args);
    if (!stdout.includes('Dependencies resolved.')) throw new Error(errorsIn(output) ?? output.slice(-300));
    return changesOfDnf(stdout);
  },

  async replacedBy(host, arriving) {
    const format = 'Name : %{name}\nObsoletes : %{obsoletes}\n';
    const specs = [...arriving].flatMap(([name, version]) => specsOf(name, version));
    return obsoletesIn(
      outputOf(await ask(host, ['--quiet', 'repoquery', '--queryformat', format, ...specs])),
    );
  },

  async sideBySide(host) {
    const query = [
      '--quiet',
      '--disablerepo=*',
      'repoquery',
      '--installonly',
      '--queryformat',
      '%{name}.%{arch}',
    ];
    return (await ask(host, query)).stdout.split('\n');
  },

  cache: '/var/cache/dnf',

  download: (host, packages, folder) =>
    ask(host, [
      ...[...UNFILTERED, '--assumeyes', '--downloadonly', `--destdir=${folder}`, 'reinstall'],
      ...packages.map(({ name, version }) => labelOf(name, version)),
    ]),

  tools: { restarts: 'dnf needs-restarting --services', reboot: 'dnf needs-restarting --reboothint' },

  outdatedServices: async (host) =>
    outputOf(await ask(host, ['--disablerepo=*', 'needs-restarting', '--services'])).match(
      /^\S+\.service$/gmu,
    ) ?? [],

  /** The status is the same for an error and for a reboot. */
  async rebootReasons(host) {
    if (!host.isLive) return [];
    const result = await ask(host, ['--disablerepo=*', 'needs-restarting', '--reboothint']);
    const names = result.stdout.match(/(?<=^ {2}\* )\S+/gmu) ?? [];
    outputOf(result, [Math.min(names.length, 1)]);
    return names;
  },

  /** The plugin has no command that prints its list, and each release extends it. */
  rebootPackages(host) {
    const lib = `${host.root}/usr/lib`;
    const sources = listFolder(lib)
      .filter((name) => name.startsWith('python3'))
      .flatMap((python) => ['site', 'dist'].map((kind) => `${lib}/${python}/${kind}-packages`))
      .map((folder) => readText(`${folder}/dnf-plugins/needs_restarting.py`) ?? '');
    const list = /^NEED_REBOOT = \[([^\]]*)/mu.exec(sources.join('\n'))?.[1] ?? '';
    return [...(list.match(/(?<=['"])\w[^'"\s,]*/gu) ?? []), ...siteRebootPackages(host)];
  },

  /** Only `dnf shell` installs and removes in one transaction. Its exit status says nothing about the result. */
  async plan(
    host,
    wishes,
    installed,
    { isExact = false, files = new Map<string, string>(), ...limits } = {},
  ) {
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
    // dnf takes files only in its first command.
    const scriptOf = (some: PackageWishes): string => {
      const lines = [...some].flatMap(([name, version]) => {
        if (version === NOT_INSTALLED) return removalOf(installed.get(name)?.name ?? name);
        return files.has(name) ? [] : `install ${specsOf(name, version, architectureOf(name)).join(' ')}\n`;
      });
      const paths = Array.from(files.values(), (path) => JSON.stringify(path));
      return `${paths.length === 0 ? '' : `install ${paths.join(' ')}\n`}${lines.toSorted().join('')}run\n`;
    };
    const options = [...(files.size === 0 ? [] : LENIENT), ...hiding(limits)];
    const kept = (limits.kept ?? []).map(
      (name) => [name, installed.get(name)?.versions.join() ?? ''] as const,
    );
    // Only the end of stderr would be kept, and dnf lists its problems there.
    const command = ['sh', '-c', 'exec "$@" 2>&1', 'sh', 'dnf', ...optionsOf(host), ...options];
    const { stdout } = await withScratchFile(host, scriptOf(new Map([...kept, ...wishes])), (path) =>
      askManager(host, [...command, '--verbose', '--assumeno', 'shell', path]),
    );
    const changes = changesOfDnf(stdout);
    // dnf also prints errors for a repository that it can skip.
    const planned = [...changes.keys()].map(withoutArchitecture);
    const missing =
      [...wishes.keys()].find((name) => !planned.includes(withoutArchitecture(name))) ??
      limits.kept?.find((name) => changes.has(name));
    if (missing !== undefined)
      throw new PlanError(
        `dnf cannot change ${missing}: ${errorsIn(stdout)?.slice(-4_096) ?? stdout.slice(-300)}`,
        problemsIn(stdout),
        // The other managers would plan to remove these.
        stdout.match(/(?<=problem with installed package )\S+(?=-[^-\s]+-[^-\s]+$)/gmu) ?? undefined,
      );
    return {
      changes,
      async run() {
        const file = `${host.run}/packages.dnf`;
        // A replaced package goes with its successor.
        const exact = [...changes].filter(([name, version]) => version !== NOT_INSTALLED || wishes.has(name));
        writeFile(file, scriptOf(isExact ? new Map(exact) : wishes));
        const shell = ['dnf', ...optionsOf(host), ...options, '--assumeyes', 'shell', file];
        const log = await keepingEdits(host, changes, installed, () => runToTheEnd(host, shell));
        return [errorsIn(log) ?? '', ...scriptErrorsIn(log)].join(' ');
      },
    };
  },

  offered: async (host, names) => offersOf((await ask(host, [...LIST_OFFERS, ...names])).stdout),

  async lacksNative(host, name) {
    const query = ['--cacheonly', STRICT, ...LIST_OFFERS, name + NATIVE];
    const { status, stdout } = await ask(host, query);
    return status === 0 && offersOf(stdout).size === 0;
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
    return outputOf(await ask(host, query)).match(/^\S+(?= (?:weak-)?dependency$)/gmu) ?? [];
  },
  mark: (host, names, isAutomatic) =>
    ask(host, ['--disablerepo=*', 'mark', isAutomatic ? 'remove' : 'install', ...names]),
};
