/** Simulates a file system with errors, power failures and bit flips. */
import { WalStorageError } from '../errors.ts';
import type { DirectoryItem, DirectoryLock, FileSystem, OpenFile } from '../fs/file-system.ts';
import { MemoryDisk } from './memory-disk.ts';
import type { FileNode } from './memory-disk.ts';

/** A call of `FaultyFileSystem` that a test can observe or fail. */
export type SystemCall =
  | 'makeDirectory'
  | 'list'
  | 'size'
  | 'open'
  | 'read'
  | 'readSync'
  | 'write'
  | 'truncate'
  | 'sync'
  | 'close'
  | 'rename'
  | 'remove'
  | 'syncDirectory';

/** An error that a system call returns. */
export interface InjectedFault {
  /** The system call that fails. */
  readonly call: SystemCall;
  /** If given, only calls with a matching path fail. */
  readonly path?: RegExp;
  /**
   * For example, `EIO` or `ENOSPC`. A failed `sync` loses the written data, and a later `sync` succeeds, as on Linux.
   */
  readonly code: string;
  /** Number of calls that fail. 1 by default. */
  readonly times?: number;
  /** For `write`: number of bytes that are written before the call fails. */
  readonly writtenBytes?: number;
}

/** Called before each system call. If it throws, the system call fails. */
export type SystemCallObserver = (call: SystemCall, path: string) => void;

interface ActiveFault extends InjectedFault {
  left: number;
}

function systemError(code: string, call: SystemCall, path: string): Error {
  return Object.assign(new Error(`${code}: ${call} ${path}`), { code, errno: -1, syscall: call });
}

/**
 * A {@link FileSystem} in memory. Without injected faults, it behaves like a healthy disk. To simulate a power failure,
 * call {@link MemoryDisk.afterPowerCut} of `disk`.
 */
export class FaultyFileSystem implements FileSystem {
  /** The files, with their durable and their current contents. */
  readonly disk: MemoryDisk;
  readonly #faults: ActiveFault[] = [];
  readonly #locks = new Set<string>();
  #capacityBytes = Infinity;
  /** Called before each system call. If it throws, the call fails. */
  observer: SystemCallObserver | undefined;
  /** Number of calls so far. */
  readonly calls = new Map<SystemCall, number>();

  constructor(disk: MemoryDisk = new MemoryDisk()) {
    this.disk = disk;
  }

  /** Makes the next matching system calls fail: once, unless the fault has `times`. */
  inject(fault: InjectedFault): void {
    this.#faults.push({ ...fault, left: fault.times ?? 1 });
  }

  /** Removes all injected faults and the capacity limit. */
  clearFaults(): void {
    this.#faults.length = 0;
    this.#capacityBytes = Infinity;
  }

  /** Limits the total size of all files. A write that exceeds it is incomplete and fails with `ENOSPC`. */
  limitCapacity(bytes: number): void {
    this.#capacityBytes = bytes;
  }

  /** Flips one bit of a file, durably. */
  flipBit(path: string, bit: number): void {
    const file = this.disk.file(path);
    this.disk.syncFile(file);
    const flipped = Uint8Array.from(file.current);
    flipped[bit >>> 3] = (flipped[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
    file.current = flipped;
    file.durable = flipped;
  }

  /** Creates or replaces a file, durably. This does not count as a system call. */
  putFile(path: string, content: Uint8Array): void {
    const file = this.disk.exists(path) ? this.disk.file(path) : this.disk.create(path);
    this.disk.syncFile(file);
    file.current = Uint8Array.from(content);
    file.durable = file.current;
    this.#syncParent(path);
  }

  /** Deletes a file, durably. This does not count as a system call. */
  deleteFile(path: string): void {
    this.disk.remove(path);
    this.#syncParent(path);
  }

  #syncParent(path: string): void {
    this.disk.syncDirectory(this.disk.directory(path.slice(0, path.lastIndexOf('/'))));
  }

  /** Returns the current bytes of a file, including those that are not durable. Throws `ENOENT` for a missing file. */
  content(path: string): Uint8Array {
    return this.disk.file(path).current;
  }

  #enter(call: SystemCall, path: string): ActiveFault | undefined {
    this.calls.set(call, (this.calls.get(call) ?? 0) + 1);
    this.observer?.(call, path);
    const fault = this.#faults.find(
      (candidate) => candidate.left > 0 && candidate.call === call && (candidate.path?.test(path) ?? true),
    );
    if (fault !== undefined) fault.left--;
    return fault;
  }

  /** Counts a system call, and throws the injected fault if there is one. */
  #enterOrFail(call: SystemCall, path: string): void {
    const fault = this.#enter(call, path);
    if (fault !== undefined) throw systemError(fault.code, call, path);
  }

  async makeDirectory(path: string): Promise<void> {
    this.#enterOrFail('makeDirectory', path);
    this.disk.makeDirectory(path);
  }

  async list(path: string): Promise<readonly DirectoryItem[]> {
    this.#enterOrFail('list', path);
    return [...this.disk.directory(path).current].map(([name, { kind }]) => ({ name, kind }));
  }

  async size(path: string): Promise<number | undefined> {
    this.#enterOrFail('size', path);
    return this.disk.exists(path) ? this.disk.file(path).current.length : undefined;
  }

  async open(path: string, mode: 'read' | 'create' | 'update'): Promise<OpenFile> {
    this.#enterOrFail('open', path);
    const create = mode === 'create' || (mode === 'update' && !this.disk.exists(path));
    const file = create ? this.disk.create(path) : this.disk.file(path);
    const write = async (data: Uint8Array, position: number): Promise<void> =>
      this.#write(file, path, data, position);
    const sync = async (): Promise<void> => this.#sync(file, path);
    return {
      read: async (into, position) => {
        this.#enterOrFail('read', path);
        return copyRange(file, into, position);
      },
      write,
      writeDurably: async (data, position) => {
        await write(data, position);
        await sync();
      },
      truncate: async (sizeBytes) => {
        this.#enterOrFail('truncate', path);
        this.disk.truncate(file, sizeBytes);
      },
      sync,
      isAt: (place) => this.disk.exists(place) && this.disk.file(place) === file,
      close: async () => this.#enterOrFail('close', path),
    };
  }

  #write(file: FileNode, path: string, data: Uint8Array, position: number): void {
    const fault = this.#enter('write', path);
    if (fault !== undefined) {
      this.disk.write(file, position, data.subarray(0, fault.writtenBytes ?? 0));
      throw systemError(fault.code, 'write', path);
    }
    let used = 0;
    if (this.#capacityBytes !== Infinity)
      for (const [, content] of this.disk.contents()) used += content.length;
    const growth = Math.max(0, position + data.length - file.current.length);
    const missing = used + growth - this.#capacityBytes;
    if (growth > 0 && missing > 0) {
      this.disk.write(file, position, data.subarray(0, Math.max(0, data.length - missing)));
      throw systemError('ENOSPC', 'write', path);
    }
    this.disk.write(file, position, data);
  }

  #sync(file: FileNode, path: string): void {
    const fault = this.#enter('sync', path);
    if (fault !== undefined) {
      this.disk.forgetUnsynced(file);
      throw systemError(fault.code, 'sync', path);
    }
    this.disk.syncFile(file);
  }

  readSync(path: string, into: Uint8Array, position: number): number {
    this.#enterOrFail('readSync', path);
    return copyRange(this.disk.file(path), into, position);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#enterOrFail('rename', to);
    this.disk.rename(from, to);
  }

  async remove(path: string): Promise<void> {
    this.#enterOrFail('remove', path);
    this.disk.remove(path);
  }

  async syncDirectory(path: string): Promise<void> {
    this.#enterOrFail('syncDirectory', path);
    this.disk.syncDirectory(this.disk.directory(path));
  }

  async lock(directory: string): Promise<DirectoryLock> {
    this.disk.makeDirectory(directory);
    if (this.#locks.has(directory)) {
      throw new WalStorageError('locked', `locking ${directory}: this process already uses it`, {
        path: directory,
      });
    }
    this.#locks.add(directory);
    return {
      release: async () => {
        this.#locks.delete(directory);
      },
    };
  }
}

function copyRange(file: FileNode, into: Uint8Array, position: number): number {
  const part = file.current.subarray(position, position + into.length);
  into.set(part);
  return part.length;
}
