import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkNames, checkReferences } from '../lib/references.mjs';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'pact-journal-references-'));
  mkdirSync(join(root, 'packages'));
  writeFileSync(
    join(root, 'packages', 'a.ts'),
    'export class Log { #sync() {} write() {} }\nexport function open() {}\nexport const LIMIT = 1;\n',
  );
  writeFileSync(join(root, 'page.md'), '# Page\n\n## A full disk, at 3 a.m.\n');
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

const check = (text: string): readonly string[] => checkReferences(root, 'README.md', text);

it('finds paths and links without a target', () => {
  expect(
    check('See `packages/a.ts`, `packages/NAME`, [page](page.md) and [site](https://example.org).'),
  ).toEqual([]);
  expect(check('one\n\n`packages/b.ts` and [this](docs/b.md)')).toEqual([
    'README.md:3: packages/b.ts does not exist',
    'README.md:3: the link to docs/b.md leads nowhere',
  ]);
});

it('finds links to sections that do not exist', () => {
  expect(check('[disk](page.md#a-full-disk-at-3-am)')).toEqual([]);
  expect(check('[disk](page.md#a-full-disk)')).toEqual(['README.md:1: page.md has no section #a-full-disk']);
});

it('accepts the previous anchor of a renamed heading', () => {
  writeFileSync(join(root, 'page.md'), '<a id="damage"></a>\n\n## Corruption\n');
  expect(check('[old](page.md#damage) and [new](page.md#corruption)')).toEqual([]);
});

it('finds functions that the file in the cell before does not declare', () => {
  expect(check('| opens | `packages/a.ts` | `open`, `LIMIT`, `Log.write`, `Log.#sync` |')).toEqual([]);
  expect(check('| opens | `packages/a.ts` | `close`, `Log.open` |')).toEqual([
    'README.md:1: packages/a.ts does not declare close',
    'README.md:1: packages/a.ts does not declare Log.open',
  ]);
});

it('finds names that the sources do not have', () => {
  const words = new Set(['RaftNode', 'propose']);
  expect(checkNames('a.md', '`RaftNode.propose` and `jq`', words)).toEqual([]);
  expect(checkNames('a.md', '`RaftNode.commit`', words)).toEqual([
    'a.md: there is no RaftNode.commit in the sources',
  ]);
});

it('ARCHITECTURE.md explains each arrow of its sequence diagrams in a table', () => {
  const text = readFileSync(new URL('../../ARCHITECTURE.md', import.meta.url), 'utf8');
  const diagrams = [...text.matchAll(/^```mermaid\n(.*?)^```\n+((?:\|[^\n]*\n)+)/gms)];
  expect(diagrams).toHaveLength(2);
  for (const [, diagram = '', table = ''] of diagrams) {
    const arrows = diagram.match(/--?>>/g) ?? [];
    const steps = Array.from(table.matchAll(/^\| (\d+) /gm), ([, step]) => Number(step));
    expect(steps).toEqual(arrows.map((_, at) => at + 1));
  }
});
