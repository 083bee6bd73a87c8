import { base64DecodedLength, decodeBase64, encodeBase64 } from '../base64.ts';
import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import { assert } from '../errors.ts';
import { SEAL_BYTES } from '../limits.ts';
import { SegmentLog } from '../past/segment-log.ts';
import { refuse, type JsonRecord } from '../parse/fields.ts';
import type { Decrypt } from '../secret-types.ts';
import type { Timestamp } from '../types.ts';
import { ContentIndex, ERASED, FIRST_KEY, PLAIN_SECRET, PUBLIC } from './content-index.ts';
import type { ContentRow } from './content-index.ts';
import { TableDigest, recordDigest } from '../table-digest.ts';

/** A stored content, or the note that a stored content is secret, or that another author has stored it too. */
export interface ContentRecord {
  /** The principal who stored it. */
  readonly author: string;
  /** In base64. Missing if the content was already stored, or was erased. */
  readonly data?: string;
  /** `sha256:<hex>` of the content. */
  readonly hash: string;
  /** The key that has encrypted `data`. */
  readonly key_id?: string;
  readonly secret?: true;
  readonly timestamp: Timestamp;
}

/** What a snapshot stores about contents, apart from their records and the pages of the index. */
interface ContentFacts {
  readonly authors: readonly string[];
  readonly digest: { readonly high: number; readonly low: number };
  /** The key for new secrets. */
  readonly key_id: string | null;
  readonly key_ids: readonly string[];
  /** Pairs of a row and an author who has stored its content again. */
  readonly known: readonly (readonly [number, number])[];
  readonly records_bytes: number;
  readonly removals: number;
}

/** Base64 needs no escapes, and `JSON.stringify` would search 16 MiB for them for 100 ms. */
function encode({ author, data, hash, key_id, secret, timestamp }: ContentRecord): Uint8Array {
  const rest = JSON.stringify({ hash, key_id, secret, timestamp }).slice(1);
  return encodeUtf8(
    `{"author":${JSON.stringify(author)},${data === undefined ? '' : `"data":"${data}",`}${rest}`,
  );
}

/** Returns the size of the file in a record or a command. */
export const plainSize = (data: string, keyId: string | undefined): number =>
  base64DecodedLength(data) - (keyId === undefined ? 0 : SEAL_BYTES);

/**
 * The contents of files, each stored once. Only an administrator removes one, because a rollback can need it. The data
 * is in segments, which can be on disk. Only the index is always in memory.
 */
export class ContentTable {
  readonly digest = new TableDigest();
  readonly segments = new SegmentLog();
  readonly index = new ContentIndex();
  /** The journal has no keys. Its host sets this. */
  decrypt: Decrypt = ({ hash, key_id }) => {
    throw new Error(`the content ${hash} is encrypted with the key ${key_id}: read it from a member`);
  };
  readonly #authors: string[] = [];
  readonly #authorNumbers = new Map<string, number>();
  /** Maps a row to the other authors who have stored its content, and so know it. */
  readonly #known = new Map<number, Set<number>>();
  readonly #keyIds: string[] = [];
  /** The number of rows per form. */
  readonly #counts: number[] = [];
  #keyId: string | undefined;
  #recordsBytes = 0;
  #storedBytes = 0;
  #removals = 0;

  /** The number of contents, with erased ones. */
  get size(): number {
    return this.index.length;
  }

  /** The size that all records had when they were added, in bytes. */
  get sizeBytes(): number {
    return this.#recordsBytes;
  }

  /** The size of all files that are not erased, in bytes. */
  get storedBytes(): number {
    return this.#storedBytes;
  }

  /** The key for new secrets, or undefined if they are not encrypted. */
  get keyId(): string | undefined {
    return this.#keyId;
  }

  /** Increases when older log entries or snapshots contain data that must not stay on a disk. */
  get removals(): number {
    return this.#removals;
  }

  /** Increases when a content is stored, becomes secret or is erased. */
  get revision(): number {
    return this.segments.length + this.#removals;
  }

  /** The number of secret contents. It falls only with a removal. */
  get secretCount(): number {
    return this.size - this.count(PUBLIC) - this.count(ERASED);
  }

  count(form: number): number {
    return this.#counts[form] ?? 0;
  }

  /** Returns all keys that the journal has used, the oldest first, with the number of their contents. */
  keys(): readonly { readonly key_id: string; readonly contents: number }[] {
    return this.#keyIds.map((key_id, at) => ({ key_id, contents: this.count(FIRST_KEY + at) }));
  }

  /** Returns who can read a content, or undefined if it is not stored. */
  access(hash: string): 'public' | 'secret' | undefined {
    const form = this.#row(hash)?.form ?? ERASED;
    return form === ERASED ? undefined : form === PUBLIC ? 'public' : 'secret';
  }

  isErased(hash: string): boolean {
    return this.#row(hash)?.form === ERASED;
  }

  /** Returns the size of a file in bytes, or 0 if it is not stored. */
  sizeOf(hash: string): number {
    return this.#row(hash)?.sizeBytes ?? 0;
  }

  /** Returns the key that has encrypted a content, or undefined. */
  keyOf(hash: string): string | undefined {
    return this.#keyIds[(this.#row(hash)?.form ?? PUBLIC) - FIRST_KEY];
  }

  /** Returns true if this principal has stored the content, and not only its hash. */
  isKnownTo(hash: string, principal: string): boolean {
    const [row, author] = [this.index.find(hash), this.#authorNumbers.get(principal)];
    if (row === undefined || author === undefined || this.index.formOf(row) === ERASED) return false;
    return this.index.at(row).author === author || this.#known.get(row)?.has(author) === true;
  }

  /** Returns the content in new memory, or undefined if there is none with this hash. Throws what `decrypt` throws. */
  get(hash: string): Uint8Array | undefined {
    const row = this.#row(hash);
    if (row === undefined || row.form === ERASED) return undefined;
    const { data, key_id } = this.#record(row);
    const bytes = data === undefined ? undefined : decodeBase64(data);
    assert(bytes !== undefined, 'a stored content is base64');
    return key_id === undefined ? bytes : this.decrypt({ hash, key_id, bytes });
  }

  /** Adds a checked record, and returns its size in bytes. */
  add(record: ContentRecord): number {
    const { author, data, hash, key_id, secret, timestamp } = record;
    const number = this.#authorNumber(author);
    const row = this.index.find(hash);
    if (data !== undefined) {
      const form = key_id === undefined ? (secret ? PLAIN_SECRET : PUBLIC) : this.#formOfKey(key_id);
      const sizeBytes = plainSize(data, key_id);
      this.#set(hash, { position: this.segments.length, sizeBytes, author: number, form });
    } else {
      assert(row !== undefined, 'a note is about a stored content');
      const old = this.index.at(row);
      if (secret && old.form === PUBLIC) this.#set(hash, { ...old, form: PLAIN_SECRET });
      if (old.author !== number) this.#addKnown(row, number);
    }
    const bytes = encode(record);
    this.segments.append(bytes);
    this.#recordsBytes += bytes.length;
    const key = key_id === undefined ? [] : [key_id];
    this.digest.add(
      recordDigest(JSON.stringify([author, data !== undefined, hash, secret, timestamp, ...key])),
    );
    return bytes.length;
  }

  /** Replaces the data of a secret with its encrypted form. */
  reseal(hash: string, key_id: string, data: string): void {
    const row = this.#row(hash);
    assert(row !== undefined && row.form >= PLAIN_SECRET, 'only a secret is encrypted');
    this.segments.replace(row.position, encode({ ...this.#record(row), data, key_id, secret: true }));
    this.#set(hash, { ...row, form: this.#formOfKey(key_id) });
    this.noteRemoval(`${hash} ${key_id}`);
  }

  /** Removes the data of a stored content. Its record keeps its place. */
  erase(hash: string): void {
    const number = this.index.find(hash);
    assert(number !== undefined, 'the content is stored');
    const row = this.index.at(number);
    const { author, timestamp } = this.#record(row);
    this.segments.replace(row.position, encode({ author, hash, timestamp }));
    this.#set(hash, { ...row, sizeBytes: 0, form: ERASED });
    this.#known.delete(number);
    this.noteRemoval(hash);
  }

  /** Notes that the log or a snapshot contains data that must not stay on a disk. */
  noteRemoval(what: string): void {
    this.#removals += 1;
    this.digest.add(recordDigest(`removal ${String(this.#removals)} ${what}`));
  }

  useKey(keyId: string): void {
    this.#formOfKey(keyId);
    this.#keyId = keyId;
  }

  /** Returns the secrets that the present key has not encrypted, with their keys. */
  *unsealed(): Generator<{ readonly hash: string; readonly key_id: string | undefined }, void, undefined> {
    const wanted = this.#keyId === undefined ? PLAIN_SECRET : this.#formOfKey(this.#keyId);
    for (let row = 0; row < this.size; row += 1) {
      const form = this.index.formOf(row);
      if (form >= PLAIN_SECRET && form !== wanted)
        yield { hash: this.index.hashOf(row), key_id: this.#keyIds[form - FIRST_KEY] };
    }
  }

  /** Returns the hashes of the contents that a key has encrypted. */
  *withKey(keyId: string): Generator<string, void, undefined> {
    for (let row = 0; row < this.size; row += 1)
      if (this.#keyIds[this.index.formOf(row) - FIRST_KEY] === keyId) yield this.index.hashOf(row);
  }

  /** Returns all but the records, as rows of JSON for a snapshot. Later changes do not affect the result. */
  capturePresent(): Iterable<object> {
    const digest = this.digest.toString();
    const [high = 0, low = 0] = [0, 8].map((at) => Number.parseInt(digest.slice(at, at + 8), 16));
    const facts: ContentFacts = {
      authors: [...this.#authors],
      digest: { high, low },
      key_id: this.#keyId ?? null,
      key_ids: [...this.#keyIds],
      known: [...this.#known].flatMap(([row, all]) => Array.from(all, (author) => [row, author] as const)),
      records_bytes: this.#recordsBytes,
      removals: this.#removals,
    };
    const pages = this.index.capture();
    return {
      *[Symbol.iterator]() {
        for (const page of pages) yield { page: encodeBase64(page) };
        yield facts;
      },
    };
  }

  /** Adds the next row of `capturePresent` to a new table. @throws JournalStateError `malformed` */
  restorePresent(json: JsonRecord): void {
    const { page } = json;
    if (typeof page === 'string') {
      const bytes = decodeBase64(page);
      if (bytes === undefined || !this.index.restore(bytes))
        refuse('page', 'the next page of the index', page);
      return;
    }
    const facts = json as unknown as ContentFacts;
    for (const author of facts.authors) this.#authorNumber(author);
    for (const keyId of facts.key_ids) this.#formOfKey(keyId);
    for (const [row, author] of facts.known) this.#addKnown(row, author);
    for (let row = 0; row < this.size; row += 1) this.#count(this.index.at(row), 1);
    this.digest.add(facts.digest);
    this.#keyId = facts.key_id ?? undefined;
    this.#recordsBytes = facts.records_bytes;
    this.#removals = facts.removals;
  }

  #addKnown(row: number, author: number): void {
    this.#known.set(row, (this.#known.get(row) ?? new Set<number>()).add(author));
  }

  #row(hash: string): ContentRow | undefined {
    const row = this.index.find(hash);
    return row === undefined ? undefined : this.index.at(row);
  }

  #record({ position }: ContentRow): ContentRecord {
    return JSON.parse(decodeUtf8(this.segments.record(position))) as ContentRecord;
  }

  #set(hash: string, row: ContentRow): void {
    const old = this.#row(hash);
    if (old !== undefined) this.#count(old, -1);
    this.index.set(hash, row);
    this.#count(row, 1);
  }

  #count({ form, sizeBytes }: ContentRow, sign: 1 | -1): void {
    this.#counts[form] = this.count(form) + sign;
    this.#storedBytes += sign * sizeBytes;
  }

  #authorNumber(principal: string): number {
    let number = this.#authorNumbers.get(principal);
    if (number === undefined) {
      // A copy, because the text can share memory with a large command.
      const own = decodeUtf8(encodeUtf8(principal));
      this.#authorNumbers.set(own, (number = this.#authors.push(own) - 1));
    }
    return number;
  }

  #formOfKey(keyId: string): number {
    const at = this.#keyIds.indexOf(keyId);
    return FIRST_KEY + (at < 0 ? this.#keyIds.push(keyId) - 1 : at);
  }
}
