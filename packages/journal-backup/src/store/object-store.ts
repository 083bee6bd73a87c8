/** A store for backups: a directory or a bucket with named objects, which are written once. */

/** Default time limit of a request without progress, in milliseconds. */
export const REQUEST_TIMEOUT_MS = 30_000;

/** An object in a listing. */
export interface ObjectInfo {
  readonly key: string;
  readonly sizeBytes: number;
  /** Time of the write by the clock of the store, in milliseconds since 1970. */
  readonly modifiedMs: number;
}

/** Supplies bytes during an upload, so that a large object need not be in memory. */
export interface ByteSource {
  readonly sizeBytes: number;
  /** Returns the bytes from `offset`: at most `maxBytes`, and at least one before the end. */
  read(offset: number, maxBytes: number): Promise<Uint8Array>;
}

/**
 * Keys are names of letters, digits, `.`, `-` and `_`, separated by `/`. All methods can reject with a `BackupError`
 * with the code `unavailable`, `slow`, `denied`, `full` or `checksumMismatch`.
 */
export interface ObjectStore {
  /** For messages. Contains no secrets. */
  readonly url: string;
  /**
   * False if two simultaneous writers of one key can both succeed. Writers must then check for a later one before and
   * after each write.
   */
  readonly exclusive: boolean;
  /**
   * Creates an object, which is durable when this resolves. Others see all of it or nothing. Rejects with `exists` if
   * the key exists. Only one of several writers succeeds.
   */
  create(key: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void>;
  /** Writes an object of any size. Replaces an existing one in one step. */
  write(key: string, source: ByteSource, signal?: AbortSignal): Promise<void>;
  /** Reads an object. Rejects with `notFound`, or with `damaged` if it is larger than `maxBytes`. */
  get(key: string, maxBytes: number): Promise<Uint8Array>;
  /** Reads up to `maxBytes` from `offset`. Returns fewer bytes only at the end. Rejects with `notFound`. */
  read(key: string, offset: number, maxBytes: number): Promise<Uint8Array>;
  /** Lists objects in ascending order. `prefix` ends with `/`, and `after` is a key. */
  list(prefix: string, after?: string): AsyncIterable<ObjectInfo>;
  /** Deletes objects. Missing ones are not an error. */
  remove(keys: readonly string[]): Promise<void>;
  /**
   * Deletes unfinished files in the folder `prefix` that are older than `beforeMs`, by the clock of the store. Does
   * nothing if the store deletes them itself.
   */
  removeUnfinished(prefix: string, beforeMs: number): Promise<void>;
  /** Ends the wait for running requests. */
  close(): void;
}

const KEY = /^(?:[A-Za-z0-9_-][A-Za-z0-9._-]*\/)*[A-Za-z0-9_-][A-Za-z0-9._-]*$/;

/** Returns true for a valid key. Listings can contain files of other programs. */
export function isKey(text: string): boolean {
  return text.length <= 512 && KEY.test(text);
}

export function assertKey(key: string): void {
  if (!isKey(key)) throw new Error(`assertion failed: ${JSON.stringify(key)} is an object's key`);
}

/** Collects a listing, which must be small. */
export async function listAll(store: ObjectStore, prefix: string, after?: string): Promise<ObjectInfo[]> {
  const found: ObjectInfo[] = [];
  for await (const info of store.list(prefix, after)) found.push(info);
  return found;
}

/** Returns a source for bytes in memory. */
export function sourceOf(bytes: Uint8Array): ByteSource {
  return {
    sizeBytes: bytes.length,
    read: (offset, maxBytes) => Promise.resolve(bytes.subarray(offset, offset + maxBytes)),
  };
}
