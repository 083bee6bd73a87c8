/** What dnf and zypper leave to rpm. */
import { exists } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import type { InstalledPackage, PackageManager } from './manager.ts';

const VERSION = '%|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}';

const query = async (host: Host, format: string, ...what: readonly string[]): Promise<readonly string[]> =>
  (
    await mustRun(host, 'rpm', [`--root=${host.root}/`, '--query', '--queryformat', `${format}\\n`, ...what])
  ).split('\n');

export const rpm: Pick<PackageManager, 'installed' | 'kernels' | 'files'> = {
  async installed(host) {
    const found = new Map<string, InstalledPackage>();
    // rpm would create a database in an empty folder.
    if (
      !host.programs.has('rpm') ||
      !['/var/lib/rpm', '/usr/lib/sysimage/rpm', '/var/lib/dnf', '/var/lib/zypp'].some((path) =>
        exists(host.root + path),
      )
    )
      return found;
    const add = (key: string, name: string, ...versions: readonly string[]): unknown =>
      found.set(key, {
        name,
        versions: [...new Set([...(found.get(key)?.versions ?? []), ...versions])],
        isWhole: true,
      });
    const foreign: (readonly [string, string])[] = [];
    for (const line of await query(host, `%{NAME} %{ARCH} ${VERSION}`, '--all')) {
      const [plain = '', architecture = '', version] = line.split(' ');
      if (version === undefined) continue;
      const name = `${plain}.${architecture}`;
      add(name, name, version);
      if (/^i\d86$/u.test(architecture)) foreign.push([plain, version]);
      else add(plain, name, version);
    }
    for (const [plain, version] of foreign)
      add(`${plain}.*`, plain, ...(found.get(plain)?.versions ?? []), version);
    return found;
  },

  kernels: async (host, packages) =>
    (
      await query(
        host,
        `%{NAME} ${VERSION} [%{PROVIDENEVRS} ][%{REQUIRENEVRS} ]`,
        '--',
        ...packages.map(({ name }) => name),
      )
    ).flatMap((line) => {
      const [, name = '', version = '', release] =
        /^(\S+) (\S+) .*?\bkernel\S*-uname-r = (\S+)/u.exec(line) ?? [];
      return release === undefined ? [] : { name, version, release };
    }),

  files: async (host, names) =>
    (await host.programs.run('rpm', ['--query', '--list', '--', ...names])).stdout,
};
