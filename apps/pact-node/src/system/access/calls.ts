/** The system calls behind all file access. They run in this process for local paths, and in a helper process for remote ones. */
import type * as NodeFs from 'node:fs';
import type { Stats } from 'node:fs';

// A default import would make the bundle copy every export at each start.
const fs = process.getBuiltinModule('node:fs');

/** A file name need not be valid UTF-8. */
export type RawPath = string | Buffer;

export interface SystemCalls {
  /** Returns a path that leads to an open file, whatever has happened to its name. Other processes can use it too. */
  pathOf(descriptor: number): string;
  lstat(path: RawPath): Stats | undefined;
  fstat(descriptor: number): Stats;
  /** Returns the free bytes. Always contacts the file server, because no client caches the result. */
  statfs(path: string): number;
  access(path: string, mode: number): void;
  readlink(path: string): Buffer;
  /** Returns up to `count` names. */
  list(path: string, count: number): string[];
  listRaw(path: RawPath): Buffer[];
  open(path: RawPath, flags: number, mode?: number): number;
  close(descriptor: number): void;
  /** Returns the next bytes, and none at the end. The next call overwrites them. */
  read(descriptor: number): Buffer;
  /** Returns true if the next bytes are these. */
  continuesWith(descriptor: number, content: Uint8Array): boolean;
  write(descriptor: number, content: string | Uint8Array): void;
  truncate(descriptor: number): void;
  fsync(descriptor: number): void;
  fchown(descriptor: number, uid: number, gid: number): void;
  fchmod(descriptor: number, mode: number): void;
  chown(path: string, uid: number, gid: number): void;
  lchown(path: string, uid: number, gid: number): void;
  chmod(path: string, mode: number): void;
  lutimes(path: string, seconds: number): void;
  /** Ignores the umask. */
  mkdir(path: string, mode: number): void;
  symlink(target: RawPath, path: string): void;
  copyFile(from: string, to: string): void;
  rename(from: string, to: string): void;
  unlink(path: RawPath): void;
  rmdir(path: RawPath): void;
}

/** The helper process gets this function as source code, so it can use only its parameter and globals. */
export function systemCalls(files: typeof NodeFs): SystemCalls {
  const chunk = Buffer.allocUnsafeSlow(65_536);
  let pid: string | undefined;
  return {
    // In a container, /proc can number the processes differently than `process.pid`.
    pathOf: (descriptor) => `/proc/${(pid ??= files.readlinkSync('/proc/self'))}/fd/${String(descriptor)}`,
    lstat: (path) => files.lstatSync(path, { throwIfNoEntry: false }),
    fstat: (descriptor) => files.fstatSync(descriptor),
    statfs(path) {
      const { bavail, bsize } = files.statfsSync(path);
      return bavail * bsize;
    },
    access: (path, mode) => files.accessSync(path, mode),
    readlink: (path) => files.readlinkSync(path, 'buffer'),
    list(path, count) {
      if (count === Infinity) return files.readdirSync(path);
      const [directory, names] = [files.opendirSync(path), [] as string[]];
      try {
        for (let entry = directory.readSync(); entry && names.length < count; entry = directory.readSync())
          names.push(entry.name);
      } catch {
        // If the file system lists no types, Node calls lstat for each name, and fails if a file has vanished.
        return files.readdirSync(path).slice(0, count);
      } finally {
        directory.closeSync();
      }
      return names;
    },
    listRaw: (path) => files.readdirSync(path, 'buffer'),
    open: (path, flags, mode) => files.openSync(path, flags, mode),
    close: (descriptor) => files.closeSync(descriptor),
    read: (descriptor) => chunk.subarray(0, files.readSync(descriptor, chunk, 0, chunk.length, null)),
    continuesWith(descriptor, content) {
      for (let at = 0; at < content.length;) {
        const length = files.readSync(
          descriptor,
          chunk,
          0,
          Math.min(chunk.length, content.length - at),
          null,
        );
        if (length === 0 || chunk.compare(content, at, (at += length), 0, length) !== 0) return false;
      }
      return true;
    },
    write: (descriptor, content) => files.writeFileSync(descriptor, content),
    truncate: (descriptor) => files.ftruncateSync(descriptor),
    fsync: (descriptor) => files.fsyncSync(descriptor),
    fchown: (descriptor, uid, gid) => files.fchownSync(descriptor, uid, gid),
    fchmod: (descriptor, mode) => files.fchmodSync(descriptor, mode),
    chown: (path, uid, gid) => files.chownSync(path, uid, gid),
    lchown: (path, uid, gid) => files.lchownSync(path, uid, gid),
    chmod: (path, mode) => files.chmodSync(path, mode),
    lutimes: (path, seconds) => files.lutimesSync(path, seconds, seconds),
    mkdir(path, mode) {
      const umask = process.umask(0);
      try {
        files.mkdirSync(path, mode);
      } finally {
        process.umask(umask);
      }
    },
    symlink: (target, path) => files.symlinkSync(target, path),
    copyFile: (from, to) => files.copyFileSync(from, to),
    rename: (from, to) => files.renameSync(from, to),
    unlink: (path) => files.unlinkSync(path),
    rmdir: (path) => files.rmdirSync(path),
  };
}

export const LOCAL_CALLS: SystemCalls = systemCalls(fs);

/** Without /proc, as in a bare chroot, an open directory has no path. Links are still checked, but only before each call. */
export const CAN_PIN: boolean = fs.existsSync('/proc/self/fd');

const O_PATH = 0o10_000_000;
/** Opens the entry itself, even if it is a link or a device. This needs no permission to read it. */
export const PIN: number = O_PATH | fs.constants.O_NOFOLLOW;
export const PIN_DIRECTORY: number = PIN | fs.constants.O_DIRECTORY;
