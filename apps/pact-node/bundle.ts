/**
 * `bundle.ts [FOLDER]`: builds the program from the sources of the workspace, by default into dist/. It is CommonJS, which
 * starts faster. A module behind `import()` runs only when it is needed, and the large libraries are separate files.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build, type BuildOptions } from 'esbuild';
import { licensesOf } from '../../scripts/lib/bundled-licenses.ts';

const LOGIN = '@pact-journal/journal-cli/internal/login';

const options = {
  absWorkingDir: import.meta.dirname,
  outdir: resolve(process.argv[2] ?? join(import.meta.dirname, 'dist')),
  outExtension: { '.js': '.cjs' },
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node22.15',
  supported: { 'dynamic-import': false },
  conditions: ['@pact-journal/source'],
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  metafile: true,
  logLevel: 'warning',
} satisfies BuildOptions;

const results = await Promise.all([
  build({ ...options, entryPoints: { login: LOGIN, diff: 'diff', start: 'src/start.ts' } }),
  build({
    ...options,
    entryPoints: { 'pact-node': 'src/main.ts' },
    alias: { [LOGIN]: './login.cjs', diff: './diff.cjs' },
    external: ['./login.cjs', './diff.cjs'],
  }),
]);
execFileSync(process.execPath, ['--random-seed=1', join(import.meta.dirname, 'compile.ts'), options.outdir]);
const modules = results
  .flatMap(({ metafile }) => Object.values(metafile.outputs))
  .flatMap(({ inputs }) => Object.keys(inputs).map((path) => resolve(import.meta.dirname, path)));
writeFileSync(join(options.outdir, 'licenses.txt'), licensesOf(modules));
