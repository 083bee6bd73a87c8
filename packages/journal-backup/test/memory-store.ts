import { BackupError } from '../src/errors.ts';
import type { ByteSource, ObjectInfo, ObjectStore } from '../src/store/object-store.ts';

export type StoreRequest = 'create' | 'write' | 'read' | 'list' | 'remove';

/** A store in memory. A test can change `objects` at any time, as an operator or a failing disk does. */
export class MemoryStore implements ObjectStore {
  readonly url: string;
  exclusive = true;
  objects = new Map<string, Uint8Array>();
  /** Runs before each request. It can throw, or change the store. */
  before: (request: StoreRequest, key: string) => unknown = () => undefined;
  /** Runs when a write is durable, before its response. It can throw, or change the store. */
  afterWrite: (key: string) => unknown = () => undefined;

  constructor(url = 'memory://backup') {
    this.url = url;
  }

  /** Returns the keys that start with `prefix`, in ascending order. */
  keys(prefix = ''): string[] {
    return [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort();
  }

  /** Returns one key of `keys(prefix)`. A negative position counts from the end. */
  keyAt(prefix: string, position: number): string {
    const key = this.keys(prefix).at(position);
    if (key === undefined) throw new Error(`${prefix} has no object at position ${position}`);
    return key;
  }

  /** Changes one bit in the middle of an object. */
  damage(key: string): void {
    const bytes = Buffer.from(this.#bytesOf(key));
    const middle = bytes.length >> 1;
    bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
    this.objects.set(key, bytes);
  }

  async create(key: string, bytes: Uint8Array): Promise<void> {
    await this.before('create', key);
    if (this.exclusive && this.objects.has(key)) throw new BackupError('exists', `${key} exists`, { key });
    this.objects.set(key, Buffer.from(bytes));
    await this.afterWrite(key);
  }

  async write(key: string, source: ByteSource): Promise<void> {
    await this.before('write', key);
    let bytes = Buffer.alloc(0);
    while (bytes.length < source.sizeBytes)
      bytes = Buffer.concat([bytes, await source.read(bytes.length, source.sizeBytes - bytes.length)]);
    this.objects.set(key, bytes);
    await this.afterWrite(key);
  }

  get(key: string, maxBytes: number): Promise<Uint8Array> {
    return this.read(key, 0, maxBytes);
  }

  async read(key: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    await this.before('read', key);
    return this.#bytesOf(key).subarray(offset, offset + maxBytes);
  }

  async *list(prefix: string, after = ''): AsyncGenerator<ObjectInfo> {
    await this.before('list', prefix);
    yield* this.keys(prefix)
      .filter((key) => key > after)
      .map((key) => ({ key, sizeBytes: this.#bytesOf(key).length, modifiedMs: Date.now() }));
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      await this.before('remove', key);
      this.objects.delete(key);
    }
  }

  removeUnfinished(): Promise<void> {
    return Promise.resolve();
  }

  close(): void {
    // No request waits.
  }

  #bytesOf(key: string): Uint8Array {
    const bytes = this.objects.get(key);
    if (bytes === undefined) throw new BackupError('notFound', `${key} does not exist`, { key });
    return bytes;
  }
}
