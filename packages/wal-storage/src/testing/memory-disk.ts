/**
 * Simulates a disk. It keeps the current state and the durable state. A sync of a file makes its contents durable, and
 * a sync of a directory makes its names durable. After a power failure, any combination of the other changes can be
 * lost, and writes can be torn.
 */

export interface FileNode {
  /** Distinguishes it from a directory. */
  readonly kind: 'file';
  /** The bytes that survive a power failure. */
  durable: Uint8Array;
  /** The bytes that a program reads. */
  current: Uint8Array;
}

/** A directory of a `MemoryDisk`. */
export interface DirectoryNode {
  /** Distinguishes it from a file. */
  readonly kind: 'directory';
  /** The names that survive a power failure. */
  readonly durable: Map<string, DiskNode>;
  /** The names that a program sees. */
  readonly current: Map<string, DiskNode>;
}

/** A file or a directory of a `MemoryDisk`. */
export type DiskNode = FileNode | DirectoryNode;

/** A change of one name. If `node` is undefined, the name is deleted. */
interface NameChange {
  readonly directory: DirectoryNode;
  readonly name: string;
  readonly node: DiskNode | undefined;
}

/** A change that is not durable yet. */
type Pending =
  | { readonly kind: 'write'; readonly file: FileNode; readonly position: number; readonly data: Uint8Array }
  | { readonly kind: 'truncate'; readonly file: FileNode; readonly sizeBytes: number }
  /** These changes are atomic. A rename has two. */
  | { readonly kind: 'names'; readonly changes: readonly NameChange[] };

/** What happens to a pending change in a power failure. A torn write keeps only a range of its bytes. */
export type Fate = 'lost' | 'kept' | { readonly from: number; readonly to: number };

const SECTOR_SIZE_BYTES = 512;

/** If a file has more unsynced writes, the oldest one becomes durable. This limits the number of combinations. */
const PENDING_WRITES_PER_FILE_MAX = 3;

function emptyDirectory(): DirectoryNode {
  return { kind: 'directory', durable: new Map(), current: new Map() };
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, errno: -1 });
}

function written(content: Uint8Array, position: number, data: Uint8Array): Uint8Array {
  const result = new Uint8Array(Math.max(content.length, position + data.length));
  result.set(content);
  result.set(data, position);
  return result;
}

/** A disk in memory that tracks which changes would survive a power failure. */
export class MemoryDisk {
  readonly #root: DirectoryNode;
  #pending: Pending[] = [];

  constructor(root: DirectoryNode = emptyDirectory()) {
    this.#root = root;
  }

  #steps(path: string): string[] {
    return path.split('/').filter((step) => step !== '' && step !== '.');
  }

  #find(path: string): DiskNode | undefined {
    let node: DiskNode | undefined = this.#root;
    for (const step of this.#steps(path))
      node = node?.kind === 'directory' ? node.current.get(step) : undefined;
    return node;
  }

  /** Returns the file at a path. Throws `ENOENT` or `EISDIR`. */
  file(path: string): FileNode {
    const node = this.#find(path);
    if (node === undefined) throw systemError('ENOENT', path);
    if (node.kind === 'directory') throw systemError('EISDIR', path);
    return node;
  }

  /** Returns the directory at a path. Throws `ENOENT` or `ENOTDIR`. */
  directory(path: string): DirectoryNode {
    const node = this.#find(path);
    if (node === undefined) throw systemError('ENOENT', path);
    if (node.kind === 'file') throw systemError('ENOTDIR', path);
    return node;
  }

  /** Returns true if the path has a file or a directory, durable or not. */
  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  #place(path: string): { readonly directory: DirectoryNode; readonly name: string } {
    const steps = this.#steps(path);
    const name = steps.pop();
    if (name === undefined) throw systemError('EINVAL', path);
    return { directory: this.directory(steps.join('/')), name };
  }

  #change(changes: readonly NameChange[]): void {
    for (const { directory, name, node } of changes) {
      if (node === undefined) directory.current.delete(name);
      else directory.current.set(name, node);
    }
    this.#pending.push({ kind: 'names', changes });
  }

  /** Creates a directory and its missing parents. Throws `EEXIST` if one of them is a file. */
  makeDirectory(path: string): void {
    const steps = this.#steps(path);
    for (let length = 1; length <= steps.length; length++) {
      const prefix = steps.slice(0, length).join('/');
      const found = this.#find(prefix);
      if (found === undefined) this.#change([{ ...this.#place(prefix), node: emptyDirectory() }]);
      else if (found.kind === 'file') throw systemError('EEXIST', path);
    }
  }

  /** Creates an empty file. Throws `EEXIST` if the path exists. */
  create(path: string): FileNode {
    if (this.exists(path)) throw systemError('EEXIST', path);
    const node: FileNode = { kind: 'file', durable: new Uint8Array(), current: new Uint8Array() };
    this.#change([{ ...this.#place(path), node }]);
    return node;
  }

  /** Deletes a file. Does nothing if it does not exist. */
  remove(path: string): void {
    if (!this.exists(path)) return;
    this.file(path);
    this.#change([{ ...this.#place(path), node: undefined }]);
  }

  /** Atomically replaces `to`. Throws `ENOENT` if `from` does not exist. */
  rename(from: string, to: string): void {
    const node = this.#find(from);
    if (node === undefined) throw systemError('ENOENT', from);
    this.#change([
      { ...this.#place(to), node },
      { ...this.#place(from), node: undefined },
    ]);
  }

  /** Writes at a byte offset. The data is certain to be durable only after `syncFile`. */
  write(file: FileNode, position: number, data: Uint8Array): void {
    if (data.length === 0) return;
    file.current = written(file.current, position, data);
    this.#pending.push({ kind: 'write', file, position, data: Uint8Array.from(data) });
    const own = this.#pending.filter((item) => item.kind === 'write' && item.file === file);
    if (own.length > PENDING_WRITES_PER_FILE_MAX) this.#settle((item) => item === own[0]);
  }

  /** Sets the size of a file. The size is durable after `syncFile`. */
  truncate(file: FileNode, sizeBytes: number): void {
    if (file.current.length <= sizeBytes) return;
    file.current = file.current.slice(0, sizeBytes);
    this.#pending.push({ kind: 'truncate', file, sizeBytes });
  }

  /** Makes the content of a file durable, but not its name. */
  syncFile(file: FileNode): void {
    this.#settle((item) => isContentsOf(item, file));
  }

  /** Makes the names in a directory durable. */
  syncDirectory(directory: DirectoryNode): void {
    this.#settle(
      (item) => item.kind === 'names' && item.changes.some((change) => change.directory === directory),
    );
  }

  /** Loses the unsynced writes to a file, as Linux does after a failed fsync. Reads still return the data. */
  forgetUnsynced(file: FileNode): void {
    this.#pending = this.#pending.filter((item) => !isContentsOf(item, file));
  }

  #settle(which: (item: Pending) => boolean): void {
    for (const item of this.#pending) if (which(item)) apply(item, 'kept');
    this.#pending = this.#pending.filter((item) => !which(item));
  }

  /** Returns the sizes of all pending changes, oldest first. The size is 0 for a change that cannot be torn. */
  pendingSizes(): readonly number[] {
    return this.#pending.map((item) => (item.kind === 'write' ? item.data.length : 0));
  }

  /** Copies the disk with its pending changes: the state after a `kill -9`. */
  fork(): MemoryDisk {
    const copies = new Copies('current');
    const disk = new MemoryDisk(asDirectory(copies.of(this.#root)));
    disk.#pending = this.#pending.map((item) => copies.ofPending(item));
    return disk;
  }

  /** Returns the disk after a power failure, with the given fate of each pending change. This disk does not change. */
  afterPowerCut(fates: readonly Fate[]): MemoryDisk {
    const copies = new Copies('durable');
    const root = asDirectory(copies.of(this.#root));
    for (const [position, item] of this.#pending.entries()) {
      apply(copies.ofPending(item), fates[position] ?? 'lost');
    }
    copies.forgetUnsynced();
    return new MemoryDisk(root);
  }

  /** Returns the disk after a clean shutdown: all changes are durable. This disk does not change. */
  afterShutdown(): MemoryDisk {
    return this.afterPowerCut(this.#pending.map(() => 'kept'));
  }

  /** Yields every file with its contents, sorted by path. */
  *contents(): Generator<readonly [path: string, content: Uint8Array]> {
    yield* walk('', this.#root);
  }
}

/** Copies nodes and the references between them. */
class Copies {
  readonly #copies = new Map<DiskNode, DiskNode>();
  readonly #what: 'durable' | 'current';

  /** With `durable`, only durable names are copied. */
  constructor(what: 'durable' | 'current') {
    this.#what = what;
  }

  of(node: DiskNode): DiskNode {
    const known = this.#copies.get(node);
    if (known !== undefined) return known;
    if (node.kind === 'file') {
      const file: FileNode = { kind: 'file', durable: node.durable, current: node.current };
      this.#copies.set(node, file);
      return file;
    }
    const directory = emptyDirectory();
    this.#copies.set(node, directory);
    for (const [name, child] of node.durable) directory.durable.set(name, this.of(child));
    if (this.#what === 'current')
      for (const [name, child] of node.current) directory.current.set(name, this.of(child));
    return directory;
  }

  ofPending(item: Pending): Pending {
    if (item.kind !== 'names') return { ...item, file: asFile(this.of(item.file)) };
    const changes = item.changes.map(({ directory, name, node }) => ({
      directory: asDirectory(this.of(directory)),
      name,
      node: node === undefined ? undefined : this.of(node),
    }));
    return { kind: 'names', changes };
  }

  forgetUnsynced(): void {
    for (const node of this.#copies.values()) {
      if (node.kind === 'file') node.current = node.durable;
      else for (const [name, child] of node.durable) node.current.set(name, child);
    }
  }
}

function* walk(prefix: string, directory: DirectoryNode): Generator<readonly [string, Uint8Array]> {
  for (const [name, node] of [...directory.current].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (node.kind === 'file') yield [`${prefix}/${name}`, node.current];
    else yield* walk(`${prefix}/${name}`, node);
  }
}

function asFile(node: DiskNode): FileNode {
  if (node.kind !== 'file') throw new Error('expected a file');
  return node;
}

function asDirectory(node: DiskNode): DirectoryNode {
  if (node.kind !== 'directory') throw new Error('expected a directory');
  return node;
}

function isContentsOf(item: Pending, file: FileNode): boolean {
  return item.kind !== 'names' && item.file === file;
}

/**
 * Rounds a torn write to whole sectors, as disks overwrite them. New bytes at the end of a file can be torn anywhere.
 */
function wholeSectors(
  { file, position, data }: Extract<Pending, { kind: 'write' }>,
  { from, to }: { readonly from: number; readonly to: number },
): { readonly from: number; readonly to: number } {
  const round = (offset: number): number => {
    const place = position + offset;
    const isInside = offset > 0 && offset < data.length && place < file.durable.length;
    return isInside ? Math.max(0, place - (place % SECTOR_SIZE_BYTES) - position) : offset;
  };
  return { from: round(from), to: round(to) };
}

/** Makes a pending change durable, unless its fate is to be lost. */
function apply(item: Pending, fate: Fate): void {
  if (fate === 'lost') return;
  if (item.kind === 'write') {
    const { from, to } = fate === 'kept' ? { from: 0, to: item.data.length } : wholeSectors(item, fate);
    if (from < to)
      item.file.durable = written(item.file.durable, item.position + from, item.data.subarray(from, to));
    return;
  }
  if (item.kind === 'truncate') {
    item.file.durable = item.file.durable.slice(0, item.sizeBytes);
    return;
  }
  for (const { directory, name, node } of item.changes) {
    if (node === undefined) directory.durable.delete(name);
    else directory.durable.set(name, node);
  }
}
