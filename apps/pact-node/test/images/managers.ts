/** Gives the image of each test a real package manager, and a repository for it. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { RELEASE } from '../../../../tests/cluster/systems.ts';
import {
  buildAptRepository,
  buildDnfRepository,
  type TestPackage,
} from '../../../../tests/support/packages.ts';
import type { Image } from '../../../../tests/system/node/image.ts';
import { borrowPrograms, debianWith, inside } from './debian.ts';

export const MANAGERS = RELEASE === 'bullseye' ? ['apt'] : ['apt', 'dnf', 'zypper'];
const VERSIONLOCK = '/usr/lib/python3/dist-packages/dnf-plugins/versionlock.py';

// Without /proc, apt tries to close every possible descriptor before it starts a program. That can take most of its time.
execFileSync('prlimit', [`--pid=${String(process.pid)}`, '--nofile=1024']);

/** Debian 12 cannot have both zypper and the plugins of dnf, so zypper comes from here. */
export const withZypperAndGrub = debianWith('grub-common', ...(RELEASE === 'bullseye' ? [] : ['zypper']));

/** Call this in a `describe`. */
export function managing(manager: string, image: () => Image, packages: readonly TestPackage[]) {
  const folders: string[] = [];
  const build = (some: readonly TestPackage[]): string => {
    const folder = mkdtempSync(join(tmpdir(), 'pact-packages-'));
    folders.push(folder);
    (manager === 'apt' ? buildAptRepository : buildDnfRepository)(folder, some);
    return folder;
  };
  beforeAll(() => void build(packages), 240_000);
  afterAll(() => folders.forEach((folder) => rmSync(folder, { recursive: true })));
  if (manager === 'zypper' || (manager === 'dnf' && RELEASE === 'sid'))
    beforeAll(() => borrowPrograms(withZypperAndGrub, manager, 'rpm'));

  /** Without an argument, the repository has all packages. */
  const offer = (some?: readonly TestPackage[]): void => {
    const repository = some === undefined ? (folders[0] ?? '') : build(some);
    const source = `[site]\nname=site\nbaseurl=file://${repository}\ngpgcheck=0\n`;
    if (manager === 'apt') {
      cpSync(repository, image().at('/repository'), { recursive: true });
      image().put('/etc/apt/sources.list', 'deb [trusted=yes] file:/repository ./\n');
    } else if (manager === 'zypper') image().put('/etc/zypp/repos.d/site.repo', source);
    else {
      const list = '/etc/dnf/plugins/versionlock.list';
      image().put('/etc/yum.repos.d/site.repo', source);
      image().put('/etc/dnf/plugins/versionlock.conf', `[main]\nenabled=1\nlocklist=${image().at(list)}\n`);
      image().put(list, '');
      // Loading the other plugins takes a fifth of each run of dnf. The tests with their own dnf.conf still load them.
      if (RELEASE === 'bookworm') {
        image().put('/plugins/versionlock.py', readFileSync(VERSIONLOCK, 'utf8'));
        image().put(
          '/etc/dnf/dnf.conf',
          `${readFileSync('/etc/dnf/dnf.conf', 'utf8')}\npluginpath=${image().at('/plugins')}\n`,
        );
      }
    }
  };

  /** Runs the manager as an administrator would. A version is written `NAME=VERSION`. */
  const byHand = (words: string, root = image().root): string => {
    if (manager === 'apt') return inside({ root }, `apt-get update; apt-get --yes ${words}`);
    const options =
      manager === 'dnf'
        ? [`--installroot=${root}`, `--setopt=pluginconfpath=${root}/etc/dnf/plugins`, '--assumeyes']
        : ['--root', root, '--non-interactive'];
    const args = (manager === 'dnf' ? words.replaceAll('=', '-') : words).split(' ');
    return execFileSync(manager, [...options, ...args], { encoding: 'utf8', stdio: 'pipe' });
  };
  return { offer, byHand };
}
