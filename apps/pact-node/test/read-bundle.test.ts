/** The format of bundles. */
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { readBundle } from '../src/bundle/read.ts';
import { tarEntry } from '../src/bundle/tar.ts';

type Files = Readonly<Record<string, string | Buffer>>;

const tar = (files: Files): Buffer =>
  Buffer.concat([
    ...Object.entries(files).flatMap(([name, content]) => tarEntry(name, Buffer.from(content))),
    Buffer.alloc(1_024),
  ]);
const packed = (files: Files): Buffer => gzipSync(tar(files));

const PART = 'a'.repeat(64);
const header = `format 1\npart ${PART} 0 public\n`;

it('merges the lists of all parts in order, and joins contents', () => {
  const part = tar({ 'lists/1-b.base': 'third\n', 'lists/0-a.base': 'first\n', 'content/x': 'shared ' });
  const own = { 'lists/0-a.node': 'second\n', 'content/y': 'own', 'joins/node': 'z x y\n' };
  const { items, contents } = readBundle(packed({ header, ...own, [`parts/${PART}`]: part }));
  expect(items.map(({ id }) => id)).toEqual(['first', 'second', 'third']);
  expect(String(contents.get('z'))).toBe('shared own');
});

it.each([
  ['', undefined],
  ['changes\n', new Set()],
  ['changes files%20%2Fa b\n', new Set(['files /a', 'b'])],
])('reads a rollout with %j', (line, names) => {
  const { rollout } = readBundle(packed({ header: `format 1\nrollout 7 60\n${line}` })).header;
  expect(rollout).toEqual({ id: 7, healthySeconds: 60, names });
});

it.each([
  ['lacks the part', packed({ header })],
  ['not a configuration', packed({ header: 'format 2\n' })],
  ['cannot join', packed({ header: 'format 1\n', 'joins/node': 'z x\n' })],
  ['unexpected end', packed({ header: 'format 1\n' }).subarray(0, -4)],
  ['damaged', gzipSync(tar({ header: 'format 1\n' }).subarray(0, 1_024))],
])('rejects a bundle: %s', (reason, bytes) => {
  expect(() => readBundle(bytes)).toThrow(reason);
});
