import { foldersOf } from '../paths.ts';
import type { SystemFile } from '../system-file.ts';
import type { Container } from './container.ts';

/** The types in the mode of a file: see inode(7). */
const TYPES = { directory: 0o040000, file: 0o100000, link: 0o120000 };

/** Folders of generated files, and of drop-ins for units. They belong to root and have this mode in every image. */
const SYSTEM_FOLDERS = /^\/etc\/(?:pact|sysctl\.d|systemd|NetworkManager)(?:\/|$)/u;
const FOLDER_MODE = 0o755;

/** Returns true for a declared directory that gets the usual mode again if a later part has a file in it. */
export const isResetFolder = ({ path, content }: SystemFile): boolean =>
  'directory' in content && SYSTEM_FOLDERS.test(path);

/**
 * Encodes files as a part of a cpio archive in the format `newc`, which the kernel reads (initramfs buffer format, in the
 * documentation of the kernel). The kernel does not create missing folders. But an entry for an existing folder changes
 * its owner and mode, and replaces a symbolic link. So the archive contains only declared folders, and those for which this is harmless.
 */
function entries(files: readonly SystemFile[]): readonly Uint8Array[] {
  const paths = files.map(({ path }) => path).filter((path) => SYSTEM_FOLDERS.test(path));
  const folders = [...foldersOf(paths)].filter((path) => SYSTEM_FOLDERS.test(path));
  const pieces: Uint8Array[] = folders.sort().map((path) => headerOf(path, TYPES.directory | FOLDER_MODE, 0));
  for (const { path, content, mode = 0o644, uid, gid } of files) {
    if ('directory' in content) pieces.push(headerOf(path, TYPES.directory | mode, 0, uid, gid));
    else {
      const [type, body] =
        'link' in content ? [TYPES.link, Buffer.from(content.link)] : [TYPES.file, content];
      pieces.push(headerOf(path, type | mode, body.length, uid, gid), body, padding(body.length));
    }
  }
  return pieces;
}

const hex = (field: number): string => field.toString(16).padStart(8, '0');
const [ZERO, ONE] = [hex(0), hex(1)];

function headerOf(path: string, mode: number, sizeBytes: number, uid = 0, gid = 0): Buffer {
  const nameBytes = Buffer.byteLength(path);
  const [inode, links, mtime, devices, checksum] = [ZERO, ONE, ZERO, ZERO.repeat(4), ZERO];
  const fields = `070701${inode}${hex(mode)}${hex(uid)}${hex(gid)}${links}${mtime}${hex(sizeBytes)}${devices}${hex(nameBytes)}${checksum}`;
  return Buffer.from(`${fields}${path.slice(1)}${'\0'.repeat(1 + paddingBytes(fields.length + nameBytes))}`);
}

const paddingBytes = (sizeBytes: number): number => (4 - (sizeBytes % 4)) % 4;
const padding = (sizeBytes: number): Buffer => Buffer.alloc(paddingBytes(sizeBytes));

export const CPIO: Container = {
  entries,
  frame: (path, mode, sizeBytes) => [headerOf(path, TYPES.file | mode, sizeBytes), padding(sizeBytes)],
  end: headerOf('/TRAILER!!!', 0, 0),
};
