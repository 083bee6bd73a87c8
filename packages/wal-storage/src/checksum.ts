/** CRC32C checksums, and JSON documents that contain their own checksum. Each document is one line. */
import { crc32c } from './crc32c.ts';

/** `toString(16)` is slow, and each line of the log needs a checksum as text. */
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));
const hex8 = (value: number): string => HEX[value & 0xff] ?? '';

/** Returns eight lower-case hex digits. */
export function hex32(value: number): string {
  return hex8(value >>> 24) + hex8(value >>> 16) + hex8(value >>> 8) + hex8(value);
}

/** Writes eight lower-case hex digits. */
export function putHex32(bytes: Uint8Array, at: number, value: number): void {
  for (let position = 0; position < 8; position++) {
    const nibble = (value >>> (28 - 4 * position)) & 0xf;
    bytes[at + position] = nibble < 10 ? 0x30 + nibble : 0x57 + nibble;
  }
}

/** Returns the CRC32C of `bytes`. To continue an earlier checksum, pass it as `seed`. */
export function checksum(bytes: Uint8Array, seed = 0): number {
  return crc32c(bytes, seed);
}

/**
 * A checksummed line starts with `{"crc32c":"xxxxxxxx",`. The checksum covers all bytes after it, up to the newline.
 */
export const CHECKSUM_PREFIX = '{"crc32c":"';
/** Offset of the first byte that a line's checksum covers. */
export const CHECKSUMMED_FROM = CHECKSUM_PREFIX.length + 8 + 2;

const PREFIX_BYTES = Buffer.from(CHECKSUM_PREFIX, 'latin1');
const QUOTE = 0x22;
const COMMA = 0x2c;

/**
 * Parses eight hex digits. Returns -1 if they are not valid. Upper case is not valid: only a flipped bit can cause it.
 */
export function parseHex32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let position = at; position < at + 8; position++) {
    const byte = bytes[position] ?? 0;
    const nibble = byte <= 0x39 ? byte - 0x30 : byte - 0x57;
    if (nibble < 0 || nibble > 15 || (byte > 0x39 && nibble < 10)) return -1;
    value = (value << 4) | nibble;
  }
  return value >>> 0;
}

/** Returns the checksum in the line from `start` to `end` (without the newline), or -1 if the line has none. */
function readChecksum(bytes: Uint8Array, start: number, end: number): number {
  if (end - start <= CHECKSUMMED_FROM) return -1;
  for (let at = 0; at < PREFIX_BYTES.length; at++) if (bytes[start + at] !== PREFIX_BYTES[at]) return -1;
  const from = start + PREFIX_BYTES.length;
  return bytes[from + 8] === QUOTE && bytes[from + 9] === COMMA ? parseHex32(bytes, from) : -1;
}

/** Returns the checksum of the line from `start` to `end` (without the newline), or -1 if it is wrong or missing. */
export function verifiedChecksum(bytes: Uint8Array, start: number, end: number): number {
  const stored = readChecksum(bytes, start, end);
  return stored >= 0 && checksum(bytes.subarray(start + CHECKSUMMED_FROM, end)) === stored ? stored : -1;
}

export type JsonObject = Readonly<Record<string, unknown>>;

/** Encodes an object as one line of JSON that starts with its checksum and ends with a newline. */
export function encodeDocument(fields: JsonObject): Buffer {
  const body = Buffer.from(`${JSON.stringify(fields).slice(1)}\n`, 'utf8');
  const crc = hex32(checksum(body.subarray(0, body.length - 1)));
  return Buffer.concat([Buffer.from(`${CHECKSUM_PREFIX}${crc}",`, 'latin1'), body]);
}

/** Parses the line from `start` to `end` (without the newline). Returns undefined if it is damaged. */
export function parseDocumentLine(bytes: Uint8Array, start: number, end: number): JsonObject | undefined {
  if (verifiedChecksum(bytes, start, end) < 0) return undefined;
  try {
    const value: unknown = JSON.parse(
      Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('utf8'),
    );
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Parses a file that consists of one document. Returns undefined if it is damaged. */
export function parseDocument(bytes: Uint8Array): JsonObject | undefined {
  const end = bytes.indexOf(0x0a);
  return end !== bytes.length - 1 ? undefined : parseDocumentLine(bytes, 0, end);
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns undefined if the field is not a safe integer from 0. */
export function naturalField(document: JsonObject, field: string): number | undefined {
  const value = document[field];
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : undefined;
}

export function stringField(document: JsonObject, field: string): string | undefined {
  const value = document[field];
  return typeof value === 'string' ? value : undefined;
}
