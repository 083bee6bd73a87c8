/**
 * `bundle.ts [FOLDER]`: builds the program from the sources of the workspace, by default into dist/. It is CommonJS, which
 * starts faster. A module behind `import()` runs only when it is needed, and the large login is a separate file.
 */
import { join, resolve } from 'node:path';
import { build, type BuildOptions } from 'esbuild';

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
  logLevel: 'warning',
} satisfies BuildOptions;

await Promise.all([
  build({ ...options, entryPoints: { login: LOGIN } }),
  build({
    ...options,
    entryPoints: { 'pact-node': 'src/main.ts' },
    alias: { [LOGIN]: './login.cjs' },
    external: ['./login.cjs'],
  }),
]);
