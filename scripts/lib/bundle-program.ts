/**
 * `bundle-program.ts FILE [ENTRY]`: bundles the sources of `pact-journal` with their dependencies, for the tests that start it.
 * Otherwise, loading single modules takes most of the processor time of such a test. The absolute path ENTRY selects another program.
 * `PACT_BUNDLE_SOURCES` can name a JSON file that maps absolute paths to the sources that replace them.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { fail, root } from './workspace.mjs';

/** These packages load files by computed names, or are large and rarely used. */
const LEFT_OUTSIDE = /^(?:jsonc-parser|@aws-sdk\/.*)$/;

const replacements = process.env['PACT_BUNDLE_SOURCES'];
const replaced = JSON.parse(replacements === undefined ? '{}' : readFileSync(replacements, 'utf8')) as Record<
  string,
  string
>;

/** Each module finds its threads, protos and other files where it would without the bundle. */
const keepLocations: Plugin = {
  name: 'keep-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.(?:ts|[cm]?js)$/ }, ({ path }) => {
      const url = JSON.stringify(pathToFileURL(path).href);
      const folder = JSON.stringify(dirname(path));
      const source = readFileSync(path, 'utf8');
      const contents = (replaced[path] ?? source)
        .replace(/\bimport\((?=\w+\.href\))/gu, 'importUrl(')
        .replace(/\bimport\.meta\.url\b/gu, () => url)
        .replace(/\bimport\.meta\.dirname\b|\b__dirname\b/gu, () => folder);
      return contents === source ? undefined : { contents, loader: path.endsWith('.ts') ? 'ts' : 'js' };
    });
    bundler.onResolve({ filter: LEFT_OUTSIDE }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === keepLocations) return undefined;
      const found = await bundler.resolve(path, { kind, resolveDir, pluginData: keepLocations });
      return { path: found.path, external: true };
    });
  },
};

/** `main.ts` awaits at its top level, which a script cannot do. */
const MAIN = `
${'PACT_TEST_FOLLOWER_DELAY_MS' in process.env ? "import '../../../../packages/raft-core/test/follower-delay.ts';" : ''}
import { main } from '@pact-journal/journal-cli/internal/program';
import { SERVER_COMMANDS } from './registry.ts';
void main(SERVER_COMMANDS);`;

const file = process.argv[2] ?? fail('usage: bundle-program.ts FILE [ENTRY]', 2);
const entry = process.argv[3] === undefined ? MAIN : `import ${JSON.stringify(process.argv[3])};`;
const folder = `${file}.d`;
const program = join(folder, 'program.js');
rmSync(folder, { recursive: true, force: true });
await build({
  stdin: { contents: entry, resolveDir: join(root, 'apps/journal-server/src/cli') },
  outfile: program,
  bundle: true,
  keepNames: true,
  legalComments: 'none',
  minifyWhitespace: true,
  lineLimit: 200,
  format: 'cjs',
  platform: 'node',
  supported: { 'dynamic-import': false },
  conditions: ['@pact-journal/source'],
  banner: { js: "(function (require, importUrl) { 'use strict';" },
  footer: { js: '})' },
  plugins: [keepLocations],
  logLevel: 'warning',
});
// Node reads ASCII much faster. esbuild escapes other characters, but not in regular expressions.
const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
writeFileSync(program, readFileSync(program, 'utf8').replace(/[\u0080-\uffff]/g, escaped));
await build({ entryPoints: [join(import.meta.dirname, 'bundle-start.ts')], outfile: file });
