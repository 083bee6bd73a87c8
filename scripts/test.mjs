/**
 * `test.mjs TIER[,TIER] [ARGUMENT...]` is behind `npm test` and `npm run test:system`: it installs, then runs those tiers of
 * scripts/testing/tiers.ts from the sources. In a package, it runs only that package's tests. Files that are named as
 * arguments run in any tier, whereas `--under=PATH` selects a part of this one. The last line is `N passed, N failed`.
 *
 * `test.mjs NAME [ARGUMENT...]` runs the program tests/NAME/main.ts instead.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { command, ensureInstalled, pinnedNode, root, run, scriptArgs, sourceArgs } from './lib/workspace.mjs';

await ensureInstalled();
const [tier, ...args] = scriptArgs();
const program = `tests/${tier}/main.ts`;
if (existsSync(join(root, program))) {
  if (tier === 'cluster') process.env.PACT_TEST_BUNDLE ??= bundleProgram();
  process.exit(await run(pinnedNode(), sourceArgs(program, ...args)));
}

const isPath = (arg, at) =>
  !arg.startsWith('-') && (!/^-[^=]*$/.test(args[at - 1] ?? '') || arg.endsWith('.test.ts'));
const namesFiles = args.some(isPath);
if (!namesFiles) process.env.PACT_TEST_BUNDLE ??= bundleProgram();

const filters = args.map((arg, at) =>
  isPath(arg, at) || arg.startsWith('--under=') ? filterFor(arg.replace(/^--under=/, '')) : arg,
);
const isWholePackage = resolve() !== root && !namesFiles && !args.some((arg) => arg.startsWith('--under='));
process.exitCode = await run('vitest', [
  'run',
  ...(namesFiles ? [] : [`--mode=${tier}`]),
  ...['--reporter=default', '--reporter=./scripts/lib/summary-reporter.mjs'],
  ...(isWholePackage ? [filterFor('.')] : []),
  ...filters,
]);

/** vitest matches parts of paths, so `packages/raft` needs a slash to leave out `packages/raft-core`. */
function filterFor(path) {
  if (!existsSync(path)) return path;
  return relative(root, resolve(path)) + (statSync(path).isDirectory() ? '/' : '');
}

/** Each run has its own bundle, because several can run at the same time. CI builds one for all system tests. */
function bundleProgram() {
  const bundles = join(root, 'node_modules', '.cache', 'bundles');
  mkdirSync(bundles, { recursive: true });
  const directory = mkdtempSync(join(bundles, `${tier}-`));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const bundle = join(directory, 'pact-journal.mjs');
  command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', bundle));
  return bundle;
}
