/** Reads the kernel's mount table, which never waits for a file server. */
import { readText, unescapeOctal } from '@pact-journal/host-capture/internal/readers';

export interface MountEntry {
  /** The kernel can give it to a later mount. */
  readonly id: string;
  readonly device: string;
  /** The folder of the device that is mounted. */
  readonly folder: string;
  /** With the root of an image. */
  readonly point: string;
  readonly type: string;
  readonly source: string;
  readonly options: readonly string[];
}

/** Every other type counts as remote, including FUSE and the automounter. */
const LOCAL_TYPES =
  /^(?:ext\d|xfs|btrfs|zfs|f2fs|vfat|overlay|squashfs|erofs|(?:dev)?tmpfs|ramfs|rootfs|proc|sysfs|nsfs)$/u;
const KERNEL_POINTS = /^\/(?:(?:proc|sys)\/|dev\/(?!shm\/))/u;

export const isWithin = (path: string, folder: string): boolean =>
  `${path}/`.startsWith(folder === '/' ? folder : `${folder}/`);

/** Returns the mounts of this process, and none without /proc. */
export const readMounts = (proc: string): readonly MountEntry[] =>
  parseMounts(readText(`${proc}/self/mountinfo`) ?? '');

const parseMounts = (text: string): readonly MountEntry[] =>
  text.split('\n').flatMap((line) => {
    const [own = [], shared] = line.split(' - ').map((part) => part.split(' ').map(unescapeOctal));
    if (shared === undefined) return [];
    const [id = '', , device = '', folder = '', point = '', options = ''] = own;
    const [type = '', source = '', more = ''] = shared;
    return { id, device, folder, point, type, source, options: `${options},${more}`.split(',') };
  });

let parsed = { text: '', remote: new Map<string, MountEntry>() };

/** Returns the mounts that can hang, by their mount points. */
export function remoteMounts(): ReadonlyMap<string, MountEntry> {
  const text = readText('/proc/self/mountinfo') ?? '';
  if (text === parsed.text) return parsed.remote;
  const remote = parseMounts(text).filter(
    ({ type, point }) => !LOCAL_TYPES.test(type) && !KERNEL_POINTS.test(point),
  );
  parsed = { text, remote: new Map(remote.map((mount) => [mount.point, mount])) };
  return parsed.remote;
}
