/** Packages with dpkg and apt. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedFile } from '../../bundle/derived.ts';
import { listFolder } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun, type ProgramResult } from '../../system/programs.ts';
import { updatesOfApt } from './listings.ts';
import {
  askManager,
  inside,
  isVersion,
  LOCK_SECONDS,
  outputOf,
  packagesIn,
  runToTheEnd,
  withoutArchitecture,
  type InstalledPackage,
  type PackageManager,
  type PackageWishes,
} from './manager.ts';
import { undeclaredMd5 } from './originals.ts';
import { changesOfApt } from './plans.ts';

const OPTIONS = [
  'APT::Cmd::Pattern-Only=true',
  'APT::Get::AutomaticRemove=false',
  'APT::Get::Purge=false',
  'APT::Output-Version=0',
  'quiet=1',
  `DPkg::Lock::Timeout=${String(LOCK_SECONDS)}`,
  'DPkg::Options::=--force-confold',
  'DPkg::Use-Pty=false',
  // One connection at a time.
  'Acquire::Queue-Mode=access',
].flatMap((option) => ['-o', option]);
const INSTALL = ['apt-get', ...OPTIONS, 'install', '--yes', '--allow-downgrades', '--no-install-recommends'];
const nativeOf = ({ kernel: { architecture } }: Host): string =>
  new Map([
    ['x64', 'amd64'],
    ['ppc64', 'ppc64el'],
  ]).get(architecture) ?? architecture;

const ask = (host: Host, command: readonly string[]): Promise<ProgramResult> =>
  askManager(host, inside(host, command));
const errorsIn = (output: string): string =>
  output.match(/^(?:E: .*|dpkg: error.*\n?.*| .*(?:Depends|Conflicts|Breaks): .*)/gmu)?.join(' ') ??
  output.slice(-300);

/** The newest comes first. */
const versionsOf = async (host: Host, name: string): Promise<readonly string[]> =>
  (await ask(host, ['apt-cache', 'madison', name])).stdout
    .split('\n')
    .flatMap((line) => line.split('|')[1]?.trim() ?? []);

/** apt needs the whole version. */
async function argumentFor(host: Host, name: string, version: string, isExact: boolean): Promise<string> {
  if (version === ANY_VERSION || version === NOT_INSTALLED)
    return version === ANY_VERSION ? name : `${name}-`;
  const offered = isExact ? [] : await versionsOf(host, name);
  return `${name}=${offered.includes(version) ? version : (offered.find((each) => isVersion(version, each)) ?? version)}`;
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

export const apt: PackageManager = {
  async installed(host) {
    const format = '${Package} ${Architecture} ${db:Status-Status} ${Version}\\n';
    const found = new Map<string, InstalledPackage>();
    for (const line of (
      await mustRun(host, 'dpkg-query', [
        `--admindir=${host.root}/var/lib/dpkg`,
        '--show',
        '--showformat',
        format,
      ])
    ).split('\n')) {
      const [plain = '', architecture = '', status = 'not-installed', version = ''] = line.split(' ');
      if (status === 'not-installed' || status === 'config-files') continue;
      const name = ['all', '', nativeOf(host)].includes(architecture) ? plain : `${plain}:${architecture}`;
      const entry = { name, versions: [version], isWhole: /^(?:installed|triggers)/u.test(status) };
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

  refresh: (host) =>
    ask(host, [
      'apt-get',
      ...OPTIONS,
      'update',
      '-o',
      'Acquire::Languages=none',
      '-o',
      'APT::Update::Error-Mode=any',
    ]),

  /** apt refuses to work after a power cut during a transaction. */
  async repair(host) {
    if (listFolder(`${host.root}/var/lib/dpkg/updates`).length > 0)
      await runToTheEnd(host, inside(host, ['dpkg', '--force-confold', '--configure', '--pending']));
  },

  async areOlder(host, pairs) {
    const script = 'while read -r a b; do dpkg --compare-versions "$a" lt "$b"; echo $?; done';
    const input = pairs.map((pair) => `${pair.join(' ')}\n`).join('');
    const statuses = (await mustRun(host, 'sh', ['-c', script], { input })).match(/^[01]$/gmu) ?? [];
    if (statuses.length !== pairs.length) throw new Error('dpkg cannot compare the versions');
    return statuses.map((status) => status === '0');
  },

  async updates(host, installed) {
    const policy = async (names: readonly string[]): Promise<string> =>
      outputOf(await ask(host, ['apt-cache', ...OPTIONS, 'policy', '--', ...names]));
    return updatesOfApt(await policy([]), await policy(packagesIn(installed).map(({ name }) => name)));
  },

  outdatedServices: async (host) =>
    (await ask(host, ['needrestart', '-b', '-l', '-r', 'l'])).stdout.match(/(?<=^NEEDRESTART-SVC: )\S+/gmu) ??
    [],

  async plan(host, wishes, installed, isExact = false) {
    const args = new Map<string, string>();
    for (const [name, version] of wishes) args.set(name, await argumentFor(host, name, version, isExact));
    for (;;) {
      const { status, stdout, output } = await ask(host, [...INSTALL, '--simulate', '--', ...args.values()]);
      if (status === 0) {
        const changes = new Map(changesOfApt(stdout));
        // apt tries to finish every broken package.
        for (const [name, version] of changes)
          if (!wishes.has(name) && installed.get(name)?.versions[0] === version) changes.delete(name);
        return {
          changes,
          run: async () =>
            errorsIn(
              await runToTheEnd(
                host,
                inside(host, [
                  ...INSTALL,
                  ...removingOnly(changes),
                  ...replacingOnly(changes),
                  '--',
                  ...args.values(),
                ]),
              ),
            ),
        };
      }
      const older = [...(await olderDependencies(host, stdout + output))].filter(([name]) => !args.has(name));
      if (older.length === 0) throw new Error(errorsIn(output));
      for (const [name, version] of older) args.set(name, `${name}=${version}`);
    }
  },

  async offered(host, names) {
    const { stdout } = await ask(host, ['apt-cache', 'madison', '--', ...names]);
    const rows = stdout.matchAll(/^ *([^\s:]+)\S* \| +(?:0:)?(\S+) \| .* Packages$/gmu);
    return new Set(Array.from(rows, ([, name, version]) => [name, version].join(' ')));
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

  held: async (host) => outputOf(await ask(host, ['apt-mark', 'showhold'])).match(/^\S+$/gmu) ?? [],
  automatic: async (host) => (await ask(host, ['apt-mark', 'showauto'])).stdout.split('\n'),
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

  files: async (host, names) =>
    (await host.programs.run('dpkg-query', ['--listfiles', '--', ...names])).stdout,
};
