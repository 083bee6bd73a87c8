import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import {
  findDeprecatedImports,
  findExposedMembers,
  findInternalBreaks,
  findInternalExports,
} from '../surface/internal-names.ts';
import type { Sources } from '../surface/sources.ts';
import { internalLines } from '../surface/types/exports.ts';

const RECORDED = new Set(['a old']);

function sourcesOf(index: string, deprecated: string, declarations: string): Sources {
  const folder = mkdtempSync(join(tmpdir(), 'pact-internal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'src'));
  const entry = join(folder, 'src/index.ts');
  writeFileSync(entry, `export * from './deprecated-internals';\n${index}`);
  writeFileSync(join(folder, 'src/deprecated-internals.ts'), `export { ${deprecated} } from './b';`);
  writeFileSync(join(folder, 'src/b.ts'), declarations);
  const program = ts.createProgram([entry], { noLib: true, types: [] });
  return { program, entryPoints: new Map([['a', entry]]) };
}

function exportProblems(index: string, deprecated: string): string[] {
  const declarations = 'export const old = 1, plain = 2;\n/** @internal */\nexport const tagged = 3;';
  const problems = findInternalExports(sourcesOf(index, deprecated, declarations), RECORDED);
  return problems.map((problem) => problem.split('\n')[0] ?? '');
}

test.each([
  ["export { plain } from './b';", 'old', []],
  ["export { tagged } from './b';", 'old', ['a tagged']],
  ["/** @internal */\nexport { plain } from './b';", 'old', ['a plain']],
  ["export * as all from './b';", 'old', ['a all.tagged']],
  ['', 'old, plain', ['a plain']],
  ['', '', ['a old']],
])('a public entry point has only the recorded internal names: %j and %j', (index, deprecated, expected) => {
  expect(exportProblems(index, deprecated)).toEqual(expected);
});

test.each([
  ['import { plain, type old as other } from', '@pact-journal/a', 1],
  ['export { old } from', '../src/index.ts', 1],
  ['import { old } from', '../src/deprecated-internals.ts', 1],
  ['all.old; import * as all from', '@pact-journal/a', 1],
  ['import { plain as old } from', '@pact-journal/a', 0],
  ['import { old } from', '@pact-journal/a/internal/b', 0],
])('our code takes no internal name from a public entry point: %s %s', (start, target, count) => {
  expect(findDeprecatedImports('packages/a/test/a.ts', `${start} '${target}';`, RECORDED)).toHaveLength(
    count,
  );
});

test.each([
  ['interface old { a?: string; b?: string }', 'interface old { a?: string }', 1],
  ["const old = 'text';", "const old: string = 'text';", 1],
  [
    'interface B { a: string }\nexport declare const old: B;',
    'interface B { a: number }\nexport declare const old: B;',
    1,
  ],
  ['interface old { a?: string }', 'interface old { a?: string; b?: string }', 0],
])('a deprecated internal name keeps its type and members: %j to %j', (before, after, count) => {
  const linesOf = (text: string) =>
    new Set(internalLines(sourcesOf('', 'old', `/** @internal */\nexport ${text}`), RECORDED));
  expect(findInternalBreaks([{ name: 'one', lines: linesOf(before) }], linesOf(after))).toHaveLength(count);
});

test('a new member of a private type needs the tag @internal, unless the type is public too', () => {
  const linesWith = (member: string) => {
    const declarations = `interface Table { a: string;\n${member} }\nexport declare const old: Table;`;
    return new Set(
      internalLines(sourcesOf('', 'old', declarations), RECORDED).map((line) => line.replace(/\S+~/u, 'a~')),
    );
  };
  const problems = (member: string, ...publicLines: string[]) =>
    findExposedMembers(linesWith(''), linesWith(member), new Set(publicLines));
  expect(problems('b: number')).toEqual([expect.stringMatching(/^a~Table \.b number\n.*tag it @internal/u)]);
  expect(problems('/** @internal */\nb: number')).toEqual([]);
  expect(problems('b: number', 'a/testing:Table is object')).toEqual([]);
});
