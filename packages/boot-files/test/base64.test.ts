import { expect, it } from 'vitest';
import { base64Lines } from '../src/archive/base64.ts';

const bytes = (size: number) => Buffer.from(Array.from({ length: size }, (_, at) => (at * 7 + size) % 251));

it('pieces of any size give one stream of Base64, and share the encoding of a large piece', () => {
  const large = bytes(10_001);
  for (let first = 0; first < 4; first += 1) {
    for (let size = 5_000; size < 5_003; size += 1) {
      const pieces = [bytes(first), large, bytes(size), bytes(1), large, bytes(first)];
      const text = JSON.parse(`"${Buffer.concat(base64Lines(pieces)).toString()}"`) as string;
      expect(text.replaceAll('\n', '')).toBe(Buffer.concat(pieces).toString('base64'));
      expect(text).toMatch(/^(?:.{1,4000}\n)+$/u);
    }
  }
  expect(base64Lines([bytes(1), large])[1]).toBe(base64Lines([bytes(4), large, bytes(9)])[1]);
});
