/** The checks of `pnpm verify` that compare this version with the last release. */
import { expect, test } from 'vitest';
import { removedNames } from '../last-release/api-names.ts';
import { unintended } from '../last-release/intended-breaks.ts';

const declared = (name: string, code: string): string => `### ${name}\n\n\`\`\`ts\n${code}\n\`\`\`\n`;
const page = (...parts: readonly string[]): string => ['# p\n\n## `p`\n', ...parts].join('\n');
const deprecated = (names: string): string => `## Deprecated\n\n- ${names}: Use \`Store\`.\n`;

const STORE = declared(
  'Store',
  'class Store {\n  open(): void;\n  close(options: { force: boolean }): void;\n}',
);
const SMALL_STORE = declared('Store', 'class Store {\n  open(): void;\n}');
const BASE = declared('Base', 'class Base {\n  close(options: { force: boolean }): void;\n}');
const UNEXPORTED = '## Types without an export\n';

test.each([
  ['an export', page(STORE), page(), ['Store']],
  ['a package', page(STORE), '', ['Store']],
  ['members', page(STORE), page(SMALL_STORE), ['Store.close', 'Store.force']],
  ['an export that moves to another entry point', page(STORE), page('## `p/testing`\n', STORE), ['Store']],
  ['an export of another package', page('Also exports `Entry` of `@a/b`.\n'), page(), ['Entry']],
  [
    'members of a type without an export',
    page(UNEXPORTED, STORE),
    page(UNEXPORTED, SMALL_STORE),
    ['Store.close', 'Store.force'],
  ],
])('the loss of %s is found', (_what, released, present, names) => {
  expect(removedNames(released, present)).toEqual(names);
});

test.each([
  ['a deprecated name is removed', page(deprecated('`Old`')), page()],
  ['a type without an export is removed', page(UNEXPORTED, STORE), page()],
  [
    'a member moves to a base class',
    page(STORE),
    page(BASE, SMALL_STORE.replace('Store {', 'Store extends Base {')),
  ],
])('nothing is lost if %s', (_what, released, present) => {
  expect(removedNames(released, present)).toEqual([]);
});

test('a list of intended breaks must have exactly the findings', () => {
  const findings = new Map([['--a', 'is unknown']]);
  expect(unintended(findings, ['--a'])).toEqual([]);
  expect(unintended(findings, ['--b'])).toEqual([
    '--a\n  is unknown',
    expect.stringMatching(/^--b\n.*breaks nothing/u),
  ]);
});
