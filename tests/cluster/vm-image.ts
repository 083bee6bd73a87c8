/** Builds the disk and the initramfs of the virtual machine. */
import { command, quoted } from '../../scripts/lib/workspace.mjs';
import { cachedImage, debianWith } from '../support/debian-root.ts';
import { baseImage } from './debian.ts';

export const VM_HOST_PACKAGES = ['e2fsprogs', 'qemu-system-x86', 'qemu-utils', 'swtpm'];

const ENTER = 'mount -t proc proc root/proc; mount --bind /dev root/dev';

const PACKAGES = [
  ...['udev', 'dracut', 'dracut-network', 'linux-image-amd64', 'network-manager'],
  ...['selinux-policy-default', 'tpm2-tools', 'libtss2-tcti-device0'],
];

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
  return cachedImage(
    'the image of the virtual machine',
    `cp -a ${quoted(debianWith(PACKAGES, baseImage()))} image
    sed -i 's/^SELINUX=.*/SELINUX=enforcing/' image/etc/selinux/config
    rm -f image/etc/hostname image/etc/resolv.conf`,
  );
}

/** Writes `kernel`, `initramfs` and `image.raw` to the folder `vm`, with the package and the settings of the guide. */
export function buildDisk(directory: string): void {
  runWithMounts(directory, BUILD_DISK, vmBaseImage());
}
