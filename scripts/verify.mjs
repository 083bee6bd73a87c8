/**
 * Runs every read-only check, cheapest first, and prints a summary. A failed check does not stop the others. The slowest
 * ones run at the same time. With `--changed`, only the files that differ from the newest release are linted and formatted.
 */
import { ensureInstalled, run } from './lib/workspace.mjs';

await ensureInstalled();

const isPartial = process.argv[2] === '--changed';
// Without a file, both programs would read something else.
const files = isPartial
  ? ['eslint.config.mjs', ...(await import('./lib/changed-files.ts')).changedFiles()]
  : ['.'];
const sources = files.filter((file) => /^\.$|\.(?:tsx?|[cm]?js)$/u.test(file));

const node = (script, ...args) => ['node', [script, ...args]];
const SLOWEST = {
  lint: ['eslint', ['--max-warnings=0', '--no-warn-ignored', ...sources]],
  'website of the documentation': node('scripts/docs.mjs'),
};
const OTHERS = {
  'house rules': node('scripts/tidy.mjs'),
  'exact versions between the packages': node('scripts/check-dependencies.ts'),
  'languages of scripts, ShellCheck': node('scripts/check-scripts.ts'),
  'prose and commit subjects': node('scripts/prose.mjs'),
  formatting: [
    'prettier',
    ['--check', '--log-level=warn', '--ignore-unknown', '--no-error-on-unmatched-pattern', ...files],
  ],
  'wire contract lint': ['buf', ['lint']],
  'wire contract formatting': ['buf', ['format', '--diff', '--exit-code']],
  'generated code is current': node('scripts/generate.mjs', '--check'),
  'public surface and wire contract unbroken': node('scripts/surface.ts'),
  'import directions': [
    'depcruise',
    ['--config=.dependency-cruiser.mjs', '--output-type=err', 'packages', 'apps'],
  ],
  types: ['tsc', ['--noEmit', '-p', 'tsconfig.json']],
  'types of the console': ['tsc', ['--noEmit', '-p', 'apps/console']],
  build: ['turbo', ['run', 'build', '--output-logs=errors-only']],
  'editors show internal names as deprecated': node('scripts/check-deprecations.ts'),
  'API reference is current': node('scripts/api.mjs', '--check'),
};

const only = process.argv[isPartial ? 3 : 2];
const failed = [];
let passed = 0;
await Promise.all([SLOWEST, OTHERS].map(runAll));
if (failed.length > 0) console.log(`failed: ${failed.join(', ')}. To repair formatting: pnpm fix`);
console.log(`${passed} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;

async function runAll(checks) {
  for (const [name, [command, args]] of Object.entries(checks)) {
    if (only !== undefined && !name.includes(only)) continue;
    const started = performance.now();
    const code = await run(command, args);
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    console.log(`${code === 0 ? 'ok  ' : 'FAIL'}  ${name} (${seconds} s)`);
    if (code === 0) passed += 1;
    else failed.push(name);
  }
}
