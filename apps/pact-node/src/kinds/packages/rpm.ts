/** What dnf and zypper leave to rpm. */
import { exists } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import { pathsIn, withoutArchitecture, type InstalledPackage, type PackageManager } from './manager.ts';
import { scriptError } from './scripts.ts';

const VERSION = '%|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}';

const query = async (host: Host, format: string, ...what: readonly string[]): Promise<readonly string[]> =>
  (
    await mustRun(host, 'rpm', [`--root=${host.root}/`, '--query', '--queryformat', `${format}\\n`, ...what])
  ).split('\n');

/** Before version 4.16, rpm compares only single parts, so it gets the epoch, the version and the release in turn. */
const COMPARISON = `%{lua:
  for line in io.lines() do
    local order = 0
    for a, b in line:gmatch("([^ ]+) ([^ ]+)") do if order == 0 then order = rpm.vercmp(a, b) end end
    io.write(order < 0 and "older\\n" or "other\\n")
  end}`.replaceAll(/\n +/gu, ' ');

function partsOf(text: string): readonly string[] {
  const [, epoch = '0', version = '0', release = '0'] = /^(?:(\d+):)?([^-]+)(?:-(.+))?/u.exec(text) ?? [];
  return [epoch, version, release];
}

/** Returns a sentence for each install script that has failed. rpm only warns, and counts the package as installed. */
export const scriptErrorsIn = (output: string): readonly string[] =>
  Array.from(
    output.matchAll(
      /^(?=.*\bscript(?:let)? failed\b).*%(?:post|posttrans|\w*triggerin)\(([^\s)]+)-[^-\s]+-[^-\s]+(\.\w+)\)/gmu,
    ),
    ([, name = '', architecture = '']) => scriptError(name + architecture),
  );

/** Returns rpm's name for one of the installed versions of a package. */
export function labelOf(name: string, version: string): string {
  const plain = withoutArchitecture(name);
  return `${plain}-${version.replace(/^\d+:/u, '')}${name.slice(plain.length)}`;
}

export const rpm: Pick<
  PackageManager,
  'installed' | 'areOlder' | 'kernels' | 'files' | 'fileNames' | 'fileHeader' | 'fileCheck'
> = {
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
    const transactions = new Map<string, string>();
    const sizes = new Map<string, number>();
    const add = (key: string, name: string, ...versions: readonly string[]): unknown =>
      found.set(key, {
        name,
        versions: [...new Set([...(found.get(key)?.versions ?? []), ...versions])],
        isWhole: true,
        installation: transactions.get(name) ?? '',
        sizeBytes: sizes.get(name) ?? 0,
      });
    const foreign: (readonly [string, string])[] = [];
    for (const line of await query(host, `%{NAME} %{ARCH} ${VERSION} %{INSTALLTID} %{LONGSIZE}`, '--all')) {
      const [plain = '', architecture = '', version, transaction = '', size = 0] = line.split(' ');
      if (version === undefined) continue;
      const name = `${plain}.${architecture}`;
      transactions.set(name, `${transactions.get(name) ?? ''}${transaction} `);
      sizes.set(name, Number(size));
      add(name, name, version);
      if (/^i\d86$/u.test(architecture)) foreign.push([plain, version]);
      else add(plain, name, version);
    }
    for (const [plain, version] of foreign)
      add(`${plain}.*`, plain, ...(found.get(plain)?.versions ?? []), version);
    return found;
  },

  async areOlder(host, pairs) {
    const lines = pairs.map(([a, b]) => partsOf(a).flatMap((part, at) => [part, partsOf(b)[at]]));
    const input = lines.map((line) => `${line.join(' ')}\n`).join('');
    const answers =
      (await mustRun(host, 'rpm', ['--eval', COMPARISON], { input })).match(/older|other/gu) ?? [];
    if (answers.length !== pairs.length) throw new Error('rpm cannot compare the versions');
    return answers.map((answer) => answer === 'older');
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

  async files(host, names) {
    const args = [`--root=${host.root}/`, '--query', '--queryformat', '%{NAME}.%{ARCH}\\n[ %{FILENAMES}\\n]'];
    return pathsIn(
      names.length === 0 ? '' : (await host.programs.run('rpm', [...args, '--', ...names])).stdout,
    );
  },

  fileCheck: ({ root }) => ['rpm', `--root=${root}/`, '--checksig', '--nosignature'],

  fileHeader: ({ root }) => [
    ...['rpm', `--root=${root}/`, '--query', '--nosignature', '--nomanifest'],
    ...['--queryformat', '%{NAME}-%{VERSION}-%{RELEASE}.%|SOURCERPM?{%{ARCH}}:{src}|.rpm', '--package'],
  ],

  fileNames: (_, { name, version }) => [`${labelOf(name, version)}.rpm`],
};
