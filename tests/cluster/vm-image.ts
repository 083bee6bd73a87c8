/** Builds the disk and the initramfs of the virtual machine. */
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { command } from '../../scripts/lib/workspace.mjs';
import { baseImage, CACHE } from './debian.ts';

export const VM_HOST_PACKAGES = ['e2fsprogs', 'qemu-system-x86', 'qemu-utils', 'swtpm'];

const ENTER = 'mount -t proc proc root/proc; mount --bind /dev root/dev';

const ADD_PACKAGES = [
  `cp -a "$1" root; ${ENTER}`,
  "printf '#!/bin/sh\\nexit 101\\n' >root/usr/sbin/policy-rc.d; chmod 755 root/usr/sbin/policy-rc.d",
  'export DEBIAN_FRONTEND=noninteractive INITRD=No',
  'chroot root apt-get update -qq',
  'chroot root apt-get install --yes -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io udev dracut \\',
  '  dracut-network linux-image-amd64 network-manager selinux-policy-default tpm2-tools libtss2-tcti-device0 >/dev/null',
  'chroot root apt-get clean',
  "sed -i 's/^SELINUX=.*/SELINUX=enforcing/' root/etc/selinux/config",
  'rm -f root/usr/sbin/policy-rc.d root/etc/hostname root/etc/resolv.conf',
].join('\n');

/** With only the drivers of QEMU, the initramfs is quick to build and to start. */
const BUILD_DISK = `mkdir -p vm/upper vm/work vm/root; cd vm
mount -t overlay -o "lowerdir=$1,upperdir=upper,workdir=work" overlay root; ${ENTER}
cp ../pact-node_*.deb root/node.deb; chroot root dpkg --install /node.deb >/dev/null; rm root/node.deb
cp ../image/etc/pact/server-ca.pem ../image/etc/pact/node.conf root/etc/pact/
chroot root dracut --quiet --force --no-hostonly --no-compress --nostrip --no-early-microcode \\
  --drivers 'virtio_pci virtio_blk virtio_net ext4 crc32c_generic' /initramfs "$(ls root/lib/modules)"
mv root/initramfs .; cp root/boot/vmlinuz-* kernel
chroot root setfiles -F -e /proc -e /dev /etc/selinux/default/contexts/files/file_contexts /
umount root/proc root/dev
mkfs.ext4 -q -d root image.raw 4G >/dev/null`;

/** With a mount namespace, a script leaves no mount behind. */
function runWithMounts(cwd: string, script: string, argument: string): void {
  command('unshare', ['--mount', 'bash', '-euc', script, 'bash', argument], { cwd });
}

/** Returns the folder with the guide's Debian plus a kernel, dracut, NetworkManager and SELinux. The first call needs the mirror. */
export function vmBaseImage(): string {
  const base = baseImage();
  const image = `${base}-vm-${createHash('sha256').update(ADD_PACKAGES).digest('hex').slice(0, 8)}`;
  if (existsSync(image)) return image;
  console.log(`building the image in ${image} (once, takes some minutes) ...`);
  const scratch = mkdtempSync(join(CACHE, 'build-'));
  runWithMounts(scratch, ADD_PACKAGES, base);
  if (!existsSync(image)) renameSync(join(scratch, 'root'), image);
  rmSync(scratch, { recursive: true });
  return image;
}

/** Writes `kernel`, `initramfs` and `image.raw` to the folder `vm`, with the package and the settings of the guide. */
export function buildDisk(directory: string): void {
  runWithMounts(directory, BUILD_DISK, vmBaseImage());
}
