import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { findDeprecatedImports, findInternalExports } from '../surface/internal-names.ts';

const RECORDED = new Set(['a old']);

function exportProblems(index: string, deprecated: string): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'pact-internal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'src'));
  const entry = join(folder, 'src/index.ts');
  writeFileSync(entry, `export * from './deprecated-internals';\n${index}`);
  writeFileSync(join(folder, 'src/deprecated-internals.ts'), `export { ${deprecated} } from './b';`);
  writeFileSync(
    join(folder, 'src/b.ts'),
    'export const old = 1, plain = 2;\n/** @internal */\nexport const tagged = 3;',
  );
  const program = ts.createProgram([entry], { noLib: true, types: [] });
  const problems = findInternalExports({ program, entryPoints: new Map([['a', entry]]) }, RECORDED);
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
