/**
 * CRC32C in JavaScript, so that the package works in a bundle. Node has only the CRC-32 of zlib, and none of our dependencies has CRC32C.
 *
 * It reads eight bytes per step ("slicing-by-8"). A log line of 600 bytes takes 1.1 µs, compared with 2.1 µs for one byte
 * per step, and 0.5 µs in a native module.
 */

/** The Castagnoli polynomial, with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;

/** At `256 * zeros + byte`: the remainder of that byte, followed by that many zero bytes. */
const TABLE = Int32Array.from({ length: 8 * 256 }, (_, at) => {
  const bits = 8 * (1 + (at >>> 8));
  let crc = at & 0xff;
  for (let bit = 0; bit < bits; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  return crc;
});

const remainder = (byte: number, zeros: number): number => TABLE[256 * zeros + (byte & 0xff)] ?? 0;

/** Returns the CRC32C of `bytes`, continued from `seed`. */
export function crc32c(bytes: Uint8Array, seed: number): number {
  let crc = ~seed;
  let at = 0;
  for (; at + 8 <= bytes.length; at += 8) {
    crc =
      remainder(crc ^ (bytes[at] ?? 0), 7) ^
      remainder((crc >>> 8) ^ (bytes[at + 1] ?? 0), 6) ^
      remainder((crc >>> 16) ^ (bytes[at + 2] ?? 0), 5) ^
      remainder((crc >>> 24) ^ (bytes[at + 3] ?? 0), 4) ^
      remainder(bytes[at + 4] ?? 0, 3) ^
      remainder(bytes[at + 5] ?? 0, 2) ^
      remainder(bytes[at + 6] ?? 0, 1) ^
      remainder(bytes[at + 7] ?? 0, 0);
  }
  for (; at < bytes.length; at++) crc = (crc >>> 8) ^ remainder(crc ^ (bytes[at] ?? 0), 0);
  return ~crc >>> 0;
}
