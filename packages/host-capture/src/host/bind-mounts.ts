/** Tells bind mounts from ordinary mounts, and finds the directory on the host that a bind mount shows. */
import { posix } from 'node:path';
import type { MountSpec } from '@pact-journal/journal-state';

/** One line of /proc/self/mountinfo. */
export interface Mount {
  /** Number of the mounted file system, `major:minor`. */
  readonly device: string;
  /** The directory within the file system that is mounted; `/` for all of it. */
  readonly directory: string;
  /** The mount point. */
  readonly path: string;
  /** The options of the mount itself, without the options of its file system. */
  readonly ownOptions: string;
  readonly spec: MountSpec;
}

/** A second mount of these would be a new, empty file system. */
const NOT_MOUNTABLE_TWICE: ReadonlySet<string> = new Set(['tmpfs', 'ramfs', 'overlay']);

/**
 * Returns how to declare a mount: an ordinary one as it is, a bind mount with a directory of the host as its source.
 * Returns a reason when a mount cannot be declared. `mounts` are all visible mounts, in the order of the kernel.
 */
export function declaredMount(mount: Mount, mounts: readonly Mount[]): MountSpec | string {
  if (!mount.directory.startsWith('/')) return 'namespace file';
  if (isOrdinary(mount, mounts)) return mount.spec;
  const source = hostPath(mount, mounts);
  if (source === undefined) return 'directory of a file system that is not mounted elsewhere';
  return { ...mount.spec, fs_type: 'none', source, options: `${mount.ownOptions},bind` };
}

function isOrdinary({ device, directory, path, spec }: Mount, mounts: readonly Mount[]): boolean {
  // The root of a container is a directory of its host.
  if (path === '/') return true;
  if (directory === '/') {
    const first = mounts.find((other) => other.device === device && other.directory === '/');
    return !NOT_MOUNTABLE_TWICE.has(spec.fs_type) || first?.spec === spec;
  }
  // These two can mount a directory of a file system directly: a subvolume, and a folder of a share.
  if (spec.fs_type === 'btrfs') return spec.options.split(',').includes(`subvol=${directory}`);
  return spec.fs_type === 'cifs' && spec.source.endsWith(directory);
}

/** Returns undefined if no path of the host leads to the mounted directory. */
function hostPath(mount: Mount, mounts: readonly Mount[]): string | undefined {
  return mounts
    .filter((other) => other.device === mount.device && isWithin(mount.directory, other.directory))
    .filter((other) => isOrdinary(other, mounts))
    .map((other) => posix.join(other.path, posix.relative(other.directory, mount.directory)))
    .find((path) => leadsTo(path, mount, mounts));
}

/** Checks that no other mount hides the directory, and that it was not deleted. */
function leadsTo(path: string, mount: Mount, mounts: readonly Mount[]): boolean {
  if (mount.directory.endsWith('//deleted')) return false;
  const [nearest] = mounts
    .filter((other) => isWithin(path, other.path))
    .sort((a, b) => b.path.length - a.path.length);
  if (nearest?.device !== mount.device) return false;
  return posix.join(nearest.directory, posix.relative(nearest.path, path)) === mount.directory;
}

function isWithin(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
}
