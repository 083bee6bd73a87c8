import { crc32c as native } from '@node-rs/crc32';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { crc32c, portableCrc32c } from '../src/crc32c.ts';

it('uses the native module if it is installed', () => {
  expect(crc32c).toBe(native);
});

it('computes the same checksums in JavaScript', () => {
  fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 300 }), fc.nat(0xffffffff), (bytes, seed) => {
      expect(portableCrc32c(bytes, seed)).toBe(native(bytes, seed));
    }),
  );
});
