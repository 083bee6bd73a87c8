/** Gets what the test needs from Debian's mirror. */
import { capture, command, fail } from '../../scripts/lib/workspace.mjs';
import { cachedImage, debianRoot, debianWith } from '../support/debian-root.ts';
import { BASE_IMAGE, guideBlock, guideSystem } from './guide.ts';

const SYSTEMD = ['systemd', 'systemd-sysv', 'dbus'];
const NODE_TOOLS = ['curl', 'openssl', 'iproute2', 'procps', 'nftables'];
/** Each layer builds on those before it. Several images begin with them, so their packages are installed only once. */
const SHARED_LAYERS = [SYSTEMD, NODE_TOOLS, ['openssh-server', 'openssh-client']];
export const NODE_PACKAGES: readonly string[] = [...SYSTEMD, ...NODE_TOOLS];
/** The checks use these packages, which the guide does not name. */
const FOR_CHECKS = [
  'systemd',
  'openssh-client',
  'nftables',
  'ca-certificates',
  'rsync',
  'zsh',
  'tcsh',
  'fish',
  'libpam-slurm-adopt',
];

/** The shared root has these packages, but the guide's smaller variant of Debian gets them only by name. */
const ONLY_IN_SHARED_ROOT = ['e2fsprogs', 'libext2fs2', 'libss2', 'logsave'];

/** Installs the packages that this machine lacks. With `PACT_TEST_NO_INSTALL=1`, it fails with their names instead. */
export function installPackages(packages: readonly string[]): void {
  const { code, stdout } = capture('dpkg-query', [
    '--show',
    '--showformat=${db:Status-Status}\n',
    ...packages,
  ]);
  if (code === 0 && /^(?:installed\n)+$/u.test(stdout)) return;
  if (process.env['PACT_TEST_NO_INSTALL'] === '1')
    fail(`packages are missing: run "apt-get install ${packages.join(' ')}"`);
  if (capture('apt-get', ['--version']).code !== 0)
    fail('the cluster test installs Debian packages: run it on Debian');
  console.log(`installing ${packages.join(', ')} ...`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  // Another suite can start at the same time, and apt fails instead of waiting for it.
  for (const args of [['update'], ['install', '--yes', '--no-install-recommends', ...packages]])
    command('flock', ['/var/lib/apt', 'apt-get', '-qq', ...args], { env });
}

/** Returns a Debian with these packages. It starts from the shared layers that contain no other package. */
export function layeredImage(release: string, packages: readonly string[]): string {
  let [image, missing] = [debianRoot(release), packages];
  for (const layer of SHARED_LAYERS) {
    if (!layer.every((each) => packages.includes(each))) break;
    image = debianWith(layer, image);
    missing = missing.filter((each) => !layer.includes(each));
  }
  return debianWith(missing, image);
}

/** Returns the result of the guide's first command, which bootstraps a separate Debian. */
export function literalGuideImage(): string {
  return cachedImage("the guide's image", guideBlock(BASE_IMAGE));
}

/** Returns the folder with the guide's packages and some more, before it gets pact-node. */
export function baseImage(): string {
  const { release, packages } = guideSystem();
  return layeredImage(release, [...packages, ...FOR_CHECKS]);
}

/** Returns the same as `baseImage`, but from the guide's own command instead of the shared layers, which takes longer. */
export const literalBaseImage = (): string => debianWith(FOR_CHECKS, literalGuideImage());

/** Copies a base image without what the guide's command would not install, so that the guide cannot rely on it. */
export function copyGuideImage(target: string, image: string): void {
  command('cp', ['-a', image, target]);
  const extra = ONLY_IN_SHARED_ROOT.filter((name) => !guideSystem().packages.includes(name));
  if (extra.length > 0) command('chroot', [target, 'dpkg', '--purge', '--force-remove-protected', ...extra]);
}
