import { expect, it } from 'vitest';
import { ArchivePart } from '../src/archive/part.ts';
import { contentFile } from '../src/bundle/manifest.ts';
import { applyOwnPatch, checksumsOfPieces, makeOwnPatch } from '../src/bundle/own-patch.ts';

const tarOf = (lines: readonly string[]): Buffer =>
  Buffer.from(ArchivePart.of([contentFile(Buffer.from(lines.join('')))]).tar);

it.each([1_250, 20_000])('a new line among %i of equal length does not resend the later ones', (length) => {
  const lines = Array.from({ length }, (_, at) => `node${100_000 + at} node${100_000 + at}.cluster\n`);
  const old = tarOf(lines);
  for (const at of [0, 300, length / 2, length]) {
    const next = tarOf(lines.toSpliced(at, 0, 'node999999 node999999.cluster\n'));
    const patch = makeOwnPatch(next, checksumsOfPieces(old)) ?? next;
    expect(patch.length).toBeLessThan(next.length / 4);
    expect(applyOwnPatch(old, patch).equals(next)).toBe(true);
  }
});
