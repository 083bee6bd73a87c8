/**
 * Provides what a task of CI needs:
 *
 * - `provide.ts packages NAME...` installs Debian packages on this host.
 * - `provide.ts image NAME` prints the directory of one of the images below.
 * - `provide.ts release` builds the newest release, and prints its commit.
 */
import { basename } from 'node:path';
import { builtRelease } from '../../scripts/lib/built-release.ts';
import { NEWEST_RELEASE } from '../../scripts/lib/release-setup.ts';
import { fail } from '../../scripts/lib/workspace.mjs';
import { installPackages } from '../cluster/debian.ts';
import { debianRoot, debianWith } from './debian-root.ts';
import { PACKAGES } from './programs.ts';

const withSystemd = (): string => debianWith(['systemd', 'systemd-sysv', 'dbus']);

const IMAGES: Readonly<Record<string, () => string>> = {
  pristine: () => debianRoot(),
  git: () => debianWith(['git']),
  systemd: withSystemd,
  'cloud-init': () => debianWith(['cloud-init', 'curl', 'iproute2', 'procps'], withSystemd()),
  // The system tests compare this project with these programs, or test it against them.
  tests: () => debianWith([...Object.values(PACKAGES), 'g++', 'git', 'make']),
};

const [kind, ...names] = process.argv.slice(2);
const image = IMAGES[names.join()];
if (kind === 'packages') installPackages(names);
else if (kind === 'image' && image !== undefined) console.log(image());
else if (kind === 'release') console.log(basename(builtRelease(NEWEST_RELEASE)));
else fail('usage: provide.ts packages NAME... | image NAME | release', 2);
