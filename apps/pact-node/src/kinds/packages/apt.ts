/** Packages with dpkg and apt. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedFile } from '../../bundle/derived.ts';
import { listFolder } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun, type ProgramResult } from '../../system/programs.ts';
import {
  ask,
  describe,
  errorsIn,
  nativeOf,
  OPTIONS,
  pathInside,
  problemsIn,
  simulate,
} from './apt-commands.ts';
import { aptUpdates, refreshApt } from './apt-updates.ts';
import { noteRepacked, writeBackCommand } from './conffiles.ts';
import { prepareConffiles, settleConffiles } from './dropped-conffiles.ts';
import {
  inside,
  isVersion,
  offersIn,
  outputOf,
  pathsIn,
  PlanError,
  runToTheEnd,
  withoutArchitecture,
  type InstalledPackage,
  type InstalledPackages,
  type PackageManager,
  type PackageWishes,
} from './manager.ts';
import { undeclaredMd5 } from './originals.ts';
import { changesOfApt } from './plans.ts';

const INSTALL = ['apt-get', ...OPTIONS, 'install', '--yes', '--allow-downgrades', '--no-install-recommends'];

/** If a repository lists the version of a file, apt downloads that version instead. */
const WITHOUT_REPOSITORIES = [
  'Dir::Etc::SourceList=/dev/null',
  'Dir::Etc::SourceParts=/dev/null',
  'Dir::Cache::pkgcache=',
  'Dir::Cache::srcpkgcache=',
].flatMap((option) => ['-o', option]);

/** Returns the name that apt uses. */
const nameOf = (host: Host, plain: string, architecture = ''): string =>
  ['all', '', nativeOf(host)].includes(architecture) ? plain : `${plain}:${architecture}`;

/** The newest comes first. */
const versionsOf = async (host: Host, name: string): Promise<readonly string[]> =>
  (await ask(host, ['apt-cache', 'madison', name])).stdout
    .split('\n')
    .flatMap((line) => line.split('|')[1]?.trim() ?? []);

/** apt needs the whole version. */
async function wholeVersion(host: Host, name: string, version: string): Promise<string> {
  if (version === ANY_VERSION || version === NOT_INSTALLED) return version;
  const offered = await versionsOf(host, name);
  return offered.includes(version) ? version : (offered.find((each) => isVersion(version, each)) ?? version);
}

function argumentFor([name, version]: readonly [string, string]): string {
  if (version === NOT_INSTALLED) return `${name}-`;
  return version === ANY_VERSION ? name : `${name}=${version}`;
}

/** apt tries only the newest version of a dependency. Returns the older ones that its error asks for, by their names. */
async function olderDependencies(host: Host, error: string): Promise<PackageWishes> {
  const found = new Map<string, string>();
  for (const [, name = '', sign = '', limit = ''] of error.matchAll(/Depends:? (\S+) \((=|<[<=]?) (\S+)\)/gu))
    for (const version of found.has(name) ? [] : await versionsOf(host, name)) {
      const comparison = ['dpkg', '--compare-versions', version, sign === '<' ? '<<' : sign, limit];
      if (!found.has(name) && (await ask(host, comparison)).status === 0) found.set(name, version);
    }
  return found;
}

/**
 * Like `olderDependencies`, for exact wishes. It follows the dependencies on one version in both directions, between the wishes and the
 * packages that apt's answer names.
 */
async function exactDependencies(
  host: Host,
  { status, stdout, output }: ProgramResult,
  wishes: PackageWishes,
  installed: InstalledPackages,
): Promise<PackageWishes> {
  const text = status === 0 ? '' : stdout + output;
  const needed = Array.from(text.matchAll(/^ (\S+) : .*(?:\n {3,}.*)*/gmu), ([problem, name = '']) =>
    wishes.has(name) ? [...problem.matchAll(/Depends:? (\S+) \(= (\S+)\)/gu)] : [],
  ).flatMap((rows) => rows.map(([, name = '', version = '']) => ({ name, version })));
  const named = [...(status === 0 ? stdout.matchAll(/^Remv (\S+)/gmu) : text.matchAll(/^ (\S+) : /gmu))];
  const dependents = named.flatMap(([, name = '']) => (installed.has(name) && !wishes.has(name) ? name : []));
  const records = await describe(host, [
    ...new Set([...dependents, ...needed.map(({ name }) => name)]),
  ]).catch(() => []);
  const fitting = records.filter(
    (record) =>
      needed.some(({ name, version }) => name === record.name && version === record.version) ||
      record.needsExactly.some(({ name, version }) => wishes.get(name) === version),
  );
  return new Map(fitting.toReversed().map(({ name, version }) => [name, version]));
}

/** apt names a virtual package where a real one is in the way. Appends the installed packages that provide it. */
async function withProviders(host: Host, problems: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await ask(host, ['dpkg-query', '--show', '--showformat=${Package},${Provides}\\n']);
  const rows = stdout.split('\n').map((line) => line.split(/(?: \([^)]*\))?(?:, ?|$)/u));
  return problems.map((problem) => {
    const words = new Set(problem.split(/\s+/u));
    const providers = rows.flatMap(([name = '', ...provided]) =>
      provided.some((each) => each !== '' && words.has(each)) ? name : [],
    );
    return providers.length === 0 ? problem : `${problem} (provided by ${providers.join(', ')})`;
  });
}

/** Another apt can change the node after the plan. This hook gets the real steps before dpkg, and fails for any other removal. */
function removingOnly(changes: PackageWishes): readonly string[] {
  const names = [...changes].flatMap(([name, version]) =>
    version === NOT_INSTALLED ? `-e ${withoutArchitecture(name)}` : [],
  );
  const hook = `! grep -F ' **REMOVE**' | cut -d ' ' -f 1 | grep -vxF -e '' ${names.join(' ')} | sed 's/^/E: the plan did not remove /' | grep .`;
  return ['-o', `DPkg::Pre-Install-Pkgs::=${hook}`, '-o', 'DPkg::Tools::Options::!::Version=2'];
}

/** dpkg drops a package if another one replaces all of its files. No plan shows that, so this hook reads the new packages. */
function replacingOnly(changes: PackageWishes): readonly string[] {
  const hook = `while read -r deb; do
    for old in $(dpkg-deb --field "$deb" Replaces | sed 's/([^)]*)//g; s/:[^, ]*//g; s/,/ /g'); do
      case ' ${[...changes.keys()].map(withoutArchitecture).join(' ')} ' in *" $old "*) continue ;; esac;
      dpkg-query --status "$old" 2>/dev/null | grep -q '^Status: .* installed$' || continue;
      own=$(dpkg-query --listfiles "$old" | while read -r path; do [ -d "$path" ] || echo ".$path"; done);
      [ -n "$own" ] || continue;
      { dpkg-deb --fsys-tarfile "$deb" | tar --list | sed p; echo "$own"; } | LC_ALL=C sort | uniq -u | grep -q . && continue;
      echo "E: that would replace all files of the package $old: remove it in the same commit";
      exit 1;
    done;
  done`;
  return ['-o', `DPkg::Pre-Install-Pkgs::=${hook.replaceAll(/\n +/gu, ' ')}`];
}

/** The hook runs inside apt's lock, and also if this program is killed. */
function writingBack(host: Host): readonly string[] {
  const command = writeBackCommand(host);
  return command === undefined ? [] : ['-o', `DPkg::Post-Invoke::=${command.join(' ')}`];
}

export const apt: PackageManager = {
  ...aptUpdates,

  async installed(host) {
    const format =
      '${Package} ${Architecture} ${db:Status-Status} ${Version} ${db:Status-Want} ${Installed-Size}\\n';
    const found = new Map<string, InstalledPackage>();
    for (const line of (
      await mustRun(host, 'dpkg-query', [
        `--admindir=${host.root}/var/lib/dpkg`,
        '--show',
        '--showformat',
        format,
      ])
    ).split('\n')) {
      const [plain = '', architecture = '', status = 'not-installed', version = '', want, kibibytes] =
        line.split(' ');
      if (status === 'not-installed' || status === 'config-files') continue;
      const name = nameOf(host, plain, architecture);
      const entry = {
        name,
        versions: [version],
        isWhole: /^(?:installed|triggers)/u.test(status),
        isHeld: want === 'hold',
        sizeBytes: Number(kibibytes ?? 0) * 1024,
      };
      found.set(name, entry).set(`${plain}:${architecture}`, entry);
    }
    return found;
  },

  pins: (_, versions) => [
    derivedFile(
      '',
      '/etc/apt/preferences.d/00-pact',
      [...versions].map(([name, version]) => {
        const pattern = version.replaceAll(/[.+]/gu, '[$&]').replace('*', '.*');
        return `Package: ${name}\nPin: version /^([0-9]+:)?${pattern}(-[^-]*)?$/\nPin-Priority: 1001\n`;
      }),
    ),
  ],

  refresh: refreshApt,

  /** apt refuses to work after a power cut during a transaction. */
  async repair(host) {
    if (listFolder(`${host.root}/var/lib/dpkg/updates`).length > 0)
      await runToTheEnd(host, inside(host, ['dpkg', '--force-confold', '--configure', '--pending']));
    const writeBack = writeBackCommand(host);
    if (writeBack !== undefined) outputOf(await ask(host, writeBack));
    await settleConffiles(host);
  },

  async areOlder(host, pairs) {
    const script = 'while read -r a b; do dpkg --compare-versions "$a" lt "$b"; echo $?; done';
    const input = pairs.map((pair) => `${pair.join(' ')}\n`).join('');
    const statuses = (await mustRun(host, 'sh', ['-c', script], { input })).match(/^[01]$/gmu) ?? [];
    if (statuses.length !== pairs.length) throw new Error('dpkg cannot compare the versions');
    return statuses.map((status) => status === '0');
  },

  async plan(host, wishes, installed, { isExact = false, files, ...limits } = {}) {
    const all = new Map<string, string>();
    for (const [name, version] of wishes)
      all.set(name, isExact ? version : await wholeVersion(host, name, version));
    const argumentsOf = (some: PackageWishes): readonly string[] =>
      Array.from(some, (wish) => pathInside(host, files?.get(wish[0]) ?? '') || argumentFor(wish));
    for (;;) {
      const result = await simulate(host, [INSTALL, argumentsOf(all)], installed, limits);
      const { status, stdout, output } = result;
      const found = isExact
        ? await exactDependencies(host, result, all, installed)
        : await olderDependencies(host, status === 0 ? '' : stdout + output);
      const more = [...found].filter(([name]) => !all.has(name) && limits.kept?.includes(name) !== true);
      for (const [name, version] of more) all.set(name, version);
      if (more.length > 0) continue;
      if (status !== 0) {
        const problems = [...new Set([stdout, output].flatMap(problemsIn))];
        throw new PlanError(errorsIn(output), await withProviders(host, problems));
      }
      const changes = new Map(changesOfApt(stdout));
      // apt tries to finish every broken package.
      for (const [name, version] of changes)
        if (!wishes.has(name) && installed.get(name)?.versions[0] === version) changes.delete(name);
      const isLocal = [...changes].every(([name, version]) => version === NOT_INSTALLED || files?.has(name));
      const run = async (): Promise<string> => {
        await noteRepacked(host, files?.values() ?? []);
        const command = [
          ...[...INSTALL, ...removingOnly(changes), ...replacingOnly(changes), ...writingBack(host)],
          ...(isLocal && (files?.size ?? 0) > 0 ? WITHOUT_REPOSITORIES : []),
          ...['--', ...argumentsOf(isExact ? changes : all)],
        ];
        try {
          await prepareConffiles(host, changes);
          return errorsIn(await runToTheEnd(host, inside(host, command)));
        } finally {
          await settleConffiles(host);
        }
      };
      return { changes, run };
    }
  },

  async offered(host, names) {
    const { stdout } = await ask(host, ['apt-cache', 'madison', '--', ...names]);
    const rows = stdout.matchAll(/^ *([^\s:]+)\S* \| +(\S+) \| .* Packages$/gmu);
    return offersIn(Array.from(rows, ([, name = '', version = '']) => [name, version]));
  },

  async kernels(host, packages) {
    const format = '--showformat=${Package} ${Version} ${Package}, ${Depends}\\n';
    const { stdout } = await ask(host, [
      'dpkg-query',
      '--show',
      format,
      '--',
      ...packages.map(({ name }) => name),
    ]);
    const rows = stdout.matchAll(
      /^(\S+) (\S+) .*?linux-image-(?:unsigned-)?(\d[^\s,]*?)(?:-unsigned)?(?![^\s,])/gmu,
    );
    return Array.from(rows, ([, name = '', version = '', release = '']) => ({ name, version, release }));
  },

  automatic: async (host) => outputOf(await ask(host, ['apt-mark', 'showauto'])).split('\n'),
  mark: (host, names, isAutomatic) =>
    ask(host, ['apt-mark', isAutomatic ? 'auto' : 'manual', '--', ...names]),

  /** The script of a package can delete its data in a purge, and a changed configuration file is data too. */
  async tidy(scene, names) {
    const { host } = scene;
    const scripted = listFolder(`${host.root}/var/lib/dpkg/info`).flatMap(
      (file) => /^([^:]*)(?::.*)?\.postrm$/u.exec(file)?.[1] ?? [],
    );
    for (const name of names.filter((each) => !scripted.includes(withoutArchitecture(each)))) {
      const { stdout } = await ask(host, [
        'dpkg-query',
        '--show',
        '--showformat=${db:Status-Status}\\n${Conffiles}',
        name,
      ]);
      const isUnchanged = [...stdout.matchAll(/^ (.*) ([\da-f]{32})/gmu)].every(
        ([, path = '', md5]) => (undeclaredMd5(scene, path) ?? md5) === md5,
      );
      if (stdout.startsWith('config-files') && isUnchanged) await ask(host, ['dpkg', '--purge', '--', name]);
    }
  },

  async files(host, names) {
    const format = '--showformat=${Package}:${Architecture}\\n${db-fsys:Files}';
    const args = [`--admindir=${host.root}/var/lib/dpkg`, '--show', format, '--', ...names];
    const paths = pathsIn(names.length === 0 ? '' : (await host.programs.run('dpkg-query', args)).stdout);
    return new Map(Array.from(paths, ([name, own]) => [nameOf(host, ...(name.split(':') as [string])), own]));
  },
};
