/** Builds small packages and their repositories for tests. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface TestPackage {
  readonly name: string;
  readonly version: string;
  /** Commas separate these: a name, `NAME = VERSION`, `NAME >= VERSION` or `NAME < VERSION`. */
  readonly needs?: string;
  /** The name of a package that must go when this one comes. */
  readonly displaces?: string;
  /** Like `displaces`, and a Debian package also declares that it replaces that one. */
  readonly replaces?: string;
  /** More lines for the head of an RPM. */
  readonly tags?: string;
  /** More lines for the control file of a Debian package. */
  readonly fields?: string;
  /** Its last install script fails, so its files are there. */
  readonly failsAfterUnpacking?: boolean;
  /** The conffiles that a Debian package lists as `remove-on-upgrade`. */
  readonly removedOnUpgrade?: readonly string[];
  /** The files in `/etc` that an RPM marks without `noreplace`. */
  readonly replacedConfigs?: readonly string[];
  /** Of an RPM. */
  readonly architecture?: string;
  /** Each package also has `/opt/NAME` with its version. Files in `/DEBIAN` are its scripts. With `postinst`, an RPM fails to install. */
  readonly files?: Readonly<Record<string, string>>;
}

const line = (field: string, value = ''): string => (value === '' ? '' : `${field}: ${value}\n`);

/** Returns the paths. */
function writeTree(tree: string, { name, version, files }: TestPackage): readonly string[] {
  rmSync(tree, { recursive: true, force: true });
  return Object.entries({ [`/opt/${name}`]: `${version}\n`, ...files }).map(([path, text]) => {
    mkdirSync(dirname(tree + path), { recursive: true });
    writeFileSync(tree + path, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    return path;
  });
}

export function buildAptRepository(folder: string, packages: readonly TestPackage[]): void {
  const tree = join(folder, 'tree');
  const index = packages.map((each) => {
    const { name, version, needs = '', replaces, displaces = replaces, files = {} } = each;
    const depends =
      needs === '' ? '' : `Depends: ${needs.replaceAll(/[<>=]+ [^,]*/gu, '($&)').replaceAll('<', '<<')}\n`;
    const conflicts = `${line('Conflicts', displaces)}${line('Replaces', replaces)}${each.fields ?? ''}`;
    const control = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: root\n${depends}${conflicts}Description: for tests\n`;
    const conffiles = Object.keys(files)
      .flatMap((path) => (path.startsWith('/etc/') ? `${path}\n` : []))
      .concat((each.removedOnUpgrade ?? []).map((path) => `remove-on-upgrade ${path}\n`))
      .join('');
    writeTree(tree, {
      ...each,
      files: {
        ...files,
        ...(each.failsAfterUnpacking === true && { '/DEBIAN/postinst': '#!/bin/sh\nexit 1\n' }),
        '/DEBIAN/control': control,
        '/DEBIAN/conffiles': conffiles,
      },
    });
    const file = `${name}_${version}.deb`;
    execFileSync('dpkg-deb', ['--build', '-Znone', tree, join(folder, file)]);
    const bytes = readFileSync(join(folder, file));
    return `${control}Filename: ./${file}\nSize: ${bytes.length}\nSHA256: ${hash('sha256', bytes)}\n`;
  });
  writeFileSync(join(folder, 'Packages'), index.join('\n'));
}

export function buildDnfRepository(folder: string, packages: readonly TestPackage[]): void {
  const [tree, spec] = [join(folder, 'tree'), join(folder, 'package.spec')];
  for (const each of packages) {
    const [version = '', release = '1'] = each.version.split('-');
    const { '/DEBIAN/postinst': script, ...files } = each.files ?? {};
    const failing = each.failsAfterUnpacking === true ? '%post' : script && '%pre';
    const scriptlet = failing === undefined ? '' : `${failing} -p <lua>\nerror("for tests")\n`;
    const paths = writeTree(tree, { ...each, files }).map((path) =>
      path.startsWith('/etc/')
        ? `%config${each.replacedConfigs?.includes(path) === true ? '' : '(noreplace)'} ${path}`
        : path,
    );
    const requires = line('Requires', each.needs);
    const obsoletes = line('Obsoletes', each.displaces ?? each.replaces);
    writeFileSync(
      spec,
      `Name: ${each.name}\nVersion: ${version}\nRelease: ${release}\n${each.tags ?? ''}\nSummary: for tests\nLicense: none\n${requires}${obsoletes}%description\n${scriptlet}%files\n${paths.join('\n')}\n`,
    );
    execFileSync(
      'rpmbuild',
      [
        '-bb',
        '--target',
        each.architecture ?? 'noarch',
        '--buildroot',
        tree,
        '--define',
        `_topdir ${folder}`,
        '--dbpath',
        join(folder, 'db'),
        spec,
      ],
      { stdio: 'pipe' },
    );
  }
  execFileSync('createrepo_c', [folder]);
}
