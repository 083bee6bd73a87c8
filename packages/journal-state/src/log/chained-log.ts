import {
  HASH_SCHEME,
  HASH_TEXT_LENGTH,
  encodeUtf8,
  encodeUtf8Into,
  formatHash,
  toHex,
} from '../canonical.ts';
import { EMPTY_HASH } from '../sha256.ts';
import type { Sha256 } from '../canonical.ts';
import { findBrokenLink, HASH_FIELD_LENGTH, HASH_FIELD_OPEN } from './chain-stretch.ts';
import { hasFoldedLists } from '../parse/folded-lists.ts';
import type { ChainStretch } from './chain-stretch.ts';
import { SegmentLog } from '../past/segment-log.ts';
import type { Allocate, Segment } from '../past/segment-log.ts';

/** Called with records that were appended without a check, to verify their hashes. */
export type VerifyLater = (stretch: ChainStretch) => void;

/**
 * Records in canonical JSON. Each contains a SHA-256 of the hash before it and of itself:
 *
 *     hash = sha256( the hash before it as text, "sha256:<hex>" ++ the canonical JSON of the record without "hash" )
 *
 * The first record follows the hash of no bytes. The hashes are text, so you can verify them with jq and sha256sum.
 */
export class ChainedLog {
  readonly log: SegmentLog;
  readonly #sha256: Sha256;
  #headHash = EMPTY_HASH;
  /** The hash before the first unverified record of the open segment. */
  #openContinues = EMPTY_HASH;
  /** The field with the newest hash, as in the JSON of its record. */
  readonly #hashField = encodeUtf8(`${HASH_FIELD_OPEN}${EMPTY_HASH}"`);
  /** The hash within this field. */
  readonly #hashText = this.#hashField.subarray(HASH_FIELD_OPEN.length, HASH_FIELD_LENGTH - 1);
  /** The record that `prepare` wrote: its position, its length before `hash`, and its total length, in bytes. */
  #prepared = { offset: 0, headLength: 0, length: 0 };

  constructor(sha256: Sha256, allocate?: Allocate) {
    this.#sha256 = sha256;
    this.log = new SegmentLog(allocate);
  }

  /** The hash of the newest record. */
  get headHash(): string {
    return this.#headHash;
  }

  get length(): number {
    return this.log.length;
  }

  /**
   * Prepares a record. `json` is its canonical JSON without `hash`, and `split` is the position of the comma where
   * `hash` belongs. Returns the size of the record with its hash, in bytes. Does not append it yet.
   *
   * The second part of the JSON is written to its final position, with room for the field before it. `commit` moves the
   * first part.
   */
  prepare(json: string, split: number): number {
    const offset = this.log.reserve(json.length * 3 + HASH_FIELD_LENGTH);
    const length = encodeUtf8Into(json, this.log.buffer.subarray(offset + HASH_FIELD_LENGTH));
    // Most texts have one byte per character. Otherwise the position in bytes must be counted.
    const headLength = length === json.length ? split : encodeUtf8(json.slice(0, split)).length;
    this.#prepared = { offset, headLength, length };
    return length + HASH_FIELD_LENGTH;
  }

  /** Appends the prepared record and returns its hash. */
  commit(): string {
    const { offset, headLength, length } = this.#prepared;
    const { buffer } = this.log;
    const start = offset + HASH_FIELD_LENGTH;
    buffer.set(this.#hashText, start - HASH_TEXT_LENGTH);
    const hash = formatHash(this.#sha256(buffer.subarray(start - HASH_TEXT_LENGTH, start + length)));
    this.#moveHead(hash);
    buffer.copyWithin(offset, start, start + headLength);
    buffer.set(this.#hashField, offset + headLength);
    this.log.commit(length + HASH_FIELD_LENGTH);
    return hash;
  }

  /** Appends `stored`, the result of `foldLists` for `json`, and returns the hash of `json`. `next`: the field after `hash`. */
  appendFolded(json: string, stored: string, next: string): string {
    const hash = formatHash(this.#sha256(encodeUtf8(this.#headHash + json)));
    const split = stored.indexOf(next);
    this.log.append(encodeUtf8(`${stored.slice(0, split)}${HASH_FIELD_OPEN}${hash}"${stored.slice(split)}`));
    this.#moveHead(hash);
    return hash;
  }

  /**
   * Appends a record that already has a hash. `text` is the text of `bytes`. Returns false and appends nothing if the
   * hash is wrong.
   */
  appendVerified(bytes: Uint8Array, text: string, hash: string): boolean {
    // A quote inside a JSON string is always escaped, and no nested object has this field. So this finds only the field
    // itself.
    const found = text.indexOf(HASH_FIELD_OPEN);
    if (found < 0 || hash.length !== HASH_TEXT_LENGTH) return false;
    if (hasFoldedLists(bytes)) {
      const stretch = { first: 0, previousHash: this.#headHash, bytes, ends: Uint32Array.of(bytes.length) };
      const isThere = text.startsWith(hash, found + HASH_FIELD_OPEN.length);
      if (!isThere || findBrokenLink(stretch, this.#sha256) >= 0) return false;
      this.log.append(bytes);
      this.#moveHead(hash);
      return true;
    }
    const headLength = text.length === bytes.length ? found : encodeUtf8(text.slice(0, found)).length;
    const offset = this.log.reserve(bytes.length + HASH_FIELD_LENGTH);
    const { buffer } = this.log;
    // Writes the same bytes as `commit`, but leaves the first part next to the second one to calculate the hash.
    buffer.set(bytes, offset);
    const start = offset + HASH_FIELD_LENGTH;
    buffer.copyWithin(start, offset, offset + headLength);
    buffer.set(this.#hashText, start - HASH_TEXT_LENGTH);
    const digest = this.#sha256(buffer.subarray(start - HASH_TEXT_LENGTH, offset + bytes.length));
    // Comparing the digits avoids creating another string.
    const digits = typeof digest === 'string' ? digest : toHex(digest);
    if (digits.length !== HASH_TEXT_LENGTH - HASH_SCHEME.length) return false;
    if (!hash.startsWith(HASH_SCHEME) || !hash.endsWith(digits)) return false;
    buffer.set(bytes, offset);
    this.log.commit(bytes.length);
    this.#moveHead(hash);
    return true;
  }

  /**
   * Appends a record without verifying its hash. Use it for all records of a log, then call `claimed`. `verify` gets
   * the records of each full segment. Returns false and appends nothing if the record does not contain this hash.
   */
  appendClaimed(bytes: Uint8Array, text: string, hash: string, verify: VerifyLater): boolean {
    const found = text.indexOf(HASH_FIELD_OPEN);
    const isThere = found >= 0 && text.startsWith(hash, found + HASH_FIELD_OPEN.length);
    if (!isThere || hash.length !== HASH_TEXT_LENGTH) return false;
    const continues = this.#headHash;
    const sealed = this.log.newestSealed;
    this.log.append(bytes);
    this.#moveHead(hash);
    const full = this.log.newestSealed;
    if (full !== undefined && full !== sealed) {
      verify(this.#stretch(full));
      this.#openContinues = continues;
    }
    return true;
  }

  /** Gives the remaining records to `verify`. */
  claimed(verify: VerifyLater): void {
    const open = this.log.open();
    if (open.ends.length > 0) verify(this.#stretch(open));
  }

  #stretch({ first, bytes, ends }: Segment): ChainStretch {
    return { first, previousHash: this.#openContinues, bytes: bytes.subarray(0, ends.at(-1)), ends };
  }

  /** Sets the hash of the newest record, for a log whose segments are restored as they are. */
  restoreHead(hash: string): void {
    this.#moveHead(hash);
  }

  /** This runs for each record, and a loop is faster here than an encoder. */
  #moveHead(hash: string): void {
    this.#headHash = hash;
    for (let at = 0; at < HASH_TEXT_LENGTH; at += 1) this.#hashText[at] = hash.charCodeAt(at);
  }
}
