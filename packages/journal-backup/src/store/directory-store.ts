/** Stores objects as files in a directory, for example on NFS or on another disk. */
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { dirname, join } from 'node:path';
import { BackupError, isBackupError, type BackupErrorCode } from '../errors.ts';
import type { HelperCalls } from './file-calls.ts';
import { ignoreMissing, systemCode } from '@pact-journal/utilities/internal/system';
import { callHelper, type HelperResult } from './file-helper.ts';
import {
  assertKey,
  isKey,
  REQUEST_TIMEOUT_MS,
  sourceOf,
  type ByteSource,
  type ObjectInfo,
  type ObjectStore,
} from './object-store.ts';

/** Each piece is synced, so a large object shows progress on a slow mount. */
const WRITE_SIZE_BYTES = 4 * 1024 * 1024;
const LISTED_AT_ONCE = 500;
/** Prefix of unfinished files. Keys never start with a dot, so listings do not contain them. */
const TEMPORARY_PREFIX = '.tmp-';

const MEANING: Readonly<Record<string, BackupErrorCode>> = {
  ENOSPC: 'full',
  EDQUOT: 'full',
  EFBIG: 'full',
  EACCES: 'denied',
  EPERM: 'denied',
  EROFS: 'denied',
  ENOENT: 'notFound',
  EEXIST: 'exists',
  /** A link instead of a file. */
  ELOOP: 'damaged',
  ETIMEDOUT: 'slow',
};

/** Never calls the file system in this process: see file-helper.ts. */
export class DirectoryStore implements ObjectStore {
  readonly url: string;
  readonly exclusive = true;
  readonly #root: string;
  readonly #timeoutMs: number;
  readonly #closing = new AbortController();

  /** `root` must exist. If it is a missing mount, the backup must not go to the local disk. */
  constructor(root: string, timeoutMs: number = REQUEST_TIMEOUT_MS) {
    setMaxListeners(0, this.#closing.signal);
    this.#timeoutMs = timeoutMs;
    this.#root = root;
    this.url = `file://${root}`;
  }

  async create(key: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    await this.#put(key, sourceOf(bytes), 'link', signal);
  }

  async write(key: string, source: ByteSource, signal?: AbortSignal): Promise<void> {
    await this.#put(key, source, 'rename', signal);
  }

  /** Writes the file, syncs it, and renames it. The name is durable when this resolves. */
  async #put(
    key: string,
    source: ByteSource,
    name: 'link' | 'rename',
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const path = this.#path(key);
    const directory = dirname(path);
    // Use a UUID, because processes in several containers can have the same id.
    const temporary = join(directory, `${TEMPORARY_PREFIX}${randomUUID()}`);
    await this.#run('writing', key, async () => {
      await this.#makeDirectory(directory);
      try {
        await this.#writeFile(temporary, source, signal);
        await this.#call(name, temporary, path);
      } catch (error) {
        // Another call would hang too. Retention deletes the file later.
        if (!isBackupError(error, 'slow')) await this.#call('unlink', temporary).catch(() => undefined);
        throw error;
      }
      if (name === 'link') await this.#call('unlink', temporary).catch(ignoreRefusal);
      await this.#call('syncDirectory', directory);
    });
  }

  async #writeFile(path: string, source: ByteSource, signal: AbortSignal | undefined): Promise<void> {
    let offset = 0;
    do {
      signal?.throwIfAborted();
      const bytes = source.sizeBytes === 0 ? new Uint8Array(0) : await source.read(offset, WRITE_SIZE_BYTES);
      await this.#call('write', path, offset, bytes);
      offset += bytes.length;
    } while (offset < source.sizeBytes);
  }

  async get(key: string, maxBytes: number): Promise<Uint8Array> {
    const { bytes, sizeBytes } = await this.#read(key, 0, maxBytes);
    if (sizeBytes <= maxBytes) return bytes;
    const what = `has ${String(sizeBytes)} bytes, but the maximum is ${String(maxBytes)}`;
    throw new BackupError('damaged', `${key}: ${what}`, { key });
  }

  async read(key: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    return (await this.#read(key, offset, maxBytes)).bytes;
  }

  /** Returns true if a file or folder with this name exists and is accessible. */
  async contains(key: string): Promise<boolean> {
    const found = await this.#run('looking for', key, () =>
      this.#call('isDirectory', this.#path(key)).catch(ignoreRefusal),
    );
    return found !== undefined;
  }

  list(prefix: string, after = ''): AsyncGenerator<ObjectInfo> {
    return this.#files(prefix, (key) => isKey(key) && key > after);
  }

  /** Lists regular files. Links, devices and pipes are not objects. */
  async *#files(prefix: string, isWanted: (key: string) => boolean): AsyncGenerator<ObjectInfo> {
    const folder = prefix === '' ? this.#root : this.#path(prefix.slice(0, -1));
    const names = await this.#run('listing', prefix, async () => {
      const found = await this.#call('fileNames', folder).catch(ignoreMissing);
      if (found === undefined) await this.#requireRoot();
      return found ?? [];
    });
    const keys = names
      .map((name) => prefix + name)
      .filter(isWanted)
      .sort();
    for (let from = 0; from < keys.length; from += LISTED_AT_ONCE) {
      const some = keys.slice(from, from + LISTED_AT_ONCE);
      const paths = some.map((key) => join(this.#root, key));
      const facts = await this.#run('listing', prefix, () => this.#call('facts', paths));
      for (const [at, key] of some.entries()) {
        const found = facts[at];
        if (found !== undefined) yield { key, ...found };
      }
    }
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (const key of keys)
      await this.#run('removing', key, () => this.#call('unlink', this.#path(key)).catch(ignoreMissing));
  }

  async removeUnfinished(prefix: string, beforeMs: number): Promise<void> {
    const unfinished = this.#files(prefix, (key) => key.startsWith(prefix + TEMPORARY_PREFIX));
    for await (const { key, modifiedMs } of unfinished) {
      if (modifiedMs >= beforeMs) continue;
      await this.#run('removing', key, () =>
        this.#call('unlink', join(this.#root, key)).catch(ignoreRefusal),
      );
    }
  }

  close(): void {
    this.#closing.abort();
  }

  #call<Name extends keyof HelperCalls>(
    name: Name,
    ...args: Parameters<HelperCalls[Name]>
  ): Promise<HelperResult<Name>> {
    return callHelper(name, args, { timeoutMs: this.#timeoutMs, signal: this.#closing.signal });
  }

  #path(key: string): string {
    assertKey(key);
    return join(this.#root, key);
  }

  async #makeDirectory(directory: string): Promise<void> {
    if (directory === this.#root) return this.#requireRoot();
    const made = await this.#call('mkdir', directory).then(
      () => true,
      (error: unknown) => {
        if (systemCode(error) === 'EEXIST') return false;
        if (systemCode(error) === 'ENOENT') return undefined;
        throw error;
      },
    );
    if (made === undefined) {
      await this.#makeDirectory(dirname(directory));
      return this.#makeDirectory(directory);
    }
    if (made) await this.#call('syncDirectory', dirname(directory));
  }

  async #requireRoot(): Promise<void> {
    if ((await this.#call('isDirectory', this.#root).catch(ignoreRefusal)) !== true) {
      throw new BackupError(
        'unavailable',
        `${this.#root} is not a directory: mount it, or create it if the backup belongs on a local disk`,
      );
    }
  }

  async #read(key: string, offset: number, maxBytes: number): Promise<NonNullable<HelperResult<'read'>>> {
    const found = await this.#run('reading', key, () =>
      this.#call('read', this.#path(key), offset, maxBytes),
    );
    if (found === undefined) throw new BackupError('damaged', `${key}: is not a file`, { key });
    return found;
  }

  async #run<Result>(doing: string, key: string, work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      if (isBackupError(error, 'slow'))
        throw new BackupError('slow', `${doing} ${key} in ${this.#root}: ${error.message}`, { key });
      const system = systemCode(error);
      if (system === undefined || error instanceof BackupError) throw error;
      const code = MEANING[system] ?? 'unavailable';
      throw new BackupError(code, `${doing} ${key} in ${this.#root}: ${describe(code, system)}`, {
        key,
        cause: error,
      });
    }
  }
}

function describe(code: BackupErrorCode, system: string): string {
  if (code === 'full') return `the disk is full (${system})`;
  if (system === 'EROFS')
    return 'the directory is read-only (EROFS): for the service, add it to ReadWritePaths= in a drop-in';
  if (code === 'denied') return `permission denied (${system})`;
  if (code === 'notFound') return 'the object does not exist';
  if (code === 'exists') return 'the object already exists';
  if (code === 'damaged') return 'it is a link instead of a file';
  return `the file system reports ${system}`;
}

/** Ignores an error that the file system has reported, but not a missing response. */
function ignoreRefusal(error: unknown): undefined {
  if (isBackupError(error) || systemCode(error) === undefined) throw error;
  return undefined;
}
