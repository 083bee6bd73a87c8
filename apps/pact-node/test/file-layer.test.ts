import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const SOURCES = join(import.meta.dirname, '../src');

function bypassesOf(file: string) {
  const imports = readFileSync(join(SOURCES, file), 'utf8').matchAll(
    /^import (?!type )([^;]*) from '(.*)';/gmu,
  );
  return [...imports].flatMap(([, names = '', from = '']) => {
    if (from.includes('host-capture')) return names.match(/\b(?:ifReadable|listFolder|readText)\b/gu) ?? [];
    return from.startsWith('node:fs') ? (names.replaceAll(/type \w+/gu, '').match(/\w+/gu) ?? []) : [];
  });
}

it('the engine and all kinds of items reach files only through system/files.ts and system/trees.ts', () => {
  const files = globSync('{apply,jobs,kinds,units}/**/*.ts', { cwd: SOURCES });
  expect(files.flatMap((file) => bypassesOf(file).map((name) => `${file}: ${name}`))).toEqual([
    // Its patterns stay in /proc/sys.
    'kinds/sysctl.ts: globSync',
  ]);
});
