/** The systems on which the tests of a compute node can run. `PACT_TEST_SYSTEM` selects one, and CI uses only the default. */
import { fail, quoted } from '../../scripts/lib/workspace.mjs';
import { cachedImage, debianWith as withPackages } from '../support/debian-root.ts';
import { layeredImage, NODE_PACKAGES } from './debian.ts';

const ACCESS = ['libcap2-bin', 'openssh-server'];

/** These have one root for all tests. `setup` runs inside it. */
const OTHER_RELEASES: Readonly<Record<string, { readonly packages: string[]; readonly setup: string }>> = {
  bullseye: { packages: [...ACCESS, 'sudo'], setup: ':' },
  sid: {
    packages: [
      ...ACCESS,
      ...['dnf', 'dnf-plugins-core', 'zypper', 'firewalld', 'iptables'],
      ...['sudo', 'sudo-rs', 'sssd-ldap', 'libnss-sss', 'libpam-sss', 'slapd', 'ldap-utils'],
    ],
    // As in Ubuntu, sudo is sudo-rs.
    setup: 'ln -sf sudo-rs /usr/bin/sudo; ln -sf ../bin/visudo-rs /usr/sbin/visudo',
  },
};

const [release = 'bookworm', ...variations] = process.env['PACT_TEST_SYSTEM']?.split('+') ?? [];
export const RELEASE = release;
/** The package manager of the nodes in the undo test. */
export const MANAGER = variations.find((each) => each === 'dnf' || each === 'zypper') ?? 'apt';
export const HAS_SELINUX = variations.includes('selinux');

/** Lets the node take its branches for SELinux, without a policy. It needs its own mount namespace. */
export const PRETEND_SELINUX = `old=$(mktemp -d); mount --rbind /sys/fs/cgroup "$old"; mount --make-rprivate "$old"
  mount -t tmpfs tmpfs /sys/fs; mkdir /sys/fs/cgroup /sys/fs/selinux; echo 1 >/sys/fs/selinux/enforce
  mount --rbind "$old" /sys/fs/cgroup; umount --lazy "$old"; rmdir "$old"`;

/** The macros that make Debian's rpm work as on RHEL, with unsigned packages. */
export const RPM_SETTINGS = '%_dbpath /var/lib/rpm\n%_pkgverify_level digest';

/** The lists of sid expire after a week, and a mirror can be a snapshot. Their signatures still count. */
const OLD_LISTS = "; echo 'Acquire::Check-Valid-Until false;' >image/etc/apt/apt.conf.d/snapshot";

/** Returns a minimal Debian of any release, including sid. */
export const bootstrapped = (name: string): string =>
  cachedImage(
    `a minimal Debian ${name}`,
    `debootstrap --variant=minbase ${name} image${name === 'sid' ? OLD_LISTS : ''}`,
  );

/** Returns the folder of a small Debian of the selected release, with at least these packages. Do not change it. */
export function debianWith(...packages: readonly string[]): string {
  if (RELEASE === 'bookworm') return layeredImage(RELEASE, [...NODE_PACKAGES, ...packages]);
  const other = OTHER_RELEASES[RELEASE] ?? fail(`unknown system "${RELEASE}": use bullseye, bookworm or sid`);
  const minimal = bootstrapped(RELEASE);
  const base = cachedImage(
    `the base image of ${RELEASE}`,
    `cp -a ${quoted(withPackages([...NODE_PACKAGES, ...other.packages], minimal))} image
    chroot image sh -ec ${quoted(other.setup)}`,
  );
  return withPackages(
    packages.filter((each) => !other.packages.includes(each)),
    base,
  );
}
