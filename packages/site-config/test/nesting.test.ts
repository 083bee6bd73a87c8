import { describe, expect, test } from 'vitest';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';
import { parseFormat, type Format } from '../src/input/formats.ts';

const TOO_DEEP = 'more than 256 ';
const lists = (levels: number): string => `${'['.repeat(levels)}1${']'.repeat(levels)}`;
const lines = (count: number, line: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => line(at)).join('\n');

describe.each<[string, Format, (levels: number) => string]>([
  ['lists', 'json', lists],
  ['tables', 'json', (levels) => `${'{"[\\"[":'.repeat(levels)}1${'}'.repeat(levels)}`],
  ['lists', 'toml', (levels) => `a = ${lists(levels - 1)}`],
  ['inline tables', 'toml', (levels) => `a = ${'{a = '.repeat(levels - 1)}1${'}'.repeat(levels - 1)}`],
  ['dotted keys', 'toml', (levels) => `${'a.'.repeat(levels - 1)}a = 1`],
  ['a header', 'toml', (levels) => `[${'a.'.repeat(levels - 2)}a]`],
  ['lists', 'yaml', lists],
  ['block lists', 'yaml', (levels) => `a:\n${'- '.repeat(levels - 1)}1\nb: 1`],
  [
    'aliases',
    'yaml',
    (levels) => lines(Math.min(levels, 300) - 1, (at) => `a${at}: &a${at} [${at === 0 ? 1 : `*a${at - 1}`}]`),
  ],
])('%s in %s', (_what, format, textOf) => {
  const parse = (levels: number): unknown =>
    parseFormat({ name: 'f', text: textOf(levels) }, format, 'a site');

  test('can have 256 levels', () => {
    expect(parse(256)).toBeTypeOf('object');
  });

  test.each([257, 6_000])('cannot have %i levels', (levels) => {
    expect(() => parse(levels)).toThrow(TOO_DEEP);
  });
});

describe('an import', () => {
  test.each([
    ['a variable in INI', `[a]\nn1\n[a:vars]\nx=${lists(6_000)}`],
    ['a variable in JSON', `{"all":{"hosts":{"n1":{"x":${lists(6_000)}}}}}`],
    ['groups', `[g0]\nn1\n${lines(300, (at) => `[g${at + 1}:children]\ng${at}`)}`],
    [
      'profiles',
      `nodes:\n  n1: {profiles: [p0]}\nnodeprofiles:\n${lines(300, (at) => `  p${at}: {profiles: [p${at + 1}]}`)}`,
    ],
  ])('refuses %s with too many levels', (_what, text) => {
    expect(() => readSource({ name: 'f', text }, new Omissions())).toThrow(TOO_DEEP);
  });
});
