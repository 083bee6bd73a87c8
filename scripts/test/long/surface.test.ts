/** Records, exceptions and proto files in the check of the public surface. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { apiPage } from '../../lib/api-page.mjs';
import { findProblems } from '../../surface/check.ts';
import { parseExceptions } from '../../surface/exceptions.ts';
import { buildImage } from '../../surface/protos.ts';
import { readReleases, withRelease, writeReleases, type Release } from '../../surface/records.ts';

const scratch = mkdtempSync(join(tmpdir(), 'pact-surface-'));
afterAll(() => rmSync(scratch, { recursive: true }));
const newFolder = (): string => mkdtempSync(join(scratch, 'folder-'));

function imageWith(fields: string): string {
  const folder = newFolder();
  writeFileSync(join(folder, 'a.proto'), `syntax = "proto3"; package a; message M { ${fields} }`);
  buildImage(folder, join(folder, 'image.binpb'));
  return join(folder, 'image.binpb');
}

const image = imageWith('string a = 1;');
const release = (name: string, ...lines: string[]): Release => ({ name, lines: new Set(lines), image });
const RELEASES = [release('one', 'alarm a', 'alarm b'), release('two', 'alarm b', 'alarm c')];

test('a record holds only what differs from the previous one, and can be replaced', () => {
  const folder = newFolder();
  writeReleases(folder, RELEASES);
  expect(readFileSync(join(folder, '02-two.txt'), 'utf8')).toBe('alarm c\n- alarm a\n');
  writeReleases(folder, withRelease(readReleases(folder), release('one', 'alarm c')));
  expect(readReleases(folder).map(({ lines }) => [...lines].sort())).toEqual([
    ['alarm c'],
    ['alarm b', 'alarm c'],
  ]);
});

test.each<[string, string[], string, RegExp[]]>([
  ['accepts additions', ['a', 'b', 'c', 'd'], '', []],
  ['reports a line of any release', ['b', 'c'], '', [/^one alarm a\n +is gone/u]],
  ['accepts a contradiction with a reason', ['b', 'c'], 'one alarm a', []],
  ['refuses a stale exception', ['a', 'b', 'c'], 'one alarm a', [/stale/u]],
  [
    'refuses to except a line of a later release',
    ['a', 'c'],
    'one alarm b',
    [/release two has the line/u, /^two alarm b/u],
  ],
  ['refuses to except a line of the newest release', ['a', 'b'], 'two alarm c', [/no later release/u]],
  ['refuses an unknown release', ['a', 'b', 'c'], 'six alarm a', [/no recorded release/u]],
])('the check %s', (_name, alarms, exception, expected) => {
  const today = release('today', ...alarms.map((alarm) => `alarm ${alarm}`));
  const problems = findProblems(RELEASES, today, parseExceptions(`# A reason.\n${exception}\n`));
  expect(problems).toEqual(expected.map((pattern): unknown => expect.stringMatching(pattern)));
});

test('an exception needs a reason', () => {
  expect(() => parseExceptions('# A reason.\none alarm a\n\none alarm b\n')).toThrow('above "one alarm b"');
});

test('a proto file can get a field, but a field cannot get another type', () => {
  const problemsWith = (fields: string): string[] =>
    findProblems([release('one')], { lines: new Set(), image: imageWith(fields) }, []);
  expect(problemsWith('string a = 1; bytes b = 2;')).toEqual([]);
  expect(problemsWith('bytes a = 1;')).toEqual([
    expect.stringContaining('changed type from "string" to "bytes"'),
  ]);
});

test('a JSON field of unknown type can get a type, but cannot go', () => {
  const recorded = [release('one', 'json watch .change')];
  expect(findProblems(recorded, release('today', 'json watch .change.key string'), [])).toEqual([]);
  expect(findProblems(recorded, release('today', 'json watch .changes string'), [])).toHaveLength(1);
});

test('an API page leaves out internal names, members and entry points', () => {
  const folder = newFolder();
  const entry = (name: string): object => ({
    '@pact-journal/source': './index.ts',
    import: { types: `./dist/${name}.d.ts` },
  });
  mkdirSync(join(folder, 'dist'));
  mkdirSync(join(folder, 'src'));
  writeFileSync(join(folder, 'src/deprecated-internals.ts'), "export * as hiddenSpace from './c.ts';");
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: 'a', exports: { '.': entry('a'), './internal/b': entry('b') } }),
  );
  writeFileSync(join(folder, 'dist/b.d.ts'), 'declare const hiddenEntry: 1;\nexport { hiddenEntry };');
  writeFileSync(
    join(folder, 'dist/a.d.ts'),
    `/** @internal */
    declare const hiddenName: 1;
    interface Shown {
      /** @internal */
      hiddenMember: 1;
      shownMember: 1;
    }
    declare namespace hiddenSpace {}
    export { hiddenName, hiddenSpace, type Shown };`,
  );
  expect(apiPage(folder)).toContain('shownMember');
  expect(apiPage(folder)).not.toMatch(/hidden|internal/u);
});
