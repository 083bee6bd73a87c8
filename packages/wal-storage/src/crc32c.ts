/** CRC32C from a native module, or in JavaScript where that is missing, for example in a bundle. */
import { createRequire } from 'node:module';
import type * as Native from '@node-rs/crc32';

type Crc32c = (bytes: Uint8Array, seed: number) => number;

/** The Castagnoli polynomial, with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;
const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  return crc;
});

export function portableCrc32c(bytes: Uint8Array, seed: number): number {
  let crc = ~seed;
  for (const byte of bytes) crc = (crc >>> 8) ^ (TABLE[(crc ^ byte) & 0xff] ?? 0);
  return ~crc >>> 0;
}

function load(): Crc32c {
  try {
    // Bundlers do not follow this call. They would fail at the binary. A CommonJS bundle has no `import.meta.url`.
    const here = (import.meta.url as string | undefined) ?? __filename;
    return (createRequire(here)('@node-rs/crc32') as typeof Native).crc32c;
  } catch {
    return portableCrc32c;
  }
}

/** Returns the CRC32C of `bytes`, continued from `seed`. */
export const crc32c: Crc32c = load();
