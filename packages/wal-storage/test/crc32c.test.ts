import fc from 'fast-check';
import { expect, it } from 'vitest';
import { crc32c } from '../src/crc32c.ts';

function bitByBit(bytes: Uint8Array, seed: number): number {
  let crc = ~seed;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

it.each([
  ['zeros', new Uint8Array(32), 0x8a9136aa],
  ['ones', new Uint8Array(32).fill(0xff), 0x62a8ab43],
  ['rising bytes', Uint8Array.from({ length: 32 }, (_, at) => at), 0x46dd794e],
])('gives the checksum of RFC 3720 for %s', (_, bytes, expected) => {
  expect(crc32c(bytes, 0)).toBe(expected);
});

it('equals the definition for every length and seed', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300, size: 'max' }), fc.nat(0xffffffff), (bytes, seed) => {
      expect(crc32c(bytes, seed)).toBe(bitByBit(bytes, seed));
    }),
  );
});
