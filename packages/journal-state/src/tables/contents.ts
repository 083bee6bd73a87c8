import { decodeBase64 } from '../base64.ts';
import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import { assert } from '../errors.ts';
import { LargeMap } from '../log/large.ts';
import { SegmentLog } from '../log/segment-log.ts';
import type { Timestamp } from '../types.ts';
import { TableDigest, recordDigest } from './table-digest.ts';

/** A stored content, or the note that a stored content is secret, or that another author has stored it too. */
export interface ContentRecord {
  /** The principal who stored it. */
  readonly author: string;
  /** In base64. Missing if the content was already stored. */
  readonly data?: string;
  /** `sha256:<hex>` of the content. */
  readonly hash: string;
  readonly secret?: true;
  readonly timestamp: Timestamp;
}

/**
 * The contents of files, each stored once. They are never removed, because a rollback can need them. Each one is JSON in
 * a large buffer, so all later snapshots share the full buffers.
 */
export class ContentTable {
  readonly digest = new TableDigest();
  readonly #log = new SegmentLog();
  /** Maps the hash of a content to the position of its data. */
  readonly #positions = new LargeMap<string, number>();
  readonly #secret = new LargeMap<string, true>();
  /** Maps the hash of a content to the principals who have stored it, and so know it. */
  readonly #knownTo = new LargeMap<string, Set<string>>();
  #sizeBytes = 0;

  get size(): number {
    return this.#positions.size;
  }

  /** The size of all records, in bytes. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get segments(): SegmentLog {
    return this.#log;
  }

  /** Returns who can read a content, or undefined if it is not stored. */
  access(hash: string): 'public' | 'secret' | undefined {
    if (!this.#positions.has(hash)) return undefined;
    return this.#secret.has(hash) ? 'secret' : 'public';
  }

  /** The number of secret contents. It never falls. */
  get secretCount(): number {
    return this.#secret.size;
  }

  /** Returns true if this principal has stored the content, and not only its hash. */
  isKnownTo(hash: string, principal: string): boolean {
    return this.#knownTo.get(hash)?.has(principal) === true;
  }

  /** Returns the content in new memory, or undefined if there is none with this hash. */
  get(hash: string): Uint8Array | undefined {
    const position = this.#positions.get(hash);
    if (position === undefined) return undefined;
    const { data } = JSON.parse(decodeUtf8(this.#log.record(position))) as ContentRecord;
    const content = data === undefined ? undefined : decodeBase64(data);
    assert(content !== undefined, 'a stored content is base64');
    return content;
  }

  /** Adds a checked record, and returns its size in bytes. */
  add(record: ContentRecord): number {
    const { author, data, hash, secret, timestamp } = record;
    const bytes = encodeUtf8(JSON.stringify({ author, data, hash, secret, timestamp }));
    if (data !== undefined) this.#positions.set(hash, this.#log.length);
    if (secret === true) this.#secret.set(hash, true);
    const principals = this.#knownTo.get(hash);
    if (principals === undefined) this.#knownTo.set(hash, new Set([author]));
    else principals.add(author);
    this.#log.append(bytes);
    this.#sizeBytes += bytes.length;
    this.digest.add(recordDigest(JSON.stringify([author, data !== undefined, hash, secret, timestamp])));
    return bytes.length;
  }
}
