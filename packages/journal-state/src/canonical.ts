import stableStringify from 'fast-json-stable-stringify';

/**
 * Returns the SHA-256 (FIPS 180-4) of the bytes, as 32 bytes or as 64 lower-case hexadecimal digits. Must not keep or
 * change its argument.
 */
export type Sha256 = (bytes: Uint8Array) => Uint8Array | string;

/** Encodes a value as canonical JSON: sorted keys and no white space. */
export function canonicalJson(value: unknown): string {
  // Most values already have sorted keys, and JSON.stringify is several times as fast.
  if (isInOrder(value)) return JSON.stringify(value);
  const sorted = withSortedKeys(value, SORTED_LEVELS);
  return isInOrder(sorted) ? JSON.stringify(sorted) : stableStringify(value);
}

/** A changed copy of an entry is out of order only near its top. With 250,000 nodes, this saves three quarters of the time. */
const SORTED_LEVELS = 3;

function withSortedKeys(value: unknown, levels: number): unknown {
  if (levels === 0 || typeof value !== 'object' || value === null) return value;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([key, member]) => [key, withSortedKeys(member, levels - 1)]));
}

/** Returns true if JSON.stringify writes the keys of every object in canonical order. */
function isInOrder(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return value !== undefined;
  if (Array.isArray(value)) return value.every(isInOrder);
  let previous = '';
  // Object.entries would allocate an array for each object.
  for (const key in value) {
    if (key < previous) return false;
    previous = key;
    const member: unknown = value[key as keyof typeof value];
    if (typeof member === 'object' && !isInOrder(member)) return false;
  }
  return true;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const encodeUtf8 = (text: string): Uint8Array => encoder.encode(text);

/** Throws a TypeError if the bytes are not valid UTF-8. */
export const decodeUtf8 = (bytes: Uint8Array): string => decoder.decode(bytes);

/** Writes as much of `text` as fits into `target`, and returns the number of written bytes. */
export const encodeUtf8Into = (text: string, target: Uint8Array): number =>
  encoder.encodeInto(text, target).written;

/**
 * Returns true if the text has more than `limit` bytes in UTF-8. Encodes the text only if its length does not give the
 * answer.
 */
export function utf8Exceeds(text: string, limit: number): boolean {
  if (text.length > limit) return true;
  if (text.length * 3 <= limit) return false;
  return encoder.encode(text).length > limit;
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Returns lower-case hexadecimal digits. */
export function toHex(bytes: Uint8Array): string {
  let text = '';
  for (let i = 0; i < bytes.length; i += 1) text += HEX[bytes[i] ?? 0] ?? '';
  return text;
}

/** The length of a hash in its text form, `sha256:<hex>`. */
export const HASH_TEXT_LENGTH = 71;
export const HASH_SCHEME = 'sha256:';
export function formatHash(digest: Uint8Array | string): string {
  return `${HASH_SCHEME}${typeof digest === 'string' ? digest : toHex(digest)}`;
}

const HASH = /^sha256:[0-9a-f]{64}$/u;

export const isContentHash = (text: string): boolean => HASH.test(text);
