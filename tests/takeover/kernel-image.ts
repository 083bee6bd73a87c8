/** Builds a disk with GRUB and Debian's newest kernel, and a repository with the kernel before it. */
import { debianWith } from '../cluster/systems.ts';
import { cachedImage } from '../support/debian-root.ts';
import { command } from '../../scripts/lib/workspace.mjs';

const KERNEL_PARAMETERS = 'console=ttyS0 quiet net.ifnames=0 norandmaps mitigations=off cryptomgr.notests';

/** These kernels find an NVMe disk without an initramfs, which would take minutes to build without KVM. So would xz. */
const KERNELS = String.raw`apt-get update -qq
  set -- $(apt-cache search --names-only "^linux-image-6\.1\.0-[0-9]+-cloud-amd64$" | cut -d" " -f1 | sort -V | tail -n 2)
  rm /etc/kernel/post*.d/*initramfs*; mkdir /repository; cd /repository; apt-get download -qq $2
  dpkg --install *.deb >/dev/null; rm *.deb; apt-get download -qq $1
  dpkg-deb --raw-extract *.deb /tmp/kernel; dpkg-deb -Znone --build /tmp/kernel *.deb >/dev/null; rm -r /tmp/kernel
  { dpkg-deb --field *.deb; echo Filename: *.deb; stat -c "Size: %s" *.deb; echo SHA256: $(sha256sum *.deb | cut -c-64); } >Packages
  rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/*_* /etc/systemd/system/timers.target.wants
  echo "deb [trusted=yes] file:/repository ./" >/etc/apt/sources.list`;

const DISK = String.raw`cp -a "$1" image; cp pact-node_*.deb image/node.deb; ssh-keygen -q -t ed25519 -N '' -f key
  install -D -m 600 key.pub image/root/.ssh/authorized_keys; cd image; chroot . dpkg --install /node.deb >/dev/null
  echo MEMBERS=10.0.3.1 >etc/pact/node.conf; cp ../certs/server-ca.pem etc/pact/
  printf '%032d\n' 1 >etc/machine-id; echo n1 >etc/hostname; echo '/dev/nvme0n1 / ext4 defaults 0 0' >etc/fstab
  printf '[Match]\nName=eth0\n[Network]\nAddress=10.0.1.1/22\nLinkLocalAddressing=no\n' >etc/systemd/network/eth0.network
  chroot . systemctl --quiet enable systemd-networkd
  printf 'GRUB_DEFAULT=saved\nGRUB_TIMEOUT=0\nGRUB_DISABLE_RECOVERY=true\nGRUB_CMDLINE_LINUX="${KERNEL_PARAMETERS}"\n' >etc/default/grub
  mkdir -p boot/grub; cp -a usr/lib/grub/i386-pc boot/grub/
  echo "linux /$(ls boot/vmlinuz-*) root=/dev/nvme0n1 ${KERNEL_PARAMETERS}; boot" >boot/grub/grub.cfg
  chroot . grub-mkimage -O i386-pc -p '(hd0)/boot/grub' biosdisk ext2 | cat boot/grub/i386-pc/lnxboot.img - >../grub
  mkfs.ext4 -q -O ^metadata_csum_seed -d . ../disk 2G >/dev/null`;

/** This needs Debian's mirror once. */
export const kernelImage = (): string =>
  cachedImage(
    'an image with two kernels',
    `cp -a ${debianWith('grub-pc-bin', 'grub2-common', 'initramfs-tools', 'linux-base', 'openssh-server')} image
    chroot image sh -ec '${KERNELS}'`,
  );

/** Writes `disk`, `grub` and `key` to the working directory, which has the package and the certificates. */
export function buildKernelDisk(): void {
  command('bash', ['-euc', DISK, 'bash', kernelImage()], { cwd: '.' });
}
