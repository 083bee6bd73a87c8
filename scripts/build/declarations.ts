/**
 * Writes the type declarations of all libraries into their `dist` directories.
 *
 * TypeScript runs once, and writes one declaration file per source file. tsup then bundles them, also once, into a file
 * per entry point and shared chunks. Imports of other packages stay imports, so each chunk belongs to exactly one package.
 */
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'tsup';
import { command, root } from '../lib/workspace.mjs';
import { finished } from './finish-types.ts';
import { readLibraries, type Library } from './libraries.ts';

/** The name of a chunk in an import or export, except in the examples of doc comments. */
const RELATIVE_IMPORT = /(?<=^(?! *\*).*(?:from|import) '\.\/)(.+)\.js(?=';$)/gmu;

const scratch = mkdtempSync(join(tmpdir(), 'pact-declarations-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));
const emitted = join(scratch, 'emitted');
const bundled = join(scratch, 'bundled');

const libraries = await readLibraries();
// `tsc` is TypeScript 7, which writes some declarations in a form that tsup cannot bundle.
const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
command(process.execPath, [
  tsc,
  '--project',
  join(import.meta.dirname, 'tsconfig.declarations.json'),
  '--outDir',
  emitted,
]);
await build({
  config: false,
  entry: Object.fromEntries(libraries.flatMap(entriesOf)),
  dts: { only: true },
  external: [/^[^./]/u],
  format: 'esm',
  outDir: bundled,
  silent: true,
});
libraries.forEach(writeDeclarations);

/** Returns the entry points for the bundler. Their names start with the library's, because each library has an `index`. */
function entriesOf({ name, options }: Library): [string, string][] {
  return Object.entries(options.entry).map(([output, source]) => [
    `${name}--${output}`,
    join(emitted, name, source.replace(/\.ts$/u, '.d.ts')),
  ]);
}

/** Copies the library's entry points, and the chunks that they import, into its `dist` directory. */
function writeDeclarations(library: Library): void {
  const dist = join(library.directory, 'dist');
  mkdirSync(dist, { recursive: true });
  for (const file of globSync('*.d.{ts,cts}', { cwd: dist })) rmSync(join(dist, file));
  const unprefixed = (chunk: string): string => chunk.replace(`${library.name}--`, '');
  const chunks = new Set(entriesOf(library).map(([chunk]) => chunk));
  for (const chunk of chunks) {
    const text = finished(join(bundled, `${chunk}.d.ts`));
    for (const [, imported = ''] of text.matchAll(RELATIVE_IMPORT)) chunks.add(imported);
    for (const format of library.options.format) {
      const [types, code] = format === 'cjs' ? ['d.cts', 'cjs'] : ['d.ts', 'js'];
      writeFileSync(
        join(dist, `${unprefixed(chunk)}.${types}`),
        text.replace(RELATIVE_IMPORT, (_, imported: string) => `${unprefixed(imported)}.${code}`),
      );
    }
  }
}
