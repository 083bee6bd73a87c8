/**
 * Locks a directory until the process ends.
 *
 * Node.js has no flock(2), and a PID file remains after a crash. So the owner listens on a Unix socket, which the
 * kernel closes when the process ends. The socket sends the PID of the owner and its PID namespace to other
 * processes that connect.
 *
 * - On Linux, the lock is a socket with an abstract name, which contains the device and the inode of the directory.
 *   Only one process can bind it, and it leaves no file.
 * - The socket file `lock` in the directory is a second lock. Containers that share a volume, but not the network
 *   namespace, see only this file. If two of them start within microseconds after a crash, both can get the lock.
 * - Other systems have only the socket file.
 * - Two machines that share a network file system do not see each other's locks.
 */
import { closeSync, openSync, readlinkSync, rmSync, statSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { WalStorageError, ioError } from '../errors.ts';
import type { DirectoryLock, LockPurpose } from './file-system.ts';
import { makeDirectory } from './make-directory.ts';

/** Name of the socket file inside a locked directory. */
export const LOCK_FILE_NAME = 'lock';

/** An empty file that reserves an inode for the next socket, because a full disk can have no free inode. */
const SPARE_FILE_NAME = 'lock.spare';

/** `sun_path` has 108 bytes on Linux and 104 on other systems, with a terminating zero. */
const SOCKET_PATH_SIZE_BYTES_MAX = 100;
const PROBE_TIMEOUT_MS = 1000;

/** Errors if the disk has no space for the socket file. */
const FULL: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT']);

/** The process that holds a lock. Processes in different containers can have the same PID. */
interface Owner {
  readonly pid: number;
  /** Empty if the system or the owner's version does not report it. */
  readonly namespace: string;
}

function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    // Only Linux has PID namespaces.
    return '';
  }
}

/**
 * Starts a server that sends the `Owner` to every connection. Returns undefined if the address is in use.
 */
function listen(address: string): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on('error', () => socket.destroy());
      socket.end(`${process.pid}\n${pidNamespace()}\n`);
    });
    server.once('error', (error) => {
      if (systemCode(error) === 'EADDRINUSE') resolve(undefined);
      else reject(error);
    });
    server.listen({ path: address, exclusive: true }, () => {
      server.unref();
      resolve(server);
    });
  });
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

/**
 * Returns the process that listens there, 'unknown' if it does not answer in time, or undefined for none.
 */
function probe(address: string): Promise<Owner | 'unknown' | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path: address });
    let answer = '';
    let connected = false;
    const finish = (): void => {
      socket.destroy();
      const pid = Number.parseInt(answer, 10);
      const namespace = answer.split('\n')[1] ?? '';
      resolve(!connected ? undefined : Number.isSafeInteger(pid) && pid > 0 ? { pid, namespace } : 'unknown');
    };
    socket.setTimeout(PROBE_TIMEOUT_MS, finish);
    socket.on('connect', () => {
      connected = true;
    });
    socket.on('data', (data) => {
      answer += data.toString('latin1');
    });
    socket.on('end', finish);
    socket.on('error', finish);
  });
}

function describeUse(owner: Owner | 'unknown' | undefined): string {
  if (typeof owner !== 'object') return 'another process uses it';
  const { pid, namespace } = owner;
  if (namespace === pidNamespace())
    return pid === process.pid ? `this process (PID ${pid}) already uses it` : `process ${pid} uses it`;
  return `another process uses it (PID ${pid}${namespace === '' ? '' : ' in another PID namespace, such as a container'})`;
}

function lockedError(directory: string, owner: Owner | 'unknown' | undefined): WalStorageError {
  return new WalStorageError(
    'locked',
    `locking ${directory}: ${describeUse(owner)}; stop that process, or configure a different data directory`,
    { path: directory },
  );
}

/**
 * Locks the directory, and creates it if it does not exist. Fails with `locked` if another process uses it. A lock for
 * reading creates no file. So it stops other processes only on Linux, through the abstract name.
 */
export async function acquireDirectoryLock(
  directory: string,
  purpose: LockPurpose = 'write',
): Promise<DirectoryLock> {
  try {
    if (purpose === 'write') makeDirectory(directory);
    const held: Server[] = [];
    let pathFd: number | undefined;
    let ownsFile = false;
    const release = async (): Promise<void> => {
      const closed = held.splice(0).map(closeServer);
      // `closeServer` has deleted the socket file. Reserve its inode before another program can use it.
      if (ownsFile) keepInode(directory);
      ownsFile = false;
      await Promise.all(closed);
      if (pathFd !== undefined) closeSync(pathFd);
      pathFd = undefined;
    };
    try {
      if (process.platform === 'linux') {
        const { dev, ino } = statSync(directory);
        const address = `\0pact-journal/wal/${dev}:${ino}`;
        const server = await listen(address);
        if (server === undefined) throw lockedError(directory, await probe(address));
        held.push(server);
      }
      let path = join(directory, LOCK_FILE_NAME);
      if (Buffer.byteLength(path) > SOCKET_PATH_SIZE_BYTES_MAX && process.platform === 'linux') {
        pathFd = openSync(directory, 'r');
        path = `/proc/self/fd/${pathFd}/${LOCK_FILE_NAME}`;
      }
      if (purpose === 'read') await requireUnlocked(directory, path);
      else {
        held.push(await listenOnFile(directory, path));
        ownsFile = true;
      }
      return { release };
    } catch (error) {
      await release();
      throw error;
    }
  } catch (error) {
    throw ioError(error, 'locking the directory', directory);
  }
}

async function requireUnlocked(directory: string, path: string): Promise<void> {
  const owner = await probe(path);
  if (owner !== undefined) throw lockedError(directory, owner);
}

/** If the disk is full, the socket gets the inode of the spare file or of the socket file of a killed process. */
async function listenOnFile(directory: string, path: string): Promise<Server> {
  const first = await listen(path).catch((error: unknown) => {
    if (!FULL.has(systemCode(error))) throw error;
    return undefined;
  });
  if (first !== undefined) return first;
  await requireUnlocked(directory, path);
  rmSync(path, { force: true });
  rmSync(join(directory, SPARE_FILE_NAME), { force: true });
  const second = await listen(path);
  if (second === undefined) throw lockedError(directory, await probe(path));
  return second;
}

function keepInode(directory: string): void {
  try {
    closeSync(openSync(join(directory, SPARE_FILE_NAME), 'a', 0o600));
  } catch {
    // Without this file, only a start on a full disk fails, with a clear error.
  }
}
