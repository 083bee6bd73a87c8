import { HASH_SCHEME, HASH_TEXT_LENGTH, decodeUtf8, encodeUtf8, formatHash } from '../canonical.ts';
import type { Sha256 } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { hasFoldedLists, unfoldLists } from '../parse/folded-lists.ts';

/** The JSON before the hash of a record. A quote follows the hash. */
export const HASH_FIELD_OPEN = ',"hash":"';
export const HASH_FIELD_LENGTH = HASH_FIELD_OPEN.length + HASH_TEXT_LENGTH + 1;

/** A part of a hash chain: consecutive records in `bytes`, and the hash of the record before them. */
export interface ChainStretch {
  /** The position of the first record in the chain. */
  readonly first: number;
  /** The hash of the record before this stretch. */
  readonly previousHash: string;
  /** The records of this stretch. */
  readonly bytes: Uint8Array;
  /** The end of each record, in bytes. */
  readonly ends: Uint32Array;
}

const FIELD_OPEN_BYTES = Uint8Array.from(HASH_FIELD_OPEN, (character) => character.charCodeAt(0));
const QUOTE = 0x22;

/** Returns the position of the first record with a wrong hash, or -1 if all are right. Overwrites parts of `bytes`. */
export function findBrokenLink({ first, previousHash, bytes, ends }: ChainStretch, sha256: Sha256): number {
  const previous = Uint8Array.from(previousHash, (character) => character.charCodeAt(0));
  let start = 0;
  for (let at = 0; at < ends.length; at += 1) {
    const end = ends[at] ?? 0;
    const whole = hasFoldedLists(bytes, end) ? unfolded(bytes.subarray(start, end)) : undefined;
    const hash =
      whole === undefined
        ? verifiedHash(bytes, start, end, previous, sha256)
        : verifiedHash(whole, 0, whole.length, previous, sha256);
    if (hash === undefined) return first + at;
    previous.set(hash);
    start = end;
  }
  return -1;
}

/** Returns no bytes for a damaged record. */
function unfolded(record: Uint8Array): Uint8Array {
  try {
    return encodeUtf8(unfoldLists(decodeUtf8(record)));
  } catch (error) {
    if (error instanceof JournalStateError || error instanceof TypeError) return new Uint8Array(0);
    throw error;
  }
}

/** Returns the hash in a record, or undefined if it is wrong. Overwrites the record. */
function verifiedHash(
  bytes: Uint8Array,
  start: number,
  end: number,
  previous: Uint8Array,
  sha256: Sha256,
): Uint8Array | undefined {
  const field = findHashField(bytes, start, end);
  if (field < 0) return undefined;
  const hash = bytes.slice(field + HASH_FIELD_OPEN.length, field + HASH_FIELD_LENGTH - 1);
  // The hash covers the hash of the record before and the record without its own hash. This puts both next to each
  // other.
  bytes.copyWithin(start + HASH_FIELD_LENGTH, start, field);
  bytes.set(previous, start + HASH_FIELD_LENGTH - HASH_TEXT_LENGTH);
  const digest = sha256(bytes.subarray(start + HASH_FIELD_LENGTH - HASH_TEXT_LENGTH, end));
  return spells(hash, typeof digest === 'string' ? HASH_SCHEME + digest : formatHash(digest))
    ? hash
    : undefined;
}

/**
 * A quote inside a JSON string is always escaped, and no nested object has this field. So this finds only the field
 * itself.
 */
function findHashField(bytes: Uint8Array, start: number, end: number): number {
  const [comma, , letter] = FIELD_OPEN_BYTES;
  for (let at = start; at <= end - HASH_FIELD_LENGTH; at += 1) {
    if (bytes[at] === comma && bytes[at + 2] === letter && opensField(bytes, at))
      return bytes[at + HASH_FIELD_LENGTH - 1] === QUOTE ? at : -1;
  }
  return -1;
}

function opensField(bytes: Uint8Array, at: number): boolean {
  for (let offset = 0; offset < FIELD_OPEN_BYTES.length; offset += 1)
    if (bytes[at + offset] !== FIELD_OPEN_BYTES[offset]) return false;
  return true;
}

function spells(bytes: Uint8Array, text: string): boolean {
  if (bytes.length !== text.length) return false;
  for (let at = 0; at < text.length; at += 1) if (bytes[at] !== text.charCodeAt(at)) return false;
  return true;
}
