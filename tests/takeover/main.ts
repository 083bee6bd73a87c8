/** `pnpm test:long takeover`: builds a node with Ansible, sshd, sudo and LDAP, and then starts run.ts in separate namespaces. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeNodeDeb } from '../cluster/node-deb.ts';
import { createSandbox, runInSandbox } from '../cluster/sandbox.ts';
import { debianWith } from '../cluster/systems.ts';
import { VM_HOST_PACKAGES } from '../cluster/vm-image.ts';
import { buildAptRepository } from '../support/packages.ts';
import { command, pinnedNode, scriptArgs, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { kernelImage } from './kernel-image.ts';

const PACKAGES = [
  'ansible-core',
  'python3-apt',
  'cron',
  'openssh-server',
  'sudo',
  'slapd',
  'sssd-ldap',
  'libnss-sss',
];
const SETUP = String.raw`dpkg --force-unsafe-io --install /srv/pact-node.deb
  ssh-keygen -q -t ed25519 -N '' -f /srv/key
  printf '%032d\n' 1 >/etc/machine-id; echo '127.0.0.1 localhost n1' >/etc/hosts; echo n1 >/etc/hostname
  rm -rf /etc/resolv.conf /etc/apt/sources.list.d/* /etc/systemd/system/timers.target.wants
  echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
  find /etc/systemd/system -type l -regex '.*/[^/]*\(cron\|sss\|slapd\|[fF]irewall\|dnf\)[^/]*' -delete
  systemctl mask console-getty slapd`;

const isVm = scriptArgs().includes('--vm');
const directory = createSandbox('pact-takeover-', isVm ? [...VM_HOST_PACKAGES, 'openssh-client'] : []);
const image = join(directory, 'image');
command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', join(directory, 'pact-journal.mjs')));
const deb = writeNodeDeb(directory);
if (isVm) kernelImage();
else {
  command('cp', ['-a', debianWith(...PACKAGES), image]);
  copyFileSync(deb, join(image, 'srv/pact-node.deb'));
  copyFileSync(join(import.meta.dirname, 'playbook.yml'), join(image, 'srv/playbook.yml'));
  buildAptRepository(join(image, 'repository'), [{ name: 'site-tools', version: '1' }]);
  command('chroot', [image, 'sh', '-ec', SETUP]);
}
process.exitCode = await runInSandbox(`tests/takeover/${isVm ? 'kernel' : 'run'}.ts`, directory);
