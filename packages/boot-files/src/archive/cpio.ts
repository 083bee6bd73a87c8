import { foldersOf } from '../paths.ts';
import type { SystemFile } from '../system-file.ts';

/** The types in the mode of a file: see inode(7). */
const TYPES = { directory: 0o040000, file: 0o100000, link: 0o120000 };

/** Folders of generated files, and of drop-ins for units. They belong to root and have this mode in every image. */
const SYSTEM_FOLDERS = /^\/etc\/(?:pact|sysctl\.d|systemd|NetworkManager)(?:\/|$)/u;
const FOLDER_MODE = 0o755;

/**
 * Encodes files as a part of a cpio archive in the format `newc`, which the kernel reads (initramfs buffer format, in the
 * documentation of the kernel). The kernel does not create missing folders. But an entry for an existing folder changes
 * its owner and mode, and replaces a symbolic link. So the archive contains only declared folders, and those for which this is harmless.
 */
export function cpioEntries(files: readonly SystemFile[]): Buffer {
  const folders = [...foldersOf(files.map(({ path }) => path))].filter((path) => SYSTEM_FOLDERS.test(path));
  return Buffer.concat([
    ...folders.sort().map((path) => entry({ path, type: TYPES.directory, mode: FOLDER_MODE })),
    ...files.map(({ path, content, mode = 0o644, uid, gid }) =>
      'link' in content
        ? entry({ path, type: TYPES.link, mode, body: Buffer.from(content.link) })
        : 'directory' in content
          ? entry({ path, type: TYPES.directory, mode, uid, gid })
          : entry({ path, type: TYPES.file, mode, uid, gid, body: content }),
    ),
  ]);
}

export const CPIO_END = entry({ path: '/TRAILER!!!', type: 0, mode: 0 });

interface CpioEntry {
  readonly path: string;
  readonly type: number;
  readonly mode: number;
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
  readonly body?: Uint8Array;
}

function entry({ path, type, mode, uid = 0, gid = 0, body = Buffer.alloc(0) }: CpioEntry): Buffer {
  const name = Buffer.from(`${path.slice(1)}\0`);
  const [inode, links, mtime, device, checksum] = [0, 1, 0, 0, 0];
  const ofDevice = [device, device, device, device];
  const fields = [
    inode,
    type | mode,
    uid,
    gid,
    links,
    mtime,
    body.byteLength,
    ...ofDevice,
    name.length,
    checksum,
  ];
  const header = Buffer.from(`070701${fields.map((field) => field.toString(16).padStart(8, '0')).join('')}`);
  return Buffer.concat([header, name, padding(header.length + name.length), body, padding(body.byteLength)]);
}

function padding(sizeBytes: number): Buffer {
  return Buffer.alloc((4 - (sizeBytes % 4)) % 4);
}
