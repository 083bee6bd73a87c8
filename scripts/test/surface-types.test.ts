/** Which changes of a package break its recorded exports. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { loadSources, SOURCE_CONDITION } from '../surface/sources.ts';
import { findBreaks } from '../surface/types/compare.ts';
import { exportLines } from '../surface/types/exports.ts';

const takes = (members: string): string =>
  `export interface O { ${members} } export declare function f(o: O): void;`;
const gives = (members: string): string =>
  `export interface O { ${members} } export declare function f(): O;`;
const fn = (signature: string): string => `export declare function f${signature};`;
const typeOnly = (members: string): string => `declare class C { ${members} } export type { C };`;

/** The name of a change, the source before it, and the source after it. */
type Change = readonly [string, string, string];

const COMPATIBLE: readonly Change[] = [
  ['a new optional parameter', fn('(a: string): void'), fn('(a: string, b?: number): void')],
  ['a parameter that becomes optional', fn('(a: string): void'), fn('(a?: string): void')],
  ['a wider parameter', fn('(a: string[], b: "x"): void'), fn('(a: readonly string[], b: string): void')],
  ['a new overload', fn('(a: string): void'), fn('(a: number): void') + fn('(a: string): void')],
  ['a first result', fn('(): void'), fn('(): number | undefined')],
  ['a new argument of a callback', fn('(g: () => void): void'), fn('(g: (a: string) => void): void')],
  ['a new option', takes('a: string'), takes('a?: string; b?: number')],
  ['an option that can be left out', takes('a: string | undefined'), takes('a?: string | undefined')],
  ['a new field of a result', gives('a?: string'), gives('a: string; b: number')],
  ['a new code', gives('code: "a"'), gives('code: "a" | "b"')],
  [
    'a new case',
    'export type U = { k: "a" } | { k: "b" };',
    'export type U = { k: "c" } | { k: "b" } | { k: "a" };',
  ],
  ['a new value of a limit', 'export const MAX = 1;', 'export const MAX = 2;'],
  ['a longer list', 'export const L = ["a"] as const;', 'export const L = ["a", "b"] as const;'],
  [
    'an alias for a renamed type',
    gives('next: O | undefined'),
    'export interface N { next: N | undefined } export type O = N; export declare function f(): N;',
  ],
  ['a name for an inline type', fn('(o: { a: string }): void'), takes('a: string')],
  ['a changed private member', 'export class C { private a = 1; #b = 1; }', 'export class C {}'],
  [
    'another constructor of a class that is only a type',
    typeOnly('constructor(t: { a: string }); static s: 1'),
    typeOnly('constructor(t: { b: string })'),
  ],
  ['a removed internal export', 'const a = 1;\n/** @internal */\nexport { a };', 'export {};'],
  ['a removed internal name', '/** @internal */\nexport const a = 1;', 'export {};'],
  ['a removed internal member', gives('\n/** @internal */\na: string; b: string'), gives('b: string')],
];

const BREAKING: readonly (readonly [...Change, string])[] = [
  ['a removed export', fn('(): void'), 'export {};', 'f value () => void'],
  [
    'an export that becomes internal',
    fn('(): void'),
    `/** @internal */\n${fn('(): void')}`,
    'f value () => void',
  ],
  ['a new required parameter', fn('(): void'), fn('(a: string): void'), 'f value () => void'],
  ['a narrower parameter', fn('(a: string): void'), fn('(a: "x"): void'), 'f value (string) => void'],
  ['a result that becomes a promise', fn('(): string'), fn('(): Promise<string>'), 'f value () => string'],
  ['a result that can be null', fn('(): string'), fn('(): string | null'), 'f value () => string'],
  ['a removed option', takes('a?: string; b: string'), takes('b: string'), 'O .a? string'],
  ['a new required option', takes('a: string'), takes('a: string; b: string'), 'O is object'],
  ['an option that becomes required', takes('a?: string'), takes('a: string'), 'O .a? string'],
  ['a field of a result that becomes optional', gives('a: string'), gives('a?: string'), 'O .a string'],
  ['a retyped inner field', gives('a: { b: string }[]'), gives('a: { b: number }[]'), 'O~a .b string'],
  ['a class that becomes only a type', 'export class C {}', typeOnly(''), 'C value NAME:C~static'],
  ['a removed field of a class that is only a type', typeOnly('a: string'), typeOnly(''), 'C .a string'],
  ['a removed code', 'export type C = "a" | "b" | "c";', 'export type C = "a" | "c";', 'C type "b"'],
  [
    'a constructor that needs more',
    'export class C {}',
    'export class C { constructor(a: string) {} }',
    'C~static new () => NAME:C',
  ],
];

const checkouts = mkdtempSync(join(tmpdir(), 'pact-surface-'));
afterAll(() => rmSync(checkouts, { recursive: true }));

/** Returns the lines of a checkout with one package per source, named `p0`, `p1` and so on. */
function linesOf(name: string, sources: readonly string[]): string[] {
  sources.forEach((source, at) => {
    const folder = join(checkouts, name, 'packages', `p${String(at)}`);
    const target = { [SOURCE_CONDITION]: './src/index.ts' };
    mkdirSync(join(folder, 'src'), { recursive: true });
    writeFileSync(
      join(folder, 'package.json'),
      JSON.stringify({ exports: { '.': target, './internal/a': target } }),
    );
    writeFileSync(join(folder, 'src/index.ts'), source);
  });
  return exportLines(loadSources(join(checkouts, name)));
}

const CHANGES = [...COMPATIBLE, ...BREAKING];
const before = linesOf(
  'before',
  CHANGES.map(([, source]) => source),
);
const after = linesOf(
  'after',
  CHANGES.map(([, , source]) => source),
);
const broken = findBreaks(new Set(before), new Set(after)).map(({ line }) => line);

function brokenBy(change: string): string[] {
  const name = `p${String(CHANGES.findIndex(([each]) => each === change))}`;
  expect(before).toContain(`entry ${name}`);
  return broken
    .filter((line) => line.startsWith(`${name}:`))
    .map((line) => line.slice(name.length + 1).replaceAll(name, 'NAME'));
}

test.each(COMPATIBLE)('%s is compatible', (change) => {
  expect(brokenBy(change)).toEqual([]);
});

test.each(BREAKING)('%s breaks a line', (change, _before, _after, line) => {
  expect(brokenBy(change)).toEqual([line]);
});

test('an entry point below ./internal is not recorded', () => {
  expect(before.filter((line) => line.includes('internal/'))).toEqual([]);
});
