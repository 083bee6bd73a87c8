/** `pnpm test:long slurm`: builds a node for each version of Slurm, and starts run.ts on it. The last line is `N passed, N failed`. */
import { copyFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { removeCgroups } from '../cluster/cgroups.ts';
import { NODE_PACKAGES } from '../cluster/debian.ts';
import { writeNodeDeb } from '../cluster/node-deb.ts';
import { createSandbox, runInSandbox } from '../cluster/sandbox.ts';
import { bootstrapped } from '../cluster/systems.ts';
import { debianRoot, debianWith } from '../support/debian-root.ts';
import { command, fail, pinnedNode, sourceArgs } from '../../scripts/lib/workspace.mjs';

const SYSTEMS = ['bookworm+munge', 'trixie+munge', 'trixie+slurm', 'sid+munge', 'sid+slurm'];
const SLURM = 'dbus iproute2 munge procps slurm-client slurmctld slurmd systemd'.split(' ');
const ACCOUNTING = ['mariadb-server', 'slurmdbd', 'slurm-wlm-mysql-plugin'];
const SETUP = String.raw`dpkg --force-unsafe-io --install /srv/pact-node.deb
  printf '%032d\n' 1 >/etc/machine-id; echo n1 >/etc/hostname
  printf '127.0.0.1 localhost\n10.0.1.1 n1\n10.0.1.2 n2\n' >/etc/hosts
  rm -rf /etc/resolv.conf /etc/systemd/system/timers.target.wants
  install -o slurm -m 600 /etc/munge/munge.key /etc/slurm/slurm.key
  install -d -o slurm /var/spool/slurmctld /var/spool/empty
  useradd pact-test
  systemctl disable mariadb munge slurmctld slurmd slurmdbd; systemctl mask console-getty`;

/** slurmdbd fails at its first query with the library of MariaDB 11.8.9, so all systems get the one from Debian 12. */
const DATABASE_CLIENT = `usr/lib/${machine()}-linux-gnu/libmariadb.so.3`;

function imageOf(release: string): string {
  const base = debianWith(SLURM, release === 'sid' ? bootstrapped(release) : debianRoot(release));
  return debianWith([...NODE_PACKAGES, ...ACCOUNTING], base);
}

const chosen = process.env['PACT_TEST_SYSTEM']?.split(',') ?? SYSTEMS;
if (!chosen.every((each) => SYSTEMS.includes(each))) fail(`unknown system: use ${SYSTEMS.join(', ')}`, 2);
const directory = createSandbox('pact-slurm-', ['debootstrap']);
const image = join(directory, 'image');
command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', join(directory, 'pact-journal.mjs')));
const deb = writeNodeDeb(directory);
let failed = 0;
for (const system of chosen) {
  const [release = ''] = system.split('+');
  removeCgroups(directory);
  command('rm', ['-rf', image, join(directory, 'certs')]);
  command('cp', ['-a', imageOf(release), image]);
  copyFileSync(join(imageOf('bookworm'), DATABASE_CLIENT), join(image, DATABASE_CLIENT));
  copyFileSync(deb, join(image, 'srv/pact-node.deb'));
  command('chroot', [image, 'sh', '-ec', SETUP]);
  process.env['PACT_TEST_SYSTEM'] = system;
  if ((await runInSandbox('tests/slurm/run.ts', directory)) !== 0) failed += 1;
}
console.log(`${chosen.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
