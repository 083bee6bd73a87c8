/** Tells the file systems that end with the node's state folder from those that can outlast it, or that other nodes can share. */
import { isWithin, readMounts, type MountEntry } from '../../system/access/mounts.ts';
import { realDirectory } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';

const MEMORY = /^(?:tmpfs|ramfs|rootfs)$/u;
const DISK = /^(?:ext[234]|xfs|btrfs|f2fs|vfat|zfs)$/u;
const MEMORY_AS_DISK = /^\/dev\/(?:loop|z?ram|mapper\/live-)/u;
const KERNEL_FOLDERS = /^\/(?:dev|proc|sys)(?:\/|$)/u;
/** An installation of the system replaces these partitions together with the root. */
const SYSTEM_FOLDERS =
  /^\/(?:boot(?:\/efi)?|efi|etc|opt|tmp|usr(?:\/local)?|var(?:\/(?:log(?:\/audit)?|tmp))?)?$/u;

/** Returns the mounts of this process, and none if the kernel does not tell. */
export const readFileSystems = ({ kernel }: Host): readonly MountEntry[] => readMounts(kernel.proc);

/** `real`: a path without links. */
export const fileSystemAt = (all: readonly MountEntry[], real: string): MountEntry | undefined =>
  all.reduce<MountEntry | undefined>(
    (best, each) =>
      isWithin(real, each.point) && each.point.length >= (best?.point.length ?? 0) ? each : best,
    undefined,
  );

export const isOwnDisk = ({ type, source }: MountEntry): boolean =>
  DISK.test(type) && !MEMORY_AS_DISK.test(source);

/** Returns those mounts of the node whose originals must not go to the state folder. */
export function lastingAmong({ root, state }: Host, all: readonly MountEntry[]): readonly MountEntry[] {
  const own = fileSystemAt(all, realDirectory(state) ?? state);
  return all.filter((mount) => {
    const path = mount.point.slice(root.length).replace(/^$/u, '/');
    if (mount === own || mount.type === 'autofs' || !isWithin(mount.point, root) || KERNEL_FOLDERS.test(path))
      return false;
    // A container can get the memory of its host, which outlasts it.
    const first = all.find(({ device }) => device === mount.device) ?? mount;
    if (MEMORY.test(mount.type)) return first.folder !== '/' || !isWithin(first.point, root);
    if (own === undefined) return true;
    if (mount.device === own.device && isWithin(mount.folder, own.folder) && isWithin(own.point, root))
      return false;
    if (path === '/' && mount.type === 'overlay') return false;
    const isPartition = mount.folder === '/' || mount.type === 'btrfs';
    return !(SYSTEM_FOLDERS.test(path) && isPartition && isOwnDisk(mount) && isOwnDisk(own));
  });
}

const VOLATILE_FILE_SYSTEMS = ['tmpfs', 'ramfs', 'rootfs', 'overlay'];

/** Returns true if the node keeps its state in memory. */
export const isDiskless = (host: Host): boolean =>
  VOLATILE_FILE_SYSTEMS.includes(
    fileSystemAt(readFileSystems(host), realDirectory(host.state) ?? host.state)?.type ?? '',
  );

export const isDisklessBoot = (host: Host): boolean => (host.isBooting || host.isOffline) && isDiskless(host);
